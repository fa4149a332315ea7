/** Reads AWS again just before acting, and refuses the actions that the fresh data no longer supports. */

import { isDraining, isLeaving } from '../core/facts/instance.ts';
import { followedIn, followingOf } from '../core/group-by-tag.ts';
import {
  type Action,
  type GroupAction,
  groupOfAction,
  type HostQuery,
  type MemberAction,
  type Plan,
  type SafetyBlock,
} from '../core/model/actions.ts';
import type { Routing } from '../core/model/observed/failover.ts';
import type { Fallible } from '../core/model/observed/fallible.ts';
import { type GroupColor, type InstanceRef, oppositeGroup } from '../core/model/observed/identity.ts';
import { type Inventory, withOwnStandby } from '../core/model/observed/inventory.ts';
import { activeGroupState, type State } from '../core/model/state.ts';
import { reassignedAddresses } from '../core/remediation/operations/fence.ts';
import { blocksKept } from '../core/safety/operator-intent.ts';
import { ghostProblems, notOptedIn, ownershipProblems } from '../core/safety/ownership.ts';
import type { ObserveContext } from './inventory-cache.ts';

export type PreconditionFailure = Pick<SafetyBlock, 'rail' | 'reason'>;

/** The fresh readings. Only what the actions depend on is read. */
export interface FreshReadings {
  readonly sides: Readonly<Record<GroupColor, Fallible<Inventory>>>;
  readonly routing: Fallible<Routing>;
}

/** The same deadline as for the routing in observe.ts. */
const ROUTING_DEADLINE_MS = 5_000;
const UNREAD = { ok: false, error: 'it was not read again' } as const;

/**
 * Reads what the actions depend on, bypassing the cache. While AWS throttles, target health, agents and impairments may
 * be unread here, so no refusal may depend on them.
 */
export const readAgain = async (
  context: ObserveContext,
  state: State,
  acts: readonly Action[],
): Promise<FreshReadings> => {
  const { active, sides } = state;
  const known = followedIn(state);
  const followed = known && { ...known, mayLeave: false };
  const needed = new Set(
    acts.flatMap((action) => ('target' in action ? [groupOfAction(action, active)] : affectedGroupsOf(action))),
  );
  const side = async (name: GroupColor): Promise<Fallible<Inventory>> =>
    needed.has(name)
      ? await context.cache.inventory(context, { side: name, nodes: sides[name].nodes, followed, purpose: 'check' }, 0)
      : UNREAD;
  const { move } = context.deps;
  const isSwitch = acts.some(({ kind }) => kind === 'switch');
  const [blue, green, routing] = await Promise.all([
    side('blue'),
    side('green'),
    isSwitch && move !== null ? move.routing(AbortSignal.timeout(ROUTING_DEADLINE_MS)) : UNREAD,
  ]);
  return { sides: { blue, green }, routing };
};

/** The first reason in the fresh readings against any of the actions, or `null` if there is none. */
export const refusalFor = (
  fresh: FreshReadings,
  state: State,
  { acts, lastLook: isFirst }: Extract<Plan, { kind: 'act' }>,
): PreconditionFailure | null => {
  const [firstRefusal] = acts.flatMap(
    (action) =>
      ('target' in action
        ? refusalForMemberAction(fresh.sides[groupOfAction(action, state.active)], state, action, isFirst)
        : refusalForGroupAction(fresh, action)) ?? [],
  );
  return refusalForDeployment(fresh.sides[state.active], state) ?? firstRefusal ?? null;
};

/**
 * Refuses the actions if a blue/green deployment has begun or ended since the tick read the inventory. The next tick
 * then decides again.
 */
const refusalForDeployment = (inventory: Fallible<Inventory>, { following }: State): PreconditionFailure | null => {
  if (!inventory.ok) return null;
  const now = followingOf(inventory.value);
  return now?.group === following?.group && now?.doubt === following?.doubt
    ? null
    : { rail: 'I2', reason: 'a deployment has changed which group receives traffic' };
};

const refusalForMemberAction = (
  inventory: Fallible<Inventory>,
  state: State,
  action: MemberAction | HostQuery,
  isFirst: boolean,
): PreconditionFailure | null => {
  // Lifting a fence (removing the firewall rules against a member) is never refused, because it harms no member.
  if (action.kind === 'lift') return null;
  if (!inventory.ok) return { rail: 'I2', reason: inventory.error };
  const known = withOwnStandby(inventory.value, state.retirement);
  const refusal =
    action.kind === 'fence' ? refusalForFence(known, state, action) : refusalForTarget(known, action.target, isFirst);
  return refusal ?? (isDisruptive(action, state) ? refusalForProtected(inventory, [action.target]) : null);
};

const DISRUPTIVE_ACTIONS: readonly Action['kind'][] = [
  'kill',
  'stop',
  'start',
  'release',
  'enterStandby',
  'replace',
  'terminate',
];

/**
 * Whether the action disrupts a member. A fence is not treated as disruptive once some host has applied it: it must
 * then be completed, because a partly applied fence does more harm than a complete one (docs/adr/0006).
 */
const isDisruptive = (action: MemberAction | HostQuery, { fences }: State): boolean =>
  action.kind === 'fence'
    ? fences.every(({ fence, hosts }) => fence !== action.fence || hosts.every(({ status }) => status !== 'done'))
    : DISRUPTIVE_ACTIONS.includes(action.kind) || (action.kind === 'quarantine' && action.isRenewal !== true);

/**
 * Refuses an action on an instance that is tagged as protected. An operator may have added the tag since the tick read
 * the inventory.
 */
