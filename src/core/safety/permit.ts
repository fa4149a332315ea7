/**
 * The permit: the one table of what a destructive action needs. Every plan passes it (`withPermit`), whoever made it. Planners and
 * reports ask the same table in advance, to choose another action or to say what blocks one. Every rule of a row is checked, so that
 * "why did it not act?" gets a complete answer. The rules read the facts of this tick (facts/facts.ts); docs/safety.md describes them.
 */
import {
  type Action,
  type Assessment,
  blockedBy,
  blocksOf,
  type PlanAndState,
  type PlanContext,
  type SafetyBlock,
} from '../model/actions.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { blocksUnjudgedCluster } from './certainty.ts';
import {
  type Destruction,
  destructionOf,
  type GroupDestruction,
  type MemberKind,
  type Purpose,
} from './destruction.ts';
import type { MemberFacts } from './facts/facts.ts';
import { blocksByGate, isOverridden } from './gate.ts';
import { blocksUnfenceableGhost } from './ghost.ts';
import { blocksForeignOrKept, blocksGroupWithTraffic } from './group.ts';
import { blocksHandover } from './handover.ts';
import { blocksKept, blocksReplacement } from './operator-intent.ts';
import { blocksForeignTarget } from './ownership.ts';
import { blocksQuorumLoss, type Removal } from './quorum.ts';
import { blocksOverRateLimit } from './rate-limit.ts';
import { blocksDuringReplication } from './replication.ts';
import { blocksUselessKill } from './restart-grace.ts';
import { blocksAnyAction } from './rules.ts';
import { blocksSilentLastCopy, blocksUntilRechecked } from './silent-member.ts';
import { blocksDroppedMember, mayStallSurvivors } from './stale-member.ts';

type Rule = (situation: Assessment, member: MemberFacts, removal: Removal) => readonly SafetyBlock[];
type GroupRule = (situation: Assessment, destruction: GroupDestruction) => readonly SafetyBlock[];

const unlessCommanded =
  (rule: Rule): Rule =>
  (situation, member, removal) =>
    removal.isOrdered === true ? [] : rule(situation, member, removal);

/** I11, I12: the instance is the fleet's, under an address of its own. */
const owned: Rule = (situation, { instanceId }) => blocksForeignTarget(situation, instanceId);
/** I5: no operator keeps the instance. */
const notKept: Rule = ({ observation }, { instanceId }) => blocksKept(observation.inventory, instanceId);
/** I5: nobody else is changing the group. */
const groupUndisturbed: Rule = (situation, { instanceId }) => blocksReplacement(situation, instanceId);
/** I13 to I15: the last copy of data, kills that did not help, and restarts. I5: a service that an operator has stopped. */
const gate = unlessCommanded(blocksByGate);
/** I2: late is not silent. */
const rechecked = unlessCommanded(blocksUntilRechecked);
/** I3: a victim that fails or leaves no longer counts towards quorum. One that has recovered may. */
const quorumIfRecovered: Rule = (situation, member) =>
  member.suspicion !== null || member.isLeaving ? [] : blocksQuorumLoss(situation, member);
/** I13: without quorum, killing one stalled member cannot restore the cluster. */
const gateInFailover = unlessCommanded((situation, member) => {
  const blocks = blocksByGate(situation, member);
  return blocks.length === 0 && member.isResponsive
    ? [blockedBy('I13', 'an automatic failover kills no responsive member', member.instanceId)]
    : blocks;
});
/** I15 protects the instance of a member that may be rebooting, but not a process that its host reports as still running. */
const gateOfIsolation: Rule = (situation, member, removal) =>
  mayStallSurvivors(situation, member) ? [] : gateInFailover(situation, member, removal);
/** Only a spare that has started can hold data. */
const gateIfResponsive: Rule = (situation, member, removal) =>
  member.isResponsive ? gate(situation, member, removal) : [];

/** What any removal of a member needs at its start, also a graceful one. */
const REMOVAL: readonly Rule[] = [
  blocksUnjudgedCluster, // I2
  blocksQuorumLoss, // I3
  blocksDuringReplication, // I4
  blocksOverRateLimit, // I9
  owned,
  notKept,
];
const EVICTION: readonly Rule[] = [
  ...REMOVAL,
  unlessCommanded(blocksUnfenceableGhost), // I3
  unlessCommanded(blocksUselessKill), // I5: its process is gone, and no instance could replace it
  unlessCommanded(blocksDroppedMember), // I13
  unlessCommanded(blocksSilentLastCopy), // I13, with `prefer: data`: several members fail together
  rechecked,
  gate,
];
const UNDER_WAY: readonly Rule[] = [quorumIfRecovered, notKept];
const NEXT_STEP: readonly Rule[] = [...UNDER_WAY, gate];
/** No spare joins first, so the command does not override the gate. */
const RESTART: readonly Rule[] = [
  blocksUnjudgedCluster,
  (situation, member) => blocksQuorumLoss(situation, member, { hasSpare: true }),
  owned,
  notKept,
  blocksByGate,
];
const ISOLATION: readonly Rule[] = [owned, notKept, rechecked, gateOfIsolation];
const IN_FAILOVER: readonly Rule[] = [owned, notKept, rechecked, gateInFailover];

/**
 * The rules of each kind of action, by its purpose. `blocksAnyAction` applies to all: nothing is done while Quorate is blind or late
 * (I2), paused or in shadow mode (I5). An action with a purpose that its row lacks is refused.
 */
