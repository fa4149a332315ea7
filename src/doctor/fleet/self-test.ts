/**
 * Checks that the probers reach the load balancer. When no host responds, reaching the load balancer is the only proof
 * that the fault is not in the probers' own network. Without that proof, the insufficient evidence rule (I2) blocks
 * every action.
 */
import { SELF_TEST_PORTS } from '../../config/self-test-ports.ts';
import type { Prober } from '../../controller/ports.ts';
import { type CheckContext, unread } from '../context.ts';
import { missingRules, REDEPLOY } from '../fixes.ts';
import { type Check, failed } from '../report.ts';

/** Attempts per prober to reach the load balancer, so that one lost packet is not reported as a configuration error. */
const TRIES = 3;
const NO_EXTRA_PROBES = { turn: 0, confirm: {}, isLast: false, crossings: [], safety: false };
const HTTPS_PORT = 443;

export const checkSelfTest = async (context: CheckContext): Promise<readonly Check[]> => {
  const { fleet, inventory, side, deps, signal } = context;
  const { routing, policy } = fleet;
  const { balancerAddresses } = inventory;
  // Skip this check if the `failover` checks send their verification request to one of the self-test's ports, because
  // they already report a blocked port.
  const isVerified = routing?.kind === 'application' && policy.verifyBy === 'balancer';
  if (isVerified && SELF_TEST_PORTS.includes(routing.port)) return [];
  if (balancerAddresses === null) return [unread('self-test', 'the load balancer could not be read: ask again')];
  if (balancerAddresses.length === 0) return [];
  const { probeDeadlineMs } = policy;
  const request = { fleet: fleet.name, side, nodes: [], balancerAddresses, probeDeadlineMs };
  const cannotReachBalancer = async (prober: Prober): Promise<boolean> => {
    for (let tries = 0; tries < TRIES; tries += 1) {
      const round = await prober.look({ ...request, questions: NO_EXTRA_PROBES }, signal);
      // A prober that fails altogether is not reported here, because the `probes` check reports it.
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
