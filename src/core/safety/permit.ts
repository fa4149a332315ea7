/**
 * The permit: the single table of the safety rules that each destructive action must pass. Every plan is checked
 * against it (`withPermit`). Planners and reports also consult it in advance, to choose another action or to say what
 * blocks one. All rules for an action are evaluated, even after one has blocked it, so that "why did Quorate not act?"
 * gets a complete answer. The rules read the facts of this tick (../facts/), and docs/rules.md describes them.
 */

import {
  type Action,
  type Assessment,
  blockedBy,
  blocksOf,
  type PlanAndState,
  type PlanContext,
  type SafetyBlock,
  withoutOverride,
} from '../model/actions.ts';
import type { MemberFacts } from '../model/derived-facts.ts';
import { type InstanceId, isSame } from '../model/observed/identity.ts';
import { blocksUnjudgedCluster } from './certainty.ts';
import {
  type Destruction,
  destructionOf,
  type GroupDestruction,
  type MemberKind,
  type Purpose,
} from './destruction.ts';
import { blocksByGate, isOverridden } from './gate.ts';
import { blocksUnfenceableGhost } from './ghost.ts';
import { blocksForeignOrKept, blocksGroupWithTraffic } from './group.ts';
import { blocksHandover } from './handover.ts';
import { blocksWithoutBackups, isFencedOut } from './last-copy.ts';
import { blocksLastTarget } from './last-target.ts';
import { blocksOverRateLimit } from './limits.ts';
import { blocksKept, blocksReplacement, blocksSetAside, blocksSharedInstance } from './operator-intent.ts';
import { blocksForeignTarget } from './ownership.ts';
import { blocksDoubtfulQuarantine, blocksTooManyQuarantines } from './quarantine.ts';
import { blocksQuorumLoss, type Removal } from './quorum.ts';
import { blocksDuringReplication } from './replication.ts';
import { blocksUselessKill } from './restart-grace.ts';
import { blocksAnyAction } from './rules.ts';
import { blocksSilentLastCopy, blocksUntilRechecked } from './silent-member.ts';
import { blocksStoppingMember } from './stale-member.ts';
import { blocksWithoutSurvivingCopy } from './surviving-copy.ts';
import { blocksUncopied } from './uncopied.ts';

type Rule = (situation: Assessment, member: MemberFacts, removal: Removal) => readonly SafetyBlock[];
type GroupRule = (situation: Assessment, destruction: GroupDestruction) => readonly SafetyBlock[];

const unlessCommanded =
  (rule: Rule): Rule =>
  (situation, member, removal) =>
    removal.isOrdered === true ? [] : rule(situation, member, removal);

/**
 * The instance must carry the fleet's tag (opt-in tag, I11), and no other instance may have its address (target
 * identity, I12).
 */
const owned: Rule = (situation, { instanceId }) => blocksForeignTarget(situation, instanceId);
/** The instance must not be protected by the tag `quorate:keep-until` (operator control, I5). */
const notKept: Rule = ({ observation }, { instanceId }) => blocksKept(observation.inventory, instanceId);
/** Nobody may have detached the instance or put it in Standby (operator control, I5). */
const notSetAside = unlessCommanded(({ observation }, { instanceId }) => blocksSetAside(observation, instanceId));
/** Nobody else may be changing the Auto Scaling group (operator control, I5). */
const groupUndisturbed: Rule = (situation, { instanceId }) => blocksReplacement(situation, instanceId);
/**
 * The gate (gate.ts) applies the last-copy rule (I13), the remedy check (I14) and the restart grace (I15). It also
 * protects a service that an operator has stopped (operator control, I5).
 */
const gate = unlessCommanded(blocksByGate);
/**
 * A silent member that may hold the only copy of some data must first be probed with a longer deadline, because it may
 * only be slow (insufficient evidence, I2).
 */
const rechecked = unlessCommanded(blocksUntilRechecked);
/**
 * Quorum protection (I3) for an eviction in progress. It is checked only if the victim has recovered, because a victim
 * that is failing or leaving no longer counts towards quorum.
 */
