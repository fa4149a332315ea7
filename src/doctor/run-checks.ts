/** One run of doctor for one fleet: reads what all checks need, and runs the checks of all capabilities at the same time. */

import { readingOf, within } from '../aws/sdk/call.ts';
import { BY_TAG, describeMissingGroup, fleetOn, withFollowed } from '../config/fleet.ts';
import type { Row } from '../controller/ports.ts';
import { followedIn, followingOf } from '../core/group-by-tag.ts';
import { withoutQuarantined } from '../core/model/quarantines.ts';
import { activeGroupState, INITIAL_STATE } from '../core/model/state.ts';
import { readGroupSetup } from './aws/group-setup.ts';
import { readNetwork } from './aws/security-groups.ts';
import { checkDetect } from './capabilities/detect.ts';
import { checkEvict } from './capabilities/evict.ts';
import { checkFailover } from './capabilities/failover.ts';
import { checkNotify } from './capabilities/notify.ts';
import { checkReplace } from './capabilities/replace.ts';
import { checkSessions } from './capabilities/sessions.ts';
import { attempt, type CheckContext, type Doctor, membersOf, unread } from './context.ts';
import { checkStack } from './deployment/stack.ts';
import { attachTargetGroup } from './fixes.ts';
import { checkOutage } from './fleet/outage.ts';
import { incidentIn } from './incident.ts';
import {
  CAPABILITIES,
  type CapabilityName,
  type Check,
  capabilityOf,
  type DoctorReport,
  failed,
  notChecked,
  OUTAGE_CHECK,
  verdictOf,
} from './report.ts';
import type { Trigger } from './request.ts';

/** Deadline for all calls, so that the operator has the result within 30 s. */
export const DEADLINE_MS = 25_000;

/**
 * If a capability's checks had a transient failure, they are repeated once, provided that less than this time has
 * passed since the run began. Such failures can occur because doctor's AWS calls have the same short deadlines as the
 * controller's.
 */
const REPEAT_UNTIL_MS = 13_000;

type GroupCapability = Exclude<CapabilityName, 'notify'>;

const CHECKS: Readonly<Record<GroupCapability, (context: CheckContext) => Promise<readonly Check[]>>> = {
  detect: checkDetect,
  evict: checkEvict,
  replace: checkReplace,
  failover: checkFailover,
  sessions: checkSessions,
};

/** @throws StoreUnavailable, StateUnreadable */
export const runChecks = async (doctor: Doctor, trigger: Trigger): Promise<DoctorReport> => {
  const { fleet, deps } = doctor;
  const atMs = deps.clock.nowMs();
  const signal = within(DEADLINE_MS);
  const row = await deps.store.load(fleet.name, signal);
  const incident = incidentIn(row.state, atMs);
  let prepared: Promise<CheckContext | Check> | undefined;
  const checksOf = async (name: CapabilityName): Promise<readonly Check[]> => {
    if (name === 'notify') return await checkNotify(doctor, signal);
    // During an incident, skip every remaining capability except `detect`. Its probes add no risk, because the probers
    // run anyway, and what they cannot reach may be the incident's cause.
    if (incident !== null && name !== 'detect') return [notChecked('incident', `skipped, because ${incident}`)];
    prepared ??= prepare(doctor, { trigger, row, signal });
    const context = await prepared;
    if (!('status' in context)) return await CHECKS[name](context);
    prepared = undefined;
    return [context];
  };
  const withRetry = async <C extends Check>(run: () => Promise<readonly C[]>) => {
    const checks = await run();
    const isOpen = checks.some(({ isTransient }) => isTransient === true);
    if (!isOpen || deps.clock.nowMs() - atMs >= REPEAT_UNTIL_MS) return checks;
    const again = await run();
    // The first try deletes a leftover verification rule as it reports it, so the second cannot find it.
    const isRule = ({ id, status }: Check): boolean => id === 'rule' && status === 'failed';
    return again.some(isRule) ? again : [...checks.filter(isRule), ...again];
  };
  const isDryRun = trigger === 'dry-run';
  const names = isDryRun ? (['failover', 'sessions'] as const) : CAPABILITIES;
  const [outage, stack, ...own] = await Promise.all([
    isDryRun ? [] : attempt(OUTAGE_CHECK, checkOutage(doctor, signal)),
    isDryRun ? [] : withRetry(async () => await checkStack(doctor, signal)),
    ...names.map(async (name) => await withRetry(async () => await attempt(name, checksOf(name)))),
  ]);
  const capabilities = names.map((name, index) =>
    capabilityOf(name, [
      ...(name === 'detect' ? outage : []),
      ...(own[index] ?? []),
      ...stack.flatMap(({ capability, ...check }) => (capability === name ? [check] : [])),
    ]),
  );
  return {
    fleet: fleet.name,
    atMs,
    tookMs: deps.clock.nowMs() - atMs,
    mode: fleet.policy.mode,
    verdict: verdictOf(capabilities),
    incident,
    capabilities,
  };
};

const GROUP_FIX = 'correct the group in the fleets file, then run npx --no-install quorate deploy';
const TAG_FIX =
  'finish the deployment, so that exactly one group has the tag and receives traffic; empty, delete or untag the others';

/**
 * Reads what all checks need.
 * @returns the checks' context, or a single check that reports why the active group cannot be read or used
 */
const prepare = async (
  doctor: Doctor,
  run: { readonly trigger: Trigger; readonly row: Row; readonly signal: AbortSignal },
): Promise<CheckContext | Check> => {
  const { fleet, deps, clients, settings } = doctor;
  const { row, signal } = run;
  const state = row.state ?? INITIAL_STATE;
  const side = state.active;
  const groupFleet = fleetOn(fleet, side);
  if (groupFleet === null) return failed('group', describeMissingGroup(fleet, side), GROUP_FIX);
  const known = Object.keys(activeGroupState(state).nodes);
  const inventory = withoutQuarantined(await deps.inventory.read(side, signal, known, followedIn(state)), state);
  if (!inventory.ok) {
    return inventory.isGone === true
      ? failed('group', inventory.error, fleet.group === BY_TAG ? TAG_FIX : GROUP_FIX)
      : unread('group', inventory.error);
  }
  const { group: followed, doubt = null } = followingOf(inventory.value) ?? {};
  if (doubt !== null) return failed('group', doubt, TAG_FIX);
  const active = withFollowed(groupFleet, followed);
  const group = await readingOf(readGroupSetup(clients, active, signal));
  if (!group.ok) return unread('group', group.error);
  if (followed !== undefined && group.value.targetGroups.length === 0) {
    const detail = `group ${followed} has no target group, so Quorate can neither deregister a member nor see the traffic move`;
    const fix = `let each deployment run: ${attachTargetGroup(followed)}`;
    return failed('group', detail, fix);
  }
  const members = membersOf(inventory.value);
  let network: ReturnType<typeof readNetwork> | undefined;
  return {
    ...doctor,
    ...run,
    side,
    active,
    inventory: inventory.value,
    members,
    group: group.value,
    network: async () => {
      network ??= readNetwork({ fleet, settings, clients }, members, signal);
      return await network;
    },
  };
};
