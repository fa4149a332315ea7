/** Why an action is taken and who decided it, according to the operation that plans it. */

import type { Action } from '../model/actions.ts';
import type { Diagnosis } from '../model/diagnosis.ts';
import type { Observation } from '../model/observation.ts';
import { oppositeGroup } from '../model/observed/identity.ts';
import { quarantineOf } from '../model/quarantines.ts';
import { isPlannedRestart, restartsInProgress } from '../model/restarts.ts';
import type { OperatorCommandRecord, State } from '../model/state.ts';
import { type ActionEntry, isRequest, type Request } from '../model/stored/action-log.ts';
import { causeOf, describeFailedStop } from '../model/stored/eviction.ts';
import type { Failover } from '../model/stored/failover.ts';
import { type Operation, operationsOf } from '../operations.ts';

/** A tick, with the states before and after its plan. */
export interface PlannedTick {
  readonly before: State;
  readonly state: State;
  readonly nodes: readonly Diagnosis[];
  readonly observation: Pick<Observation, 'nowMs' | 'orders'>;
}

interface Origin {
  readonly fence: number;
  readonly orderId: string | null;
  /** Absent: the member's diagnosis is the reason. */
  readonly because?: string | undefined;
  readonly isPlanned?: true;
}

const BECAUSE_MAX = 160;

export const originOf = (
  tick: PlannedTick,
  act: Action,
  target: string,
): Pick<ActionEntry, 'fence' | 'because' | 'request' | 'isPlanned'> => {
  const { before, state, nodes, observation } = tick;
  const earlier = state.actionLog?.entries.findLast((each) => each.target === target && !isRequest(each));
  // An operation may end in the tick of its last action.
  const operations = [...operationsOf(state), ...operationsOf(before)];
  const owner =
    operations.find((each) => ownsMember(each, act, target)) ??
    operations.find((each) => each.kind === 'failover' && (act.kind !== 'replace' || each.record.path === 'rebuild'));
  const { orderId, because, ...origin } =
    ofRetainedGroup(tick, act) ??
    ofQuarantine(tick, act, target) ??
    (owner ? ofOperation(state, owner, act, earlier) : withoutOperation(act));
  // A later step would otherwise give the effect of the first as its reason.
  const diagnosis =
    earlier?.fence === origin.fence ? earlier.because : nodes.find(({ instanceId }) => instanceId === target)?.because;
  return {
    ...origin,
    because: (because ?? diagnosis ?? 'has failed').slice(0, BECAUSE_MAX),
    request: orderId === null ? null : requestOf(state, observation.orders, orderId),
  };
};

/** The queue of commands is bounded, so a long operation may find its command only in its earlier entries. */
export const requestOf = (state: State, commands: Observation['orders'], id: string): Request => {
  const known =
    commands.find((each) => each.id === id) ??
    state.actionLog?.entries.find(({ request }) => request?.id === id)?.request;
  const by = known?.by ?? state.orders.find((each) => each.id === id)?.by ?? 'an operator';
  return { id, by, reason: known?.reason ?? 'the reason was not kept' };
};

const REQUESTED: Readonly<Record<OperatorCommandRecord['kind'], string>> = {
  evict: 'eviction',
  replace: 'replacement',
  failover: 'failover',
  move: 'switchover',
  abort: 'rollback',
  restart: 'restart',
  retire: 'retirement',
  release: 'release',
};

/** The commands that were decided in this tick. */
export const decidedRequestsOf = ({
  before,
  state,
  observation,
}: PlannedTick): readonly Omit<ActionEntry, 'number' | 'atMs' | 'action'>[] =>
  state.orders
    .filter(({ id }) => before.orders.every((each) => each.id !== id))
    .map(({ id, kind, instanceId, status, detail }) => {
      const group =
        kind === 'retire' ? oppositeGroup(state.active) : ((before.failover ?? state.failover)?.to ?? state.active);
      const target = instanceId ?? group;
      const isPlanned = restartsInProgress(state).some((each) => each.orderId === id && isPlannedRestart(each));
      const request = requestOf(state, observation.orders, id);
      const ending =
        status === 'refused' ? { result: status, detail: detail.slice(0, BECAUSE_MAX) } : { result: 'accepted' };
      return {
        target,
        fence: 0,
        because: `${REQUESTED[kind]} requested`,
        request,
        ...(isPlanned && { isPlanned }),
        ...ending,
      };
    });

