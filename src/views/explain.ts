/**
 * `explain`: why a node has its condition, and what happens next. It shows everything that the decision rests on: each observer's answers,
 * the tolerance of each streak, the members' lists, AWS's data, and every rail.
 */
import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import { describeImpairment } from '../core/diagnosis/member.ts';
import { answeredOf, judgementFor } from '../core/diagnosis/process.ts';
import { suspicionOf } from '../core/diagnosis/timers.ts';
import type { Diagnosis } from '../core/model/diagnosis.ts';
import { instanceIn } from '../core/model/observation.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import type { Instance } from '../core/model/observed/inventory.ts';
import { activeGroupState, evictionsOf } from '../core/model/state.ts';
import { CLUSTER_CONDITIONS, type MemberState, NODE_CONDITIONS } from '../core/model/stored/group.ts';
import type { Policy } from '../core/policy.ts';
import { withWitnessedTolerance } from '../core/remediation/witnessed-kill.ts';
import { evictionLoss } from '../core/safety/expected-loss.ts';
import { withFacts } from '../core/safety/facts/compute.ts';
import { describeSuspicion } from '../text/tick.ts';
import { BlockJson, blocksAgainstMember } from './blocks.ts';
import { caveatsOf } from './caveats.ts';
import { Evidence, evidenceOf } from './evidence.ts';
import { list } from './list.ts';
import { whatIsNext } from './next.ts';
import { Verdict, verdictOfCluster, verdictOfNode, worstOf } from './verdict.ts';

const Streak = v.object({
  observer: v.string(),
  evidence: v.string(),
  sinceMs: v.number(),
  /** Until this observer's tolerance is over; 0 when it is. */
  leftMs: v.number(),
  /** It got through to the host at least once. */
  reached: v.boolean(),
  /** Since when it has had nothing to complain of. */
  quietSinceMs: v.nullable(v.number()),
});

const Node = v.object({
  instanceId: v.string(),
  address: v.string(),
  condition: v.string(),
  meaning: v.string(),
  because: v.string(),
  /** While its tolerance runs: what it is suspected of, and for how long. */
  suspected: v.optional(v.string()),
  sinceMs: v.nullable(v.number()),
  evidence: list(Evidence),
  streaks: list(Streak),
  /** Addresses in its own list of members, the oldest first; `null`: none that counts. */
  lists: v.nullable(list(v.string())),
  listedBy: list(v.string()),
  aws: list(v.string()),
  /** Rails that would hold an eviction of it now. */
  holds: list(BlockJson),
  /** What its eviction would lose. Absent: the deployed functions are of an earlier version. */
  expectedLoss: v.optional(v.string()),
  next: v.string(),
});
export type NodeReport = v.InferOutput<typeof Node>;

export const ExplainReport = v.object({
  fleet: v.string(),
  atMs: v.number(),
  verdict: Verdict,
  cluster: v.object({ condition: v.string(), meaning: v.string(), because: v.string() }),
  nodes: list(Node),
  caveats: list(v.string()),
});
export type ExplainReport = v.InferOutput<typeof ExplainReport>;

/** @param instanceId `null`: all nodes. @returns `null` when the fleet has no such node */
export const explain = (look: FleetEvaluation, instanceId: InstanceId | null): ExplainReport | null => {
  const { fleet, observation, stepped } = look;
  const { condition, because } = stepped.cluster;
  const wanted = stepped.nodes.filter((node) => (instanceId ?? node.instanceId) === node.instanceId);
  if (instanceId !== null && wanted.length === 0 && observation.inventory.ok) return null;
  const judged = wanted.map((node) => verdictOfNode(node.condition));
  return {
    fleet,
    atMs: observation.nowMs,
    verdict: wanted.length === 0 ? verdictOfCluster(condition) : worstOf(judged),
    cluster: { condition, meaning: CLUSTER_CONDITIONS[condition], because },
    nodes: wanted.map((node) => nodeReport(look, node)),
    caveats: caveatsOf(look),
  };
};

const nodeReport = (look: FleetEvaluation, node: Diagnosis): NodeReport => {
  const { policy, observation, stepped } = look;
  const { instanceId, address, condition, because } = node;
  const memory = activeGroupState(stepped.state).nodes[instanceId];
  const { rounds, nowMs } = observation;
  const instance = instanceIn(observation, instanceId);
  const holds = blocksAgainstMember(look, instanceId);
  const suspected = describeSuspicion(node, nowMs);
  const isOut = evictionsOf(look.before).some((each) => each.instanceId === instanceId && each.evictedAtMs !== null);
  return {
    instanceId,
    address,
    condition,
    meaning: isOut ? 'is out of the cluster; its instance is replaced' : NODE_CONDITIONS[condition],
    because,
    ...(suspected === null ? {} : { suspected }),
    sinceMs: memory?.conditionSinceMs ?? null,
    evidence: evidenceOf(
      instanceId,
      rounds,
      memory && judgementFor(activeGroupState(look.before).nodes[instanceId], answeredOf(memory)),
    ),
    streaks: memory === undefined ? [] : streaksOf(withWitnessedTolerance(policy, look.before), memory, nowMs),
    lists: memory?.view ?? null,
    listedBy: Object.entries(activeGroupState(stepped.state).nodes)
      .filter(([id, { view }]) => id !== instanceId && view?.includes(address) === true)
      .map(([id]) => id),
    aws: instance === undefined ? ['not in the group'] : awsWord(instance, nowMs),
    holds,
    expectedLoss: evictionLoss(withFacts({ ...stepped, policy, observation }), instanceId),
    next: whatIsNext(look, node, holds),
  };
};

/** Each observer's tolerance as if it were alone: the node is ripe when the last of them is over. */
const streaksOf = (policy: Policy, memory: MemberState, nowMs: number): readonly v.InferOutput<typeof Streak>[] =>
  Object.entries(memory.streaks).flatMap(([observer, streak]) => {
    const { sinceMs, reached, quietSinceMs } = streak;
    const streaks = { [observer]: streak };
    const alone = { worksSinceMs: null, failingSinceMs: sinceMs, streaks, owed: {} };
    const suspicion = suspicionOf(policy, alone, '');
    if (suspicion === null) return [];
    const { evidence, ripeAtMs } = suspicion;
    const leftMs = Math.max(0, ripeAtMs - nowMs);
    return [{ observer, evidence, sinceMs, leftMs, reached, quietSinceMs }];
  });

/** What AWS says of one instance, one clause each. */
const awsWord = (instance: Instance, nowMs: number): readonly string[] => [
  `EC2 ${instance.ec2State}`,
  `Auto Scaling ${instance.lifecycle}`,
  `load balancer ${instance.target}`,
  `agent ${AGENT[String(instance.agentOnline)] ?? 'unknown'}`,
  ...instance.impairments.map((each) => describeImpairment(each, nowMs)),
  ...(instance.tagged ? [] : ['no tag quorate:fleet']),
];

const AGENT: Readonly<Record<string, string>> = { true: 'online', false: 'lost' };
