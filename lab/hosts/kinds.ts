/** What runs the member on a host (`--host`). */
import { PLAN } from '../run/interfaces.ts';

export const HOST_KINDS = ['unit', 'container', 'script'] as const;
export type HostKind = (typeof HOST_KINDS)[number];

/**
 * Returns the member's port. In a container it is the default port plus two, to emulate deployments that rotate
 * the port.
 */
export const memberPortOf = (kind: HostKind = 'unit'): number => PLAN.memberPort + (kind === 'container' ? 2 : 0);
