/** Decides when a run that compares controllers may end early. */

import type { Cast, Scenario } from '../scenarios/scenario.ts';
import type { Call } from '../traffic/clients/call.ts';
import { isFullyHealthy, type Stage } from './stage/stage.ts';

/**
 * Whether the fleet is healthy and nothing remains that could affect users later. An extra responsive member is such a
 * risk, because it may merge stale sessions or be terminated when it has drained. A slow fault that has not yet taken
 * effect is another.
 */
export const isSettled = (stage: Stage, { latentMs }: Scenario, { victims }: Cast, size: number): boolean => {
  const { truth } = stage;
  const responding = [...truth.lists().values()].filter((list) => list !== null);
  const hasStruck = latentMs === undefined || victims.every(({ address }) => truth.firstGoneAtMs(address) !== null);
  return hasStruck && responding.length === size && isFullyHealthy(stage, size);
};

/** @returns a function to poll. It returns true once `holds` has stayed true for `forMs` without a failed request. */
export const watchCalm = (
  holds: () => boolean,
  calls: readonly Call[],
  forMs: number,
): ((nowMs: number) => boolean) => {
  let sinceMs: number | null = null;
  let seen = 0;
  return (nowMs) => {
    const hasFailed = calls.slice(seen).some(({ failed }) => failed);
    seen = calls.length;
    sinceMs = holds() && !hasFailed ? (sinceMs ?? nowMs) : null;
    return sinceMs !== null && nowMs - sinceMs >= forMs;
  };
};
