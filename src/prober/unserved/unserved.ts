/**
 * Checks whether the cluster can serve its data. The canaries cover the data partitions that the group's members own.
 * This probe covers the other partitions and the session maps, by sending the canary's read through one healthy member.
 * It never connects to a member outside the group, as the target identity rule (I12) requires.
 */
import type { Fleet } from '../../config/fleet.ts';
import type { ProbeRequest } from '../../controller/ports.ts';
import type { UnservedData } from '../../core/model/observed/probes.ts';
import type { Endpoint } from '../attempt.ts';
import type { ClientSettings } from '../client/connection.ts';
import { isOpenConnection } from '../client/login.ts';
import type { ConnectionPool } from '../client/pool.ts';
import { healthOf, namesOf } from '../evaluate/probe-kinds.ts';
import type { ProbeResponses, ResponsesByMember } from '../evaluate/responses.ts';
import { within } from '../within.ts';
import { createExistingMaps } from './existing-maps.ts';
import { createPortionReads, type PortionReads } from './portion-reads.ts';
import { type GroupNames, mapPortion, type Portion, sumOf, uncoveredPartitions } from './portions.ts';

/** The group's members, and their responses in this round. */
export interface ProbedGroup extends Pick<ProbeRequest, 'nodes' | 'known'> {
  readonly sights: ResponsesByMember;
}

/** Never rejects. Returns `undefined` if the data is served, or if there is no member to read through. */
export type UnservedProbe = (group: ProbedGroup) => Promise<UnservedData | undefined>;

/**
 * How many portions of the data are read in each round, in rotation. Portions with a failed or unanswered read are read
 * in addition.
 */
const SAMPLE = 4;
/**
 * How long a round waits for the connection, and then for the replies. Healthy members reply within 10 ms (measured). A
 * later reply is evaluated in the next round.
 */
const WAIT_MS = 100;

export const createUnserved = (
  pool: ConnectionPool,
  settings: ClientSettings,
  { member, sessions }: Pick<Fleet, 'member' | 'sessions'>,
): UnservedProbe => {
  const existingMaps = createExistingMaps(settings, sessions?.maps ?? []);
  let readsByKey: ReadonlyMap<string, PortionReads> = new Map();
  let turn = 0;
  const readsOf = ({ key, cause }: Portion): PortionReads =>
    readsByKey.get(key) ?? createPortionReads(cause, () => performance.now());

  return async (group) => {
    const via = memberToReadThrough(group, member.port);
    if (via === undefined) return undefined;
    const connection = await within(pool.kept(`${via.address}:${via.port}`), WAIT_MS);
    if (connection === 'late' || !isOpenConnection(connection)) return undefined;
    const layout = connection.layout();
    if (layout.members.length === 0) return undefined;
    // If the fleets file names no maps, the canary's map represents the maps that use the configuration `default`.
    const maps =
      sessions === null
        ? [{ map: settings.map, name: 'default' }]
        : (await existingMaps(via, layout)).map((map) => ({ map, name: map }));
    const portions = [
      ...uncoveredPartitions(layout, namesOfGroup(group), settings.map),
      ...maps.map((map) => mapPortion(layout, connection.uuid, map)),
    ].map((portion) => ({ portion, reads: readsOf(portion) }));
    readsByKey = new Map(portions.map(({ portion, reads }) => [portion.key, reads]));

    const due = portions.filter(({ reads }, at) => (at + turn) % portions.length < SAMPLE || reads.isSuspect());
    turn += SAMPLE;
    const sent = due.map(async ({ portion, reads }) => await reads.send(connection, portion));
    await within(Promise.all(sent), WAIT_MS);
    return sumOf(portions.flatMap(({ portion, reads }) => (reads.isUnserved() ? [portion] : [])));
  };
};

/**
 * Chooses the member to send the reads through: the first healthy one among those that report the largest cluster size.
 * A member that has not joined yet, or was split off, would not show what the main cluster serves.
 */
const memberToReadThrough = ({ nodes, sights }: ProbedGroup, configuredPort: number): Endpoint | undefined =>
  nodes
    .flatMap(({ instanceId, address }) => {
      const responses = sights[instanceId];
      if (responses === undefined || !canForwardReads(responses)) return [];
      const health = healthOf(responses);
      if (health.answer !== 'ok') return [];
      return [{ address, port: responses.port ?? configuredPort, size: health.value.clusterSize }];
    })
    .toSorted((a, b) => b.size - a.size)[0];

/**
 * Whether the member can forward reads to other members. Its own canary must work, because through a stalled member
 * every owner would seem unresponsive. A lite member has no canary result since it owns no partition, but forwards
 * reads like any other.
 */
export const canForwardReads = ({ canary }: ProbeResponses): boolean =>
  canary.answer === 'ok' || (canary.answer === 'none' && canary.why === 'noPartition');

/**
 * An unresponsive member that is not listed by its EC2 address is recognised by the host under which it was last
 * listed.
 */
const namesOfGroup = ({ nodes, sights, known = {} }: ProbedGroup): GroupNames => ({
  hosts: new Set(nodes.flatMap(({ instanceId, address }) => [address, known[instanceId]?.listedAs ?? address])),
  uuids: new Set(Object.values(sights).flatMap((responses) => namesOf(responses)?.self ?? [])),
});
