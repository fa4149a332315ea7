/** One fleet's connections and pending requests, which a prober process keeps between rounds. */
import type { Fleet } from '../config/fleet.ts';
import type { InstanceRef } from '../core/model/observed/identity.ts';
import type { ExtraProbes, PeerCheck } from '../core/model/observed/probes.ts';
import { type CanaryBounds, createCanary } from './canary.ts';
import { createOpenQuestions } from './client/open-requests.ts';
import { createAsker, openLines } from './client/requester.ts';
import { askClient, askCopies } from './client-probe.ts';
import type { Canary } from './evaluate/responses.ts';
import { askCrossing } from './peer-checks.ts';
import type { ClientWay } from './probe-member.ts';
import { createRestCanary } from './rest-canary.ts';
import { createRestOff } from './rest-off.ts';
import { type AskUnserved, createUnserved } from './unserved/unserved.ts';

export interface Witnesses {
  /** Never rejects, and takes no longer than the deadline. */
  readonly canary: (target: InstanceRef, questions: ExtraProbes, bounds: CanaryBounds) => Promise<Canary>;
  /** Returns `null` if the prober has no client for this Hazelcast version, or the fleets file disables the client. */
  readonly client: (target: InstanceRef, questions: Pick<ExtraProbes, 'isLast'>) => ClientWay | null;
  /** Pending canary reads are delaying some other requests to this member. */
  readonly isClogged: (target: InstanceRef) => boolean;
  /** Never rejects, and takes no longer than the deadline. */
  readonly crossing: (
    pair: ExtraProbes['crossings'][number],
    questions: ExtraProbes,
    /** `port` is that of the member that receives the request. */
    bounds: { readonly port: number; readonly deadlineMs: number },
  ) => Promise<PeerCheck>;
  readonly unserved: AskUnserved;
  /** Closes every connection. A process can end without it. */
  readonly close: () => void;
}

const NONE: Witnesses = {
  canary: async () => await Promise.resolve({ answer: 'none', why: 'off' }),
  client: () => null,
  isClogged: () => false,
  crossing: async ({ via, to }) => await Promise.resolve({ via: via.instanceId, to: to.instanceId, answer: 'none' }),
  unserved: async () => await Promise.resolve(undefined),
  close: () => {},
};

const now = (): number => performance.now();

const createWitnesses = ({ member, sessions }: Fleet): Witnesses => {
  const { version, cluster, canary: map } = member;
  // In 3.x no response identifies a stuck member (ADR 0004).
  if (map === null || version === '3.x') return NONE;
  if (version === '2.x') {
    const { ask, isClogged } = createRestCanary(map, now);
    return { ...NONE, canary: ask, isClogged };
  }
  const lines = openLines({ cluster, map });
  const questions = createOpenQuestions(createAsker(lines), now);
  const restOff = createRestOff(now);
  return {
    ...NONE,
    canary: createCanary(lines),
    client: ({ instanceId, address }, { isLast }) => {
      const name = `${instanceId} ${address}`;
      return {
        ask: async (endpoint, deadlineMs) => await askClient(lines, endpoint, deadlineMs),
        copies: async (endpoint, deadlineMs) => await askCopies(lines, endpoint, deadlineMs),
        // The final check before an action must not rely on a cached response.
        restWas: isLast ? null : restOff.of(name),
        note: (told, uuid) => restOff.note(name, told, uuid),
      };
    },
    crossing: async (pair, { turn }, bounds) => await askCrossing(questions, pair, { turn, ...bounds }),
    unserved: createUnserved(lines, { cluster, map }, { member, sessions }),
    close: lines.close,
  };
};

const known = new WeakMap<Fleet, Witnesses>();

/** Returns the fleet's single instance, which lasts for the life of the process. */
export const witnessesOf = (fleet: Fleet): Witnesses => {
  const witnesses = known.get(fleet) ?? createWitnesses(fleet);
  known.set(fleet, witnesses);
  return witnesses;
};
