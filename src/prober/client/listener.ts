/**
 * A connection on which one member reports the partitions that it takes over from members that left without handing
 * them over. Hazelcast keeps no record of them, so the connection is never replaced while it is open.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Promotions } from '../../core/model/observed/probes.ts';
import type { Endpoint } from '../attempt.ts';
import { wrong } from '../failure.ts';
import { IDLE_MS } from '../sockets.ts';
import { within } from '../within.ts';
import type { ClusterLayout, MemberConnection } from './connection.ts';
import { typeOf } from './frames.ts';
import { CONNECT_MS, type ConnectFailure, isOpenConnection, logIn } from './login.ts';
import { PING, promotionIn, SUBSCRIBE_TO_PROMOTIONS } from './messages.ts';
import type { Poolable } from './pool.ts';

export interface Listener extends Poolable {
  /** The member's UUID. */
  readonly uuid: string;
  /**
   * Sends a ping if one is due and none is pending. Its response shows that the earlier events have arrived.
   * @param view what the member has pushed on the connection of the other probes
   */
  readonly ping: (view: Pick<MemberConnection, 'layout' | 'isOwned'>) => void;
  /** Makes a ping due in every round for a while. */
  readonly alert: () => void;
  /** Reading clears nothing, so a reply that the controller never gets costs no event. */
  readonly read: () => Promotions;
}

/** Hazelcast keeps at most 6 backups. It reports this number for a partition of which no replica is left. */
const BACKUPS_MAX = 6;

/**
 * The controller needs a ping that is newer than its own notice of a departure, which can be some ticks later than the
 * prober's. So after any sign of one, each round pings for this long.
 */
const ALERT_MS = 15_000;
/**
 * The interval at other times, when a ping in each round would cost too much. It is below the 15 s for which the
 * controller waits for a measurement, in case it has seen a sign that this process has not.
 */
const CALM_PING_MS = 10_000;

interface Heard {
  readonly lostBackups: number;
  readonly atMs: number;
}

/** Never rejects. */
export const openListener = async (cluster: string, endpoint: Endpoint): Promise<Listener | ConnectFailure> => {
  const heard = new Map<number, Heard>();
  let partitionCount = 0;
  let alertAtMs = performance.now();
  const alert = (): void => {
    alertAtMs = performance.now();
  };
  const client = await logIn(cluster, endpoint, (event) => {
    const { partition = Infinity, lostBackups = 0 } = promotionIn(event) ?? {};
    if (partition >= partitionCount || lostBackups > BACKUPS_MAX) return;
    heard.set(partition, { lostBackups, atMs: performance.now() });
    alert();
  });
  if (!isOpenConnection(client)) return client;
  const { peer, uuid } = client;
  partitionCount = client.partitions;
  const response = await within(peer.ask(SUBSCRIBE_TO_PROMOTIONS), CONNECT_MS);
  if (response === 'late' || response === null || typeOf(response) === 0) {
    peer.close();
    return wrong('status', 'accepts no listener');
  }
  const sinceMs = performance.now();
  let completeAtMs: number | null = null;
  let members: ClusterLayout['members'] = [];
  let isPinging = false;
  const ping = async (isOwned: boolean): Promise<void> => {
    const sentAtMs = performance.now();
    isPinging = true;
    if ((await peer.ask(PING)) !== null && isOwned) completeAtMs = sentAtMs;
    isPinging = false;
  };
  const isDue = (): boolean =>
    completeAtMs === null || completeAtMs - alertAtMs < ALERT_MS || performance.now() - completeAtMs >= CALM_PING_MS;
  return {
    uuid,
    ping: (view) => {
      const earlier = members;
      ({ members } = view.layout());
      // A member pushes its list every 30 s, even if it is unchanged.
      if (members !== earlier && !isDeepStrictEqual(members, earlier)) alert();
      if (!isPinging && isDue()) void ping(view.isOwned());
    },
    alert,
    read: () => {
      const nowMs = performance.now();
      // A connection that is not read for longer is closed, so no reader has missed the older events.
      for (const [partition, { atMs }] of heard) if (nowMs - atMs > IDLE_MS) heard.delete(partition);
      return {
        listenedMs: Math.floor(nowMs - sinceMs),
        ...(completeAtMs !== null && { completeAgoMs: Math.ceil(nowMs - completeAtMs) }),
        partitionCount,
        batches: heard.size === 0 ? [] : batchesOf(heard, nowMs),
      };
    },
    failure: peer.failure,
    awaits: () => 'events',
    close: peer.close,
  };
};

/** Events of the same second share a batch, which keeps replies and recordings small. */
const batchesOf = (heard: ReadonlyMap<number, Heard>, nowMs: number): Promotions['batches'] =>
  [...Map.groupBy(heard, ([, { lostBackups, atMs }]) => `${lostBackups} ${Math.floor(atMs / 1_000)}`).values()].map(
    (events) => {
      const { lostBackups = 0, atMs = nowMs } = events[0]?.[1] ?? {};
      return { ageMs: Math.floor(nowMs - atMs), lostBackups, partitions: events.map(([partition]) => partition) };
    },
  );
