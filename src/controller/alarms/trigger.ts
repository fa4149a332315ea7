/**
 * An alarm only starts the loop: a fresh observation decides what is done, as in a scheduled invocation. An alarm never
 * replaces an invocation that is already watching, so a repeated or forged alarm can at most cause probes.
 */
import type { Fallible } from '../../core/model/observed/fallible.ts';
import { activeGroupState, type State } from '../../core/model/state.ts';
import { StateUnreadable, StoreUnavailable } from '../errors.ts';
import { loadRow, type Watchable } from '../evaluate-once.ts';
import { isLive } from '../lease.ts';
import { type LoopResult, runLoop } from '../loop.ts';
import type { Clock } from '../ports.ts';
import { type FleetHints, readWakeUp, type WakeUp } from './payloads.ts';

interface AlarmableFleet extends Watchable {
  /** Auto Scaling group. */
  readonly group: string;
  readonly standby: { readonly group: string } | null;
}

interface WakeContext {
  readonly fleets: readonly AlarmableFleet[];
  readonly clock: Clock;
  /** Where this function runs. Alarms of other accounts and regions are refused. */
  readonly account: string;
  readonly region: string;
  /** The prefix of all resource names in this deployment. */
  readonly prefix: string;
  /** Unique for each invocation. */
  readonly id: string;
  /** When this invocation stops running the control loop, unless a newer invocation has taken over before then. */
  readonly untilMs: number;
  /**
   * Reports whether the alarm was accepted. It is called as soon as that is known, because the control loop then runs
   * for minutes before `wake` returns.
   */
  readonly tell: (sentence: string) => void;
}

interface WakeResult {
  readonly answer: 'refused' | 'ignored' | 'woken';
  /** A human-readable reason, with the affected fleets. */
  readonly sentence: string;
  /** For each fleet: how the loop ended, or why it was not started. */
  readonly fleets: Readonly<Record<string, LoopResult | string>>;
}

/**
 * An alarm whose state change is older than this is ignored. By then the scheduled invocations have already observed
 * the fleet twice. (CloudWatch sends an alarm only once, when its state changes.)
 */
const STALE_MS = 120_000;

/**
 * Starts the control loop for the fleets that an alarm refers to. It never throws because of the alarm's content, since
 * an error would only make Lambda retry. An unrelated alarm is logged.
 */
export const wake = async (event: unknown, context: WakeContext): Promise<WakeResult> => {
  const end = (answer: WakeResult['answer'], sentence: string): WakeResult => {
    context.tell(`${answer}: ${sentence}`);
    return { answer, sentence, fleets: {} };
  };
  const read = readWakeUp(event);
  if (!read.ok) return end('refused', `the event is ${read.error}`);
  const { what } = read.value;
  const originRefusal = refusalForOrigin(read.value, context);
  if (originRefusal !== null) return end('refused', `${what} ${originRefusal}`);
  const ignoreReason = read.value.quiet ?? refusalForAge(read.value, context.clock.nowMs());
  if (ignoreReason !== null) return end('ignored', `${what}: ${ignoreReason}`);
  const found = await fleetsOf(read.value, context);
  if ('unknown' in found) return end('refused', `${what}: ${found.unknown}`);
  const names = found.fleets.map(({ name }) => name).join(' and ');
  context.tell(`woken: ${what} is about ${names}`);
  const loopResults = await Promise.all(
    found.fleets.map(async (fleet) => [fleet.name, await watchUnlessWatched(fleet, context)]),
  );
  return {
    answer: 'woken',
    sentence: `${what} is about ${names}`,
    fleets: Object.fromEntries(loopResults),
  };
};

const refusalForOrigin = ({ accounts, regions }: WakeUp, { account, region }: WakeContext): string | null => {
  if (accounts.some((each) => each !== account)) return 'comes from another account';
  return regions.some((each) => each !== region) ? 'comes from another region' : null;
};

const refusalForAge = ({ atMs }: WakeUp, nowMs: number): string | null => {
  const ageMs = nowMs - atMs;
  if (ageMs > STALE_MS) return `it is ${Math.round(ageMs / 1_000)} s old, and looking has gone on`;
  return ageMs < -STALE_MS ? 'its time is in the future: is a clock wrong?' : null;
};

type FleetMatch = { readonly fleets: readonly AlarmableFleet[] } | { readonly unknown: string };

