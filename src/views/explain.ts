/**
 * `explain`: why a member has its condition, and what happens next. The report shows every input of the decision: each
 * prober's results, the tolerance of each failure streak, the member lists, AWS's data, and every safety rule.
 */

import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import { blocksCommand, withAcceptedOverrides } from '../core/commands.ts';
import { withFacts } from '../core/derived/assess.ts';
import { describeImpairment } from '../core/diagnosis/member.ts';
import { judgementFor } from '../core/diagnosis/process.ts';
import { suspicionOf } from '../core/diagnosis/timers.ts';
import type { Diagnosis } from '../core/model/diagnosis.ts';
import { instanceIn } from '../core/model/observation.ts';
import { type InstanceId, isSame } from '../core/model/observed/identity.ts';
import type { Instance } from '../core/model/observed/inventory.ts';
import { activeGroupState } from '../core/model/state.ts';
import { type MemberState, NODE_CONDITIONS } from '../core/model/stored/group.ts';
import { tickOf } from '../core/plan.ts';
import type { Policy } from '../core/policy.ts';
import { withWitnessedTolerance } from '../core/remediation/triggers/silent-member.ts';
import { evictionLoss } from '../core/safety/expected-loss.ts';
import { describeBudget } from '../text/degrading.ts';
import { describeSuspicion } from '../text/tick.ts';
import { BlockJson, blocksAgainstMember, isRemovalWanted, storedStateOf } from './blocks.ts';
import { briefingOf } from './briefing/briefing.ts';
import { caveatsOf } from './caveats.ts';
import { BriefingJson, ClusterJson, clusterJsonOf } from './cluster.ts';
import { DryRunResult, dryRunOfMember } from './dry-run.ts';
import { evidenceOf, ProberEvidence } from './evidence.ts';
import { list } from './list.ts';
import { whatIsNext } from './next.ts';
import { QuarantineView, quarantineViewsOf } from './quarantine.ts';
import { ReportVerdict, verdictOfCluster, verdictOfMember, worstOf } from './verdict.ts';

const Streak = v.object({
  observer: v.string(),
  evidence: v.string(),
  sinceMs: v.number(),
  /**
   * How much longer this prober must see the member fail before the failure is no longer tolerated. It is 0 once that
   * time is over.
   */
  leftMs: v.number(),
  /** The prober reached the host at least once. */
  reached: v.boolean(),
  /** Since when the prober has seen no failure. */
  quietSinceMs: v.nullable(v.number()),
});

const MemberExplanation = v.object({
  instanceId: v.string(),
  address: v.string(),
  /** Absent if AWS no longer lists the instance. */
  zone: v.exactOptional(v.string()),
  condition: v.string(),
  meaning: v.string(),
  because: v.string(),
  /**
   * The suspected fault and how long it has lasted. Present only while the member is failing but is still given time to
   * recover (its tolerance).
   */
  suspected: v.optional(v.string()),
  /** The symptom of a member that keeps failing, and how much of its failure budget it has spent. */
  degraded: v.exactOptional(v.string()),
  sinceMs: v.nullable(v.number()),
  evidence: list(ProberEvidence),
  streaks: list(Streak),
  /** The addresses in the member's own member list, oldest first. `null`: there is no valid list. */
  lists: v.nullable(list(v.string())),
  listedBy: list(v.string()),
  aws: list(v.string()),
  /** The safety rules that would block the member's eviction now. */
  holds: list(BlockJson),
  /** The safety rules that would refuse an operator's `evict` now. The previous release does not report them. */
  refusals: v.exactOptional(list(BlockJson)),
  /** Quorate wants to remove the member, so those rules matter. */
  isRemovalWanted: v.boolean(),
  /** The data that would be lost if the member were evicted. */
  expectedLoss: v.string(),
  next: v.string(),
});
export type MemberReport = v.InferOutput<typeof MemberExplanation>;

export const ExplainReport = v.object({
  fleet: v.string(),
  atMs: v.number(),
  verdict: ReportVerdict,
  cluster: ClusterJson,
  briefing: BriefingJson,
  nodes: list(MemberExplanation),
  /** Those in Standby are not among `nodes`. `eviction` is the answer that `evict` would get. */
  quarantines: v.optional(list(v.object({ ...QuarantineView.entries, eviction: DryRunResult })), []),
  caveats: list(v.string()),
});
export type ExplainReport = v.InferOutput<typeof ExplainReport>;

/**
 * @param instanceId `null`: all members.
 * @returns `null` if the fleet has no such member
 */
