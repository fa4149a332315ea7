/**
 * Opens every socket of a prober process, within one budget for all fleets. When the budget is used up, sockets that
 * earlier rounds have kept are closed. The budget refuses no probe: if nothing may be closed, the operating system
 * decides, and its refusal is reported to the running rounds as the prober's own shortage.
 */
import { connect, type Socket } from 'node:net';
import { connect as secure } from 'node:tls';
import { shortageIn } from './failure.ts';

/** Lambda allows 1,024 file descriptors. Node.js uses 24 itself (measured), and the rest is left to Lambda's runtime. */
export const SOCKETS_MAX = 950;
/** Sockets are closed in batches, because choosing them sorts all that are kept. */
const CLOSED_AT_ONCE = 25;
/**
 * A socket that no round has used for this long belongs to a member that is no longer probed. The time is twice the
 * longest interval between two probe rounds, and below the 300 s after which a member closes an idle connection.
 */
export const IDLE_MS = 120_000;

/**
 * What a kept socket waits for. An `answer` can be asked for again. `evidence` is an unanswered read on which a verdict
 * rests: closing the socket would restart the stall's clock, and queue more reads on the member. A socket that waits
 * for `events` serves no probe, so it only gets what the probes leave of the budget.
 */
export type PendingUse = 'events' | 'nothing' | 'answer' | 'evidence';

interface SocketOwner {
  readonly awaits: () => PendingUse;
  /** Must not produce a probe result that counts against the member. */
  readonly close: () => void;
}

export interface KeptSocket {
  /** Protects the socket until the running rounds have ended. */
  readonly use: () => void;
  /** Call when the socket has been closed. */
  readonly release: () => void;
}

export interface RunningRound {
  /** Returns the error code of a shortage since the last call, or `null`. */
  readonly takeShortage: () => string | null;
  readonly end: () => void;
}

const open = new Set<Socket>();
/** When each kept socket was last used. */
const kept = new Map<SocketOwner, number>();
const rounds = new Set<{ readonly begunMs: number; shortage: string | null }>();
let shrunkAtMs = -Infinity;

/** Whether the budget has sufficed lately. Otherwise a socket for events would soon be closed again. */
export const hasSpareSockets = (): boolean => performance.now() - shrunkAtMs > IDLE_MS;

/** @param isSecure uses TLS without verifying the certificate: it is issued for a name, and probes connect by address */
export const openSocket = (
  { address, port }: { readonly address: string; readonly port: number },
  isSecure = false,
): Socket => {
  if (open.size >= SOCKETS_MAX) shrinkTo(SOCKETS_MAX - CLOSED_AT_ONCE);
  const to = { host: address, port };
  const socket = isSecure ? secure({ ...to, rejectUnauthorized: false }) : connect(to);
  open.add(socket);
  socket.on('close', () => open.delete(socket));
  socket.on('error', noteError);
  return socket;
};

/** Registers a socket that may outlast its round. */
export const keepSocket = (owner: SocketOwner): KeptSocket => {
  kept.set(owner, performance.now());
  return {
    use: () => {
      if (kept.has(owner)) kept.set(owner, performance.now());
    },
    release: () => void kept.delete(owner),
  };
};

export const beginRound = (): RunningRound => {
  const round = { begunMs: performance.now(), shortage: null as string | null };
  rounds.add(round);
  return {
    takeShortage: () => {
      const { shortage } = round;
      round.shortage = null;
      return shortage;
    },
    end: () => void rounds.delete(round),
  };
};

/** A shortage shows that the budget is too high at present, so all that may be closed is closed. */
const noteError = (error: Error): void => {
  const code = shortageIn(error);
  if (code === null) return;
  for (const round of rounds) round.shortage = code;
  shrinkTo(0);
};

const shrinkTo = (count: number): void => {
  if (countOpen() <= count) return;
  shrunkAtMs = performance.now();
  for (const [at, owner] of closingOrder().entries()) {
    if (at % CLOSED_AT_ONCE === 0 && countOpen() <= count) return;
    kept.delete(owner);
    owner.close();
  }
};

/** A destroyed socket frees its descriptor at once, but reports `close` later. */
const countOpen = (): number => {
  for (const socket of open) if (socket.destroyed) open.delete(socket);
  return open.size;
};

/**
 * The sockets that may be closed, the most dispensable first. Among equals that is the most recently used: fleets are
 * probed in a cycle, so its turn is furthest away. Closing the least recently used would reopen every connection in
 * every cycle.
 */
const closingOrder = (): readonly SocketOwner[] => {
  const nowMs = performance.now();
  const inUseFromMs = Math.min(...[...rounds].map(({ begunMs }) => begunMs));
  const ranked = [...kept].map(([owner, usedAtMs]) => ({
    owner,
    usedAtMs,
    rank: nowMs - usedAtMs > IDLE_MS ? 0 : RANKS[owner.awaits()],
  }));
  return ranked
    .filter(({ usedAtMs, rank }) => rank === RANKS.events || (usedAtMs < inUseFromMs && rank < RANKS.evidence))
    .toSorted((a, b) => a.rank - b.rank || b.usedAtMs - a.usedAtMs)
    .map(({ owner }) => owner);
};

const RANKS: Readonly<Record<PendingUse, number>> = { events: 1, nothing: 2, answer: 3, evidence: 4 };
