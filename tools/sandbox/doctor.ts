/** Runs `quorate doctor`, and decides whether a member may be hung. */
import { readingOf } from '../../src/aws/sdk/call.ts';
import { QuorateError } from '../../src/controller/errors.ts';
import type { Fallible } from '../../src/core/model/observed/fallible.ts';
import { type CapabilityName, type Check, DoctorReport } from '../../src/doctor/report.ts';
import type { SandboxContext } from './context.ts';
import { quorate, resultOf } from './packaged-cli.ts';
import { MINUTE_MS, NotYet, waitFor } from './wait.ts';

/** A role, an alarm or a network interface may take minutes to work after its creation. */
const SETTLING_MS = 3 * MINUTE_MS;
/** A subscription would need a person to confirm an email, so the sandbox has none. */
const NOBODY_SUBSCRIBED = 'subscribers';
/** What Quorate needs to remediate a hang. */
const NEEDED: readonly CapabilityName[] = ['detect', 'evict', 'replace'];

/**
 * The stack has just been deployed and its controller runs, so a difference from the template does not stop a remedy.
 * And SSM's delay is what the run measures.
 */
const isHarmless = (id: string): boolean => id.startsWith('stack:') || id === 'ssm-delay';

export interface Diagnosis {
  /** `null` if doctor gave none. */
  readonly report: DoctorReport | null;
  /** The failed checks that make a hang unsafe. */
  readonly blockers: readonly string[];
  /** The other checks that have not passed. */
  readonly notes: readonly string[];
  /** Another run may give a better result. */
  readonly mayImprove: boolean;
}

const describe = ({ id, status, detail, fix }: Check): string =>
  `${id}${status === 'failed' ? ' failed' : ''}: ${detail}${fix ? ` (${fix})` : ''}`;

const diagnosisOf = (read: Fallible<DoctorReport>): Diagnosis => {
  if (!read.ok)
    return { report: null, blockers: [], notes: [`doctor gave no report: ${read.error}`], mayImprove: true };
  const open = read.value.capabilities
    .flatMap(({ name, checks }) => checks.map((check) => ({ ...check, isNeeded: NEEDED.includes(name) })))
    .filter(({ id, status, kind }) => status !== 'ok' && kind !== 'not-configured' && id !== NOBODY_SUBSCRIBED);
  const blockers = open.filter(({ id, status, isNeeded }) => status === 'failed' && isNeeded && !isHarmless(id));
  return {
    report: read.value,
    blockers: blockers.map(describe),
    notes: [...new Set(open.filter((each) => !blockers.includes(each)).map((each) => `doctor, ${describe(each)}`))],
    mayImprove: open.some(({ status, isTransient }) => status === 'failed' || isTransient === true),
  };
};

/** Repeats doctor while its result may improve, and returns its last report. @throws AbortError after an interrupt */
export const doctor = async (context: SandboxContext): Promise<Diagnosis> => {
  const { terminal } = context;
  const untilMs = terminal.nowMs() + SETTLING_MS;
  const readReport = async (): Promise<DoctorReport> =>
    resultOf(DoctorReport, await quorate(context, 'doctor', '--json'));
  let last: Diagnosis | undefined;
  return await waitFor(terminal, { what: 'doctor to pass', timeoutMs: Infinity, intervalMs: 20_000 }, async () => {
    const fresh = diagnosisOf(await readingOf(readReport()));
    const diagnosis = fresh.report === null && last?.report ? last : fresh;
    last = diagnosis;
    const { mayImprove, blockers, notes } = diagnosis;
    return mayImprove && terminal.nowMs() < untilMs ? new NotYet([...blockers, ...notes].join('; ')) : diagnosis;
  });
};

/** @throws QuorateError */
export const requireSafeHang = ({ blockers }: Diagnosis): void => {
  if (blockers.length > 0) throw new QuorateError(`no member was hung, because of doctor: ${blockers.join('; ')}`);
};
