/** Runs a recording through the installed decision code, up to the first decision that differs. */

import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import type { ProfileName } from '../../config/profiles.ts';
import type { Observation } from '../../core/model/observation.ts';
import { type State, StoredFleetState } from '../../core/model/state.ts';
import { Eviction } from '../../core/model/stored/eviction.ts';
import { GroupState } from '../../core/model/stored/group.ts';
import { DEFAULT_POLICY, DEREGISTER_AFTER_MS, FAST, type Policy, PROFILES } from '../../core/policy.ts';
import { type StepResult, step } from '../../core/step.ts';
import { blocksIn, type Header, type RecordedBlock, type RecordedTick } from './format.ts';
import { gapBetween } from './gaps.ts';
import type { RecordingEntry } from './read.ts';

export interface TickDecision {
  readonly actions: readonly { readonly kind: string; readonly target: string | null }[];
  readonly blocks: readonly RecordedBlock[];
}

export interface Difference {
  readonly atMs: number;
  readonly recorded: TickDecision;
  readonly replayed: TickDecision;
  /** The recorded tick in one sentence. */
  readonly situation: string;
  /**
   * The time of a later recorded tick that took the action which the replay takes first at this tick. `null` if no
   * later tick did, or if the replay takes no action here.
   */
  readonly recordedLaterAtMs: number | null;
}

export interface Replay {
  readonly fleet: string;
  /** The version of Quorate that made the recording. */
  readonly recordedBy: string | null;
  readonly ticks: number;
  /** The number of ticks, up to the first difference, in which the replay made the same decision as the recording. */
  readonly identical: number;
  /**
   * The number of ticks, up to the first difference, that were skipped because the installed version cannot parse their
   * input.
   */
  readonly unreadable: number;
  /** Places where ticks are missing or damaged. The replay resumes from the recorded state after each. */
  readonly gaps: number;
  readonly difference: Difference | null;
}

/** The schema of a recorded fleet state. It reuses the schemas of the state table's row, with their defaults. */
const RecordedState = v.looseObject({
  ...StoredFleetState.entries,
  sides: v.object({ blue: GroupState, green: GroupState }),
  evictions: v.array(Eviction),
});

/**
 * @param profile a profile to try instead of the recorded one
 * @throws RecordingRefused
 */
export const replay = async (entries: AsyncIterable<RecordingEntry>, profile?: ProfileName): Promise<Replay> => {
  const counts = { ticks: 0, identical: 0, unreadable: 0, gaps: 0 };
  let header: Header | null = null;
  let last: RecordedTick | null = null;
  let replayedState: State | null = null;
  let difference: Difference | null = null;
  for await (const entry of entries) {
    if (entry.type === 'header' && (entry.policy !== undefined || header === null)) header = entry;
    if (entry.type === 'damage') counts.gaps += 1;
    if (entry.type !== 'tick') continue;
    counts.ticks += 1;
    if (last !== null && gapBetween(last, entry) !== null) {
      counts.gaps += 1;
      replayedState = null;
    }
    last = entry;
    if (difference !== null) {
      difference = withLaterAction(difference, entry);
      continue;
    }
    const policy = { ...DEFAULT_POLICY, ...header?.policy };
    const decision = stepOver(profile ? withProfile(policy, profile) : policy, entry, replayedState);
    replayedState = decision?.state ?? null;
    if (decision === null) counts.unreadable += 1;
    else if (isSameDecision(entry.plan, decision.plan)) counts.identical += 1;
    else difference = differenceAt(entry, decision);
  }
  return { fleet: header?.fleet ?? '', recordedBy: header?.quorate ?? null, ...counts, difference };
};

/**
 * Applies a profile to the recorded policy. Only the profile `fast` turns on remediations that were off in the
 * recording. If the others turned on early deregistration, that would be the first difference, and would hide the
 * effect of their tolerances.
 */
