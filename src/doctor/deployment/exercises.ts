/**
 * Exercises: the doctor checks that make real AWS calls with an IAM role that also acts in incidents. They run in the
 * command Lambda function, which finishes and cleans up even if its caller is interrupted.
 */
import * as v from 'valibot';
import { type ApiRefusal, fleetIn, invalidRequest } from '../../api/reply.ts';
import { trySchedule } from '../../aws/actions/resumer.ts';
import { UnusableResponse } from '../../aws/inventory/group.ts';
import type { Result } from '../../aws/sdk/action-result.ts';
import { within } from '../../aws/sdk/call.ts';
import { followedIn } from '../../core/group-by-tag.ts';
import type { Inventory } from '../../core/model/observed/inventory.ts';
import { terminateDryRun } from '../aws/termination.ts';
import { attempt, type DeployedFleet, membersOf, unread } from '../context.ts';
import { exerciseVerification } from '../fleet/verification.ts';
import { incidentIn } from '../incident.ts';
import { type Check, failed, notChecked, passed } from '../report.ts';
import { ExerciseRequest } from '../request.ts';

/** Deadline for each step: a read, the dry run, or the schedule. */
const STEP_DEADLINE_MS = 5_000;

export const answerExercise = async (
  event: unknown,
  fleets: readonly (DeployedFleet & { readonly name: string })[],
): Promise<{ readonly ok: true; readonly checks: readonly Check[] } | ApiRefusal> => {
  const parsed = v.safeParse(ExerciseRequest, event);
  if (!parsed.success) return invalidRequest(parsed.issues);
  const request = parsed.output;
  const deployed = fleetIn(fleets, request.fleet);
  if ('ok' in deployed) return deployed;
  return { ok: true, checks: await attempt(request.exercise, exercise(deployed, request)) };
};

const exercise = async (deployed: DeployedFleet, request: ExerciseRequest): Promise<readonly Check[]> => {
  const { fleet, deps } = deployed;
  const { state } = await deps.store.load(fleet.name, within(STEP_DEADLINE_MS));
  const incident = incidentIn(state, deps.clock.nowMs());
  if (incident !== null) return [notChecked('incident', incident)];
  const side = state?.active ?? 'blue';
  const followed = state === null ? undefined : followedIn(state);
  const inventory = await deps.inventory.read(side, within(STEP_DEADLINE_MS), [], followed);
  if (!inventory.ok) throw new UnusableResponse(inventory.error);
  if (request.exercise === 'verification') return await exerciseVerification(deployed, side, inventory.value, request);
  const [termination, schedule] = await Promise.all([
    exerciseTermination(deployed, inventory.value),
    trySchedule(deployed, deps.clock.nowMs(), STEP_DEADLINE_MS),
  ]);
  return [...termination, checkOf('schedule', 'resume schedule created and deleted', schedule)];
};

/**
 * Tests the permission to terminate instances with an EC2 dry run. It is skipped in shadow mode and if no member has
 * the fleet's tag, because other checks report those cases.
 */
const exerciseTermination = async (
  { fleet, clients }: DeployedFleet,
  inventory: Inventory,
): Promise<readonly Check[]> => {
  const tagged = membersOf(inventory).filter((each) => each.tagged);
  if (fleet.policy.mode !== 'act' || tagged.length === 0) return [];
  const result = await terminateDryRun(clients.once.ec2, tagged, within(STEP_DEADLINE_MS));
  return [checkOf('terminate', 'termination (DryRun)', result)];
};

const checkOf = (id: string, what: string, { outcome, detail }: Result): Check => {
  if (outcome === 'done') return passed(id, what);
  if (outcome !== 'failed') return unread(id, detail);
  const fix =
    "allow the call to the stack's roles: check their policies, the permissions boundary and service control policies";
  return failed(id, detail, fix);
};
