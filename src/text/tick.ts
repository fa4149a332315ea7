/** Describes a tick with the same facts for the log, the event, the terminal and the on-call engineer. */

import { mainBlock } from '../core/alerting/blocks.ts';
import { impactOf } from '../core/alerting/impact.ts';
import { unmeasuredCountOf } from '../core/data/account.ts';
import { latestSnapshotAgeMs } from '../core/data/snapshot.ts';
import { outsidersOf } from '../core/diagnosis/membership.ts';
import {
  type ActionOutcome,
  blocksOf,
  overrideCommand,
  type Plan,
  type PlanOutcome,
  type SafetyBlock,
} from '../core/model/actions.ts';
import { type ClusterDiagnosis, type Diagnosis, type Suspicion, toleratedSuspicion } from '../core/model/diagnosis.ts';
import { inFlightOf } from '../core/model/evictions.ts';
import type { Observation } from '../core/model/observation.ts';
import type { ReplicationReport } from '../core/model/observed/failover.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import { SILENT } from '../core/model/observed/probes.ts';
import { quarantineOf } from '../core/model/quarantines.ts';
import { isRestarting } from '../core/model/restarts.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { type Failover, reasonToUndo, type SnapshotState } from '../core/model/stored/failover.ts';
import type { GroupState } from '../core/model/stored/group.ts';
import type { StoredBlock } from '../core/model/stored/history.ts';
import type { DeregisteredMember } from '../core/model/stored/reversible-changes.ts';
import { operationsOf } from '../core/operations.ts';
import { keptSuspended } from '../core/remediation/reversible/protection.ts';
import { describeBlock, ruleName, willPass } from '../core/safety/names.ts';
import { notOptedIn } from '../core/safety/ownership.ts';
import { seconds } from '../core/seconds.ts';
import { quorateCommand } from '../core/shell.ts';
import { describeUsers, usersClaimOf } from './claims.ts';
import { clusterLabelOf } from './conditions.ts';
import { progressSuffix, REPLICATING_PHASES } from './copy-progress.ts';
import { deregisteredMembersOf } from './deregistered.ts';
import { describeUnrouted, describeUnserved } from './impact.ts';
import { describeOperation, FAILOVER_PHASES, failoverActivity } from './operations.ts';

/** The last parameter holds the latest session replication report, if known, and the current time. */
export const describeFailover = (
  failover: Failover,
  sides: State['sides'],
  { carried, nowMs }: Pick<TickFacts, 'carried' | 'nowMs'>,
): string => {
  const { fence, to, because, phase } = failover;
  const why = reasonToUndo(failover) ?? because;
  const courier = carried?.job === fence ? `; ${describeReplication(carried)}` : describeSilence(failover, nowMs);
  // During a rollback the problem with the session copy is not appended, because the rollback's reason already names
  // it.
  const problem = failover.copyProblem === undefined || phase === 'undo' ? '' : `; ${failover.copyProblem}`;
  return `failover ${fence}: ${failoverActivity(failover)} (${why}): ${FAILOVER_PHASES[phase]}${progressSuffix(failover)}${countOf(failover, sides[to])}${courier}${problem}`;
};

/**
 * How long session replication may go without a first report before the text points that out. A Lambda cold start in a
 * VPC takes only seconds.
 */
const REPLICATION_SILENCE_MS = 30_000;

/** Describes session replication that was started but has never reported. It reports through the DynamoDB table. */
const describeSilence = ({ courier, phase, phaseSinceMs }: Failover, nowMs: number): string => {
  const forMs = nowMs - phaseSinceMs;
  return courier?.beat === -1 && REPLICATING_PHASES.includes(phase) && forMs >= REPLICATION_SILENCE_MS
    ? `; session replication has not reported for ${seconds(forMs)}: its subnets need a gateway endpoint for DynamoDB, and its security group a way there`
    : '';
};

