/**
 * A quarantine ends the outage that a failed member causes, and destroys nothing (docs/adr/0042). The member's host
 * suspends its process and resets its connections. Quarantines run beside all other work, and hold none of it up.
 *
 *   asked -> held -> (measured: nothing is lost) an ordinary eviction
 *     |        |---> Standby, and a person decides -> evict:   kill ----------------------> terminate
 *     |        '---> renewed every minute             release: release -> merge -> stop -> terminate
 *     '-> host unreachable: the peers fence it meanwhile
 */
import { latestStartOf } from '../../diagnosis/host-reports.ts';
import { standingOf } from '../../facts/instance.ts';
import { isOutOfService } from '../../facts/targets.ts';
import type {
  Action,
  ActionOutcome,
  Member,
  PlanAndState,
  PlanContext,
  SafetyBlock,
  Upkeep,
} from '../../model/actions.ts';
import { withoutEviction } from '../../model/evictions.ts';
import { instanceIn, inventoryOf } from '../../model/observation.ts';
import { isSame, targetOf } from '../../model/observed/identity.ts';
import { quarantineOf, quarantinesOf, withQuarantine, withQuarantines } from '../../model/quarantines.ts';
import { activeGroupState, type State, withCommandResult } from '../../model/state.ts';
import type { Quarantine } from '../../model/stored/quarantine.ts';
import { withKillOf } from '../../safety/limits.ts';
import { blocksFor } from '../../safety/permit.ts';
import { symptomOf } from '../../safety/remedy.ts';
import { restartRecordOf } from '../deregistered.ts';
import { lastCopyHolders } from '../triggers/last-copy-holders.ts';
import { endQuarantine } from './ending.ts';
import { awaitHost, hold } from './holding.ts';
import type { Case, Progress } from './step.ts';

/** A response of AWS may omit an instance. One that all responses omit for this long has left the group. */
const MISSING_MS = 60_000;
const BECAUSE_MAX = 160;

export const planQuarantines = (given: PlanContext, planned: PlanAndState): Upkeep => {
  const begun = beginQuarantines({ ...given, state: planned.state });
  const acts: Action[] = [];
  let { state } = begun;
  for (const record of quarantinesOf(state)) {
    const progress = advance({ ...given, state }, record);
    state = withProgress(state, record, progress, given.observation.nowMs);
    acts.push(...(progress.acts ?? []));
  }
  return { state, acts, holds: begun.holds, reason: 'quarantine' };
};

const beginQuarantines = (tick: PlanContext): { readonly state: State; readonly holds: readonly SafetyBlock[] } => {
  let { state } = tick;
  const holds: SafetyBlock[] = [];
  for (const node of tick.holds.length > 0 ? [] : lastCopyHolders(tick)) {
    const blocks = blocksFor(
      { ...tick, state },
      { kind: 'quarantine', purpose: 'quarantine', instanceId: node.instanceId },
    );
    if (blocks.length === 0) state = begin({ ...tick, state }, node);
    holds.push(...blocks);
  }
  return { state, holds };
};

/** The quarantine takes the place of an eviction that is blocked, and keeps its fence. */
const begin = (tick: PlanContext, node: Member): State => {
  const { policy, observation } = tick;
  const { nowMs } = observation;
  const eviction = tick.state.evictions.find(isSame(node));
  const state = eviction === undefined ? tick.state : withoutEviction(tick.state, eviction);
  const failingSinceMs = node.suspicion?.sinceMs ?? nowMs;
  const symptom = symptomOf(node);
  const instance = instanceIn(observation, node.instanceId);
  const isOut = eviction !== undefined || state.aside.some((each) => isSame(node)(each) && each.deregistrations);
  const record: Quarantine = {
    ...(instance && !isOut && isOutOfService(instance) && { wasOutOfService: true }),
    fence: eviction?.fence ?? state.fence + 1,
    ...targetOf(node),
    side: state.active,
    because: node.because.slice(0, BECAUSE_MAX),
    ...(symptom !== null && { symptom }),
    startedAtMs: nowMs,
    startedBeforeMs: latestStartOf(failingSinceMs, activeGroupState(state).nodes[node.instanceId]),
    phase: 'asked',
    phaseSinceMs: nowMs,
    commandId: null,
    orderId: null,
  };
  const out = { ...restartRecordOf(tick, node), ...(eviction && { deregistrations: 1 }) };
  const aside = state.aside.some(isSame(node)) ? state.aside : [...state.aside, out];
  const recorded = withQuarantine({ ...state, aside, fence: Math.max(state.fence, record.fence) }, record);
  return eviction?.confirmedAtMs == null ? withKillOf(policy, recorded, { ...node, failingSinceMs }, nowMs) : recorded;
};

