/** The messages between the balancer's two processes. */
import type { Conditions } from '../../run/conditions.ts';
import type { BalancerSpec, MinuteCounts } from '../../run/interfaces.ts';
import type { ForwardTimeouts } from './forward.ts';
import type { Checks } from './health.ts';

export interface Listen {
  readonly address: string;
  readonly port: number;
}

export type Lags = Pick<Conditions, 'deregistrationLagMs' | 'registrationLagMs'>;

export interface BalancerProtocol {
  readonly argument: {
    readonly listen: readonly Listen[];
    readonly timeouts: ForwardTimeouts;
    readonly lags: Lags;
  };
  /** A configuration; `revision` counts up. */
  readonly toChild: { readonly revision: number; readonly spec: BalancerSpec };
  /** After every configuration and every check; `revision` is that of the configuration they belong to. */
  readonly toParent: {
    readonly revision: number;
    readonly checks: Checks;
    readonly counts: readonly MinuteCounts[];
  };
}
