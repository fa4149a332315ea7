/** One prober's connection pool: long-lived connections, their candidate replacements, and backoff after failures. */
import { type ConnectFailure, isLine, type MemberConnection } from './connection.ts';

/** Twice the longest interval between two rounds of a fleet. A member closes an idle connection after 300 s. */
const IDLE_MS = 120_000;
/** Sweeping the pool on every request would cost more than the requests themselves. */
const SWEEP_MS = 1_000;
/** Far below the file descriptors that a process has left beside its probes. */
const LINES_MAX = 400;
/**
 * The backoff after a failure, doubled with each further failure. A member that has just started accepts clients a few
 * seconds later.
 */
const PAUSE_MS = { min: 1_000, max: 2_000 };
/** A longer maximum backoff, because a member that rejects clients will keep doing so. */
const UNWELCOME_MS = 30_000;

/** Address and port. */
export type Place = `${string}:${number}`;

interface Kept {
  readonly line: MemberConnection;
  usedAtMs: number;
}

interface Pause {
  readonly untilMs: number;
  readonly lengthMs: number;
  readonly because: ConnectFailure;
}

export interface ConnectionPool {
  /** Returns the pooled connection, opening one if necessary, or the reason why the last attempt failed. */
  readonly kept: (place: Place) => Promise<MemberConnection | ConnectFailure>;
  /** Opens a new connection as a candidate replacement. An earlier candidate is closed. */
  readonly fresh: (place: Place) => Promise<MemberConnection | ConnectFailure>;
  /** Replaces the pooled connection with a candidate on which the member has responded. */
  readonly promote: (place: Place, line: MemberConnection) => void;
  readonly close: () => void;
}

/** @param open never rejects. */
export const createPool = (
  open: (place: Place) => Promise<MemberConnection | ConnectFailure>,
  nowMs: () => number,
): ConnectionPool => {
  // Entries are in the order of their last use.
  const kept = new Map<Place, Kept>();
  const fresh = new Map<Place, Kept>();
  const opening = new Map<string, Promise<MemberConnection | ConnectFailure>>();
  const pauses = new Map<string, Pause>();

  const put = (lines: Map<Place, Kept>, place: Place, line: MemberConnection): void => {
    const before = lines.get(place)?.line;
    if (before !== undefined && before !== line) before.close();
    lines.delete(place);
    lines.set(place, { line, usedAtMs: nowMs() });
  };
  let sweptAtMs = -Infinity;
  const sweep = (lines: Map<Place, Kept>): void => {
    for (const [place, { line, usedAtMs }] of lines) {
      const isIdle = nowMs() - usedAtMs > IDLE_MS;
      if (!isIdle && line.failure() === null && lines.size <= LINES_MAX) continue;
      line.close();
      lines.delete(place);
    }
  };
  const connect = async (kind: string, place: Place): Promise<MemberConnection | ConnectFailure> => {
    const key = `${kind} ${place}`;
    const pause = pauses.get(key);
    if (pause !== undefined && nowMs() < pause.untilMs) return pause.because;
    const line = await open(place);
    if (!isLine(line)) {
      const maxMs = line.answer === 'unwelcome' ? UNWELCOME_MS : PAUSE_MS.max;
      const lengthMs = Math.min(maxMs, (pause?.lengthMs ?? PAUSE_MS.min / 2) * 2);
      pauses.set(key, { untilMs: nowMs() + lengthMs, lengthMs, because: line });
    } else {
      pauses.delete(key);
      put(kind === 'fresh' ? fresh : kept, place, line);
    }
    return line;
  };
  const once = async (kind: string, place: Place): Promise<MemberConnection | ConnectFailure> => {
    const key = `${kind} ${place}`;
    const begun = opening.get(key) ?? connect(kind, place).finally(() => opening.delete(key));
    opening.set(key, begun);
    return await begun;
  };
  return {
    kept: async (place) => {
      if (nowMs() - sweptAtMs >= SWEEP_MS || kept.size > LINES_MAX) {
        sweptAtMs = nowMs();
        sweep(kept);
        sweep(fresh);
      }
      const found = kept.get(place);
      if (found === undefined || found.line.failure() !== null) return await once('kept', place);
      put(kept, place, found.line);
      return found.line;
    },
    fresh: async (place) => await once('fresh', place),
    promote: (place, line) => {
      if (fresh.get(place)?.line !== line) return;
      fresh.delete(place);
      put(kept, place, line);
    },
    close: () => {
      for (const { line } of [...kept.values(), ...fresh.values()]) line.close();
    },
  };
};
