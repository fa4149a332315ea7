/** Computes the result of a run from the data that it collected. */

import { isDenial } from '../aws/iam/denial.ts';
import { GROUP } from '../aws/world/world.ts';
import { backupsOf } from '../hosts/tuning.ts';
import { mayRestart, type Outcome, type Run } from '../run/run.ts';
import { containerProblems } from '../run/stage/containers.ts';
import { actionsOf, wasStarted } from '../run/stage/controller-actions.ts';
import { removalsOf, witnessedKills } from '../run/stage/removals.ts';
import type { Stage } from '../run/stage/stage.ts';
import { watchdogKills } from '../run/stage/watchdogs.ts';
import { isGoing } from '../run/watch-recovery.ts';
import type { Call, Census } from '../traffic/clients/call.ts';
import { isCrossedTicket } from './crossed-tickets.ts';
import { type Marks, measure, type Setting } from './measure.ts';
import type { ScenarioResult } from './result.ts';
import { railsBroken } from './safety-rules.ts';
import { tolerancesOf } from './tolerances.ts';

/** Sessions live for 30 min (lab/apps/member). */
const SESSION_TTL_MS = 1_800_000;

/**
 * Reports when each member left the cluster. A member that Quorate restarted counts as having left, although it has
 * rejoined.
 */
const truthOf = ({ truth, region }: Stage): Pick<Stage['truth'], 'goneAtMs'> => {
  const acts = actionsOf(region.journal.find());
  const started = region.instances.all().filter(({ id }) => wasStarted(acts, id));
  return {
    goneAtMs: (address) =>
      started.some((each) => each.address === address) ? truth.firstGoneAtMs(address) : truth.goneAtMs(address),
  };
};

export const judge = async (
  stage: Stage,
  run: Run,
  outcome: Outcome & { readonly census: Census },
): Promise<ScenarioResult> => {
  const { scenario, options } = run;
  const { cast, faultAtMs, faults, newcomer, census, copies } = outcome;
  const { victims } = cast;
  const acts = actionsOf(stage.region.journal.find());
  const instances = stage.region.instances.all();
  const groupOf = (address: string): string | null => instances.find((each) => each.address === address)?.group ?? null;
  const crossed = run.calls.filter((call) => isCrossedTicket(call, groupOf));
  const calls = run.calls.map((call) => (crossed.includes(call) ? { ...call, failed: false } : call));
  const unexpected = [
    ...(outcome.stepProblems ?? []),
    ...(options.controller === 'on' ? await surprises(stage, run, outcome) : []),
  ];
  const ids = instances.map(({ id }) => id);
  const killedByWatchdog = options.watchdog === undefined ? [] : await watchdogKills(ids, options.logs);
  const measured = measure({
    setting: settingOf(run, {
      bootMs: newcomer === null ? null : newcomer.workedAtMs - newcomer.sinceMs,
      ...(mayRestart(run) && { restart: true }),
      realMembers: stage.region.instances.all().length,
    }),
    marks: marksOf(stage, run, outcome),
    calls: scenario.misleads === true ? misled(calls, cast.victim.address, faultAtMs) : calls,
    census,
    acts,
    truth: {
      hadCopy: (session) => (copies === null ? scenario.logsOut !== true : copies.has(session)),
      ttlMs: SESSION_TTL_MS,
      newClusterAddresses: addressesElsewhere(stage),
      faults: scenario.serves === true ? {} : faults,
      removals: removalsOf(
        { ...stage, truth: truthOf(stage) },
        [...acts, ...witnessedKills(stage.region.ssm.all(), acts)],
        {
          removesItself: scenario.removesItself,
          victims,
          isLeftToAws: options.controller !== 'on',
          isRetired: (id) => isTerminatedByLab(stage, id),
        },
      ).concat(killedByWatchdog),
      patienceMs: tolerancesOf(options.profile, scenario.evidence, backupsOf(options)).patienceMs,
      railsBroken: railsBroken(acts, {
        own: ids,
        outAtMs: (instanceId) => {
          const address = instances.find(({ id }) => id === instanceId)?.address;
          return address === undefined ? null : truthOf(stage).goneAtMs(address);
        },
        isSick: (instanceId, atMs) => (faults[instanceId] ?? Infinity) <= atMs,
        isFailover: isFailover(stage),
      }),
    },
  });
  return {
    ...measured,
    wronglyEvicted: outcome.wronglyEvicted ?? measured.wronglyEvicted,
    ...scenario.measured?.(),
    ...(crossed.length > 0 && { crossedTickets: crossed.length }),
    ...rightsOf(stage),
    ...(options.controller === 'on' && { functions: memoryOf(stage) }),
    ...(unexpected.length === 0 ? {} : { unexpected: [...unexpected] }),
  };
};

const isTerminatedByLab = ({ region: { journal } }: Stage, instanceId: string): boolean =>
  journal.find({ who: 'lab', action: 'TerminateInstanceInAutoScalingGroup', about: new RegExp(instanceId) }).length > 0;

/**
 * Whether the run had a failover. Only a failover makes the controller suspend AZRebalance or update an Auto Scaling
 * group.
 */
