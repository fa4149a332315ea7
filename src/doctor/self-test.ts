/**
 * The probers reach the load balancer. When every host is silent, only that shows that the fault is not in the probers' own network,
 * and without it Quorate takes no action (I2).
 */
import { SELF_TEST_PORTS } from '../config/self-test-ports.ts';
import type { Prober } from '../controller/ports.ts';
import { type CheckContext, unread } from './context.ts';
import { missingRules, REDEPLOY } from './fixes.ts';
import { type Check, failed } from './report.ts';

/** One lost packet is no mistake in the setup. */
const TRIES = 3;
const NO_EXTRA_PROBES = { turn: 0, confirm: {}, isLast: false, crossings: [], safety: false };
const HTTPS_PORT = 443;

export const checkSelfTest = async (context: CheckContext): Promise<readonly Check[]> => {
  const { fleet, inventory, side, deps, signal } = context;
  const { routing, policy } = fleet;
  const { balancerAddresses } = inventory;
  // The capability `fail over` sends a request to the same port, and reports it.
  const isVerified = routing?.kind === 'application' && policy.verifyBy === 'balancer';
  if (isVerified && SELF_TEST_PORTS.includes(routing.port)) return [];
  if (balancerAddresses === null) return [unread('self-test', 'the load balancer could not be read: ask again')];
  if (balancerAddresses.length === 0) return [];
  const { probeDeadlineMs } = policy;
  const request = { fleet: fleet.name, side, nodes: [], balancerAddresses, probeDeadlineMs };
  const cannotReachBalancer = async (prober: Prober): Promise<boolean> => {
    for (let tries = 0; tries < TRIES; tries += 1) {
      const round = await prober.look({ ...request, questions: NO_EXTRA_PROBES }, signal);
      // The check of the probes reports a prober that fails.
      if ('failed' in round || round.sighted) return false;
    }
    return true;
  };
  if (!(await Promise.all(deps.observers.map(cannotReachBalancer))).includes(true)) return [];
  const network = await context.network();
  const fix =
    (network && missingRules(context, network, 'balancer', HTTPS_PORT)) ??
    `set ingress.balancer, ${REDEPLOY}; or admit the probers' security group at the load balancer`;
  const detail = `a prober reaches the load balancer on neither port ${SELF_TEST_PORTS.join(' nor ')}: if every host falls silent, Quorate can only page`;
  return [failed('self-test', detail, fix)];
};
