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
  /** A new configuration. `revision` increases with each one. */
  readonly toChild: { readonly revision: number; readonly spec: BalancerSpec };
  /**
   * The report that the child sends after every configuration change and health check. `revision` identifies the
   * configuration that it belongs to.
   */
  readonly toParent: {
    readonly revision: number;
    readonly checks: Checks;
    readonly counts: readonly MinuteCounts[];
  };
}
