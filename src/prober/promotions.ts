/**
 * Keeps a listener for lost partitions on each member. It has a connection of its own, because the other probes replace
 * a connection after 1 s of silence, and would discard the events that wait on it.
 */
import type { Promotions } from '../core/model/observed/probes.ts';
import type { Endpoint } from './attempt.ts';
import { type Listener, openListener } from './client/listener.ts';
import { isOpenConnection } from './client/login.ts';
import { type ConnectionPool, createPool, endpointOf, type HostPort } from './client/pool.ts';
import { hasSpareSockets } from './sockets.ts';

/**
 * Call this for each member in each round. It works in the background, so it never prolongs a round.
 * @param isAnswering the member has just responded
 * @returns a function that reads what is known by then
 */
export type Listen = (endpoint: Endpoint, isAnswering: boolean) => () => Promotions | undefined;

/** @param probes the connections of the other probes, which know the partition table */
export const createListeners = (probes: ConnectionPool, cluster: string): { listen: Listen; close: () => void } => {
  const listeners = createPool(
    async (hostPort) => await openListener(cluster, endpointOf(hostPort)),
    () => performance.now(),
  );
  const listenerOn = async (hostPort: HostPort): Promise<Listener | undefined> => {
    if (listeners.peek(hostPort) === undefined && !hasSpareSockets()) return undefined;
    const connection = await probes.kept(hostPort);
    // A member that rejects clients logs each attempt, so it does not get a second one.
    if (!isOpenConnection(connection)) return undefined;
    const listener = await listeners.kept(hostPort);
    if (!isOpenConnection(listener)) return undefined;
    if (listener.uuid === connection.uuid) {
      listener.ping(connection);
      return listener;
    }
    // One of the connections leads to a host that has vanished. TCP finds out which, once something is sent on it.
    listener.alert();
    listener.ping({ layout: connection.layout, isOwned: () => false });
    return undefined;
  };
  return {
    listen: ({ address, port }, isAnswering) => {
      const hostPort: HostPort = `${address}:${port}`;
      let listener: Listener | undefined;
      if (isAnswering) void listenerOn(hostPort).then((found) => (listener = found));
      else listeners.peek(hostPort)?.alert();
      return () => listener?.read();
    },
    close: listeners.close,
  };
};