const isFailover = ({ region: { journal } }: Stage): boolean =>
  journal
    .find()
    .some(
      ({ who, action, parameters }) =>
        who !== 'lab' &&
        (action === 'UpdateAutoScalingGroup' || (action === 'SuspendProcesses' && parameters.includes('AZRebalance'))),
    );

/**
 * Marks the requests that `address` served after the fault as failed, whatever their status, because that member is in
 * the wrong cluster.
 */
const misled = (calls: readonly Call[], address: string, faultAtMs: number): readonly Call[] =>
  calls.map((call) => (call.servedBy === address && call.startMs >= faultAtMs ? { ...call, failed: true } : call));

/** The addresses of instances outside the group in which every scenario starts. */
const addressesElsewhere = ({ region }: Stage): readonly string[] =>
  region.instances
    .all()
    .filter(({ group }) => group !== GROUP)
    .map(({ address }) => address);

const memoryOf = ({ region }: Stage): NonNullable<ScenarioResult['functions']> =>
  Object.fromEntries(
    [...region.lambda.functions.values()]
      .map(({ spec, peakMb }) => [spec.name, { peakMb: peakMb(), limitMb: spec.memoryMb }] as const)
      .filter(([, { peakMb }]) => peakMb > 0),
  );

const rightsOf = ({ region: { rights } }: Stage): Pick<ScenarioResult, 'rights'> => {
  const granted = [...rights.granted()];
  return granted.length === 0 ? {} : { rights: { granted, used: [...rights.used()] } };
};

/**
 * Lists the denied AWS calls that the scenario does not expect. Each means that an IAM role lacks a permission that the
 * code needs.
 */
const denials = ({ region }: Stage, { scenario }: Run): readonly string[] => {
  const meant = scenario.mayBeDenied ?? [];
  const denied = region.journal
    .find()
    .filter(({ code, service, action }) => isDenial(code) && !meant.includes(`${service}:${action}`))
    .map(({ who, service, action, code }) => `${who} was denied ${service}:${action} (${code ?? ''})`);
  return [...new Set(denied)];
};

const surprises = async (
  stage: Stage,
  run: Run,
  { cast, faultAtMs, launched, census }: Outcome & { readonly census: Census },
): Promise<readonly string[]> => {
  const { scenario, options, ticks, calls } = run;
  // A run of fixed length skips the scenario's expectations. They assume the scenario's own settings and ending, and
  // some act on instances that are gone by then.
  if (options.watchMs !== undefined) return denials(stage, run);
  const sentences = ticks.filter(({ atMs }) => atMs >= faultAtMs).map(({ sentence }) => sentence);
  const unexpected =
    (await scenario.expect?.({
      ...cast,
      stage,
      logs: options.logs,
      profile: options.profile,
      launched,
      sentences,
      faultAtMs,
      userCalls: calls,
      census,
    })) ?? [];
  const harm = options.host === 'container' ? await containerProblems(stage, options.logs) : [];
  return [...denials(stage, run), ...unexpected, ...harm];
};

const settingOf = ({ scenario, options }: Run, seen: Pick<Setting, 'bootMs' | 'realMembers' | 'restart'>): Setting => ({
  scenario: scenario.name,
  controller: options.controller,
  profile: options.profile,
  heartbeatS: options.heartbeatS,
  backups: backupsOf(options),
  ...(options.isTuned && { tuned: true }),
  ...(options.isRecommended && { recommended: true }),
  ...(options.hasIcmp && { icmp: true }),
  ...(options.watchdog && { watchdog: options.watchdog }),
  ...(options.host && { host: options.host }),
  ...(options.conditions && { conditions: options.conditions }),
  ssmDelayMs: options.ssmDelayMs,
  toleranceMs: tolerancesOf(options.profile, scenario.evidence).goalMs,
  seed: options.seed,
  ...seen,
});

const marksOf = (
  stage: Stage,
  { startedAtMs, ticks }: Run,
  { cast: { victims }, faultAtMs, endedAtMs, recoveredAtMs, allServingAtMs, newcomer }: Outcome,
): Marks => {
  const { region, routing } = stage;
  const truth = truthOf(stage);
  const acts = actionsOf(region.journal.find());
  const suspicion = ticks.find(
    ({ atMs, suspects }) => atMs >= faultAtMs && victims.some(({ instanceId }) => suspects.includes(instanceId)),
  );
  const areGoing = victims.every(({ instanceId }) => isGoing(region, instanceId, routing.now()));
  const areRestarted = victims.every(
    ({ instanceId }) => wasStarted(acts, instanceId) && !isGoing(region, instanceId, routing.now()),
  );
  return {
    ...(areRestarted && recoveredAtMs !== null && { restartedAtMs: recoveredAtMs }),
    startedAtMs,
    endedAtMs,
    faultAtMs,
    detectedAtMs: suspicion?.atMs ?? null,
    evictedAtMs: latest(victims.map(({ address }) => truth.goneAtMs(address))),
    replacedAtMs: areGoing ? (newcomer?.workedAtMs ?? null) : null,
    recoveredAtMs,
    allServingAtMs,
  };
};

/** Returns the latest of the times, or `null` if one of the events never happened. */
const latest = (moments: readonly (number | null)[]): number | null =>
  moments.reduce<number | null>((last, each) => (last === null || each === null ? null : Math.max(last, each)), 0);
