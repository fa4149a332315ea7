/**
 * `failover --dry-run`: the steps that the command would take now, and the expected loss. The report is based on one
 * observation, and nothing is stored.
 */

import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import { withDataAccount } from '../core/data/account.ts';
import { assess } from '../core/derived/assess.ts';
import { diagnose } from '../core/diagnosis/diagnose.ts';
import { type BalancerCheck, judgeRequests } from '../core/failover/balancer-check.ts';
import { chooseRecoveryPath, requiredSize } from '../core/failover/begin.ts';
import { readableMembersOf } from '../core/failover/sessions.ts';
import { describeUnnamed, MapSize } from '../core/model/map-sizes.ts';
import type { Fallible } from '../core/model/observed/fallible.ts';
import { oppositeGroup } from '../core/model/observed/identity.ts';
import type { ReplicationCheck } from '../core/model/replication-check.ts';
import { describeOversize } from '../core/model/size-limits.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import type { Failover } from '../core/model/stored/failover.ts';
import type { Policy } from '../core/policy.ts';
import { describeSnapshots } from '../text/tick.ts';
import { describeUnnamedPool } from '../text/user-pool.ts';
import { BlockJson } from './blocks.ts';
import { caveatsOf } from './caveats.ts';
import { ClusterJson, clusterJsonOf } from './cluster.ts';
import { type CopyForecast, forecastCopy, volumeOf } from './copy-forecast.ts';
import { DryRunResult, dryRunResultOf, stepWithCommand, VERDICTS } from './dry-run.ts';
import { list } from './list.ts';
import { forecastSessions, NO_FORECAST } from './session-forecast.ts';
import { ReportVerdict } from './verdict.ts';

export const FailoverReport = v.object({
  fleet: v.string(),
  atMs: v.number(),
  mode: v.picklist(['shadow', 'act']),
  /** `fine`: the command would be accepted. */
  verdict: ReportVerdict,
  cluster: ClusterJson,
  /** The command: `failover` for a lost cluster, `move` (a switchover) for a healthy one. */
  kind: v.picklist(['failover', 'move']),
  path: v.picklist(['move', 'rebuild']),
  because: v.string(),
  /** The expected loss, as human-readable text. */
  expected: v.string(),
  /** The status of the session snapshots, which are used when no member is left. `null`: the fleet has none. */
  vault: v.nullable(v.string()),
  /** The named maps, then the cluster's other maps; `null`: they were not listed. */
  maps: v.optional(v.nullable(list(MapSize)), null),
  /** Why the old group would be kept although its sessions are copied. Absent: no such reason is known. */
  oldGroup: v.exactOptional(v.string()),
  /** How long the sessions take to copy or to restore, as text. `null`: none would be, or their size is unknown. */
  duration: v.optional(v.nullable(v.string()), null),
  steps: list(v.string()),
  notCarried: list(v.string()),
  /** Why the standby group cannot be used. Empty if it can, or if there is none. */
  against: list(BlockJson),
  answer: DryRunResult,
  /** In shadow mode, which refuses every command: the answer that act mode would give. */
  answerInActMode: v.exactOptional(DryRunResult),
  caveats: list(v.string()),
  /** The caveat of an emergency failover whose group is larger than supported. It is also in `caveats`. */
  sizeWarning: v.exactOptional(v.string()),
});
export type FailoverReport = v.InferOutput<typeof FailoverReport>;

interface SessionFacts {
  /** The maps that the fleets file names. */
  readonly maps: readonly string[];
  /** `null`: the fleet replicates no sessions. */
  readonly check: Fallible<ReplicationCheck> | null;
  readonly allowsEmptyMaps?: boolean;
  /** The rate limit of a copy; absent if the fleet replicates no sessions. */
  readonly entriesPerS?: number | undefined;
}