const ownsMember = ({ kind, record, instanceId }: Operation, act: Action, target: string): boolean => {
  if (act.kind === 'replace' && act.shrink) return kind === 'replacement';
  if (instanceId !== target) return false;
  if (act.kind === 'kill' || act.kind === 'quarantine')
    return (kind === 'eviction' || kind === 'witnessedKill') && record.fence === act.fence;
  if (act.kind === 'start') return kind === 'restart';
  return kind !== 'witnessedKill' && kind !== (act.kind === 'stop' ? 'eviction' : 'restart');
};

const RESTART_REASONS: Readonly<Record<string, string>> = {
  crashed: 'its process crashed',
  rebooted: 'its host rebooted and did not start it',
};

const ofOperation = (
  state: State,
  { kind, record }: Operation,
  act: Action,
  earlier: ActionEntry | undefined,
): Origin => {
  switch (kind) {
    case 'eviction': {
      const { fence, orderId, because, condition } = record;
      const cause = causeOf(record);
      // Such an eviction may complete an operator's command, but Quorate has decided on it.
      if (cause === 'failure') return { fence, orderId: null, because };
      if (cause === 'command' && condition === 'Healthy') return { fence, orderId, because: 'requested eviction' };
      const afterStop = act.kind === 'kill' ? describeFailedStop(record) : earlier?.because;
      return { fence, orderId, because: because ?? (cause === 'stop' ? afterStop : undefined) };
    }
    case 'restart': {
      const { fence, orderId, remedy, cause } = record;
      if (isPlannedRestart(record)) return { fence, orderId, because: 'planned restart', isPlanned: true };
      return { fence, orderId, because: remedy?.because ?? RESTART_REASONS[cause] };
    }
    case 'replacement': {
      const { fence, orderId, phase, because } = record;
      if (phase === 'undo') return { fence, orderId: null, because: 'a graceful replacement was rolled back' };
      return { fence, orderId, because: orderId === null ? because : 'planned replacement' };
    }
    case 'failover':
      return ofFailover(state, record);
    case 'witnessedKill':
      return {
        fence: record.fence,
        orderId: null,
        because: record.isSecondPause ? 'keeps pausing' : 'does not answer',
      };
    case 'handover':
    case 'refreshHold':
      return { fence: 'fence' in act ? act.fence : 0, orderId: null, because: 'AWS is taking its instance away' };
  }
};

const ofFailover = ({ orders }: State, failover: Failover): Origin => {
  const { fence, orderId, path, isPlanned, because } = failover;
  const name = path === 'rebuild' ? 'rebuild' : isPlanned ? 'switchover' : 'failover';
  const abortId = orders.findLast(({ kind, status }) => kind === 'abort' && status !== 'refused')?.id ?? null;
  if (failover.begunBy === 'order' && orderId === null && failover.phase !== 'undo')
    return { fence, orderId: abortId, because: 'failback' };
  return failover.phase === 'undo'
    ? { fence, orderId: failover.abortedFor === null ? null : abortId, because: `the ${name} was rolled back` }
    : { fence, orderId, because: orderId === null ? `${name}: ${because}` : name };
};

const ofQuarantine = ({ state }: PlannedTick, act: Action, target: string): Origin | null => {
  const record = quarantineOf(state, target);
  if (record === undefined || (record.phase === 'held' && act.kind !== 'quarantine')) return null;
  const { fence, orderId, phase, because, breach } = record;
  if (phase === 'asked') return { fence, orderId: null, because };
  return {
    fence,
    orderId,
    because: breach?.kind === 'ended' ? 'its process ended in quarantine' : 'end of its quarantine',
  };
};

const ofRetainedGroup = ({ before, state }: PlannedTick, act: Action): Origin | null => {
  const { side, retiring } = state.retained ?? before.retained ?? {};
  return retiring !== undefined && 'side' in act && act.side === side
    ? { fence: 0, orderId: retiring.orderId, because: 'the old group is retired' }
    : null;
};

/** Only remediation/takeover.ts acts without an operation. */
const withoutOperation = ({ kind }: Action): Origin => ({
  fence: 0,
  orderId: null,
  because: kind === 'replace' ? 'EC2 has ended its instance' : undefined,
});
