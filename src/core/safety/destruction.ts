/** Says which actions destroy something, and which stored operation each one belongs to. permit.ts has their rules. */

import { isUnnoticed } from '../facts/instance.ts';
import type { Action, Assessment } from '../model/actions.ts';
import { instanceIn, inventoryOf } from '../model/observation.ts';
import { type GroupColor, type InstanceId, isSame } from '../model/observed/identity.ts';
import { quarantineOf } from '../model/quarantines.ts';
import { isRestarting, restartOf } from '../model/restarts.ts';
import type { State } from '../model/state.ts';
import { causeOf, completesRemedy } from '../model/stored/eviction.ts';
import { type Failover, PHASES_ALLOWING_EVICTION } from '../model/stored/failover.ts';
import { isOverridden } from './gate.ts';

export type MemberKind = 'kill' | 'fence' | 'stop' | 'replace' | 'terminate' | 'quarantine';

/**
 * Why a destructive action on a member is taken.
 * - `eviction`: the first step of an eviction.
 * - `nextStep`: a later step of an eviction.
 * - `failover`: a failover to the standby group removes a failed member.
 * - `rebuild`: a rebuild in place does so.
 * - `replacement`: a graceful replacement stops its member, kills it when the stop fails, or terminates its unneeded
 * spare.
 * - `handover`: a member is stopped before AWS takes its instance away.
 * - `takeover`: Auto Scaling is told to replace an instance that EC2 has already terminated.
 * - `restart`: an operator has commanded a graceful restart.
 * - `degraded`: a degraded member is stopped, or killed because its stop hangs.
 * - `network`: a member is evicted because it loses packets, or is one end of a cut link.
 * - `majority`: members that hang together are killed, to be restarted on their hosts.
 * - `quarantine`: a member is isolated with its data, or is removed at the end of that.
 */
export type Purpose =
  | 'eviction'
  | 'nextStep'
  | 'failover'
  | 'rebuild'
  | 'replacement'
  | 'handover'
  | 'takeover'
  | 'restart'
  | 'degraded'
  | 'network'
  | 'majority'
  | 'quarantine';

interface MemberDestruction {
  readonly kind: MemberKind;
  /** `null`: no stored operation explains the action. */
  readonly purpose: Purpose | null;
  readonly instanceId: InstanceId;
  /**
   * Whether an operator has commanded the action. If the field is absent, the answer is taken from the stored state.
   */
  readonly isCommanded?: boolean;
}

export type GroupDestruction =
  | { readonly kind: 'scale'; readonly side: GroupColor; readonly desired: number }
  | { readonly kind: 'dismiss'; readonly side: GroupColor; readonly instanceId: InstanceId };

export type Destruction = MemberDestruction | GroupDestruction;

/**
 * @param planned the state that records the action. An operator's command may have been accepted by this very plan.
 * @returns `null` if the action destroys nothing
 */
export const destructionOf = (situation: Assessment, planned: State, act: Action): Destruction | null => {
  const { state } = situation;
  switch (act.kind) {
    case 'fence':
      // Completing or renewing an existing fence needs no new permission, because a fence on only some of the peers
      // would split the cluster (docs/adr/0006).
      return state.fences.some(({ fence }) => fence === act.fence)
        ? null
        : onMember(state, planned, act.kind, act.target.instanceId);
    case 'quarantine':
      // A quarantine that has begun is completed and renewed. One that begins an eviction passes the rules of its kill.
      return quarantineOf(state, act.target.instanceId)
        ? null
        : onMember(
            state,
            planned,
            quarantineOf(planned, act.target.instanceId) ? act.kind : 'kill',
            act.target.instanceId,
          );
    case 'replace': {
      const { instanceId } = act.target;
      const instance = instanceIn(situation.observation, instanceId);
      return instance !== undefined && isUnnoticed(instance)
        ? { kind: act.kind, purpose: 'takeover', instanceId }
        : onMember(state, planned, act.kind, instanceId);
    }
    case 'kill':
    case 'stop':
    case 'terminate':
      return onMember(state, planned, act.kind, act.target.instanceId);
    case 'dismiss':
      return { kind: act.kind, side: act.side, instanceId: act.node.instanceId };
    case 'scale': {
      const group = inventoryOf(situation, act.side);
      return group.ok && act.desired >= group.value.desired ? null : act;
    }
    // Every kind is listed, so that a new one does not compile until it is classified.
    case 'ask':
    case 'carry':
    case 'deregister':
    case 'endCarry':
    case 'endPreview':
    case 'enterStandby':
    case 'exitStandby':
    case 'keep':
    case 'lift':
    case 'markHealthy':
    case 'preview':
    case 'register':
    case 'release':
    case 'resize':
    case 'restore':
    case 'start':
    case 'suspend':
    case 'switch':
    case 'unsuspend':
      return null;
  }
};

const onMember = (before: State, planned: State, kind: MemberKind, instanceId: InstanceId): MemberDestruction => ({
  kind,
  instanceId,
  purpose: purposeOf(before, planned, kind, instanceId),
  isCommanded:
    kind === 'stop'
      ? planned.retirement?.instanceId === instanceId && planned.retirement.orderId !== null
      : isOverridden(planned, instanceId),
});

export const purposeIn = ({ path }: Failover): Purpose => (path === 'move' ? 'failover' : 'rebuild');

const purposeOf = (before: State, planned: State, kind: MemberKind, instanceId: InstanceId): Purpose | null => {
  const { failover, retirement } = planned;
  const { phase } = quarantineOf(planned, instanceId) ?? {};
  // While the record only holds the member, an eviction or a failover that ends it passes its own rules.
  if (phase === 'asked' ? kind === 'quarantine' || kind === 'fence' : phase !== undefined && phase !== 'held')
    return 'quarantine';
  if (phase === 'held' && kind === 'fence' && !planned.evictions.some(isSame({ instanceId }))) return 'quarantine';
  if (failover !== null && !PHASES_ALLOWING_EVICTION.includes(failover.phase)) return purposeIn(failover);
  const eviction = planned.evictions.find(isSame({ instanceId }));
  if (eviction === undefined && kind === 'kill' && planned.witnessedKill?.instanceId === instanceId) return 'eviction';
  if (eviction === undefined && planned.majorityKills?.some(isSame({ instanceId })) === true) return 'majority';
  if (eviction === undefined && isRestarting(planned, instanceId))
    return restartOf(planned, instanceId)?.remedy === undefined ? 'restart' : 'degraded';
  if (eviction === undefined && planned.handover?.turn?.instanceId === instanceId) return 'handover';
  if (eviction === undefined) return retirement === null ? null : 'replacement';
  if (eviction.confirmedAtMs === null) return 'eviction';
  if (before.evictions.some(({ fence }) => fence === eviction.fence)) return 'nextStep';
  if (!completesRemedy(eviction)) return 'eviction';
  if (causeOf(eviction) === 'network') return 'network';
  return isRestarting(before, instanceId) ? 'degraded' : 'replacement';
};