const MEMBER_RULES: Readonly<Record<MemberKind, Partial<Record<Purpose, readonly Rule[]>>>> = {
  kill: { eviction: EVICTION, nextStep: NEXT_STEP, failover: ISOLATION, replacement: [gate] },
  fence: { eviction: EVICTION, nextStep: NEXT_STEP, replacement: [gate] },
  // systemd turns a stop into a kill when its own timeout passes.
  stop: {
    replacement: [owned, notKept, gate],
    handover: [owned, notKept, blocksHandover, blocksByGate],
    restart: RESTART,
  },
  replace: {
    nextStep: [...NEXT_STEP, groupUndisturbed],
    failover: IN_FAILOVER,
    replacement: [gateIfResponsive],
    handover: [owned, notKept, gateIfResponsive],
    // Nothing is left to destroy.
    takeover: [],
  },
  terminate: { nextStep: [...NEXT_STEP, groupUndisturbed] },
};

/** No command overrides these. */
const GROUP_RULES: Readonly<Record<GroupDestruction['kind'], readonly GroupRule[]>> = {
  dismiss: [blocksForeignOrKept, blocksGroupWithTraffic],
  scale: [blocksForeignOrKept, blocksGroupWithTraffic],
};

const blocksByRules = (
  situation: Assessment,
  rules: readonly Rule[],
  instanceId: InstanceId,
  removal: Removal,
): readonly SafetyBlock[] => {
  const member = situation.facts.members.get(instanceId);
  // Of an instance that the inventory omits, only the ownership can be checked.
  const own =
    member !== undefined && situation.nodes.some(isSame(member))
      ? rules.flatMap((rule) => rule(situation, member, removal))
      : rules.includes(owned)
        ? blocksForeignTarget(situation, instanceId)
        : [];
  return [...blocksAnyAction(situation), ...own];
};

/** Why the action may not run now; empty: it is permitted. */
export const blocksFor = (situation: Assessment, destruction: Destruction): readonly SafetyBlock[] => {
  if ('side' in destruction) {
    const own = GROUP_RULES[destruction.kind].flatMap((rule) => rule(situation, destruction));
    return [...blocksAnyAction(situation), ...own];
  }
  const { kind, purpose, instanceId, isCommanded } = destruction;
  const rules = purpose === null ? undefined : MEMBER_RULES[kind][purpose];
  const isOrdered = isCommanded ?? isOverridden(situation.state, instanceId);
  return rules === undefined
    ? [blockedBy('I6', `no stored operation explains the action ${kind}`, instanceId)]
    : blocksByRules(situation, rules, instanceId, { isOrdered });
};

/** Why a removal may not begin, whatever its first destructive action will need. */
export const blocksRemoval = (
  situation: Assessment,
  instanceId: InstanceId,
  removal: Removal = {},
): readonly SafetyBlock[] => blocksByRules(situation, REMOVAL, instanceId, removal);

/** Why an eviction under way must stand still, whether or not its next step destroys anything. */
export const blocksEvictionUnderWay = (situation: Assessment, instanceId: InstanceId): readonly SafetyBlock[] =>
  blocksByRules(situation, UNDER_WAY, instanceId, {});

/**
 * A refused action on a member drops the whole plan with its state changes, which record that action. A refused action on a group is
 * only left out: the other actions of a failover, such as resuming Auto Scaling, must still run.
 */
export const withPermit = (tick: PlanContext, planned: PlanAndState): PlanAndState => {
  const { plan, state } = planned;
  if (plan.kind !== 'act') return planned;
  const asked = plan.acts.flatMap((act) => {
    const destruction = destructionOf(tick, state, act);
    return destruction === null ? [] : [{ act, destruction, blocks: blocksFor(tick, destruction) }];
  });
  const onMembers = asked.filter(({ destruction }) => !('side' in destruction));
  const blocks = distinct([
    ...onMembers.flatMap((each) => each.blocks),
    ...blocksSeveralResponsive(
      tick,
      planned,
      onMembers.map(({ act }) => act),
    ),
  ]);
  const { nextCheckAtMs } = tick;
  if (blocks.length > 0) return { state: tick.state, plan: { kind: 'hold', holds: blocks, nextCheckAtMs } };
  const refused = asked.filter((each) => each.blocks.length > 0);
  if (refused.length === 0) return planned;
  const acts = plan.acts.filter((act) => !refused.some((each) => each.act === act));
  const holds = distinct([...blocksOf(plan), ...refused.flatMap((each) => each.blocks)]);
  return {
    state,
    plan: acts.length > 0 ? { ...plan, acts, holds } : { kind: 'hold', holds, nextCheckAtMs },
  };
};

const blocksSeveralResponsive = (
  { facts }: PlanContext,
  { state }: PlanAndState,
  acts: readonly Action[],
): readonly SafetyBlock[] => {
  const responsive = acts
    .flatMap((act) => ('target' in act ? [act.target.instanceId] : []))
    .filter((id) => facts.members.get(id)?.isResponsive === true && !isOverridden(state, id));
  return new Set(responsive).size > 1 ? [blockedBy('I13', 'at most one responsive member at a time')] : [];
};

/** Several actions on one member meet the same blocks. */
const distinct = (blocks: readonly SafetyBlock[]): readonly SafetyBlock[] => [
  ...new Map(blocks.map((block) => [JSON.stringify(block), block])).values(),
];
