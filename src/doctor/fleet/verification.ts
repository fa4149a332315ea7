/** Sends the verification request of a failover through the load balancer, but to the active group. */
import { within } from '../../aws/sdk/call.ts';
import { forManualRetry } from '../../aws/sdk/failure.ts';
import { judgeRequests } from '../../core/failover/balancer-check.ts';
import type { Preview, Routing } from '../../core/model/observed/failover.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import type { Inventory } from '../../core/model/observed/inventory.ts';
import { type DeployedFleet, unread } from '../context.ts';
import { REDEPLOY } from '../fixes.ts';
import { type Check, failed, notChecked, passed, warning } from '../report.ts';
import type { ExerciseRequest } from '../request.ts';

const CALL_DEADLINE_MS = 5_000;
/**
 * How often the verification request is tried. A prober may miss the first request after a cold start. More tries are
 * allowed after creating a listener rule, which takes seconds to reach the load balancer's nodes.
 */
const TRIES = { withoutRule: 3, withRule: 6 } as const;
const BETWEEN_TRIES_MS = 1_000;
const DELETE_TRIES = 3;

export const exerciseVerification = async (
  deployed: DeployedFleet,
  side: GroupColor,
  { balancerAddresses }: Inventory,
  { changesListener, removesLeftover }: ExerciseRequest,
): Promise<readonly Check[]> => {
  const { fleet, deps } = deployed;
  const routing = await deps.move?.routing(within(CALL_DEADLINE_MS));
  if (routing?.ok !== true || balancerAddresses === null)
    return [unread('verification', 'the load balancer could not be read: ask again')];
  const { obstacle, preview } = routing.value;
  // A verification rule that already exists is a leftover, because doctor runs this check only while no failover is in
  // progress.
  if (preview !== null) return await reportLeftover(deployed, preview, removesLeftover === true);
  if (obstacle !== undefined && obstacle.cause !== 'path')
    return [warning('verification', `${DIRECT}: ${obstacle.reason}`)];
  const send = async (hasRule: boolean): Promise<Check> =>
    await sendRequests(deployed, { routing: routing.value, balancerAddresses, hasRule });
  if (!changesListener || fleet.policy.mode !== 'act') return [await send(false)];
  const rule = await deps.actuator.perform({ kind: 'preview', side }, side, within(CALL_DEADLINE_MS));
  const request = await send(rule.outcome === 'done');
  // Try to delete the rule even if creating it seemed to fail, because AWS may have created it and only the response
  // was lost.
  const leftover = await deleteRule(deployed, side);
  if (rule.outcome === 'done') return [request, ...leftover];
  const fix = "allow the call to the stack's roles, and keep the listener below its quota of rules";
  const problem =
    rule.outcome === 'failed'
      ? failed('rule', `the verification rule cannot be created: ${rule.detail}`, fix)
      : unread('rule', rule.detail);
  return [problem, request, ...leftover];
};

const reportLeftover = async (
  deployed: DeployedFleet,
  side: GroupColor,
  mayDelete: boolean,
): Promise<readonly Check[]> => {
  const detail = 'an earlier failover or doctor run left its verification rule on the listener';
  if (!mayDelete) return [notChecked('rule', `${detail}: npx --no-install quorate doctor deletes it`)];
  if (deployed.fleet.policy.mode !== 'act')
    return [failed('rule', detail, 'delete the listener rule with the header x-quorate-preview')];
  const problems = await deleteRule(deployed, side);
  return problems.length > 0
    ? problems
    : [failed('rule', detail, 'it is deleted now: run npx --no-install quorate doctor again')];
};

const DIRECT = 'a failover verifies the nodes directly, not through the load balancer';

interface VerificationRoute {
  readonly routing: Routing;
  readonly balancerAddresses: readonly string[];
  readonly hasRule: boolean;
}

const sendRequests = async ({ fleet, deps }: DeployedFleet, route: VerificationRoute): Promise<Check> => {
  const { balancerAddresses, routing, hasRule } = route;
  const deadlineMs = fleet.policy.probeDeadlineMs;
  const request = { fleet: fleet.name, balancerAddresses, deadlineMs };
  for (let left: number = hasRule ? TRIES.withRule : TRIES.withoutRule; ; left -= 1) {
    const previews = await Promise.all(
      deps.observers.map(async (each) => await each.preview(request, within(CALL_DEADLINE_MS))),
    );
    const isOver = left === 1 || judgeRequests(routing, previews).result === 'passed';
    if (isOver) return checkOfRequests(fleet, route, previews);
    await deps.clock.sleep(BETWEEN_TRIES_MS);
  }
};

const checkOfRequests = (
  fleet: DeployedFleet['fleet'],
  { routing, hasRule }: Omit<VerificationRoute, 'balancerAddresses'>,
  previews: readonly Preview[],
): Check => {
  const evaluation = judgeRequests(routing, previews);
  if (evaluation.result === 'passed') {
    const rule = hasRule ? 'rule created and deleted' : 'without its rule';
    return passed('verification', `verification request passes the load balancer (${rule})`);
  }
  if (evaluation.result === 'direct') return notChecked('verification', `${DIRECT}: ${evaluation.reason}`);
  const unsent = previews.find(({ isUnsent }) => isUnsent === true);
  if (unsent !== undefined) return unread('verification', unsent.detail);
  const detail = `the verification request fails: ${evaluation.reason}`;
  const broken = previews.filter(({ isProberFailure }) => isProberFailure === true);
  if (broken[0] !== undefined && broken.length === previews.length)
    return failed('prober', broken[0].detail, `read the log of ${broken[0].observer}, ${REDEPLOY}`);
  if (previews.every(({ answer }) => answer === 'silent'))
    return failed('balancer-port', detail, 'let the probers reach the load balancer');
  const isBehindRule = fleet.routing?.kind === 'application' && /:listener-rule\//.test(fleet.routing.arn);
  // The failure is inconclusive if the fleet is behind a listener rule and no verification rule was created, because
  // the listener may have sent the request to another application.
  if (isBehindRule && !hasRule)
    return notChecked('verification', `${detail}; only doctor run by hand adds the rule for it`);
  const fix = `set routing.verify to a page that answers through the listener, ${REDEPLOY}`;
  return failed('verification', detail, fix);
};

/**
 * Deletes the verification rule that doctor created. If the rule now points to the other group, it is left in place: a
 * failover has started in the meantime, and will delete the rule itself.
 */
const deleteRule = async ({ deps }: DeployedFleet, side: GroupColor): Promise<readonly Check[]> => {
  let reason = '';
  for (let left = DELETE_TRIES; left > 0; left -= 1) {
    const routing = await deps.move?.routing(within(CALL_DEADLINE_MS));
    if (routing?.ok === true && ![side, null].includes(routing.value.preview)) return [];
    const act = { kind: 'endPreview', side } as const;
    const { outcome, detail } = await deps.actuator.perform(act, side, within(CALL_DEADLINE_MS));
    if (outcome === 'done') return [];
    reason = forManualRetry(detail);
    await deps.clock.sleep(BETWEEN_TRIES_MS);
  }
  const fix =
    "allow the call to the stack's roles and run doctor again, or delete the listener rule that has Quorate's header";
  return [failed('rule', `the verification rule was not deleted: ${reason}`, fix)];
};
