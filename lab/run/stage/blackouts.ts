/** Tracks when the last running member ended. Pure except for its own state. */

export interface Blackouts {
  /** @param answers one poll of all hosts that are on. A host refuses the connection if no member runs there. */
  readonly note: (answers: readonly { readonly isRefused: boolean }[], nowMs: number) => void;
  /** The start of each period without a running member, except the one before the first start. */
  readonly all: () => readonly number[];
}

export const createBlackouts = (): Blackouts => {
  const startsAtMs: number[] = [];
  let wasRunning = false;
  return {
    note: (answers, nowMs) => {
      // A member that is only silent may still hold its sessions.
      const isRunning = answers.some(({ isRefused }) => !isRefused);
      if (wasRunning && !isRunning) startsAtMs.push(nowMs);
      wasRunning = isRunning;
    },
    all: () => startsAtMs,
  };
};
