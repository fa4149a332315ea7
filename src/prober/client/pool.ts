/**
 * One fleet's connection pool: long-lived connections, their candidate replacements, and backoff after failures. The
 * process's budget (sockets.ts) may close a connection between two rounds, and the next use then opens a new one.
 */
import type { Endpoint } from '../attempt.ts';
import { NOT_PROBED } from '../failure.ts';
import { IDLE_MS, type KeptSocket, keepSocket } from '../sockets.ts';
import type { MemberConnection } from './connection.ts';
import { type ConnectFailure, isOpenConnection } from './login.ts';

/**
 * The minimum interval between two scans for idle or broken connections. Scanning on every request would cost more than
 * the requests themselves.
 */
const SWEEP_MS = 1_000;
/**
 * How long to wait before reconnecting after a failure. The wait doubles with each further failure, but stays short
 * because a member that has just started accepts clients a few seconds later.
 */
const BACKOFF_MS = { min: 1_000, max: 2_000 };
/** A longer maximum backoff, because a member that rejects clients will keep doing so. */
const REJECTED_BACKOFF_MS = 30_000;

/**
 * An attempt to connect ends within 6 s: 3 s without TLS and 3 s with it (login.ts). An older one was frozen with
 * the prober between two rounds, and its failure says nothing about the member's present state.
 */
const FROZEN_ABOVE_MS = 7_000;

/** Address and port. */
export type HostPort = `${string}:${number}`;

export const endpointOf = (hostPort: HostPort): Endpoint => {
  const [address = '', port] = hostPort.split(':');
  return { address, port: Number(port) };
};

export type Poolable = Pick<MemberConnection, 'failure' | 'awaits' | 'close'>;

interface PooledConnection<Line> {
  readonly line: Line;
  readonly socket: KeptSocket;
  usedAtMs: number;
}

interface ConnectAttempt<Line> {
  readonly startedAtMs: number;
  readonly result: Promise<Line | ConnectFailure>;
}

interface ConnectBackoff {
  readonly untilMs: number;
  readonly lengthMs: number;
  readonly because: ConnectFailure;
}

export interface ConnectionPool<Line = MemberConnection> {
  /** Returns the pooled connection, opening one if necessary, or the reason why the last attempt failed. */
  readonly kept: (hostPort: HostPort) => Promise<Line | ConnectFailure>;
  /** Returns the pooled connection, if there is one. That does not count as a use. */
  readonly peek: (hostPort: HostPort) => Line | undefined;
  /** Opens a new connection as a candidate replacement. An earlier candidate is closed. */
  readonly fresh: (hostPort: HostPort) => Promise<Line | ConnectFailure>;
  /** Replaces the pooled connection with a candidate on which the member has responded. */
  readonly promote: (hostPort: HostPort, line: Line) => void;
  readonly close: () => void;
}

/** @param open must not reject */
export const createPool = <Line extends Poolable>(
  open: (hostPort: HostPort) => Promise<Line | ConnectFailure>,
  nowMs: () => number,
): ConnectionPool<Line> => {
  const kept = new Map<HostPort, PooledConnection<Line>>();
  const fresh = new Map<HostPort, PooledConnection<Line>>();
  const opening = new Map<string, ConnectAttempt<Line>>();
  const backoffs = new Map<string, ConnectBackoff>();

  const drop = (connections: Map<HostPort, PooledConnection<Line>>, hostPort: HostPort): void => {
    const pooled = connections.get(hostPort);
    connections.delete(hostPort);
    pooled?.socket.release();
    pooled?.line.close();
  };
  const put = (connections: Map<HostPort, PooledConnection<Line>>, hostPort: HostPort, line: Line): void => {
    drop(connections, hostPort);
    const socket = keepSocket({ awaits: line.awaits, close: () => drop(connections, hostPort) });
    connections.set(hostPort, { line, socket, usedAtMs: nowMs() });
  };
  const dropAll = (isDropped: (pooled: PooledConnection<Line>) => boolean): void => {
    for (const connections of [kept, fresh]) {
      for (const [hostPort, pooled] of connections) if (isDropped(pooled)) drop(connections, hostPort);
    }
  };
  let sweptAtMs = -Infinity;
  const sweep = (): void => {
    sweptAtMs = nowMs();
    dropAll(({ line, usedAtMs }) => sweptAtMs - usedAtMs > IDLE_MS || line.failure() !== null);
    for (const [key, { untilMs }] of backoffs) if (sweptAtMs - untilMs > IDLE_MS) backoffs.delete(key);
  };
  const wasFrozen = (startedAtMs: number): boolean => nowMs() - startedAtMs > FROZEN_ABOVE_MS;
  const backOff = (key: string, because: ConnectFailure): void => {
    const maxMs = because.answer === 'unwelcome' ? REJECTED_BACKOFF_MS : BACKOFF_MS.max;
    const lengthMs = Math.min(maxMs, (backoffs.get(key)?.lengthMs ?? BACKOFF_MS.min / 2) * 2);
    backoffs.set(key, { untilMs: nowMs() + lengthMs, lengthMs, because });
  };
  const connect = async (kind: string, hostPort: HostPort, startedAtMs: number): ConnectAttempt<Line>['result'] => {
    const key = `${kind} ${hostPort}`;
    const line = await open(hostPort);
    const isSuperseded = opening.get(key)?.startedAtMs !== startedAtMs;
    if (!isSuperseded) opening.delete(key);
    if (!isOpenConnection(line)) {
      if (!wasFrozen(startedAtMs) && line !== NOT_PROBED) backOff(key, line);
    } else if (isSuperseded) {
      line.close();
    } else {
      backoffs.delete(key);
      put(kind === 'fresh' ? fresh : kept, hostPort, line);
    }
    return line;
  };
  const once = async (kind: string, hostPort: HostPort): Promise<Line | ConnectFailure> => {
    const key = `${kind} ${hostPort}`;
    const begun = opening.get(key);
    if (begun !== undefined && !wasFrozen(begun.startedAtMs)) return await begun.result;
    const startedAtMs = nowMs();
    const backoff = backoffs.get(key);
    if (backoff !== undefined && startedAtMs < backoff.untilMs) return backoff.because;
    const result = connect(kind, hostPort, startedAtMs);
    opening.set(key, { startedAtMs, result });
    return await result;
  };
  return {
    kept: async (hostPort) => {
      if (nowMs() - sweptAtMs >= SWEEP_MS) sweep();
      const found = kept.get(hostPort);
      if (found === undefined || found.line.failure() !== null) return await once('kept', hostPort);
      found.usedAtMs = nowMs();
      found.socket.use();
      return found.line;
    },
    peek: (hostPort) => kept.get(hostPort)?.line,
    fresh: async (hostPort) => await once('fresh', hostPort),
    promote: (hostPort, line) => {
      const candidate = fresh.get(hostPort);
      if (candidate?.line !== line) return;
      candidate.socket.release();
      fresh.delete(hostPort);
      put(kept, hostPort, line);
    },
    close: () => dropAll(() => true),
  };
};