/** How many of the new group's members have launched or joined, as text to append; empty in the other phases. */
const countOf = ({ path, phase, size }: Failover, group: GroupState): string => {
  if (path === 'rebuild' || group.lastTickMs === 0) return '';
  if (phase === 'launch') return `, ${Object.keys(group.nodes).length} of ${size} launched`;
  return phase === 'form' ? `, ${group.core.length} of ${size} joined` : '';
};

const describeReplication = ({ moved, unreachable, phase, detail }: ReplicationReport): string => {
  const lacking = unreachable > 0 ? `, ${unreachable} cannot be read` : '';
  const failed = phase === 'failed' ? `, and failed: ${detail}` : '';
  return `session replication has copied ${moved} sessions${lacking}${failed}`;
};

export interface TickFacts {
  readonly nowMs: number;
  readonly inventory: Observation['inventory'];
  readonly cluster: ClusterDiagnosis;
  readonly nodes: readonly Diagnosis[];
  readonly symptoms: readonly InstanceId[];
  readonly state: State;
  /** The latest session replication report. */
  readonly carried: ReplicationReport | null;
  readonly plan: Plan;
  readonly outcome: PlanOutcome | null;
}

/** One sentence: the cluster, the unhealthy members, and the action taken or the reason for none. */
export const describeTick = (facts: TickFacts): string => {
  const { cluster, nodes, symptoms, nowMs } = facts;
  const unhealthy = nodes
    .filter(({ condition, suspicion }) => suspicion !== null || !QUIET.includes(condition))
    .map((member) => describeMember(member, nowMs));
  const applicationFailures = symptoms.length === 0 ? [] : [`the application fails on ${symptoms.join(', ')}`];
  const suspendedProcesses = keptSuspended(facts.state);
  const suspensions =
    suspendedProcesses.length === 0 ? [] : [`${suspendedProcesses.join(' and ')} of Auto Scaling are suspended`];
  const cause = `${clusterLabelOf(facts.state, facts)}: ${cluster.because}`;
  const outsiders = symptoms.length === 0 ? [] : describeOutsiders(facts.state);
  const unrouted = [impactOf(facts.state.summary, 'unrouted') ?? []].flat().map(describeUnrouted);
  const { summary, incident } = facts.state;
  const gone = incident?.loss === undefined ? unmeasuredCountOf(summary) : 0;
  const claim = usersClaimOf(summary);
  const users = [
    claim.state === 'unknown' ? null : describeUsers(claim),
    describeUnserved(summary),
    gone > 1 ? `data not checked: ${gone} members have left, and backups are not confirmed since` : null,
  ];
  const more = unhealthy.length > NAMED_MAX ? [`${unhealthy.length - NAMED_MAX} more unhealthy`] : [];
  const members = [...unhealthy.slice(0, NAMED_MAX), ...more];
  const parts = [cause, ...users, ...members, ...applicationFailures, ...outsiders, ...unrouted, ...suspensions];
  return `${[...parts.filter((each) => each !== null), describePlan(facts)].join('; ')}.`;
};

/**
 * The most unhealthy members that the sentence names. The log line's fields and `quorate explain` list every member and
 * every block.
 */
const NAMED_MAX = 2;

const describeMainBlock = ({ plan, state, nowMs }: TickFacts): string | undefined => {
  const block = mainBlock(blocksOf(plan), state);
  return block && `blocked by ${describeBlockWithOverride(block, nowMs)}`;
};

/**
 * Names the cluster members that are not instances of the group. Quorate does not probe them, so one of them may be the
 * member that hangs.
 */
export const describeOutsiders = (state: State): readonly string[] => {
  const outsiders = outsidersOf(activeGroupState(state));
  return outsiders.length === 0
    ? []
    : [`the cluster has members outside the group, which Quorate does not probe: ${outsiders.join(', ')}`];
};

/** A terminated instance has no address, because EC2 has released it. */
export const describeInstance = (instanceId: string, address: string): string =>
  address === '' ? instanceId : `${instanceId} (${address})`;