const refusalForProtected = (
  inventory: Fallible<Inventory>,
  members: readonly Pick<InstanceRef, 'instanceId'>[],
): PreconditionFailure | null => members.flatMap(({ instanceId }) => blocksKept(inventory, instanceId)).at(0) ?? null;

/** Actions that restore a setting, or end something that Quorate started. They harm no member. */
const RESTORING_ACTIONS: readonly Action['kind'][] = ['markHealthy', 'unsuspend', 'endPreview', 'endCarry'];

/**
 * Whether the action only restores something. Such actions run even if others in the same plan are refused, so that one
 * unreadable group does not keep the other group's Auto Scaling processes suspended.
 */
export const isRestoringAction = ({ kind }: Action): boolean => RESTORING_ACTIONS.includes(kind);

/** The groups that an action affects; none for an action that only restores. */
const affectedGroupsOf = (action: GroupAction): readonly GroupColor[] => {
  if (isRestoringAction(action)) return [];
  // Session replication reads from the members of one group and writes to the members of the other.
  return action.kind === 'carry' ? [action.side, oppositeGroup(action.side)] : [action.side];
};

const refusalForGroupAction = ({ sides, routing }: FreshReadings, action: GroupAction): PreconditionFailure | null => {
  const problems = affectedGroupsOf(action).flatMap((side) => refusalForGroup(side, sides[side]) ?? []);
  const [problem] = [
    ...problems,
    ...(action.kind === 'switch' ? routingRefusals(routing) : []),
    ...namedMembersOf(action).flatMap(([side, member]) => refusalForMember(sides[side], member) ?? []),
    ...affectedGroupsOf(action).flatMap(
      (side) => refusalForProtected(sides[side], terminatedBy(action, sides[side])) ?? [],
    ),
  ];
  return problem ?? null;
};

/** The instances that an action terminates. */
const terminatedBy = (
  action: GroupAction,
  inventory: Fallible<Inventory>,
): readonly Pick<InstanceRef, 'instanceId'>[] => {
  if (action.kind === 'dismiss') return [action.node];
  const isEmptied = action.kind === 'scale' && action.desired === 0 && inventory.ok;
  return isEmptied ? inventory.value.instances : [];
};

/** The members that an action names, each with the group that it must be in. */
const namedMembersOf = (action: GroupAction): readonly (readonly [GroupColor, InstanceRef])[] => {
  if (action.kind === 'dismiss') return [[action.side, action.node]];
  if (action.kind === 'restore') return action.to.map((member) => [action.side, member] as const);
  if (action.kind === 'keep') return action.nodes.map((member) => [action.side, member] as const);
  if (action.kind !== 'carry') return [];
  const { side, from, to } = action;
  return [
    ...from.map((member) => [oppositeGroup(side), member] as const),
    ...to.map((member) => [side, member] as const),
  ];
};

const refusalForMember = (inventory: Fallible<Inventory>, member: InstanceRef): PreconditionFailure | null =>
  inventory.ok ? refusalForTarget(inventory.value, member, false) : null;

const refusalForGroup = (side: GroupColor, inventory: Fallible<Inventory>): PreconditionFailure | null => {
  if (!inventory.ok) return { rail: 'I2', reason: `the ${side} group: ${inventory.error}` };
  if (inventory.value.groupTagged) return null;
  const [reason = 'the group is not tagged'] = notOptedIn(inventory.value);
  return { rail: 'I11', reason: `the ${side} group: ${reason}` };
};

/**
 * Traffic must go to one of the two groups, or Quorate's own switch must be in progress. Otherwise somebody else is
 * changing the routing.
 */
const routingRefusals = (routing: Fallible<Routing>): readonly PreconditionFailure[] => {
  if (!routing.ok) return [{ rail: 'I2', reason: `the routing: ${routing.error}` }];
  return routing.value.side === null && routing.value.isHalf !== true
    ? [{ rail: 'I5', reason: 'the routing of the load balancer was changed from outside' }]
    : [];
};

const refusalForTarget = (
  inventory: Inventory,
  { instanceId, address }: InstanceRef,
  isFirst: boolean,
): PreconditionFailure | null => {
  const [problem] = ownershipProblems(inventory, instanceId);
  const instance = inventory.instances.find((each) => each.instanceId === instanceId);
  if (problem !== undefined || instance === undefined) return problem ?? null;
  // An eviction does not begin on an instance that is leaving the group. A draining instance is the exception, because
  // its member can still stall the others.
  if (isFirst && isLeaving(instance) && !isDraining(instance)) return { rail: 'I2', reason: 'it is leaving the group' };
  // EC2 releases the address when it terminates an instance. From then on only the instance id is compared.
  return instance.address === '' || instance.address === address
    ? null
    : { rail: 'I12', reason: 'its address is no longer the one that was judged' };
};

/**
 * Checks a fence action. The hosts that apply the fence must belong to the fleet, but the fenced member may already
 * have left the group.
 */
const refusalForFence = (
  inventory: Inventory,
  state: State,
  { target: { instanceId, address }, otherAddresses, hosts }: Extract<MemberAction, { kind: 'fence' }>,
): PreconditionFailure | null => {
  const victim = {
    instanceId,
    address,
    tagged: activeGroupState(state).nodes[instanceId]?.tagged === true,
  };
  const [problem] = [
    ...hosts.flatMap((host) => ownershipProblems(inventory, host)),
    ...ghostProblems(inventory, victim),
    ...reassignedAddresses(instanceId, otherAddresses, inventory.instances).map((each) => ({
      rail: 'I12' as const,
      reason: `its address ${each} has been given to another instance`,
    })),
  ];
  return problem ?? null;
};
