/** The doctor function's two entry points: a request for one fleet, and the daily run over all fleets. */
import * as v from 'valibot';
import { type ApiRefusal, fleetIn, invalidRequest, storeRefusal } from '../api/reply.ts';
import { readingOf } from '../aws/sdk/call.ts';
import type { Doctor } from './context.ts';
import { type Configuration, configurationOf } from './deployment/drift.ts';
import { refreshBackupCount } from './fleet/backup-count.ts';
import { reasonToSkipDaily } from './fleet/outage.ts';
import { record } from './record.ts';
import type { DoctorReport } from './report.ts';
import { DoctorRequest, type Trigger } from './request.ts';
import { runChecks } from './run-checks.ts';

type Named = Doctor & { readonly name: string };

const runWithHosts = async (doctor: Doctor, trigger: Trigger): Promise<DoctorReport> => {
  const memberSettings = refreshBackupCount(doctor);
  const [report] = await Promise.all([runChecks({ ...doctor, memberSettings }, trigger), memberSettings]);
  return report;
};

export const answerDoctor = async (
  event: unknown,
  doctors: readonly Named[],
): Promise<
  | {
      readonly ok: true;
      readonly report: DoctorReport;
      readonly configuration: Configuration;
      readonly isStartupGraceSet: boolean;
    }
  | ApiRefusal
> => {
  const parsed = v.safeParse(DoctorRequest, event);
  if (!parsed.success) return invalidRequest(parsed.issues);
  const { fleet, trigger } = parsed.output;
  const doctor = fleetIn(doctors, fleet);
  if ('ok' in doctor) return doctor;
  try {
    const report = await (trigger === 'dry-run' ? runChecks : runWithHosts)(doctor, trigger);
    // Do not store the result of a dry run or of a run during an incident, because it is partial and would replace a
    // complete one. The caller gets the report even if storing it fails.
    if (trigger !== 'dry-run' && report.incident === null) await readingOf(record(doctor.deps.store, report));
    const names = doctors.map(({ name }) => name);
    return {
      ok: true,
      report,
      configuration: configurationOf(doctor.fleet, doctor.deployment, names),
      // This flag is not part of the configuration, where the CLI of the previous release would report it as a difference.
      isStartupGraceSet: doctor.fleet.policy.isStartupGraceSet === true,
    };
  } catch (error) {
    return storeRefusal(error);
  }
};

/**
 * Checks the fleets one at a time, so that doctor never uses more than one of the command function's two concurrent
 * executions.
 */
export const runDaily = async (doctors: readonly Named[]): Promise<readonly string[]> => {
  const results: string[] = [];
  for (const doctor of doctors) {
    const result = await readingOf(runDailyFor(doctor));
    results.push(`${doctor.name}: ${result.ok ? result.value : result.error}`);
  }
  return results;
};

const runDailyFor = async (doctor: Doctor): Promise<string> => {
  const { store, reporter, clock } = doctor.deps;
  const before = await reasonToSkipDaily(store, doctor.fleet.name, clock);
  if (before !== null) return `skipped, because ${before}`;
  const report = await runWithHosts(doctor, 'daily');
  const after = report.incident ?? (await reasonToSkipDaily(store, doctor.fleet.name, clock));
  if (after !== null) return `skipped, because ${after}`;
  await record(store, report, reporter.advise);
  return report.verdict;
};