const quorumIfRecovered: Rule = (situation, member) =>
  member.suspicion !== null || member.isLeaving ? [] : blocksQuorumLoss(situation, member);
/**
 * The gate during a failover. In addition to the usual rules, no responsive member is killed (last copy, I13): without
 * quorum, killing one stalled member cannot restore the cluster.
 */
const gateInFailover = unlessCommanded((situation, member) => {
  const blocks = blocksByGate(situation, member);
  return blocks.length === 0 && member.isResponsive
    ? [blockedBy('I13', 'an automatic failover kills no responsive member', member.instanceId)]
    : blocks;
});
/** A failover to the standby group ends no member that may hold entries which cannot be copied (last copy, I13). */
const copiedElsewhere = unlessCommanded(blocksUncopied);
/** The gate without the restart grace (I15), for a spare that has not started yet or a member that Quorate has stopped. */
const gateWithoutGrace = unlessCommanded((situation, member) =>
  member.isResponsive ? blocksByGate(situation, member) : blocksSilentLastCopy(situation, member),
);

/** The rules that every removal of a member must pass before it begins, including a graceful one. */
const REMOVAL: readonly Rule[] = [
  blocksUnjudgedCluster, // insufficient evidence (I2)
  blocksQuorumLoss, // quorum protection (I3)
  blocksDuringReplication, // backup sync (I4)
  blocksOverRateLimit, // rate limit (I9)
  owned,
  notKept,
];
const EVICTION: readonly Rule[] = [
  ...REMOVAL,
  notSetAside,
  unlessCommanded(blocksUnfenceableGhost), // quorum protection (I3)
  unlessCommanded(blocksUselessKill), // operator control (I5): the process is gone, and a replacement is blocked
  unlessCommanded(blocksStoppingMember), // last copy (I13)
  rechecked,
  gate,
];
const UNDER_WAY: readonly Rule[] = [quorumIfRecovered, notKept];
const NEXT_STEP: readonly Rule[] = [...UNDER_WAY, gate];
/**
 * The rules for a restart that an operator has commanded. The gate applies despite the command, because no spare member
 * joins before this one stops.
 */
const RESTART: readonly Rule[] = [
  blocksUnjudgedCluster,
  (situation, member) => blocksQuorumLoss(situation, member, { hasSpare: true }),
  owned,
  notKept,
  (situation, member) => blocksByGate(situation, member).map(withoutOverride),
];
/**
 * The rules for stopping a degraded member, or for killing one whose network fails. limits.ts has its rate limit,
 * which applies when a remedy begins.
 */
const DEGRADED: readonly Rule[] = [
  blocksUnjudgedCluster,
  blocksQuorumLoss,
  blocksDuringReplication,
  owned,
  notKept,
  (situation, { instanceId }) => blocksLastTarget(situation, instanceId),
  ({ state }, { instanceId }) => blocksSharedInstance(state, instanceId),
  blocksWithoutBackups,
  gate,
];
/** A process that has closed its port during Quorate's own stop is not restarting, so it gets no restart grace (I15). */
const HUNG_STOP: readonly Rule[] = [owned, ...UNDER_WAY, gateWithoutGrace];
const MAJORITY: readonly Rule[] = [blocksOverRateLimit, owned, notKept, blocksWithoutSurvivingCopy];
const IN_FAILOVER: readonly Rule[] = [owned, notKept, rechecked, gateInFailover];
/** A quarantine destroys nothing, so it needs neither quorum nor a copy. */
const QUARANTINE: readonly Rule[] = [
  blocksDoubtfulQuarantine, // insufficient evidence (I2), the rule for two members (I3), remedy check (I14)
  blocksOverRateLimit,
  blocksTooManyQuarantines, // rate limit (I9)
  owned,
  notKept,
  notSetAside,
  rechecked,
];
/** The instance may be in Standby, where it is not diagnosed. The controller checks its tags just before the action. */
const QUARANTINE_END: readonly Rule[] = [];

