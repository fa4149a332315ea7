/** What infra/host/quarantine-member.sh does to a process. */
import { NEVER, type Node, turn } from './node.ts';
import type { Nodes } from './nodes.ts';

/** The host suspends the process and resets its connections, so its peers drop it as they would after a kill. */
export const quarantine = (group: Nodes, node: Node, nowMs: number): void => {
  if (node.quarantine !== null) return;
  const { process, pauseUntilMs } = node;
  Object.assign(node, { quarantine: { process, pauseUntilMs }, pauseUntilMs: NEVER, waves: null });
  node.droppedAtMs = Math.min(node.droppedAtMs, nowMs);
  turn(node, 'hung', nowMs);
  group.closeConnections(node, nowMs);
};

/** The process goes on, unless it hangs by itself. */
export const release = (node: Node, nowMs: number): void => {
  const { process, pauseUntilMs = 0 } = node.quarantine ?? {};
  if (process === undefined) return;
  node.quarantine = null;
  node.pauseUntilMs = process === 'hung' ? Math.max(nowMs, pauseUntilMs) : nowMs;
};