const withProfile = (recorded: Policy, profile: ProfileName): Policy => {
  if (profile === 'fast') return { ...recorded, ...PROFILES.balanced, ...FAST };
  const { witnessedToleranceMs, deregisterAfterMs, ...rest } = recorded;
  const policy = { ...rest, ...PROFILES[profile] };
  if (deregisterAfterMs === undefined || profile === 'careful') return policy;
  const wasFast = witnessedToleranceMs !== undefined;
  return { ...policy, deregisterAfterMs: wasFast ? DEREGISTER_AFTER_MS : deregisterAfterMs };
};

/** @returns `null` when the installed version cannot read the tick. */
const stepOver = (policy: Policy, tick: RecordedTick, replayedState: State | null): StepResult | null => {
  try {
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- An observation has no schema; a malformed one throws in `step`.
    const observation = tick.observation as unknown as Observation;
    return step(policy, stateBefore(tick, replayedState), observation);
  } catch {
    return null;
  }
};

/**
 * Returns the state with which the replay starts a tick. The replay carries its own state forward, so that timers run
 * under the policy being tried, and fields that a newer version added are kept. Only the fields that the control loop
 * changed between two ticks (results of actions, notifications) are taken from the recording.
 */
const stateBefore = ({ state, changed }: RecordedTick, replayedState: State | null): State => {
  if (replayedState === null || changed === undefined) return v.parse(RecordedState, state);
  const fields = [
    ...Object.entries(replayedState).filter(([name]) => !changed.includes(name)),
    ...Object.entries(state).filter(([name]) => changed.includes(name)),
  ];
  return v.parse(RecordedState, Object.fromEntries(fields));
};

const Actions = v.fallback(
  v.array(
    v.looseObject({
      kind: v.string(),
      target: v.optional(v.looseObject({ instanceId: v.string() })),
      side: v.optional(v.string()),
    }),
  ),
  [],
);

const actionsOf = (plan: object): v.InferOutput<typeof Actions> => v.parse(Actions, 'acts' in plan ? plan.acts : []);

const decisionOf = (plan: object): TickDecision => ({
  actions: actionsOf(plan).map(({ kind, target, side }) => ({
    kind,
    target: target?.instanceId ?? side ?? null,
  })),
  blocks: blocksIn(plan),
});

/** The field of a kill by which the host recognizes the failed process. Versions differ in its margin, which is no decision. */
const PROCESS_GUARD = 'startedBeforeMs';

/**
 * Whether two plans have the same actions and the same safety blocks. The comparison ignores wording, the time of the
 * next tick, and action fields that only the recording's version or only the installed version knows.
 */
const isSameDecision = (recorded: object, replayed: object): boolean => {
  const rulesOf = (plan: object): ReadonlySet<string> =>
    new Set(blocksIn(plan).map(({ rail, instanceId }) => `${rail} ${instanceId}`));
  const [was, is] = [actionsOf(recorded), actionsOf(JSON.parse(JSON.stringify(replayed)))];
  return (
    isDeepStrictEqual(rulesOf(recorded), rulesOf(replayed)) &&
    was.length === is.length &&
    was.every((action, index) =>
      Object.entries(is[index] ?? {}).every(
        ([name, value]) => name === PROCESS_GUARD || !(name in action) || isDeepStrictEqual(action[name], value),
      ),
    )
  );
};

const differenceAt = (tick: RecordedTick, { plan }: StepResult): Difference => ({
  atMs: tick.atMs,
  recorded: decisionOf(tick.plan),
  replayed: decisionOf(plan),
  situation: tick.verdict.sentence,
  recordedLaterAtMs: null,
});

const withLaterAction = (difference: Difference, tick: RecordedTick): Difference => {
  const [wanted] = difference.replayed.actions;
  const isWanted = (action: unknown): boolean => isDeepStrictEqual(action, wanted);
  const isFirst = difference.recordedLaterAtMs === null && !difference.recorded.actions.some(isWanted);
  return isFirst && decisionOf(tick.plan).actions.some(isWanted)
    ? { ...difference, recordedLaterAtMs: tick.atMs }
    : difference;
};
