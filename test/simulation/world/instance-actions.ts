/** The actions on one instance that AWS carries out. hosts.ts handles the commands for hosts. */
import type { MemberAction } from '../../../src/core/model/actions.ts';
import type { HostAct } from './hosts.ts';
import { hasAddress, NEVER, type Node } from './node.ts';
import type { Nodes } from './nodes.ts';

export const actOnInstance = (group: Nodes, node: Node, act: Exclude<MemberAction, HostAct>, nowMs: number): void => {
  if (!hasAddress(node, nowMs) && node.noticedFromMs === null) return;
  switch (act.kind) {
    case 'deregister':
      node.deregisteredAtMs = Math.min(node.deregisteredAtMs, nowMs);
      break;
    case 'register':
      if (node.deregisteredAtMs !== NEVER) node.registeredAtMs = nowMs;
      node.deregisteredAtMs = NEVER;
      break;
    case 'replace':
      if (act.shrink && node.lifecycle === 'InService') group.desired -= 1;
      group.terminate(node, nowMs);
      break;
    case 'terminate':
      group.terminate(node, nowMs, 1_000);
      break;
    case 'enterStandby':
      if (node.lifecycle === 'InService') node.lifecycle = 'Standby';
      node.deregisteredAtMs = Math.min(node.deregisteredAtMs, nowMs);
      if (node.quarantine !== null) node.entersStandbyUntilMs = node.deregisteredAtMs + (group.size.drainMs ?? 0);
      break;
    case 'exitStandby':
      if (node.lifecycle === 'Standby') group.desired += 1;
      node.lifecycle = 'InService';
      node.deregisteredAtMs = NEVER;
      break;
    case 'resize':
      group.desired = act.desired;
      break;
  }
};
