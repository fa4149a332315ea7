/**
 * The ground truth of the cluster. The lab asks every member directly, from the router, for its member list, and
 * ignores the controller's reports.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import * as v from 'valibot';
import { PLAN } from '../interfaces.ts';
import { createBlackouts } from './blackouts.ts';
import type { Departures, Lists } from './departures.ts';
import { createDepartures } from './departures.ts';
import { addressesIn } from './member-list.ts';

const POLL_EVERY_MS = 200;
/** A healthy member answers in 1-4 ms. */
const ANSWER_WITHIN_MS = 500;
/** The error of `fetch` when nothing listens on the port. */
const Refusal = v.object({ cause: v.object({ code: v.literal('ECONNREFUSED') }) });

export interface Truth {
  /** The result of the last poll: each member's list, by its address. */
  lists(): Lists;
  /**
   * Members that respond and list exactly each other, oldest first; empty when they do not agree.
   * @param group limits the result to one Auto Scaling group, plus members in no group; default: all groups
   */
  cluster(group?: string | null): readonly string[];
  /**
   * Returns when the address disappeared from all other members' lists, or `null` if it is still listed or never was.
   */
  goneAtMs(address: string): number | null;
  /** Returns when the address first disappeared from all other members' lists, even if it has rejoined since. */
  firstGoneAtMs(address: string): number | null;
  /** Returns when the address last refused a connection, which shows that no member was running there. */
  refusedAtMs(address: string): number | null;
  /** The moments from which no member was running on any host. No member list can show these departures. */
  blackoutsAtMs(): readonly number[];
  /** Returns a view of the same polls that knows only the departures from now on. */
  fromNow(): Truth;
  stop(): Promise<void>;
}

/** A host that is powered on. */
export interface PolledHost {
  readonly address: string;
  /** The host's Auto Scaling group. */
  readonly group: string | null;
}

/**
 * @param hosts called at each poll
 * @param port the port of the members' REST API, or of the lab's servers that return the same list
 */
export const watchTruth = (hosts: () => readonly PolledHost[], port: number = PLAN.memberPort): Truth => {
  let lists: Lists = new Map();
  let groups: ReadonlyMap<string, string | null> = new Map();
  const trackers: Departures[] = [];
  const refusals = new Map<string, number>();
  const blackouts = createBlackouts();
  const stopping = new AbortController();
  const loop = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      const asked = hosts();
      const answers = await Promise.all(asked.map(({ address }) => answerOf(address, port)));
      lists = new Map(answers.map(({ address, list }) => [address, list]));
      for (const { address } of answers.filter(({ isRefused }) => isRefused)) refusals.set(address, Date.now());
      blackouts.note(answers, Date.now());
      groups = new Map(asked.map(({ address, group }) => [address, group]));
      for (const departures of trackers) departures.note(lists, groups);
      await sleep(POLL_EVERY_MS, undefined, { signal: stopping.signal }).catch(() => {});
    }
  };
  const looping = loop();
  const fromNow = (): Truth => {
    const departures = createDepartures();
    departures.note(lists, groups);
    trackers.push(departures);
    return {
      lists: () => lists,
      cluster: (group) =>
        agreed(
          group === undefined
            ? lists
            : new Map([...lists].filter(([address]) => (groups.get(address) ?? group) === group)),
        ),
      goneAtMs: (address) => departures.of(address),
      firstGoneAtMs: (address) => departures.firstOf(address),
      refusedAtMs: (address) => refusals.get(address) ?? null,
      blackoutsAtMs: blackouts.all,
      fromNow,
      stop: async () => {
        stopping.abort();
        await looping;
      },
    };
  };
  return fromNow();
};

/**
 * Returns the member list that all members in it agree on. This excludes the stale list that an isolated member keeps.
 */
const agreed = (lists: Lists): readonly string[] => {
  const shared = [...lists.values()].flatMap((list) =>
    list?.every((address) => lists.get(address)?.join() === list.join()) === true ? [list] : [],
  );
  const [first = []] = shared;
  return shared.length === first.length ? first : [];
};

interface Answer {
  readonly address: string;
  readonly list: readonly string[] | null;
  readonly isRefused: boolean;
}

const answerOf = async (address: string, port: number): Promise<Answer> => {
  try {
    const response = await fetch(`http://${address}:${port}/hazelcast/rest/cluster`, {
      signal: AbortSignal.timeout(ANSWER_WITHIN_MS),
    });
    return { address, list: addressesIn(await response.text()), isRefused: false };
  } catch (error) {
    return { address, list: null, isRefused: v.is(Refusal, error) };
  }
};