const QUIET: readonly string[] = ['Healthy'];

const describeMember = ({ instanceId, address, condition, suspicion, because }: Diagnosis, nowMs: number): string => {
  const who = describeInstance(instanceId, address);
  if (suspicion === null) return `${who} is ${condition}: ${because}`;
  const forMs = nowMs - suspicion.sinceMs;
  const left = suspicion.ripeAtMs - nowMs;
  if (toleratedSuspicion({ suspicion, condition }, nowMs) === null)
    return `${who} is ${condition}: ${because}, for ${seconds(forMs)}`;
  return `${who} ${suspicion.cause} for ${seconds(forMs)}, ${seconds(left)} of its tolerance left`;
};

/**
 * Describes a member that is failing but still within its tolerance, during which its condition does not change.
 * Returns `null` if no tolerance is running.
 */
export const describeSuspicion = (member: Pick<Diagnosis, 'suspicion' | 'condition'>, nowMs: number): string | null => {
  const suspicion = toleratedSuspicion(member, nowMs);
  return suspicion === null ? null : describeTolerance(suspicion, nowMs);
};

export const describeTolerance = ({ cause, sinceMs, ripeAtMs }: Omit<Suspicion, 'evidence'>, nowMs: number): string => {
  const what = cause === SILENT ? 'silent' : cause;
  return `suspected: ${what} for ${seconds(nowMs - sinceMs)} of ${seconds(ripeAtMs - sinceMs)}`;
};

const describePlan = (facts: TickFacts): string => {
  const { plan, outcome, nowMs } = facts;
  const { failover } = facts.state;
  const inFlight = inFlightOf(facts.state);
  // An eviction that a failover took over waits for the failover to end.
  const isLeft = failover !== null && inFlight?.confirmedAtMs === null;
  switch (plan.kind) {
    case 'watch':
      return inFlight === null || isLeft
        ? [
            ...operationsOf(facts.state)
              .filter(({ kind, record }) => kind === 'restart' || (kind === 'eviction' && record !== inFlight))
              .map(describeOperation),
            ...deregisteredMembersOf(facts.state)
              .filter(({ instanceId }) => !isRestarting(facts.state, instanceId))
              .map((aside) =>
                quarantineOf(facts.state, aside.instanceId) === undefined
                  ? describeDeregistered(aside, nowMs)
                  : `${aside.instanceId} is being quarantined`,
              ),
            describeWatching(facts),
          ].join('; ')
        : describeOperation({ kind: 'eviction', record: inFlight });
    case 'hold':
      return describeMainBlock(facts) ?? 'blocked';
    case 'act': {
      const done = outcome === null ? `about to ${verbs(plan)}` : describeOutcome(plan, outcome);
      return [done, describeMainBlock(facts) ?? []].flat().join('; ');
    }
  }
};

export const describeDeregistered = (
  { instanceId, service, untilMs, isOut, isRefused, isEarly }: DeregisteredMember,
  nowMs: number,
): string => {
  const refusal = isRefused === true ? `${instanceId} was not deregistered from the load balancer` : null;
  if (isEarly === true && (service ?? 'running') === 'running')
    return refusal ?? `${instanceId} ${isOut ? 'is out of' : 'is about to leave'} the load balancer until it is stable`;
  const leftMs = untilMs - nowMs;
  const place = isOut ? `${instanceId} is out of the load balancer` : `${instanceId} is outside the cluster`;
  const left = leftMs > 0 ? `, ${seconds(leftMs)} left to rejoin` : '';
  return `${refusal ?? place}${left} (${SERVICE_STATE_TEXTS[service ?? ''] ?? SERVICE_STATE_UNKNOWN})`;
};

/** The keys are the values that infra/host/ask-host.sh prints. */
const SERVICE_STATE_TEXTS: Readonly<Record<string, string>> = {
  running: 'its service is running',
  starting: 'its service is starting',
  failed: 'its service has failed',
  inactive: 'its service is not running',
};
const SERVICE_STATE_UNKNOWN = 'its host has not reported the state of the service';

