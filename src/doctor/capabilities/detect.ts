/**
 * Doctor's checks for the `detect` capability: both probers reach every member's Hazelcast
 * port, application and metrics, and can connect as a Hazelcast client (the canary).
 */

import type { Fleet } from '../../config/fleet.ts';
import { observeOnce } from '../../controller/evaluate-once.ts';
import type { Probe, ProbeResult, Round } from '../../core/model/observed/probes.ts';
import { UNRESERVED_WARNING } from '../../deploy/concurrency.ts';
import { networksOf } from '../../prober/networks.ts';
import { listed } from '../audit/part.ts';
import { readProberPlacements } from '../aws/subnets.ts';
import { attemptAll, type CheckContext, count } from '../context.ts';
import { openMemberPort, REDEPLOY } from '../fixes.ts';
import { instanceProblems, outsiderWarnings } from '../fleet/accounting.ts';
import { checkRange } from '../fleet/group-range.ts';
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

/** One problem of one member, as one prober sees it. */
export interface ProbeProblem {
  readonly id: string;
  readonly what: string;
  /**
   * How to fix the problem: an instruction, or the number of a port that has to be opened. `null` if the member is
   * still starting, so that it is too early to tell whether anything is wrong.
   */
  readonly fix: string | number | null;
}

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
  const groups = Map.groupBy(lasting, ({ id }) => id);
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
    return problemsIn(active, finding, isBooting).map((each) => ({ ...each, prober, instanceId }));
  });
};

/** @param isBooting the instance is new, and does not pass the load balancer's health check yet */
export const problemsIn = (fleet: Fleet, finding: ProbeResult, isBooting: boolean): readonly ProbeProblem[] => {
  const { judgement } = finding;
  if (isBooting && judgement.says === 'fails') return [{ id: 'starting', what: 'is still starting', fix: null }];
  const problems = [
    ...memberProblems(fleet, finding),
    ...endpointProblems('application', fleet.application, finding.application),
    ...endpointProblems('memory', fleet.memory, finding.memory),
  ];
  // Report each blocked port only once, because the application and its metrics often share a port.
  return problems.filter(
    ({ fix }, index) => typeof fix !== 'number' || problems.findIndex((each) => each.fix === fix) === index,
  );
};

const memberProblems = ({ member }: Fleet, finding: ProbeResult): readonly ProbeProblem[] => {
  const { judgement, noList, work, isPortSilent } = finding;
  const id = 'member-port';
  // Also check `isPortSilent`. While the application answers, `judgement` is the same for a blocked member port as for
  // a hung member.
  if (judgement.says === 'unreached' || isPortSilent === true)
    return [{ id, what: `gives no connection on member port ${member.port}`, fix: member.port }];
  if (judgement.says === 'unreadable' || judgement.says === 'fails') {
    const { cause, remedy } = judgement;
    const fix =
      remedy?.replace(/^[,\s]*(and )?/, '') ??
      `if the member is healthy, set member.port to its port, ${REDEPLOY}; otherwise see npx --no-install quorate explain`;
    return [{ id: 'member', what: `${cause} (port ${member.port})`, fix }];
  }
  const canary = {
    id: 'canary',
    what: `does not admit the canary with cluster name ${member.cluster}`,
    fix: `set member.cluster and member.version to those of the members (canary: off if clients need credentials or TLS), ${REDEPLOY}`,
  };
  return [
    ...(noList === undefined ? [] : [{ id: 'member-list', what: 'does not return its member list', fix: noList }]),
    ...(work === 'barred' ? [canary] : []),
  ];
};

const endpointProblems = (
  id: 'application' | 'memory',
  endpoint: { readonly port: number; readonly path: string } | null,
  probe: Probe<unknown> | null,
): readonly ProbeProblem[] => {
  if (endpoint === null || probe === null || probe.answer === 'ok') return [];
  const { port, path } = endpoint;
  if (probe.cause === 'connectTimeout')
    return [{ id: `${id}-port`, what: `gives no connection on ${id} port ${port}`, fix: port }];
  const answer = probe.answer === 'silent' ? 'no response in time' : probe.detail || probe.cause;
  const fix =
    probe.cause === 'refused'
      ? `set ${id}.port to the port that is listened on, ${REDEPLOY}`
      : `set ${id}.path to a page that answers at once with 2xx and without a login, check ${id === 'memory' ? 'memory.format' : 'application.https'}, ${REDEPLOY}`;
  return [{ id, what: `fails GET ${path} on port ${port} (${answer})`, fix }];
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
  return [failed(id, detail, typeof fix === 'number' ? await openMemberPort(context, fix) : fix)];
};
