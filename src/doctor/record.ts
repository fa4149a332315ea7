/**
 * Stores a fleet's last doctor result, which `quorate status` shows, and the failed checks that operators were already
 * notified of.
 */
import * as v from 'valibot';
import { describesDenial } from '../aws/sdk/failure.ts';
import { migrateDoctorNote } from '../controller/migrate.ts';
import type { Advice, StateStore } from '../controller/ports.ts';
import type { DataOf } from '../core/model/stored/fields.ts';
import { parseJson } from '../text/parse-json.ts';
import { CAPABILITY_LABELS, type Capability, type Check, DoctorReport, OUTAGE_CHECK } from './report.ts';

const DoctorRecord = v.object({
  report: DoctorReport,
  notified: v.array(v.string()),
  lastMoveAtMs: v.exactOptional(v.number()),
  /** When doctor first saw each launch hook, by the id of its check. */
  hooksSeenAtMs: v.exactOptional(v.record(v.string(), v.number())),
});
type DoctorRecord = DataOf<typeof DoctorRecord>;

/** The id of a launch hook's check begins with this. */
export const HOOK_CHECK = 'launch-hook:';

type Store = Pick<StateStore, 'notes'>;

/** Returns `null` if doctor has not stored a result for the fleet yet. @throws StoreUnavailable */
export const readRecord = async (store: Store, fleet: string): Promise<DoctorRecord | null> => {
  const text = await store.notes?.read(fleet, 'doctor');
  const record = v.safeParse(DoctorRecord, migrateDoctorNote(parseJson(text ?? '')));
  return record.success ? record.output : null;
};

interface FailedCheck {
  readonly key: string;
  readonly capability: Capability['name'];
  readonly check: Check;
}

/**
 * Stores a doctor report, and notifies operators of newly failed checks. A check that keeps failing causes only one
 * notification, until it has passed again.
 *
 * @param advise sends the notification. It is omitted when a person ran doctor and sees the result; the next daily run
 * then notifies operators of what still fails.
 * @throws QuorateError
 */
export const record = async (
  store: Store,
  report: DoctorReport,
  advise?: (advice: Advice) => Promise<void>,
): Promise<void> => {
  const before = await readRecord(store, report.fleet);
  const known = before?.notified ?? [];
  const lastMoveAtMs =
    report.capabilities.flatMap(({ checks }) => checks).find(({ id }) => id === 'last-move')?.atMs ??
    before?.lastMoveAtMs;
  const hooksSeenAtMs = hooksIn(report, before?.hooksSeenAtMs ?? {});
  const failures = report.capabilities.flatMap(({ name, checks }) =>
    checks
      .filter(({ status }) => status === 'failed')
      .map((check) => ({ key: `${name}/${check.id}`, capability: name, check })),
  );
  const kept = known.filter((key) => failures.some((each) => each.key === key) || isOpen(report, key));
  const write = async (notified: readonly string[]): Promise<void> =>
    await store.notes?.write(report.fleet, 'doctor', JSON.stringify({ report, notified, lastMoveAtMs, hooksSeenAtMs }));
  // The result is stored first, so that `status` shows it even if the notification fails.
  await write(kept);
  // The controller has reported an outage itself.
  const fresh = failures.filter(({ key, check }) => !known.includes(key) && check.id !== OUTAGE_CHECK);
  if (advise === undefined || fresh.length === 0) return;
  await advise(adviceOf(report.fleet, fresh));
  await write([...new Set([...kept, ...fresh.map(({ key }) => key)])]);
};

/**
 * Returns when each launch lifecycle hook was first seen. Hooks that are missing from this report are dropped, unless a
 * read failed in this run, in which case they may still exist.
 */
const hooksIn = (
  { capabilities }: DoctorReport,
  known: Readonly<Record<string, number>>,
): Readonly<Record<string, number>> => {
  const checks = capabilities.flatMap((each) => each.checks);
  const seen = checks.flatMap(({ id, atMs }) =>
    id.startsWith(HOOK_CHECK) && atMs !== undefined ? [[id, atMs] as const] : [],
  );
  const isPartial = checks.some(
    ({ id, detail, isTransient }) => isTransient === true || describesDenial(detail) || id === 'group',
  );
  return { ...(isPartial && known), ...Object.fromEntries(seen) };
};

/**
 * Whether the earlier failure `key` may still exist, because some check of its capability could not run this time.
 */
const isOpen = ({ capabilities }: DoctorReport, key: string): boolean =>
  capabilities
    .filter(({ name }) => key.startsWith(`${name}/`))
    .flatMap(({ checks }) => checks)
    .some(({ status, isNotApplicable }) => status === 'not-checked' && isNotApplicable !== true);

const adviceOf = (fleet: string, fresh: readonly FailedCheck[]): Advice => {
  const labels = new Set(fresh.map(({ capability }) => CAPABILITY_LABELS[capability]));
  return {
    subject: `${fleet}: Quorate could not ${[...labels].join(', ')} in an emergency`,
    lines: fresh.flatMap(({ capability, check: { detail, fix, commands = [] } }) => [
      `${CAPABILITY_LABELS[capability]}: ${detail}. Fix: ${fix}.`,
      ...commands,
    ]),
    command: 'doctor',
  };
};
