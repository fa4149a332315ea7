/** The steps of a run, from the installation to the count of the sessions. */
import { readingOf } from '../../src/aws/sdk/call.ts';
import { forManualRetry, messageOf } from '../../src/aws/sdk/failure.ts';
import { QuorateError } from '../../src/controller/errors.ts';
import type { DoctorReport } from '../../src/doctor/report.ts';
import { measureBoot } from './boot-time.ts';
import type { SandboxContext } from './context.ts';
import { createFleet, type Fleet, type Placement } from './create-fleet.ts';
import { measureDeregistration } from './deregistration.ts';
import { doctor, requireSafeHang } from './doctor.ts';
import { hang } from './hang.ts';
import { awaitCluster, type Excerpt, readBootLogs } from './hosts.ts';
import type { Measurements } from './measurements.ts';
import { installQuorate } from './packaged-cli.ts';
import { audit, deploy, init } from './set-up.ts';
import { startUsers, type Users } from './users.ts';

export const STEPS = {
  install: 'pack Quorate, and install its tarball',
  fleet: "create the fleet's stack",
  boot: 'wait for three members in one cluster',
  audit: 'quorate audit',
  deregister: 'start the requests, and time the deregistration of a target',
  init: 'quorate init',
  deploy: 'quorate deploy',
  doctor: 'quorate doctor',
  restart: 'hang a member, which Quorate must restart',
  replace: 'after five minutes hang it again, so that Quorate must replace it',
  sessions: 'read every session',
} as const;

export type Step = keyof typeof STEPS;

export interface Failure {
  readonly step: Step;
  readonly cause: string;
  readonly logs: readonly Excerpt[];
}

/** What only the run itself knows of the evidence. */
interface Trace {
  readonly beganMs: number;
  /** Each line of progress, with its time. */
  readonly printed: readonly string[];
  readonly doctorReport: DoctorReport | null;
}

export interface Proof {
  readonly outcome: 'passed' | 'failed' | 'interrupted';
  /** Where the run failed or was interrupted. */
  readonly failure: Failure | null;
  readonly measurements: Measurements;
  readonly notes: readonly string[];
  readonly trace: Trace;
}

/** What the steps have done so far, which a failed run reports too. */
interface Progress extends Measurements {
  step: Step;
  fleet?: Fleet;
  users?: Users;
  doctorReport?: DoctorReport | null;
  readonly notes: string[];
}

const runSteps = async (context: SandboxContext, placement: Placement, progress: Progress): Promise<void> => {
  const { terminal } = context;
  const begin = (step: Step): void => {
    terminal.signal.throwIfAborted();
    progress.step = step;
    const names = Object.keys(STEPS);
    terminal.error(`[${names.indexOf(step) + 1}/${names.length}] ${step}: ${STEPS[step]}`);
  };
  begin('install');
  await installQuorate(context);
  begin('fleet');
  const fleet = await createFleet(context, placement);
  progress.fleet = fleet;
  begin('boot');
  await awaitCluster(context, fleet);
  begin('audit');
  const { worstCaseMs, notes } = await audit(context);
  progress.worstCaseMs = worstCaseMs;
  progress.notes.push(...notes);
  begin('deregister');
  const users = startUsers(fleet.url, terminal);
  progress.users = users;
  progress.sent = users.sent;
  progress.deregisteredTrafficMs = await measureDeregistration(context, fleet, users);
  begin('init');
  await init(context);
  begin('deploy');
  await deploy(context);
  begin('doctor');
  const diagnosis = await doctor(context);
  progress.doctorReport = diagnosis.report;
  progress.notes.push(...diagnosis.notes);
  requireSafeHang(diagnosis);
  begin('restart');
  const first = await hang(context, progress.hangs);
  if (!first.isRestarted) throw new QuorateError(`${first.instanceId} was replaced, and not restarted`);
  // Quorate restarts a member only once an hour.
  begin('replace');
  const second = await hang(context, progress.hangs, first.instanceId);
  if (second.isRestarted) throw new QuorateError('the member was restarted a second time');
  progress.bootMs = await measureBoot(context, fleet, users.sent);
  begin('sessions');
  await users.stop();
  progress.sessions = await users.countSessions();
  const { kept, total } = progress.sessions;
  if (kept < total) throw new QuorateError(`${total - kept} of ${total} sessions were lost`);
};

const OUTPUT_LINES = 10;

/** A user who has read why a step cannot succeed presses Ctrl+C, so the last lines may be the only record of a cause. */
const interruptionOf = (step: Step, printed: readonly string[]): Failure => {
  const lines = printed.filter((line) => !line.endsWith(' so far')).slice(-OUTPUT_LINES);
  return { step, cause: 'interrupted', logs: [{ source: 'the output before the interrupt', lines }] };
};

/** Never rejects, so that the removal follows whatever goes wrong. */
export const prove = async (context: SandboxContext, placement: Placement): Promise<Proof> => {
  const { terminal } = context;
  const progress: Progress = { step: 'install', hangs: [], sent: [], notes: [] };
  const beganMs = Date.now();
  const [printed, timed]: [string[], string[]] = [[], []];
  const print = (line: string): void => {
    printed.push(line);
    timed.push(`${new Date().toISOString()} ${line}`);
    terminal.error(line);
  };
  const cause = await runSteps({ ...context, terminal: { ...terminal, error: print } }, placement, progress).then(
    () => null,
    (error: unknown) => forManualRetry(messageOf(error)),
  );
  await progress.users?.stop();
  const { step, fleet, users, notes, doctorReport = null } = progress;
  const found = { measurements: progress, notes, trace: { beganMs, printed: timed, doctorReport } };
  if (cause === null) return { outcome: 'passed', failure: null, ...found };
  if (terminal.signal.aborted) return { outcome: 'interrupted', failure: interruptionOf(step, printed), ...found };
  print(`FAILED in step ${step}: ${cause}`);
  if (users !== undefined && progress.hangs.length > 0) {
    progress.sessions ??= await users.countSessions().catch(() => undefined);
  }
  const logs = fleet && (await readingOf(readBootLogs(context, fleet, step !== 'boot')).catch(() => undefined));
  return { outcome: 'failed', failure: { step, cause, logs: logs?.ok ? logs.value : [] }, ...found };
};
