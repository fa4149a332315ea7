/**
 * Keeps a prober's own shortage of sockets or CPU out of the members' results. Probes that it may have spoilt are
 * repeated once. If that does not help, the round fails, which every controller version treats as a blind prober.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import type { InstanceRef } from '../core/model/observed/identity.ts';
import type { PeerCheck } from '../core/model/observed/probes.ts';
import { SLOW_FROM_MS } from './evaluate/latency.ts';
import { healthOf } from './evaluate/probe-kinds.ts';
import type { Canary, ProbeResponses, ResponsesByMember } from './evaluate/responses.ts';
import type { ProberFailure } from './protocol.ts';
import type { RunningRound } from './sockets.ts';

/**
 * Probes are repeated only this soon after the round began, because the controller allows a round 1.5 s beyond the probe
 * deadline (aws/lambda/lambda-prober.ts).
 */
const REPEAT_WITHIN_MS = 1_000;

/** The results of probing some members once. */
export interface Pass {
  readonly sights: ResponsesByMember;
  readonly crossings: readonly PeerCheck[];
}

interface WatchedPass extends Pass {
  /** For how long the prober could not read its sockets. */
  readonly ownMs: number;
  /** The members whose results may be the prober's fault. */
  readonly doubted: readonly InstanceRef[];
  readonly reason: string;
}

interface ProbeWork {
  readonly nodes: readonly InstanceRef[];
  readonly deadlineMs: number;
  /** Must not reject. */
  readonly probe: (nodes: readonly InstanceRef[]) => Promise<Pass>;
}

export const shortageText = (code: string): string =>
  `it could not open a connection itself (${code}), so its results say nothing about the members`;

export const withoutOwnFaults = async (round: RunningRound, work: ProbeWork): Promise<Pass | ProberFailure> => {
  const begunMs = performance.now();
  const first = await watchPass(round, work);
  if (first.doubted.length === 0) return first;
  if (performance.now() - begunMs > REPEAT_WITHIN_MS) return { failed: first.reason };
  const second = await watchPass(round, { ...work, nodes: first.doubted });
  if (second.doubted.length > 0) return { failed: second.reason };
  const sights = Object.entries(first.sights).map(([id, before]) => {
    const after = second.sights[id] ?? before;
    // A late canary reply is reported once. Without it, a slow member would look stalled.
    return [id, isReply(before.canary, first.ownMs) ? { ...after, canary: before.canary } : after] as const;
  });
  return { sights: Object.fromEntries(sights), crossings: second.crossings };
};

/** A timeout counts only if the prober was waiting, with nothing to read, for at least half of the deadline. */
const watchPass = async (round: RunningRound, { nodes, deadlineMs, probe }: ProbeWork): Promise<WatchedPass> => {
  // The event loop's active time includes waiting for the CPU. Its delay also shows a process that was stopped while idle.
  const before = performance.eventLoopUtilization();
  const delay = monitorEventLoopDelay({ resolution: 10 });
  delay.enable();
  const pass = await probe(nodes);
  delay.disable();
  const ownMs = Math.round(Math.max(performance.eventLoopUtilization(before).active, delay.max / 1e6));
  const shortage = round.takeShortage();
  if (shortage !== null) return { ...pass, ownMs, doubted: nodes, reason: shortageText(shortage) };
  const isDoubted = ({ instanceId }: InstanceRef): boolean => {
    const responses = pass.sights[instanceId];
    return ownMs > deadlineMs / 2 && responses !== undefined && isLate(responses, ownMs);
  };
  const reason = `it was short of CPU or stood still for ${ownMs} ms itself, so its timeouts say nothing about the members; if this lasts, give the probers more memory`;
  return { ...pass, ownMs, doubted: nodes.filter(isDoubted), reason };
};

const isLate = (responses: ProbeResponses, ownMs: number): boolean => {
  const { health, view, client, application, memory, canary } = responses;
  const isUnconnected = canary.answer === 'none' && canary.why === 'notConnected';
  return (
    [health, view, client?.health, application, memory, canary].some((probe) => probe?.answer === 'silent') ||
    (isUnconnected && healthOf(responses).answer === 'ok') ||
    (canary.answer === 'ok' && !isReply(canary, ownMs))
  );
};

/** The member replied, and the prober's own delay cannot be what makes the reply slow. */
const isReply = (canary: Canary, ownMs: number): boolean =>
  canary.answer === 'outOfMemory' ||
  (canary.answer === 'ok' && (canary.tookMs < SLOW_FROM_MS || canary.tookMs - ownMs >= SLOW_FROM_MS));
