/** Finds what an incident has left behind. It asks the hosts, the members and the emulated AWS, never Quorate's state. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fencesOn, groupOf, isSafe } from '../../scenarios/evidence.ts';
import type { FleetMember } from '../../scenarios/scenario.ts';
import { leftovers } from '../../scenarios/standby.ts';
import { messagesOf } from '../../user-view/watch.ts';
import { isFullyHealthy, type Stage } from '../stage/stage.ts';

const POLL_EVERY_MS = 1_000;
const ANSWER_WITHIN_MS = 15_000;
/** The link is read directly, because systemd does not report a runtime mask of a unit whose file is in /etc. */
const MASKS = 'find /run/systemd/system -maxdepth 1 -lname /dev/null';

const instancesOf = ({ region }: Stage): readonly FleetMember[] =>
  region.instances
    .all()
    .filter(({ state }) => state !== 'terminated')
    .map(({ id, address }) => ({ instanceId: id, address }));

const inAws = (stage: Stage): readonly string[] => {
  const { targets, oneOffs } = stage.region;
  const { members, targetGroupArns } = groupOf(stage);
  const isRegistered = (id: string): boolean =>
    [...targetGroupArns].every((arn) => targets.of(arn).some((each) => each.instanceId === id && !each.draining));
  return [
    ...leftovers(stage),
    ...[...oneOffs.keys()].map((name) => `the schedule ${name} is left`),
    ...instancesOf(stage).flatMap(({ instanceId }) => {
      const lifecycle = members.get(instanceId)?.lifecycle ?? 'outside the group';
      if (lifecycle !== 'InService') return [`${instanceId} is still ${lifecycle}`];
      return isRegistered(instanceId) ? [] : [`${instanceId} is still deregistered`];
    }),
  ];
};

const onHost = async ({ hypervisor }: Stage, member: FleetMember): Promise<readonly string[]> => {
  const { instanceId, address } = member;
  const { exitCode, stdout, stderr } = await hypervisor.exec(instanceId, MASKS, AbortSignal.timeout(ANSWER_WITHIN_MS));
  if (exitCode !== 0) throw new Error(`${instanceId}: the masks cannot be listed: ${stderr}`);
  return [
    ...(stdout === '' ? [] : [`a mask is left on ${instanceId}: ${stdout.trim()}`]),
    ...(await fencesOn(member)),
    ...((await isSafe(address)) ? [] : [`${instanceId} does not report its backups in sync`]),
  ];
};

const openIncident = (stage: Stage): readonly string[] => {
  const last = messagesOf(stage).findLast(({ kind }) => kind !== 'reminder');
  return last === undefined || last.kind === 'closing' ? [] : [`no closing message has followed "${last.subject}"`];
};

const remainsOf = async (stage: Stage, size: number): Promise<readonly string[]> => {
  const unfinished = [...(isFullyHealthy(stage, size) ? [] : ['not all members are healthy']), ...inAws(stage)];
  // A host that is starting or shutting down cannot run a script.
  if (unfinished.length > 0) return unfinished;
  const found = await Promise.all(instancesOf(stage).map((member) => onHost(stage, member)));
  return [...found.flat(), ...openIncident(stage)];
};

/**
 * Waits until `size` members serve with their backups in sync, and nothing of an incident is left.
 * @returns what is still left after `withinMs`
 */
export const untilClean = async (stage: Stage, size: number, withinMs: number): Promise<readonly string[]> => {
  const deadlineMs = Date.now() + withinMs;
  for (;;) {
    const remains = await remainsOf(stage, size);
    if (remains.length === 0 || Date.now() >= deadlineMs) return remains;
    await sleep(POLL_EVERY_MS);
  }
};
