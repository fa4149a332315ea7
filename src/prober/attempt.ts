/**
 * Runs one probe on a new TCP connection, with one deadline that includes the handshake. A probe ends exactly once: its
 * socket is closed, and failures are returned as values instead of being thrown.
 */
import type { Socket } from 'node:net';
import type { Address } from '../core/model/observed/identity.ts';
import type { Probe } from '../core/model/observed/probes.ts';
import { failureOf, type ProbeFailure } from './failure.ts';
import { keepSocket, openSocket } from './sockets.ts';

export interface Endpoint {
  readonly address: Address;
  readonly port: number;
}

export interface ProbeLimits {
  /** For the whole probe, from the first SYN to the last byte. */
  readonly deadlineMs: number;
  /** The part of the deadline that is allowed for the handshake. */
  readonly connectMs?: number;
  /** Aborting this signal ends the probe at once. The caller must then ignore the probe's result. */
  readonly signal: AbortSignal;
  /**
   * The probe may outlast its round, and must not keep the process alive. If a later round needs its socket, the probe
   * still lasts until its deadline, because the member may still be working on the request.
   */
  readonly isBackground?: boolean;
}

export type ProbeOutcome<T> = { readonly answer: 'ok'; readonly value: T } | ProbeFailure;

/** Reports the probe's result. Only the first call counts. */
export type Settle<T> = (verdict: ProbeOutcome<T>) => void;

/**
 * Connects and passes the socket to `use`. Never rejects.
 *
 * @param use receives the socket before it is connected, and calls `settle` when the result is known.
 */
export const attempt = <T>(
  endpoint: Endpoint,
  { deadlineMs, connectMs = deadlineMs, signal, isBackground = false }: ProbeLimits,
  use: (socket: Socket, settle: Settle<T>) => void,
): Promise<Probe<T>> =>
  new Promise((resolve) => {
    const startedAtMs = performance.now();
    const socket = openSocket(endpoint);
    let connected = false;
    let done = false;
    let isDropped = false;
    const drop = (): void => {
      isDropped = true;
      socket.destroy();
    };
    const kept = isBackground ? keepSocket({ awaits: () => 'answer', close: drop }) : null;
    const settle: Settle<T> = (verdict) => {
      if (done || (isDropped && verdict.answer !== 'silent')) return;
      done = true;
      kept?.release();
      clearTimeout(timer);
      clearTimeout(connectTimer);
      signal.removeEventListener('abort', timeOut);
      socket.destroy();
      resolve({ ...verdict, tookMs: Math.round(performance.now() - startedAtMs) });
    };
    const timeOut = (): void => settle({ answer: 'silent', cause: connected ? 'answerTimeout' : 'connectTimeout' });
    // A busy Node.js process runs overdue timers before it reads its sockets. `setImmediate` delays the timeout until
    // any response that has already arrived has been read.
    const timer = setTimeout(() => setImmediate(timeOut), deadlineMs);
    const connectTimer = setTimeout(() => setImmediate(() => connected || timeOut()), connectMs);
    if (isBackground) for (const handle of [socket, timer, connectTimer]) handle.unref();
    signal.addEventListener('abort', timeOut);
    socket.once('connect', () => {
      connected = true;
    });
    socket.on('error', (error) => settle(failureOf(error, connected)));
    if (signal.aborted) timeOut();
    else use(socket, settle);
  });
