/** Connections and open questions of one fleet: what a process keeps between its looks. */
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
  /** `null`: this line of Hazelcast has no client that we could be, or the fleets file wants none. */
  readonly client: (target: InstanceRef, questions: Pick<ExtraProbes, 'isLast'>) => ClientWay | null;
  /** Questions of ours hold up some of what else it is asked. */
  readonly isClogged: (target: InstanceRef) => boolean;
  /** Never rejects, and takes no longer than the deadline. */
  readonly crossing: (
    pair: ExtraProbes['crossings'][number],
    questions: ExtraProbes,
    /** `port`: of the member that is asked. */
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
  // In 3.x no answer of a member names a stuck one (ADR 0004).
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
        // Before an act nothing counts that was said before.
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

/** One for each fleet, for the life of the process. */
export const witnessesOf = (fleet: Fleet): Witnesses => {
  const witnesses = known.get(fleet) ?? createWitnesses(fleet);
  known.set(fleet, witnesses);
  return witnesses;
};