/**
 * Describes the operation in progress, or says "watching" if there is none. Evictions and restarts can run beside
 * another operation, so the caller lists those separately.
 */
const describeWatching = ({ state, carried, inventory, nowMs }: TickFacts): string => {
  const operation = operationsOf(state).find(({ kind }) => kind !== 'eviction' && kind !== 'restart');
  if (operation?.kind === 'failover') return describeFailover(operation.record, state.sides, { carried, nowMs });
  const activity = operation === undefined ? 'watching' : describeOperation(operation);
  return [activity, ...(inventory.ok ? notOptedIn(inventory.value) : [])].join(', but ');
};

const describeOutcome = (plan: Extract<Plan, { kind: 'act' }>, outcome: PlanOutcome): string => {
  switch (outcome.kind) {
    case 'stoodDown':
      return `cancelled: ${outcome.reason}`;
    case 'prevented':
      return `did nothing, ${describeBlock(outcome)}`;
    case 'acted':
      return outcome.outcomes.length === 0
        ? plan.reason
        : `${plan.reason}: ${counted(outcome.outcomes.map((each) => describeActionOutcome(each, outcome.outcomes))).join(', ')}`;
  }
};

/** Many actions that have succeeded are only counted. Their details are in the log's fields. */
const describeActionOutcome = ({ kind, outcome, detail }: ActionOutcome, all: readonly ActionOutcome[]): string => {
  const isOneOfMany = outcome === 'done' && all.filter((each) => each.kind === kind).length > NAMED_MAX;
  return `${kind} ${outcome}${detail === '' || isOneOfMany ? '' : ` (${detail})`}`;
};

const verbs = (plan: Extract<Plan, { kind: 'act' }>): string =>
  counted(plan.acts.map(({ kind }) => kind)).join(' and ');

/** Lists equal texts once, such as "17 x fence". */
const counted = (texts: readonly string[]): readonly string[] =>
  [...Map.groupBy(texts, (text) => text)].flatMap(([text, all]) =>
    all.length > NAMED_MAX ? `${all.length} x ${text}` : all,
  );

/** Describes the status of the session snapshots. `null`: nothing is known about them. */
export const describeSnapshots = (snapshots: SnapshotState | null, nowMs: number): string | null => {
  if (snapshots === null) return null;
  const ageMs = latestSnapshotAgeMs(snapshots, nowMs);
  const { entries = 0, error = null } = snapshots.word ?? {};
  const age = ageMs === null ? 'no snapshot yet' : `latest snapshot ${seconds(ageMs)} old, ${entries} entries`;
  return error === null ? age : `${age}; the last attempt: ${error}`;
};

/** Identical blocks on several members are listed once. */
export const describeDistinctBlocks = (holds: readonly SafetyBlock[], nowMs: number): readonly string[] => [
  ...new Set(holds.map((hold) => describeBlockWithOverride(hold, nowMs))),
];

type DescribableBlock = Pick<StoredBlock, 'rail' | 'reason' | 'instanceId' | 'untilMs' | 'code'> & {
  readonly override?: { readonly name: string };
};

/**
 * Describes a block, followed by the command that overrides it, unless the block will pass. The command comes last, so that it is
 * easy to copy.
 */
export const describeBlockWithOverride = (block: DescribableBlock, nowMs: number): string => {
  const { override, instanceId } = block;
  const cause = describeCause(block, nowMs);
  if (override === undefined || willPass(block, nowMs)) return cause;
  return `${cause}: ${quorateCommand(overrideCommand(override.name, instanceId))}`;
};

/** A block without the command that overrides it. */
const describeCause = ({ rail, reason, untilMs }: DescribableBlock, nowMs: number): string => {
  const left = untilMs === null || untilMs <= nowMs ? '' : `, ${seconds(untilMs - nowMs)} more`;
  return `${ruleName(rail)}: ${reason}${left}`;
};
