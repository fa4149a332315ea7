/** Samples `quorate status` during an outage. Each sample is a process that competes with the members for the CPU, so they are few. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Call } from '../traffic/clients/call.ts';
import type { SeenStatus } from '../user-judge/view.ts';

/**
 * Sampling starts after requests have failed for this long. The judge checks statuses from 30 s into an outage, and
 * needs a sample from before any message sent at that time.
 */
const FAILING_FOR_MS = 25_000;
/** `isLongOutage` searches this far back for earlier failed requests. */
const LOOK_BACK_MS = 90_000;
const SAMPLE_EVERY_MS = 10_000;
const POLL_EVERY_MS = 250;

/** Whether requests began to fail 25 s ago or earlier, and some have failed in the last 10 s. */
export const isLongOutage = (calls: readonly Call[], nowMs: number): boolean => {
  const hasFailed = (fromMs: number, toMs: number): boolean =>
    calls.some(({ failed, startMs }) => failed && startMs >= fromMs && startMs <= toMs);
  return hasFailed(nowMs - SAMPLE_EVERY_MS, nowMs) && hasFailed(nowMs - LOOK_BACK_MS, nowMs - FAILING_FOR_MS);
};

export interface StatusSources {
  /** `calls` and `messages` are live arrays that grow during the run. */
  readonly calls: readonly Call[];
  readonly messages: readonly { readonly atMs: number }[];
  /** Resolves with what the command printed. */
  readonly readStatus: () => Promise<Omit<SeenStatus, 'atMs'>>;
}

/** @returns a function that stops the sampling, and resolves with the samples in order of time */
export const sampleStatuses = ({
  calls,
  messages,
  readStatus,
}: StatusSources): (() => Promise<readonly SeenStatus[]>) => {
  const samples: SeenStatus[] = [];
  const stopping = new AbortController();
  const loop = async (): Promise<void> => {
    let seenMessages = messages.length;
    let dueAtMs = 0;
    while (!stopping.signal.aborted) {
      const nowMs = Date.now();
      if ((messages.length > seenMessages || nowMs >= dueAtMs) && isLongOutage(calls, nowMs)) {
        dueAtMs = nowMs + SAMPLE_EVERY_MS;
        const status = await readStatus();
        // The first sample after a message gets that message's time, so that the judge knows whether Quorate was acting
        // when it sent the message.
        samples.push({ atMs: messages[seenMessages]?.atMs ?? Date.now(), ...status });
      }
      seenMessages = messages.length;
      await sleep(POLL_EVERY_MS, undefined, { signal: stopping.signal }).catch(() => {});
    }
  };
  const looping = loop();
  return async () => {
    stopping.abort();
    await looping;
    return samples;
  };
};
