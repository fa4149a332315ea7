/** What runs the member on a host (`--host`). */
import { PLAN } from '../run/interfaces.ts';

export const HOST_KINDS = ['unit', 'container', 'script'] as const;
export type HostKind = (typeof HOST_KINDS)[number];

/** Members in containers listen two ports above the one in the fleets file, as after deployments that rotate the port. */
export const memberPortOf = (kind: HostKind = 'unit'): number => PLAN.memberPort + (kind === 'container' ? 2 : 0);