const fleetsOf = async ({ signs }: WakeUp, context: WakeContext): Promise<FleetMatch> => {
  const named = fleetsNamed(signs, context.fleets, context.prefix);
  const others = context.fleets.filter((fleet) => !named.includes(fleet));
  // If the alarm already names a fleet, its group names are not looked up in the other fleets' rows. A failure to read
  // those rows must not block this alarm.
  const hints = named.length > 0 ? { ...signs, groups: [] } : signs;
  const matching = await fleetsMatchingState(hints, others);
  if (!matching.ok) return { unknown: `it cannot be told which fleet it is about: ${matching.error}` };
  const fleets = [...named, ...matching.value];
  if (fleets.length > 0) return { fleets };
  const known = context.fleets.map(({ name }) => name).join(', ');
  return {
    unknown: `it names no fleet of this deployment (${known}): give its metric the dimension Fleet or AutoScalingGroupName, or name it ${context.prefix}-FLEET-...`,
  };
};

/**
 * Finds the fleets whose stored state contains one of the instances or groups. Only the state rows are read, which is
 * cheap. That matters because an account may send notifications about hundreds of unrelated instances.
 */
const fleetsMatchingState = async (
  { instanceIds, groups }: FleetHints,
  fleets: readonly AlarmableFleet[],
): Promise<Fallible<readonly AlarmableFleet[]>> => {
  if (instanceIds.length === 0 && groups.length === 0) return { ok: true, value: [] };
  const matchesState = (state: State): boolean =>
    instanceIds.some((id) => activeGroupState(state).nodes[id] !== undefined) ||
    groups.some((group) => group === state.following?.group);
  try {
    const rows = await Promise.all(fleets.map(async (fleet) => ({ fleet, row: await loadRow(fleet) })));
    const matching = rows.filter(({ row: { state } }) => state !== null && matchesState(state));
    return { ok: true, value: matching.map(({ fleet }) => fleet) };
  } catch (error) {
    return { ok: false, error: storeError(error) };
  }
};

const watchUnlessWatched = async (
  fleet: AlarmableFleet,
  { id, untilMs, clock }: WakeContext,
): Promise<LoopResult | string> => {
  try {
    const { lease } = await loadRow(fleet);
    if (isLive(lease, clock.nowMs())) return `already watching: ${lease.holder}`;
  } catch (error) {
    // The loop is not started while the store is unavailable. The state store rule (I6) would block every action, and a
    // new loop might displace an invocation that is already running one.
    return `not begun: ${storeError(error)}`;
  }
  const { deps, policy, name } = fleet;
  return await runLoop(deps, { fleet: name, policy, id, untilMs });
};

/** @throws every error that does not come from the store */
const storeError = (error: unknown): string => {
  if (error instanceof StoreUnavailable || error instanceof StateUnreadable) return error.message;
  throw error;
};

/**
 * An alarm may refer to several fleets. Each of the following identifies a fleet:
 * - a metric's dimension `Fleet`;
 * - a metric's dimension `AutoScalingGroupName` that is a fleet's group or its standby group;
 * - an instance in the fleet's state, or the group that it follows (see `fleetsMatchingState`);
 * - the name of the alarm or of a composite alarm's child: `quorate-STAGE-FLEET`, optionally followed by `-ANYTHING`.
 */

/** @param prefix the prefix of the deployment's resource names, for example `quorate-prod` */
const fleetsNamed = (
  { fleets, groups, alarms }: FleetHints,
  known: readonly AlarmableFleet[],
  prefix: string,
): readonly AlarmableFleet[] => {
  const byAlarm = alarms.map((alarm) => fleetOfAlarm(alarm, known, prefix));
  return known.filter(
    ({ name, group, standby }) =>
      fleets.includes(name) ||
      groups.includes(group) ||
      (standby !== null && groups.includes(standby.group)) ||
      byAlarm.includes(name),
  );
};

/**
 * The longest matching name wins: `quorate-prod-api-1-silent` refers to `api-1` if that fleet exists, otherwise to
 * `api`.
 */
const fleetOfAlarm = (alarm: string, known: readonly AlarmableFleet[], prefix: string): string | null => {
  const [longest] = known
    .map(({ name }) => name)
    .filter((name) => `${alarm}-`.startsWith(`${prefix}-${name}-`))
    .sort((a, b) => b.length - a.length);
  return longest ?? null;
};