/**
 * The rules for each kind of action, by its purpose. An action is refused if its purpose is not listed for its kind. In
 * addition, `blocksAnyAction` applies to all actions: nothing is done while Quorate cannot observe the cluster or the
 * tick is late (insufficient evidence, I2), or during `quorate pause` or shadow mode (operator control, I5).
 */
const MEMBER_RULES: Readonly<Record<MemberKind, Partial<Record<Purpose, readonly Rule[]>>>> = {
  kill: {
    eviction: EVICTION,
    nextStep: NEXT_STEP,
    failover: [...IN_FAILOVER, copiedElsewhere],
    rebuild: IN_FAILOVER,
    replacement: [gate],
    degraded: HUNG_STOP,
    network: DEGRADED,
    majority: MAJORITY,
    quarantine: QUARANTINE_END,
  },
  quarantine: { quarantine: QUARANTINE },
  fence: {
    eviction: EVICTION,
    nextStep: NEXT_STEP,
    replacement: [gate],
    degraded: HUNG_STOP,
    network: DEGRADED,
    quarantine: [blocksUnjudgedCluster, blocksQuorumLoss, owned, notKept],
  },
  // A graceful stop must pass the gate too, because systemd turns it into a kill when its own timeout expires.
  stop: {
    replacement: [owned, notKept, gate],
    handover: [owned, notKept, blocksHandover, blocksByGate],
    restart: RESTART,
    degraded: DEGRADED,
    quarantine: QUARANTINE_END,
  },
  replace: {
    nextStep: [...NEXT_STEP, groupUndisturbed],
    failover: [...IN_FAILOVER, copiedElsewhere],
    rebuild: IN_FAILOVER,
    replacement: [gateWithoutGrace],
    handover: [owned, notKept, gateWithoutGrace],
    // No rule applies, because EC2 has already terminated the instance.
    takeover: [],
    quarantine: QUARANTINE_END,
  },
  terminate: { nextStep: [...NEXT_STEP, groupUndisturbed], quarantine: QUARANTINE_END },
};

/** The rules for destructive actions on a whole group. No operator's command overrides them. */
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
  // If the inventory omits the instance, only the ownership rule can be checked.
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

/**
 * Why the removal of a member may not begin. This checks only the rules common to all removals; each destructive action
 * is checked against its own rules later.
 */
export const blocksRemoval = (
  situation: Assessment,
  instanceId: InstanceId,
  removal: Removal = {},
): readonly SafetyBlock[] => blocksByRules(situation, REMOVAL, instanceId, removal);

/** Why an eviction under way must stand still, whether or not its next step destroys anything. */
export const blocksEvictionUnderWay = (situation: Assessment, instanceId: InstanceId): readonly SafetyBlock[] =>
  blocksByRules(situation, UNDER_WAY, instanceId, {});

/**
 * Checks a plan against the safety rules. If an action on a member is refused, the whole plan is dropped together with
 * its state changes, because they record that action. If an action on a group is refused, only that action is left out:
 * the other actions of a failover, such as resuming Auto Scaling, must still run.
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
      // A member counts as responsive until its tolerance has ended, and no host kills it before that. A quarantine keeps its data.
      onMembers
        .filter(
          ({ destruction }) =>
            !('purpose' in destruction && ['majority', 'quarantine'].includes(destruction.purpose ?? '')),
        )
        .map(({ act }) => act),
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
  tick: PlanContext,
  { state }: PlanAndState,
  acts: readonly Action[],
): readonly SafetyBlock[] => {
  const responsive = acts
    .flatMap((act) => ('target' in act ? (tick.facts.members.get(act.target.instanceId) ?? []) : []))
    .filter((member) => member.isResponsive && !isOverridden(state, member.instanceId) && !isFencedOut(tick, member));
  return new Set(responsive).size > 1 ? [blockedBy('I13', 'at most one responsive member at a time')] : [];
};

/** Removes duplicate blocks, which arise when a plan has several actions on one member. */
const distinct = (blocks: readonly SafetyBlock[]): readonly SafetyBlock[] => [
  ...new Map(blocks.map((block) => [JSON.stringify(block), block])).values(),
];
