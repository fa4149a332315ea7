/** Common interface for all kinds of routing. Each kind is implemented in its own file. */

import type { Clock } from '../../controller/ports.ts';
import type { Routing } from '../../core/model/observed/failover.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { done, failed, type Result } from '../sdk/action-result.ts';
import { readRouting } from './application-routing.ts';
import { readClassicRouting, switchClassic } from './classic-routing.ts';
import { createLayout } from './layout.ts';
import { readNetworkRouting, switchNetwork } from './network-routing.ts';
import { readRecordRouting, switchRecords } from './record-routing.ts';
import type { RoutingParts } from './routing.ts';
import { endPreview, preview, switchTo } from './routing-actions.ts';

/** Each change sets an absolute state and does nothing when that state is there already, so it can be repeated. */
export interface Router {
  /** Reads the current routing. @throws CallFailed, UnusableResponse */
  readonly read: (signal: AbortSignal) => Promise<Routing>;
  /** Routes all traffic to one group. */
  readonly switchTo: (side: GroupColor, signal: AbortSignal) => Promise<Result>;
  /** Routes requests with the verification header to one group. */
  readonly preview: (side: GroupColor, signal: AbortSignal) => Promise<Result>;
  readonly endPreview: (signal: AbortSignal) => Promise<Result>;
}

interface RouterParts extends RoutingParts {
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly settings?: { readonly probers: readonly string[] };
}

/** Create once per process, because the router caches settings that seldom change. `null`: the fleet has no routing. */
export const createRouter = ({ fleet, clients, clock, settings }: RouterParts): Router | null => {
  const { routing } = fleet;
  if (routing === null) return null;
  switch (routing.kind) {
    case 'application': {
      const layout = createLayout(clients.retried.balancing, fleet.name, clock);
      const parts = { fleet, clients, routing, layout, probers: settings?.probers ?? [] };
      return {
        read: async (signal) => await readRouting(parts, signal),
        switchTo: async (side, signal) => await switchTo(parts, side, signal),
        preview: async (side, signal) => await preview(parts, side, signal),
        endPreview: async (signal) => await endPreview(parts, signal),
      };
    }
    case 'network': {
      const parts = { fleet, clients, routing };
      return {
        ...WITHOUT_PREVIEW,
        read: async (signal) => await readNetworkRouting(parts, signal),
        switchTo: async (side, signal) => await switchNetwork(parts, side, signal),
      };
    }
    case 'classic': {
      const parts = { fleet, clients, routing };
      return {
        ...WITHOUT_PREVIEW,
        read: async (signal) => await readClassicRouting(parts, signal),
        switchTo: async (side, signal) => await switchClassic(parts, side, signal),
      };
    }
    case 'record': {
      const parts = { fleet, clients, routing };
      return {
        ...WITHOUT_PREVIEW,
        read: async (signal) => await readRecordRouting(parts, signal),
        switchTo: async (side, signal) => await switchRecords(parts, side, signal),
      };
    }
  }
};

/**
 * Only an Application Load Balancer can route individual requests. With the other kinds, the new group's members are
 * probed directly (`verifyBy`).
 */
const WITHOUT_PREVIEW: Pick<Router, 'preview' | 'endPreview'> = {
  preview: async () => await Promise.resolve(failed('only an Application Load Balancer leads calls by a header')),
  endPreview: async () => await Promise.resolve(done('there is no rule for verifying')),
};
