/** Adds doctor's checks of the standby Auto Scaling group and of session replication to `failover --dry-run`. */
import type { FailoverReport } from '../../views/failover.ts';
import type { BackendOptions } from '../shared/backend.ts';
import { withProgress } from '../shared/progress.ts';
import { paint, type Terminal } from '../shared/terminal.ts';
import { askDoctor } from './doctor.ts';
import { type DoctorResult, resultLines } from './doctor-lines.ts';
import { failoverLines } from './failover-lines.ts';

type CheckedReport = FailoverReport & { readonly doctor?: DoctorResult };

/**
 * Adds doctor's checks to the dry-run report. A failed check makes the report's verdict `unhealthy`. The checks are
 * skipped unless the cluster is healthy (`Quorate`), so that an operator in an emergency does not wait for them.
 */
export const withChecks = async (
  report: FailoverReport,
  options: BackendOptions,
  terminal: Terminal,
): Promise<CheckedReport> => {
  const hasStandby = report.path === 'move' || report.against.length > 0;
  if (!hasStandby || options.local === true || report.cluster.condition !== 'Quorate') return report;
  const pendingResult = askDoctor(options, { fleet: report.fleet, trigger: 'dry-run' }, terminal);
  const doctor = await withProgress("doctor's checks", pendingResult, terminal);
  return { ...report, doctor, ...(doctor.verdict === 'unhealthy' && { verdict: 'unhealthy' }) };
};

const WARNING = 'The command would be accepted, but the failover may not work: a check FAILED.';

export const checkedFailoverLines = (report: CheckedReport, terminal: Terminal, flags: string): readonly string[] => {
  const { doctor, answer } = report;
  const isMisleading = doctor?.verdict === 'unhealthy' && answer.status === 'accepted';
  return [
    ...failoverLines(report, terminal, flags),
    ...(doctor === undefined ? [] : ['', ...resultLines(doctor, terminal)]),
    ...(isMisleading ? [paint(terminal, 'red', WARNING)] : []),
  ];
};
