/** Converts the `routing` block of a fleets file to one of the four routing kinds. */
import type { Policy } from '../core/policy.ts';
import { isNetworkListener } from './balancer-arn.ts';
import type { FleetRouting } from './fleet.ts';
import type { RoutingEntry } from './routing-field.ts';

export const toRouting = (entry: RoutingEntry | undefined): FleetRouting | null => {
  if (entry === undefined) return null;
  const { listener, rule, classic, record, verify, userPools } = entry;
  if (classic !== undefined) return { kind: 'classic', balancer: classic };
  if (record !== undefined) return { kind: 'record', ...record };
  const arn = listener ?? rule;
  if (arn === undefined) return null;
  if (isNetworkListener(arn)) return { kind: 'network', arn };
  const isSecure = entry.protocol === 'https';
  const port = entry.port ?? (isSecure ? 443 : 80);
  return { kind: 'application', arn, port, isSecure, ...(verify && { verify }), ...(userPools && { userPools }) };
};

/**
 * How a failover verifies the new group before it switches traffic: through the load balancer, or by calling the
 * instances directly. Only an Application Load Balancer can route individual test requests to the new group.
 */
export const verifiedBy = (routing: FleetRouting | null): Policy['verifyBy'] =>
  routing === null || routing.kind === 'application' ? 'balancer' : 'nodes';
