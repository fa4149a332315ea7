/** One fleet's connections and pending requests, which a prober process keeps between rounds. */
import type { Fleet } from '../config/fleet.ts';
import type { InstanceRef } from '../core/model/observed/identity.ts';
import type { ExtraProbes, PeerCheck } from '../core/model/observed/probes.ts';
import { type CanaryBounds, createCanary } from './canary.ts';
import { createPendingRequests } from './client/open-requests.ts';
import { createConnectionPool, createRequester } from './client/requester.ts';
import { probeAsClient, probeBackupsAsClient } from './client-probe.ts';
import { createEntryCounter, type EntryCounter } from './entries/counter.ts';
import type { Canary } from './evaluate/responses.ts';
import { runPeerCheck } from './peer-checks.ts';
import type { ClientProbes } from './probe-member.ts';
import { createListeners, type Listen } from './promotions.ts';
import { createRestCanary } from './rest-canary.ts';
import { createRestOff } from './rest-off.ts';
import { createUnserved, type UnservedProbe } from './unserved/unserved.ts';

export interface FleetConnections {
  /** Never rejects, and takes no longer than the deadline. */
  readonly canary: (target: InstanceRef, questions: ExtraProbes, bounds: CanaryBounds) => Promise<Canary>;
  /** Returns `null` if the prober has no client for this Hazelcast version, or the fleets file disables the client. */
  readonly client: (target: InstanceRef, questions: Pick<ExtraProbes, 'isLast'>) => ClientProbes | null;
  /**
   * Whether unanswered canary reads are queued on this member, which can delay other REST requests to it (2.x only).
   */
  readonly isClogged: (target: InstanceRef) => boolean;
  /** Never rejects, and takes no longer than the deadline. */
  readonly crossing: (
    pair: ExtraProbes['crossings'][number],
    questions: ExtraProbes,
    /** `port` is that of the member that receives the request. */
    bounds: { readonly port: number; readonly deadlineMs: number },
  ) => Promise<PeerCheck>;
  readonly listen: Listen;
  readonly unserved: UnservedProbe;
  readonly entries: EntryCounter;
  /** Closes every connection. The process can exit without this call. */
  readonly close: () => void;
}

const NONE: FleetConnections = {
  canary: async () => await Promise.resolve({ answer: 'none', why: 'off' }),
  client: () => null,
  isClogged: () => false,
  crossing: async ({ via, to }) => await Promise.resolve({ via: via.instanceId, to: to.instanceId, answer: 'none' }),
  listen: () => () => undefined,
  unserved: async () => await Promise.resolve(undefined),
  entries: async () => await Promise.resolve(undefined),
  close: () => {},
};

const now = (): number => performance.now();

const createFleetConnections = ({ member, sessions }: Fleet): FleetConnections => {
  const { version, cluster, canary: map } = member;
  // Hazelcast 3.x gets no canary, because none of its responses shows which member is stuck (ADR 0004).
  if (map === null || version === '3.x') return NONE;
  if (version === '2.x') {
    const { ask, isClogged } = createRestCanary(map, now);
    return { ...NONE, canary: ask, isClogged };
  }
  const pool = createConnectionPool({ cluster, map });
  const questions = createPendingRequests(createRequester(pool), now);
  const restOff = createRestOff(now);
  const listeners = createListeners(pool, cluster);
  return {
    ...NONE,
    canary: createCanary(pool),
    client: ({ instanceId, address }, { isLast }) => {
      const name = `${instanceId} ${address}`;
      return {
        ask: async (endpoint, deadlineMs) => await probeAsClient(pool, endpoint, deadlineMs),
        copies: async (endpoint, deadlineMs) => await probeBackupsAsClient(pool, endpoint, deadlineMs),
        // The final check before an action must not rely on a cached response.
        restWas: isLast ? null : restOff.of(name),
        note: (responses, uuid) => restOff.note(name, responses, uuid),
      };
    },
    crossing: async (pair, { turn }, bounds) => await runPeerCheck(questions, pair, { turn, ...bounds }),
    unserved: createUnserved(pool, { cluster, map }, { member, sessions }),
    entries: createEntryCounter(pool, member),
    listen: listeners.listen,
    close: () => {
      pool.close();
      listeners.close();
    },
  };
};

const connectionsByFleet = new WeakMap<Fleet, FleetConnections>();

/** Returns the fleet's connections. They are created on first use and shared for the life of the process. */
export const connectionsOf = (fleet: Fleet): FleetConnections => {
  const connections = connectionsByFleet.get(fleet) ?? createFleetConnections(fleet);
  connectionsByFleet.set(fleet, connections);
  return connections;
};
