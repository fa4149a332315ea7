/** A JVM between SIGTERM and its exit. */

import { affectsApplication } from './fault-ends.ts';
import { isAnswering, isWorking, type Node } from './node.ts';
import type { Truth } from './world.ts';

/** systemd's default `TimeoutStopSec`, after which it kills the process. */
const STOP_TIMEOUT_MS = 90_000;
/** Multiplied by the share of requests that time out. A real hand-over took 22 s at 30 % packet loss. */
const LOSSY_HAND_OVER_MS = 60_000;

/** With a full pool the member leaves the cluster, but its JVM stays until it is killed, as with request threads that ignore an interrupt. */
const leave = (truth: Truth, node: Node): 'running' | 'exits' => {
  const isPoolFull = truth
    .lasting('application')
    .some((each) => each.endsWithProcess && !each.answersErrors && affectsApplication(truth, each, node));
  if (!isPoolFull) return 'exits';
  const { spawnedAtMs } = node;
  if (node.process !== 'dead') truth.groups[node.side].kill(node, truth.nowMs);
  node.spawnedAtMs = spawnedAtMs;
  return 'running';
};

/**
 * Hands the data over if that is due, and says whether the process exits now.
 * A paused JVM runs its shutdown hook only when it resumes. Hazelcast's default hook then
 * ends the member like a kill. The `GRACEFUL` hook first hands the copies over, which needs every member and every link.
 */
export const advanceShutdown = (truth: Truth, node: Node, signalledAtMs: number): 'running' | 'exits' => {
  const { data, size } = truth.groups[node.side];
  const { members } = data;
  const waitedMs = truth.nowMs - signalledAtMs;
  if (waitedMs >= STOP_TIMEOUT_MS) return 'exits';
  if (!node.hasJoined) return leave(truth, node);
  if (!isAnswering(node)) return 'running';
  if (!size.stopsGracefully || !members.includes(node)) return leave(truth, node);
  const isReady = (member: Node): boolean =>
    isWorking(member) &&
    members.every((peer) => truth.connects(member, peer)) &&
    waitedMs >= LOSSY_HAND_OVER_MS * truth.packetLoss.timeoutShareOf(member);
  if (!members.every(isReady)) return 'running';
  data.handOver(node);
  return leave(truth, node);
};
