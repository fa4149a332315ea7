/**
 * Verifies a new group through the load balancer. Quorate adds a temporary listener rule (the verification rule) that
 * routes the probers' requests to the new group, and judges the responses.
 *
 * If Quorate's own request cannot pass the load balancer, the nodes are verified directly instead. A 5xx response, or
 * no response, does not lead to that fallback, because the new group itself may be the cause.
 */
import type { ActionOutcome, GroupAction, PlanContext } from '../model/actions.ts';
import type { Preview, Routing } from '../model/observed/failover.ts';
import type { Failover } from '../model/stored/failover.ts';

/**
 * The result of the check. `direct` means that requests through the load balancer say nothing about the new group, so
 * its nodes are verified directly.
 */
export type BalancerCheck =
  | { readonly result: 'passed' }
  | { readonly result: 'direct' | 'failed'; readonly reason: string };

/**
 * The statuses that mean that the verification request was refused. AWS WAF blocks with 403, and an application that
 * wants credentials responds with 401 or 403.
 */
const REFUSING_STATUSES: readonly number[] = [401, 403];

const REFUSED_HINT =
  'allow the probers in AWS WAF, or set routing.verify.path and routing.verify.host to a public page';
const SILENT_HINT =
  'check routing.port, routing.protocol and the security groups between the probers and the load balancer';
const STATUS_HINT = 'check path, host and status in routing.verify';

/**
 * Judges one round of verification requests. If one prober gets a correct response, the check passes even if another
 * prober gets none.
 */
export const judgeRequests = ({ obstacle }: Routing, previews: readonly Preview[]): BalancerCheck => {
  if (obstacle !== undefined && obstacle.cause !== 'path') return { result: 'direct', reason: obstacle.reason };
  const excuseOf = ({ status = 0, detail }: Preview): string | null => {
    if (REFUSING_STATUSES.includes(status)) return `the verification request is refused (${detail}): ${REFUSED_HINT}`;
    return obstacle !== undefined && isRedirectOrClientError(status) ? obstacle.reason : null;
  };
  const wrong = previews.filter(({ answer }) => answer === 'wrong');
  const failure = wrong.find((each) => excuseOf(each) === null);
  if (failure !== undefined) {
    const hint = isRedirectOrClientError(failure.status ?? 0) ? `: ${STATUS_HINT}` : '';
    return { result: 'failed', reason: `${failure.detail}${hint}` };
  }
  if (previews.some(({ answer }) => answer === 'ok')) return { result: 'passed' };
  const [excuse] = wrong.flatMap((each) => excuseOf(each) ?? []);
  return excuse === undefined
    ? {
        result: 'failed',
        reason: `${previews[0]?.detail ?? 'no request was sent'}: ${SILENT_HINT}`,
      }
    : { result: 'direct', reason: excuse };
};

const isRedirectOrClientError = (status: number): boolean => status >= 300 && status < 500;

/** Why this failover has no verification rule and will not get one; `null`: it has one, or can get one. */
export const reasonForNoRule = ({ observation }: PlanContext, { refused }: Failover): string | null => {
  const { routing } = observation.move ?? {};
  const obstacle = routing?.ok === true ? routing.value.obstacle : undefined;
  if (obstacle?.cause === 'rule') return obstacle.reason;
  return refused?.preview === undefined ? null : describeRefusedRule(refused.preview);
};

const describeRefusedRule = (detail: string): string => `the verification rule cannot be created: ${detail}`;

/** What the load balancer shows of the new group in this tick. */
export const checkThroughBalancer = (tick: PlanContext, failover: Failover): BalancerCheck => {
  const { previews = [], routing } = tick.observation.move ?? {};
  if (routing?.ok !== true) {
    const error = routing?.error ?? 'it was not asked';
    return { result: 'failed', reason: `the load balancer cannot be read: ${error}` };
  }
  const noRule = reasonForNoRule(tick, failover);
  if (noRule !== null) return { result: 'direct', reason: noRule };
  // Without the verification rule, any response came from the old group.
  if (routing.value.preview !== failover.to) {
    const refusal = tick.state.attempts?.find(({ kind }) => kind === 'preview')?.refusal ?? null;
    const reason = `the verification rule is missing${refusal === null ? '' : `: ${refusal}`}`;
    return { result: 'failed', reason };
  }
  // In a planned switchover, any 5xx response fails the check and never leads to direct verification. The old group is
  // healthy, so there is no need to take that risk.
  const error = previews.find(({ status = 0 }) => failover.isPlanned && status >= 500);
  const check: BalancerCheck =
    error === undefined ? judgeRequests(routing.value, previews) : { result: 'failed', reason: error.detail };
  const prefix = 'the new group does not answer through the load balancer';
  return check.result === 'failed' ? { ...check, reason: `${prefix}: ${check.reason}` } : check;
};

/**
 * Adds the verification rule, which makes the load balancer check the new targets. Callers wait until the targets can
 * pass: a target that was never checked is healthy after one successful check, but one that failed while booting must
 * reach the healthy threshold, by default five checks 30 s apart.
 */
export const addPreviewRule = (tick: PlanContext, failover: Failover): readonly GroupAction[] => {
  const { routing } = tick.observation.move ?? {};
  const isMissing = routing?.ok === true && routing.value.preview !== failover.to;
  return tick.policy.verifyBy === 'balancer' && isMissing && reasonForNoRule(tick, failover) === null
    ? [{ kind: 'preview', side: failover.to }]
    : [];
};

/** Records that the verification rule or the switch was refused. Throttled and lost calls have other outcomes, and are retried. */
export const withRoutingOutcome = (failover: Failover, { kind, outcome, detail }: ActionOutcome): Failover => {
  // Only refusals on the way to the new group are recorded. A refused switch during a rollback is not, because routing
  // the traffic back must be retried.
  const isForward = kind === 'preview' || (kind === 'switch' && failover.phase === 'switch');
  return isForward && outcome === 'failed'
    ? { ...failover, refused: { ...failover.refused, [kind]: detail } }
    : failover;
};

/**
 * The refusal that ends the failover; `null`: none. A planned switchover can wait until an operator has fixed a refused
 * verification rule. An emergency failover cannot, and verifies the nodes directly.
 */
export const fatalRefusal = ({ refused, isPlanned }: Failover): string | null => {
  if (refused?.switch !== undefined) return `the traffic switch was refused: ${refused.switch}`;
  return isPlanned && refused?.preview !== undefined ? describeRefusedRule(refused.preview) : null;
};
