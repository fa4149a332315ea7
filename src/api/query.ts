/**
 * Read-only requests. They are answered from the fleet's stored row, from one fresh observation of the fleet, or from
 * both.
 */

import * as v from 'valibot';
import { StateUnreadable, StoreUnavailable } from '../controller/errors.ts';
import { evaluateOnce, loadRow, observeOnce, type Watchable } from '../controller/evaluate-once.ts';
import { commandsReportForPrevious } from '../controller/previous-release.ts';
import { withQuarantinesKnown } from '../core/diagnosis/quarantined.ts';
import { readableMembersOf } from '../core/failover/sessions.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import { quarantinesOf, withoutQuarantined, withQuarantines } from '../core/model/quarantines.ts';
import { INITIAL_STATE, type State } from '../core/model/state.ts';
import { type CommandsReport, commandsReportOf } from '../views/commands.ts';
import { type ExplainReport, explain } from '../views/explain.ts';
import { type FailoverReport, failoverReport } from '../views/failover.ts';
import { manualPlanOf } from '../views/manual.ts';
import { type PlanReport, planOf } from '../views/plan.ts';
import { type ProbeReport, probeReport } from '../views/probe.ts';
import { type ReleaseReport, releaseReport } from '../views/release.ts';
import { type RestartReport, restartReport } from '../views/restart.ts';
import { statusOf, withMemoryCaveats } from '../views/status.ts';
import { statusReport } from '../views/status-report.ts';
import { type ApiRefusal, fleetIn, invalidRequest, refusal, storeRefusal } from './reply.ts';
import { FleetName, InstanceName } from './text-fields.ts';

const QuerySchema = v.variant('kind', [
  v.strictObject({ kind: v.picklist(['status', 'plan', 'orders']), fleet: FleetName }),
  v.strictObject({
    kind: v.literal('failover'),
    fleet: FleetName,
    /** `move`: a switchover of a healthy cluster. */
    order: v.picklist(['failover', 'move']),
    allowEmptyMaps: v.optional(v.boolean()),
  }),
  v.strictObject({ kind: v.picklist(['restart', 'release']), fleet: FleetName, instanceId: InstanceName }),
  v.strictObject({
    kind: v.picklist(['explain', 'probe']),
    fleet: FleetName,
    /** The member to report on. If absent, the report covers all members. */
    instanceId: v.optional(InstanceName),
  }),
]);
export type Query = v.InferOutput<typeof QuerySchema>;

export type QueryReply =
  | { readonly ok: true; readonly kind: 'status'; readonly report: ReturnType<typeof statusReport> }
  | { readonly ok: true; readonly kind: 'plan'; readonly report: PlanReport }
  | { readonly ok: true; readonly kind: 'explain'; readonly report: ExplainReport }
  | { readonly ok: true; readonly kind: 'probe'; readonly report: ProbeReport }
  | { readonly ok: true; readonly kind: 'failover'; readonly report: FailoverReport }
  | { readonly ok: true; readonly kind: 'orders'; readonly report: CommandsReport }
  | { readonly ok: true; readonly kind: 'restart'; readonly report: RestartReport }
  | { readonly ok: true; readonly kind: 'release'; readonly report: ReleaseReport }
  | ApiRefusal;

/** Answers one query. It throws only on a programming error: an unavailable store is returned as a refusal. */
export const answerQuery = async (event: unknown, fleets: readonly Watchable[]): Promise<QueryReply> => {
  const parsed = v.safeParse(QuerySchema, event);
  if (!parsed.success) return invalidRequest(parsed.issues);
  const query = parsed.output;
  const fleet = fleetIn(fleets, query.fleet);
  if ('ok' in fleet) return fleet;
  try {
    return await runQuery(query, fleet);
  } catch (error) {
    return storeRefusal(error);
  }
};