export const explain = (evaluation: FleetEvaluation, instanceId: InstanceId | null): ExplainReport | null => {
  const { fleet, observation, decision } = evaluation;
  const { condition } = decision.cluster;
  const wanted = decision.nodes.filter((member) => (instanceId ?? member.instanceId) === member.instanceId);
  const quarantines = quarantineViewsOf(storedStateOf(evaluation)).filter(
    (each) => (instanceId ?? each.instanceId) === each.instanceId,
  );
  if (instanceId !== null && wanted.length + quarantines.length === 0 && observation.inventory.ok) return null;
  const verdicts = wanted.map((member) =>
    decision.state.summary?.degrading?.some(isSame(member)) === true ? 'unhealthy' : verdictOfMember(member.condition),
  );
  // A quarantined member is unhealthy, but its fleet is not once the successor serves.
  if (instanceId !== null && quarantines.length > 0) verdicts.push('unhealthy');
  return {
    fleet,
    atMs: observation.nowMs,
    verdict: verdicts.length === 0 ? verdictOfCluster(condition) : worstOf(verdicts),
    cluster: clusterJsonOf(decision),
    briefing: briefingOf(storedStateOf(evaluation), observation.pause),
    nodes: wanted.map((member) => memberReport(evaluation, member)),
    quarantines: quarantines.map((each) => ({
      ...each,
      eviction: dryRunOfMember(evaluation, 'evict', each.instanceId),
    })),
    caveats: caveatsOf(evaluation),
  };
};

/** A failing member keeps the condition `Healthy` until its tolerance ends. */
const meaningOf = ({ condition, suspicion }: Diagnosis): string =>
  condition === 'Healthy' && suspicion !== null
    ? 'is failing, but has time left to recover'
    : NODE_CONDITIONS[condition];

const memberReport = (evaluation: FleetEvaluation, member: Diagnosis): MemberReport => {
  const { policy, observation, decision } = evaluation;
  const { instanceId, address, condition, because } = member;
  const memberState = activeGroupState(decision.state).nodes[instanceId];
  const { rounds, nowMs } = observation;
  const instance = instanceIn(observation, instanceId);
  const holds = blocksAgainstMember(evaluation, instanceId);
  const tick = tickOf(withFacts({ ...decision, state: decision.learnt, policy, observation }));
  const suspected = describeSuspicion(member, nowMs);
  const degrading = decision.state.summary?.degrading?.find(isSame(member));
  const isOut = evaluation.before.evictions.some((each) => each.instanceId === instanceId && each.evictedAtMs !== null);
  return {
    instanceId,
    address,
    ...(instance && { zone: instance.zone }),
    condition,
    meaning: isOut ? 'is out of the cluster; its instance is replaced' : meaningOf(member),
    because,
    ...(suspected === null ? {} : { suspected }),
    ...(degrading && { degraded: describeBudget(degrading) }),
    sinceMs: memberState?.conditionSinceMs ?? null,
    evidence: evidenceOf(
      instanceId,
      rounds,
      memberState && judgementFor(activeGroupState(evaluation.before).nodes[instanceId], memberState.answered),
    ),
    streaks:
      memberState === undefined
        ? []
        : streaksOf(withWitnessedTolerance(policy, evaluation.before, evaluation.observation), memberState, nowMs),
    lists: memberState?.view ?? null,
    listedBy: Object.entries(activeGroupState(decision.state).nodes)
      .filter(([id, { view }]) => id !== instanceId && view?.includes(address) === true)
      .map(([id]) => id),
    aws: instance === undefined ? ['not in the group'] : describeAwsStatus(instance, nowMs),
    holds,
    refusals: withAcceptedOverrides(tick, blocksCommand(tick, { kind: 'evict', instanceId })),
    isRemovalWanted: isRemovalWanted(evaluation, member),
    expectedLoss: evictionLoss(tick, instanceId),
    next: whatIsNext(evaluation, member, isRemovalWanted(evaluation, member) ? holds : []),
  };
};

/**
 * Returns each prober's run of failed probes, with how much longer that failure is tolerated. The member's own
 * tolerance ends only when that of every prober has ended.
 */
const streaksOf = (policy: Policy, memberState: MemberState, nowMs: number): readonly v.InferOutput<typeof Streak>[] =>
  Object.entries(memberState.streaks).flatMap(([observer, streak]) => {
    const { sinceMs, reached, quietSinceMs } = streak;
    const streaks = { [observer]: streak };
    const alone = { worksSinceMs: null, failingSinceMs: sinceMs, streaks, owed: {} };
    const suspicion = suspicionOf(policy, alone, '');
    if (suspicion === null) return [];
    const { evidence, ripeAtMs } = suspicion;
    const leftMs = Math.max(0, ripeAtMs - nowMs);
    return [{ observer, evidence, sinceMs, leftMs, reached, quietSinceMs }];
  });

/** AWS's data about one instance, one clause per fact. */
const describeAwsStatus = (instance: Instance, nowMs: number): readonly string[] => [
  `EC2 ${instance.ec2State}`,
  `Auto Scaling ${instance.lifecycle}`,
  `load balancer ${instance.target}`,
  `agent ${AGENT[String(instance.agentOnline)] ?? 'unknown'}`,
  ...instance.impairments.map((each) => describeImpairment(each, nowMs)),
  ...(instance.tagged ? [] : ['no tag quorate:fleet']),
];

const AGENT: Readonly<Record<string, string>> = { true: 'online', false: 'lost' };
