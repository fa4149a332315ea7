/**
 * Doctor's checks for the `detect` capability: both probers reach every member's Hazelcast
 * port, application and metrics, and can connect as a Hazelcast client (the canary).
 */

import { observeOnce } from '../../controller/evaluate-once.ts';
import type { Round } from '../../core/model/observed/probes.ts';
import { UNRESERVED_WARNING } from '../../deploy/concurrency.ts';
import { networksOf } from '../../prober/networks.ts';
import { listed } from '../audit/part.ts';
import { readProberPlacements } from '../aws/subnets.ts';
import { attemptAll, type CheckContext, count } from '../context.ts';
import { openMemberPort, REDEPLOY } from '../fixes.ts';
import { instanceProblems, outsiderWarnings } from '../fleet/accounting.ts';
import { checkRange } from '../fleet/group-range.ts';
import { type ProbeProblem, problemsIn } from '../fleet/probe-problems.ts';
import { checkSelfTest } from '../fleet/self-test.ts';
import { checkTargets } from '../fleet/targets.ts';
import { isPastGrace } from '../launch/grace.ts';
import { type Check, failed, notChecked, orPassed, warning } from '../report.ts';

/**
 * The maximum number of probe rounds before a problem is reported. One failed round does not prove a configuration
 * error: a packet may be lost, and after a cold start a prober needs a round to open its client connections.
 */
const ROUNDS_MAX = 3;
const BETWEEN_ROUNDS_MS = 1_000;

export const checkDetect = async (context: CheckContext): Promise<readonly Check[]> => [
  ...(await attemptAll({
    probes: checkProbes(context),
    zones: checkZones(context),
    'self-test': checkSelfTest(context),
    range: checkRange(context),
  })),
  ...instanceProblems(context),
  ...checkTargets(context),
  ...(context.own.isUnreserved ? [warning('concurrency', UNRESERVED_WARNING)] : []),
];

/**
 * Checks that the probers run in different Availability Zones. In one zone, a network fault would affect both, and each
 * would confirm the other's false result.
 * @throws CallFailed
 */
const checkZones = async (context: CheckContext): Promise<readonly Check[]> => {
  const placements = await readProberPlacements(context, context.signal);
  const zones = placements.flatMap(({ subnets }) => subnets.map(({ zone }) => zone));
  if (new Set(zones).size > 1) return [];
  const fix = `set deploy.subnets to two subnets in different zones, ${REDEPLOY}`;
  return [failed('zones', `no prober runs outside of zone ${zones[0] ?? 'unknown'}`, fix)];
};

interface ObservedProblem extends ProbeProblem {
  readonly prober: string;
  readonly instanceId: string | null;
}

const checkProbes = async (context: CheckContext): Promise<readonly Check[]> => {
  const { fleet, members, deps } = context;
  if (members.length === 0) return [notChecked('probes', 'the group has no instance in service')];
  const outside = members.filter(({ address }) => !networksOf(fleet)(address));
  if (outside.length > 0) {
    const detail = `${listed(outside.map(({ address }) => address))}: outside the fleet's networks, so never probed`;
    return [failed('networks', detail, `add the subnets to networks, ${REDEPLOY}`)];
  }
  const { lasting, rounds } = await probeMembers(context);
  const groups = Map.groupBy(lasting, ({ id, fix }) => `${id} ${fix}`);
  const checks = await Promise.all([...groups.values()].map(async (same) => await checkOf(context, same)));
  const probes = [
    'member port',
    ...(fleet.member.canary === null ? [] : ['canary']),
    ...(fleet.application === null ? [] : ['application']),
    ...(fleet.memory === null ? [] : ['metrics']),
  ];
  const reach = `${count(deps.observers.length, 'prober')} reach ${count(members.length, 'member')}`;
  return [
    ...orPassed(checks.flat(), 'probes', `${reach} (${probes.join(', ')})`),
    ...outsiderWarnings(context, rounds),
  ];
};

/** Runs up to `ROUNDS_MAX` probe rounds, and returns the problems that persist in all of them, and the last rounds. */
const probeMembers = async (
  context: CheckContext,
): Promise<{ readonly lasting: readonly ObservedProblem[]; readonly rounds: readonly Round[] }> => {
  let rounds: readonly Round[] = [];
  const { fleet, deps, row, signal } = context;
  const keyOf = ({ id, prober, instanceId }: ObservedProblem): string => `${id} ${prober} ${instanceId}`;
  const probe = async (): Promise<readonly ObservedProblem[]> => {
    const needs = { move: false, preview: false };
    ({ rounds } = await observeOnce({ ...fleet, deps }, row, needs));
    return rounds.flatMap((round) => observedProblemsIn(context, round));
  };
  let lasting = await probe();
  for (let round = 1; round < ROUNDS_MAX && lasting.length > 0; round += 1) {
    if (signal.aborted) break;
    await deps.clock.sleep(BETWEEN_ROUNDS_MS, signal);
    const earlier = lasting;
    const now = await probe();
    // If a prober itself failed in the previous round, it could not report any member's problems. Those that it reports
    // now are therefore kept, although they are new.
    const wasBlind = ({ prober }: ObservedProblem): boolean =>
      earlier.some((each) => each.prober === prober && each.instanceId === null);
    const keys = new Set(earlier.map(keyOf));
    const blind = new Set(now.filter((each) => each.instanceId === null).map((each) => each.prober));
    lasting = [
      ...now.filter((each) => keys.has(keyOf(each)) || wasBlind(each)),
      ...earlier.filter((each) => each.instanceId !== null && blind.has(each.prober)),
    ];
  }
  return { lasting, rounds };
};

const observedProblemsIn = (context: CheckContext, round: Round): readonly ObservedProblem[] => {
  const { active, members } = context;
  const prober = round.observer;
  const broken = (what: string): readonly ObservedProblem[] => {
    const fix = `read the log of ${prober}; without any log line, check that its subnet exists and has free addresses`;
    return [{ id: 'prober', what: `does not probe: ${what}`, fix, prober, instanceId: null }];
  };
  if ('failed' in round) return broken(round.failed);
  return members.flatMap((member) => {
    const { instanceId } = member;
    const finding = round.findings[instanceId];
    if (finding === undefined) return broken(round.missed ?? `it gave no result for ${instanceId}`);
    const isBooting = !isPastGrace(context, member) && member.target !== 'healthy';
    return problemsIn(active, finding, Object.values(round.findings), isBooting).map((each) => ({
      ...each,
      prober,
      instanceId,
    }));
  });
};

const checkOf = async (context: CheckContext, same: readonly ObservedProblem[]): Promise<readonly Check[]> => {
  const [first] = same;
  if (first === undefined) return [];
  const { id, what, fix } = first;
  const ids = [...new Set(same.flatMap(({ instanceId }) => instanceId ?? []))];
  const probers = [...new Set(same.map(({ prober }) => prober))];
  const isSeenByAll = probers.length === context.deps.observers.length;
  const detail =
    ids.length === 0
      ? `${probers.join(', ')}: ${what}`
      : `${listed(ids)}: ${what}${isSeenByAll ? '' : `, for ${probers.join(', ')} only`}`;
  if (fix === null) return [notChecked(id, detail)];
  const mayBeDown = same.every((each) => each.mayBeDown === true);
  return [failed(id, detail, typeof fix === 'number' ? await openMemberPort(context, fix, mayBeDown) : fix)];
};
