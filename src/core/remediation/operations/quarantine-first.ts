/**
 * With one backup, the kill of a member leaves some entries with a single copy until new backups are made. So its host
 * quarantines it first, which ends the outage just as soon, and kills it once they are (docs/adr/0042). If another
 * member fails meanwhile, the quarantine takes the place of the eviction (../quarantine/).
 */
import { areBackupsInSync, backupsOf } from '../../diagnosis/backups.ts';
import type { Assessment } from '../../model/actions.ts';
import { backupCountOf } from '../../model/backup-count.ts';
import { MIN_MEMBERS_FOR_QUORUM } from '../../model/diagnosis.ts';
import { isSame } from '../../model/observed/identity.ts';
import { quarantineOf } from '../../model/quarantines.ts';
import { activeGroupState } from '../../model/state.ts';
import { causeOf, type Eviction, evictionStepOf } from '../../model/stored/eviction.ts';
import { BACKUPS_AWAITED_MS } from '../../safety/silent-member.ts';

/** Whether the member's process is worth keeping for the cluster's sake. */
const holdsCopies = ({ nodes }: Assessment, eviction: Eviction): boolean =>
  causeOf(eviction) === 'failure' && nodes.find(isSame(eviction))?.facts.mayBeRunning === true;

export const beginsWithQuarantine = (situation: Assessment, eviction: Eviction): boolean => {
  const { state, nodes, observation } = situation;
  const group = activeGroupState(state);
  const node = nodes.find(isSame(eviction));
  const { count, isAssumed } = backupCountOf(state, observation.nowMs);
  return (
    holdsCopies(situation, eviction) &&
    node?.facts.isListed === true &&
    node.condition !== 'Island' &&
    !node.hostSilent &&
    !node.facts.isLeaving &&
    count === 1 &&
    !isAssumed &&
    group.seats.length >= MIN_MEMBERS_FOR_QUORUM &&
    // A member that is left alone makes no backups until the victim is replaced.
    backupsOf(group).members.length >= MIN_MEMBERS_FOR_QUORUM &&
    // Otherwise the members would not say when the new backups are made.
    backupsOf(group).isAssumed !== true &&
    state.failover === null &&
    quarantineOf(state, eviction.instanceId) === undefined
  );
};

/** @param isListed whether a member still lists the victim; `null`: unknown */
export const awaitsNewBackups = (situation: Assessment, eviction: Eviction, isListed: boolean | null): boolean => {
  const sinceMs = evictionStepOf(eviction, 'kill')?.startedAtMs ?? 0;
  return (
    holdsCopies(situation, eviction) &&
    (isListed !== false || !areBackupsInSync(activeGroupState(situation.state))) &&
    situation.observation.nowMs - sinceMs < BACKUPS_AWAITED_MS
  );
};