export const failoverReport = (
  evaluation: FleetEvaluation,
  kind: FailoverReport['kind'],
  facts: SessionFacts,
): FailoverReport => {
  const { maps, check, allowsEmptyMaps = false } = facts;
  const { fleet, policy, before, observation, decision } = evaluation;
  const diagnosed = assess(withDataAccount(diagnose(policy, before, observation), before));
  const recovery = chooseRecoveryPath(diagnosed, 'order');
  const automaticRecovery =
    activeGroupState(diagnosed.state).loss === null ? null : chooseRecoveryPath(diagnosed, 'loss');
  const path = recovery.path === 'move' ? 'move' : 'rebuild';
  const forecast = check === null ? NO_FORECAST : forecastSessions(check, allowsEmptyMaps);
  // The session forecast applies only if sessions would be copied. A rebuild copies none, and if no member is readable
  // the loss is already known.
  const isCopying = path === 'move' && readableMembersOf(decision.state, before.active).length > 0;
  const { expected, obstacle } = isCopying ? forecast : NO_FORECAST;
  const unnamed = isCopying ? describeUnnamed(forecast.maps ?? []) : null;
  const copy = path === 'move' ? predictCopy(policy, diagnosed.state, facts) : null;
  const answerIn = (mode: Policy['mode']): DryRunResult =>
    withObstacle(
      dryRunCommand({ ...evaluation, policy: { ...policy, mode } }, kind),
      kind === 'move' ? obstacle : null,
    );
  const answer = answerIn(policy.mode);
  const verification = path === 'move' ? predictVerification(evaluation) : null;
  const isDirect = policy.verifyBy === 'nodes' || verification?.result === 'direct';
  const oversize = kind === 'move' ? null : describeOversize(requiredSize(diagnosed.state, observation));
  const sizeWarning = oversize && `${oversize}, so the failover may be slow or be rolled back`;
  return {
    fleet,
    atMs: observation.nowMs,
    mode: policy.mode,
    verdict: VERDICTS[answer.status],
    cluster: clusterJsonOf(decision),
    kind,
    path,
    because: recovery.because,
    expected: expected ?? recovery.expected,
    maps: forecast.maps,
    ...(unnamed !== null && { oldGroup: `kept until quorate retire, because it holds ${unnamed}` }),
    duration: expected === null ? (copy?.duration ?? null) : null,
    vault: describeSnapshots(diagnosed.state.vault, observation.nowMs),
    steps:
      path === 'move'
        ? standbyFailoverSteps(
            { ...policy, verifyBy: isDirect ? 'nodes' : 'balancer' },
            diagnosed.state,
            kind,
            maps.length > 0,
          )
        : REBUILD_STEPS,
    notCarried: notCarried(path, maps),
    against: recovery.against,
    answer,
    ...(policy.mode === 'shadow' && { answerInActMode: answerIn('act') }),
    ...(sizeWarning !== null && { sizeWarning }),
    caveats: [
      ...(sizeWarning === null ? [] : [sizeWarning]),
      ...(automaticRecovery?.path === 'repair'
        ? [`by itself Quorate would repair it in place: ${automaticRecovery.because}`]
        : []),
      ...(automaticRecovery?.path === 'rebuild' && path === 'move'
        ? automaticRecovery.against.map(({ reason }) => `by itself Quorate would rebuild it in place: ${reason}`)
        : []),
      ...(path === 'move' ? userPoolCaveats(evaluation) : []),
      ...forecast.caveats,
      ...(copy?.problems ?? []).map(({ problem, remedy }) => `${problem}: ${remedy}`),
      ...verificationCaveats(verification),
      ...caveatsOf(evaluation),
    ],
  };
};

/** A cluster cannot tell its size while a member hangs, so the latest snapshot's size is then used. */
const predictCopy = (policy: Policy, { vault }: State, { check, entriesPerS }: SessionFacts): CopyForecast | null => {
  const snapshot = vault?.word?.takenAtMs === null ? null : vault?.word;
  const volume = (check?.ok === true ? volumeOf(check.value) : null) ?? snapshot ?? null;
  return volume === null || entriesPerS === undefined ? null : forecastCopy(volume, { ...policy, entriesPerS });
};

