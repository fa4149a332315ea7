/** Helpers with which the checks query hosts from the lab's router. Every query has a deadline. */
import { setTimeout as sleep } from 'node:timers/promises';
import { PLAN } from '../run/interfaces.ts';

const ASK_DEADLINE_MS = 1_000;
const POLL_MS = 100;

/**
 * Returns the addresses in a member's member list, oldest (the master) first, or `null` if the member does not respond.
 */
export const listedByAge = async (address: string): Promise<readonly string[] | null> => {
  try {
    const url = `http://${address}:${PLAN.memberPort}/hazelcast/rest/cluster`;
    const answer = await fetch(url, { signal: AbortSignal.timeout(ASK_DEADLINE_MS) });
    // The response looks like `{"members":[{"address":"[10.77.1.4]:5701",...`.
    const found = (await answer.text()).matchAll(/"address":"\[([^\]]+)\]/g);
    return [...found].map(([, listedAddress = '']) => listedAddress);
  } catch {
    return null;
  }
};

/** Returns the addresses in a member's member list, sorted by address. */
export const listed = async (address: string): Promise<readonly string[] | null> =>
  (await listedByAge(address))?.toSorted() ?? null;

/** Polls until the response is the wanted one. @returns the last response, wanted or not */
export const until = async <T>(
  ask: () => Promise<T>,
  wanted: (answer: T) => boolean,
  deadlineMs: number,
): Promise<T> => {
  const endMs = Date.now() + deadlineMs;
  for (;;) {
    const answer = await ask();
    if (wanted(answer) || Date.now() >= endMs) return answer;
    await sleep(POLL_MS);
  }
};