/**
 * Records the quarantine that a host was to carry out for a hung majority (../triggers/hung-majority.ts). A host that
 * has not confirmed it is asked again.
 */
export const withQuarantineOfMajority = (tick: PlanContext, node: Member, isConfirmed: boolean): State => {
  const state = quarantineOf(tick.state, node.instanceId) === undefined ? begin(tick, node) : tick.state;
  const record = quarantineOf(state, node.instanceId);
  const confirmed = isConfirmed && ({ phase: 'held', sentAtMs: tick.observation.nowMs } as const);
  return record === undefined ? state : withQuarantine(state, { ...record, isOfMajority: true, ...confirmed });
};

const advance = (tick: PlanContext, stored: Quarantine): Progress => {
  const { nowMs } = tick.observation;
  const group = inventoryOf(tick, stored.side);
  if (stored.phase === 'lifted') return { record: null };
  if (!group.ok) return { record: group.isGone === true ? null : stored };
  const { instances, quarantined = [], departed } = group.value;
  const instance = [...instances, ...quarantined].find(isSame(stored));
  const { missingSinceMs = nowMs, ...known } = stored;
  const isGone = instance
    ? standingOf(instance) === 'gone'
    : departed.includes(stored.instanceId) || nowMs - missingSinceMs >= MISSING_MS;
  if (isGone) return afterInstanceEnded(known, nowMs);
  if (instance === undefined) return { record: { ...known, missingSinceMs } };
  const record = quarantined.includes(instance) ? { ...known, isSetAside: true as const } : known;
  const member = record.side === tick.state.active ? tick.nodes.find(isSame(record)) : undefined;
  const it: Case = { tick, record, instance, inventory: group.value, member };
  if (record.phase === 'asked') return awaitHost(it);
  return record.phase === 'held' ? hold(it) : endQuarantine(it);
};

/** The record of an instance that somebody else has ended lasts for one more tick, which reports that. */
const afterInstanceEnded = (record: Quarantine, nowMs: number): Progress =>
  record.phase === 'held' && record.needsDecision === true
    ? { record: { ...record, phase: 'lifted', breach: { kind: 'ended', atMs: nowMs } } }
    : { record: null };

const withProgress = (state: State, before: Quarantine, { record, fence, result }: Progress, nowMs: number): State => {
  const all = quarantinesOf(state).flatMap((each) => (isSame(before)(each) ? (record ?? []) : each));
  const end = result ?? (record === null ? { status: 'done' as const, detail: 'its instance is gone' } : undefined);
  return {
    ...withQuarantines(state, all),
    ...(fence && { fences: [...state.fences, fence] }),
    ...(end && { orders: withCommandResult(state.orders, before.orderId, { ...end, atMs: nowMs }) }),
  };
};

/** Records the SSM command that a quarantine has sent, or why it could not. */
export const withQuarantineOutcome = (
  state: State,
  { instanceId, kind, outcome, commandId, detail }: ActionOutcome,
): State => {
  const record = quarantinesOf(state).find((each) => each.instanceId === instanceId && each.sentAtMs !== undefined);
  const isOwn = kind === 'quarantine' || kind === record?.phase;
  if (record === undefined || !isOwn) return state;
  const answered = { ...record, commandId, ...(outcome === 'failed' && { failure: detail.slice(0, BECAUSE_MAX) }) };
  return withQuarantines(
    state,
    quarantinesOf(state).map((each) => (each === record ? answered : each)),
  );
};
