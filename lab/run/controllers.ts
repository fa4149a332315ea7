/**
 * The controllers that can manage the fleet in a run: Quorate, none, or a baseline that represents what teams use
 * without Quorate.
 */
import type { WorldOptions } from '../aws/world/world.ts';
import { PLAN } from './interfaces.ts';

export const CONTROLLERS = ['on', 'off', 'aws-only', 'aws-only-deep', 'detach'] as const;
export type Controller = (typeof CONTROLLERS)[number];

export interface Watch {
  /** The heading of runs with this controller. */
  readonly heading: string;
  /** A description of this setup, printed at the start of a run for a first-time reader. */
  readonly note: string;
  /** How the group and its load balancer differ from the defaults. */
  readonly world: WorldOptions;
}

/**
 * The Auto Scaling health check grace period. The AWS console proposes 300 s, but the lab's hosts boot in seconds, so
 * 60 s is ample. The victims of a fault are past their grace period, as they would be in production.
 */
const GRACE_PERIOD_S = 60;

export const ELB_CHECKS: WorldOptions = { healthCheckType: 'ELB', gracePeriodS: GRACE_PERIOD_S };

export const WATCHES: Readonly<Record<Controller, Watch>> = {
  on: {
    heading: 'With Quorate',
    note: 'Quorate is deployed from its package: a scheduled controller, and a prober in each of two zones.',
    world: {},
  },
  off: {
    heading: 'Without Quorate',
    note: 'No controller: only Auto Scaling and the load balancer.',
    world: {},
  },
  'aws-only': {
    heading: "With Auto Scaling's health checks alone",
    note: `Auto Scaling replaces instances that fail the ELB health check: GET /health on the application, every 5 s, twice. The grace period is ${GRACE_PERIOD_S} s.`,
    world: ELB_CHECKS,
  },
  'aws-only-deep': {
    heading: "With Auto Scaling's health checks on Hazelcast's own health",
    note: `Auto Scaling replaces instances that fail the ELB health check: GET /hazelcast/health on the member, every 5 s, twice. The grace period is ${GRACE_PERIOD_S} s.`,
    world: {
      ...ELB_CHECKS,
      healthCheck: { port: PLAN.memberPort, path: '/hazelcast/health' },
    },
  },
  detach: {
    heading: 'With a function that detaches unhealthy instances',
    note: "Modeled on AWS's sample remediation: once a minute, a function detaches unhealthy targets (one instance in ten, at least one), and Auto Scaling replaces them.",
    world: {},
  },
};
