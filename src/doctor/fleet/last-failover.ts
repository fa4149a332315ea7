/**
 * Reports when traffic last switched to the other group. Only a failover proves that the standby boots and forms a
 * cluster.
 */
import type { CheckContext } from '../context.ts';
import { readRecord } from '../record.ts';
import { type Check, passed } from '../report.ts';

const DAY_MS = 86_400_000;
/**
 * How far back the incident history is searched for a failover. Each day costs one DynamoDB read. A few days are
 * enough, because doctor stores the date of the last failover between runs.
 */
const HISTORY_MS = 3 * DAY_MS;

const UNPROVEN = 'no move is recorded: only a planned failover proves that the standby boots';

/** Informational: this check never fails. @throws StoreUnavailable */
export const checkLastFailover = async ({
  fleet,
  deps: { store, clock },
  row,
  signal,
}: CheckContext): Promise<readonly Check[]> => {
  const nowMs = clock.nowMs();
  const [incidents = [], known] = await Promise.all([
    store.history?.recall(fleet.name, nowMs - HISTORY_MS, nowMs, signal),
    readRecord(store, fleet.name),
  ]);
  const times = [
    ...(known?.lastMoveAtMs === undefined ? [] : [known.lastMoveAtMs]),
    ...(row.state?.orders ?? [])
      .filter(({ kind, status }) => kind === 'move' && status === 'done')
      .map(({ atMs }) => atMs),
    ...incidents
      .filter(({ failover }) => failover?.path === 'move' && failover.end === 'done')
      .map(({ sinceMs }) => sinceMs),
  ];
  if (times.length === 0) return [passed('last-move', UNPROVEN)];
  const atMs = Math.max(...times);
  const date = new Date(atMs).toISOString().slice(0, 10);
  return [{ ...passed('last-move', `last move on ${date}`), atMs }];
};
