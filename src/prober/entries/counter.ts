/** Reads the entry counts from the members' metrics, over the connections of the canary. */
import type { Fleet } from '../../config/fleet.ts';
import { isOpenConnection } from '../client/login.ts';
import { PAUSE_AFTER_ERROR_MS, type StoredMetrics } from '../client/measured.ts';
import type { ConnectionPool, HostPort } from '../client/pool.ts';
import { canForwardReads, type ProbedGroup } from '../unserved/unserved.ts';
import { within } from '../within.ts';
import { addUp, type EntrySums, mapCountsIn } from './sums.ts';

/** Never rejects. Leaves out the members that it has not counted in time, normally by `deadlineMs`, the end of the round. */
export type EntryCounter = (group: ProbedGroup, deadlineMs: number) => Promise<EntrySums | undefined>;

/** How long a round waits for the measurements, which members serve from their own memory. */
const WAIT_MS = 250;
/** Larger counts are not reported, so that the findings always fit in Lambda's response. */
const BYTES_MAX = 1024 * 1024;

export const createEntryCounter = (pool: ConnectionPool, { port, canary }: Fleet['member']): EntryCounter => {
  let pausedUntilMs = 0;
  const read = async (hostPort: HostPort): Promise<StoredMetrics | null> => {
    const connection = await pool.kept(hostPort);
    if (!isOpenConnection(connection)) return null;
    const stored = await connection.storedMetrics();
    // An oversized or malformed response closes the connection that the probes use, so it is not provoked again soon.
    const cause = connection.failure()?.cause;
    if (cause === 'tooLarge' || cause === 'garbage') pausedUntilMs = performance.now() + PAUSE_AFTER_ERROR_MS;
    return stored;
  };
  return async ({ nodes, sights }, deadlineMs) => {
    // An application that hangs uses up every round, and its restart needs the counts. No tolerance is running then.
    const all = Object.values(sights);
    const isExtended = all.every(canForwardReads) && all.some(({ application }) => application.answer === 'silent');
    const endMs = isExtended ? performance.now() + WAIT_MS : deadlineMs;
    const waitMs = Math.min(WAIT_MS, endMs - performance.now());
    if (waitMs <= 0 || performance.now() < pausedUntilMs) return undefined;
    const answers = await Promise.all(
      nodes.map(async ({ instanceId, address }) => {
        const responses = sights[instanceId];
        if (responses === undefined || !canForwardReads(responses)) return [];
        const stored = await within(read(`${address}:${responses.port ?? port}`), waitMs);
        return stored === null || stored === 'late' ? [] : [{ instanceId, ...stored }];
      }),
    );
    let sums = addUp([]);
    let oldestMs = Infinity;
    for (const { instanceId, packed, measuredAtMs } of answers.flat()) {
      const maps = performance.now() < endMs ? mapCountsIn(packed, canary) : null;
      if (maps === null) continue;
      sums = addUp([sums, { members: [instanceId], ageMs: 0, maps }]);
      oldestMs = Math.min(oldestMs, measuredAtMs);
    }
    if (sums.members.length === 0 || Buffer.byteLength(JSON.stringify(sums)) > BYTES_MAX) return undefined;
    return { ...sums, ageMs: Math.ceil(performance.now() - oldestMs) };
  };
};