/** The reports read the group as the decision did: without the quarantined instances in Standby. */
const evaluate: typeof evaluateOnce = async (fleet, needs) => {
  const evaluation = await evaluateOnce(fleet, needs);
  return { ...evaluation, observation: withQuarantinesKnown(evaluation.before, evaluation.observation) };
};

const runQuery = async (query: Query, fleet: Watchable): Promise<QueryReply> => {
  const { kind } = query;
  switch (kind) {
    case 'status': {
      const row = await loadRow(fleet);
      const fleetStatus = statusOf(fleet.name, row, fleet.deps.clock.nowMs());
      const report = statusReport(await withMemoryCaveats(fleetStatus, fleet.deps.store));
      return { ok: true, kind, report };
    }
    case 'orders':
      return { ok: true, kind, report: commandsReportForPrevious(commandsReportOf(fleet.name, await loadRow(fleet))) };
    case 'plan': {
      const evaluation = await evaluate(fleet);
      return { ok: true, kind, report: planOf(evaluation, await manualPlanOf(evaluation, fleet.deps.cli)) };
    }
    case 'failover': {
      const { standby, verifyBy } = fleet.policy;
      const preview = standby && verifyBy === 'balancer';
      const evaluation = await evaluate(fleet, { move: true, preview });
      const { state } = evaluation.decision;
      const members = readableMembersOf(state, state.active);
      const check = (await fleet.deps.checkReplication?.(state.active, members)) ?? null;
      const report = failoverReport(evaluation, query.order, {
        maps: fleet.sessions?.maps ?? [],
        entriesPerS: fleet.sessions?.entriesPerS,
        allowsEmptyMaps: query.allowEmptyMaps === true,
        check,
      });
      return { ok: true, kind, report };
    }
    case 'explain': {
      const evaluation = await evaluate(fleet);
      const report = explain(evaluation, query.instanceId ?? null);
      return report === null ? refusalForUnknownMember(fleet, evaluation.decision.nodes) : { ok: true, kind, report };
    }
    case 'restart': {
      const evaluation = await evaluate(fleet);
      const report = restartReport(evaluation, query.instanceId);
      return report === null ? refusalForUnknownMember(fleet, evaluation.decision.nodes) : { ok: true, kind, report };
    }
    case 'release':
      return { ok: true, kind, report: releaseReport(await evaluate(fleet), query.instanceId) };
    case 'probe':
      return await probe(fleet, query.instanceId ?? null);
  }
};

/** `probe` takes only the quarantines from the store, and works without it. */
const blankStateOf = async (fleet: Watchable): Promise<State> => {
  try {
    return withQuarantines(INITIAL_STATE, quarantinesOf((await loadRow(fleet)).state ?? {}));
  } catch (error) {
    if (error instanceof StoreUnavailable || error instanceof StateUnreadable) return INITIAL_STATE;
    throw error;
  }
};

const probe = async (fleet: Watchable, instanceId: InstanceId | null): Promise<QueryReply> => {
  const state = await blankStateOf(fleet);
  const observation = await observeOnce(fleet, { state, pause: null, orders: [] });
  const inventory = withoutQuarantined(observation.inventory, state);
  if (!inventory.ok) return refusal('unknown', `no members to probe: ${inventory.error}`);
  if (inventory.value.quarantined?.some((each) => each.instanceId === instanceId) === true)
    return refusal('refused', `${instanceId} is in quarantine, so it is not probed`);
  const report = probeReport(fleet.name, observation, inventory.value, instanceId);
  return report === null
    ? refusalForUnknownMember(fleet, inventory.value.instances)
    : { ok: true, kind: 'probe', report };
};

const refusalForUnknownMember = (
  { name }: Watchable,
  nodes: readonly { readonly instanceId: InstanceId }[],
): ApiRefusal => {
  const known = nodes.map(({ instanceId }) => instanceId).join(', ');
  return refusal('refused', `it is not in fleet ${name}, which has: ${known || 'no instances'}`);
};
