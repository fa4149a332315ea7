/**
 * The gate for destructive actions. It assumes that the diagnosis is wrong, and asks what the action would then destroy.
 *
 *   the member is            it may be killed, fenced or terminated when
 *   responsive               another member has a copy of its data (last-copy.ts), and the last kill helped (remedy.ts)
 *   without a process        its host reports that the service has failed, or its startup grace is over (restart-grace.ts)
 *   silent, out of memory    always: it cannot hand its data over. The other safety rules still apply (rules.ts)
 *
 * So a wrong diagnosis costs at most one responsive member, and no data that has a synchronous backup. An operator's command overrides
 * the gate. Planners ask `blocksDestruction` to choose what to do; `blocksPlan` then checks every plan, whoever made it.
 */
import {
  type Act,
  blockedBy,
  overrideFor,
  type Planned,
  type SafetyBlock,
  type Situation,
} from '../acts.ts';
import { isCopyVerified } from '../failover/sessions.ts';
import { unprobedMembers } from '../judge/gone.ts';
import { type InstanceId, inventoryOf, isSame } from '../observation.ts';
import { evictionsOf, type Failover, type GroupDiagnosis, type State } from '../state.ts';
import { lastCopyRisk } from './last-copy.ts';
import { failedRemedy } from './remedy.ts';
import { blocksDuringRestart } from './restart-grace.ts';

/** Why the member may not be killed, fenced or terminated now. */
export const blocksDestruction = (
  situation: Situation,
  instanceId: InstanceId,
): readonly SafetyBlock[] => {
  const node = situation.nodes.find(isSame({ instanceId }));
  if (node === undefined || isOverridden(situation.state, instanceId)) return [];
  if (node.isResponsive !== true) return blocksDuringRestart(situation, node);
  const override = overrideFor(instanceId);
  const futile = failedRemedy(situation, node);
  const risk = lastCopyRisk(situation, node);
  const lastCopy = `${instanceId} responds and may hold the only copy of some data (${risk})`;
  return [
    ...(futile === null ? [] : [blockedBy('I14', `${futile}: ${override}`, instanceId)]),
    ...(risk === null ? [] : [blockedBy('I13', `${lastCopy}: ${override}`, instanceId)]),
  ];
};

const isOverridden = (state: State, instanceId: InstanceId): boolean =>
  isForcedFailover(state) ||
  evictionsOf(state).some((each) => each.instanceId === instanceId && each.begunBy === 'order');

/**
 * An operator's failover overrides the gate in the group that it leaves, and only until it has switched, ended or is
 * rolled back.
 */
export const isForcedFailover = ({ failover, active }: State): boolean =>
  failover?.isForced === true &&
  failover.from === active &&
  failover.phase !== 'undo' &&
  failover.phase !== 'settle';

/** The gate's blocks against the destructive actions of a plan. */
export const blocksPlan = (
  situation: Situation,
  { plan, state }: Planned,
): readonly SafetyBlock[] => {
  const acts = plan.kind === 'act' ? plan.acts : [];
  const victims = new Set(acts.flatMap((act) => victimOf(situation, act) ?? []));
  // An operator's command may have been accepted by this very plan.
  const unordered = [...victims].filter((id) => !isOverridden(state, id));
  const responsive = situation.nodes.filter(
    ({ instanceId, isResponsive }) => isResponsive === true && unordered.includes(instanceId),
  );
  return [
    ...unordered.flatMap((id) => blocksDestruction(situation, id)),
    ...(responsive.length > 1 ? [blockedBy('I13', 'at most one responsive member at a time')] : []),
  ];
};

/** The member that an action destroys; `null`: the action loses nothing. */
const victimOf = ({ state, nodes }: Situation, act: Act): InstanceId | null => {
  switch (act.kind) {
    case 'kill':
    case 'terminate':
      return act.target.instanceId;
    case 'replace': {
      // A spare that is not needed is taken back, and only one that has started can hold data.
      const isEmptySpare = act.shrink && nodes.find(isSame(act.target))?.isResponsive !== true;
      return isEmptySpare ? null : act.target.instanceId;
    }
    case 'fence':
      // A fence that has begun is completed and renewed: half of one would split the cluster (docs/adr/0006).
      return state.fences.some(({ fence }) => fence === act.fence) ? null : act.target.instanceId;
    // A graceful stop hands the data over, and its planner asks the gate in case systemd cuts it short. `scale` and `dismiss` roll back a standby, or retire a group that
    // `mayRetireGroup` released. Every kind is listed, so that a new one has to be classified here.
    case 'stop':
    case 'scale':
    case 'dismiss':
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
    case 'resize':
    case 'restore':
    case 'suspend':
    case 'switch':
    case 'unsuspend':
      return null;
  }
};

/**
 * Whether the old group may be retired after a failover: its sessions were copied and verified, or none of the members
 * that held them responds. Where the fleets file names no maps, only a stalled group is kept.
 *
 * @param old the old group; `null` while it cannot be read
 */
export const mayRetireGroup = (
  situation: Situation,
  failover: Failover,
  old: GroupDiagnosis | null,
): boolean => {
  if (isCopyVerified(situation, failover)) return true;
  if (old === null) return false;
  if (!situation.policy.sessions)
    return old.nodes.every(({ suspicion }) => suspicion?.evidence !== 'stuck');
  const group = inventoryOf(situation, failover.from);
  if (group.ok && unprobedMembers(old.memory.nodes, group.value).length > 0) return false;
  // A new uuid is no proof of a new process: a member that merges gets one too, and keeps its data.
  const isEmpty = (instanceId: InstanceId): boolean => {
    const { refusedAtMs = 0, uuidSinceMs = 0 } = old.memory.nodes[instanceId] ?? {};
    const instance = group.ok ? group.value.instances.find(isSame({ instanceId })) : undefined;
    // Nor is a new launch time alone, which an instance also gets when it resumes from hibernation.
    const startedAfterMs = Math.min(
      uuidSinceMs,
      Math.max(refusedAtMs, instance?.launchedAtMs ?? 0),
    );
    // Only in a move back has a group that started during the failover served users.
    return failover.wasCopied === undefined && startedAfterMs > failover.startedAtMs;
  };
  return old.nodes.every(
    ({ instanceId, isResponsive }) => isResponsive !== true || isEmpty(instanceId),
  );
};