/**
 * Predicts whether the verification request of a failover would pass. A dry run creates no listener rule, so the
 * request reaches the active group. A failure is therefore ignored (`null`) unless that group is healthy.
 */
const predictVerification = (evaluation: FleetEvaluation): BalancerCheck | null => {
  const { routing, previews = [] } = evaluation.observation.move ?? {};
  if (evaluation.policy.verifyBy === 'nodes' || routing?.ok !== true) return null;
  const check = judgeRequests(routing.value, previews);
  return check.result === 'failed' && evaluation.decision.cluster.condition !== 'Quorate' ? null : check;
};

/** Doctor reports these pools too, but a dry run skips its checks during an outage. */
const userPoolCaveats = ({ observation: { move } }: FleetEvaluation): readonly string[] =>
  ((move?.routing.ok === true ? move.routing.value.unnamedPools : null) ?? []).map(
    (arn) => `${describeUnnamedPool(arn)}: add it to routing.userPools, and deploy`,
  );

const verificationCaveats = (check: BalancerCheck | null): readonly string[] => {
  if (check === null || check.result === 'passed') return [];
  return check.result === 'direct'
    ? [`the new members will be verified directly, because ${check.reason}`]
    : [
        `the verification request fails on the active group, and a failover is rolled back if it fails on the new group too: ${check.reason}`,
      ];
};

const withObstacle = (answer: FailoverReport['answer'], obstacle: string | null): FailoverReport['answer'] =>
  answer.status === 'accepted' && obstacle !== null
    ? { status: 'refused', detail: `the switchover would be rolled back: ${obstacle}` }
    : answer;

const dryRunCommand = (evaluation: FleetEvaluation, kind: FailoverReport['kind']): DryRunResult =>
  dryRunResultOf(
    stepWithCommand(evaluation, { kind, instanceId: null }),
    'the cluster, the standby group or the routing could not be read',
  );

/** The steps of a failover to the standby group, in order. */
const standbyFailoverSteps = (
  { verifyBy, vault }: Policy,
  state: State,
  kind: FailoverReport['kind'],
  replicatesSessions: boolean,
): readonly string[] => {
  const [old, new_] = [state.active, oppositeGroup(state.active)];
  const size = activeGroupState(state).seats.length;
  const isolates = kind === 'failover' && activeGroupState(state).loss !== null;
  return [
    `launch: ${size} instances start in the ${new_} group; Auto Scaling health checks are suspended in both groups`,
    'form: the new members form a separate cluster',
    ...(replicatesSessions ? [`copy: all sessions are copied from ${old} to ${new_}`] : []),
    ...(isolates
      ? [`isolate: unhealthy members of the ${old} group are killed, unless a safety rule protects them`]
      : []),
    ...(replicatesSessions ? ['level: session replication catches up'] : []),
    ...(vault !== null && activeGroupState(state).cluster === 'Down'
      ? [`restore: the latest session snapshot is restored to the ${new_} group`]
      : []),
    verifyBy === 'balancer'
      ? `verify: a request through the load balancer succeeds on the ${new_} group`
      : `verify: requests succeed on most members of the ${new_} group`,
    `switch: all traffic is routed to the ${new_} group`,
    `drain: requests on the ${old} group finish`,
    `retire: the ${old} group is terminated, unless it holds unnamed data or readable sessions that were not copied; health checks resume`,
  ];
};

const REBUILD_STEPS: readonly string[] = [
  'replace: failed members are replaced; Auto Scaling health checks are suspended',
  'form: the new members join the remaining ones',
  'settle: Auto Scaling health checks resume',
];

/** The in-memory data that is not replicated. */
const notCarried = (path: Failover['path'], maps: readonly string[]): readonly string[] => {
  if (path === 'rebuild') return [];
  const others = 'queues, topics, locks, sets, lists, multimaps and counters';
  return maps.length === 0
    ? [`every map: the fleets file names none in sessions`, others]
    : [`every map but ${maps.join(', ')}`, others];
};
