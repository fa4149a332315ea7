/** Plays one scenario once, from an empty region to its result. Runs inside the lab's namespaces. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { appOf } from '../apps/apps.ts';
import { BULK_MAX_PER_SECOND, passMsFor } from '../apps/bulk.ts';
import { createOtherRule } from '../aws/world/world-balancing.ts';
import { bulkOutcomes } from '../measure/bulk-sessions.ts';
import { judge } from '../measure/evaluate-run.ts';
import type { ScenarioResult } from '../measure/result.ts';
import { createTally } from '../measure/tally.ts';
import { brief } from '../report/brief.ts';
import { saveRecording, untilRecorded } from '../report/recording.ts';
import { createStory, type Player, type Story } from '../report/story.ts';
import { grouped } from '../report/text.ts';
import { DEFAULT_SIZE, type Scenario } from '../scenarios/scenario.ts';
import { DEFAULT_MIX, DEFAULT_PER_SECOND, DEFAULT_USERS } from '../traffic/clients/clients.ts';
import { untilClosed, watchUserView } from '../user-view/watch.ts';
import { extraBootMsOf, extraCapMsOf } from './conditions.ts';
import { WATCHES } from './controllers.ts';
import { fractionOf } from './fraction.ts';
import { letPass, strike } from './inject-fault.ts';
import { PLAN } from './interfaces.ts';
import { type Outcome, type PlayOptions, type Run, restartsMajority } from './run.ts';
import { isSettled, watchCalm } from './settled.ts';
import { untilBackupsCounted, untilBackupsSeen } from './stage/backups.ts';
import { intactBulk, loadBulk } from './stage/bulk-sessions.ts';
import { startController } from './stage/controller.ts';
import type { TickLine } from './stage/controller-log.ts';
import { watchNewcomers } from './stage/newcomers.ts';
import { letGracePass, openStage, type Stage, type StageOptions, untilFormed } from './stage/stage.ts';
import { isGoing, type RecoveryWatch, watchRecovery } from './watch-recovery.ts';

const LOGIN_PATIENCE_MS = 120_000;
/**
 * Users send requests for a while before the fault, as a baseline for what is lost. The seed adds a little time, so
 * that the fault falls anywhere between two controller ticks.
 */
const CALM_BEFORE_MS = 5_000;
const CALM_SPREAD_MS = 2_500;
/** A run with Quorate fails if the fault is not remediated within this time. */
const REMEDIATION_CAP_MS = 150_000;
const CENSUS_PATIENCE_MS = 10_000;

/**
 * @throws Error when the run produces no result: a part of the lab did not start, the cluster did not form, or the
 *   process that simulates the users was lost.
 */
export const play = async (given: Scenario, asked: PlayOptions): Promise<ScenarioResult> => {
  const { backups, sessions } = given;
  const options = { ...(sessions !== undefined && { sessions }), ...asked, ...(backups !== undefined && { backups }) };
  const scenario = sizedFor(given, options);
  const startedAtMs = Date.now();
  const load = loadOf(scenario, options);
  const full = createStory(process.stdout, { startedAtMs, fullPerSecond: load.perSecond });
  const story = options.isBrief === true ? brief(full) : full;
  const tally = createTally(startedAtMs);
  const run: Run = { scenario, options, story, startedAtMs, calls: [], ticks: [] };
  const size = scenario.size ?? DEFAULT_SIZE;
  tellOpening(story, run, size);
  const { line, standby, javaOptions, checkTiming, countsCopies = false, hasVault = false } = scenario;
  const { drainS } = options.toTheEnd ?? scenario;
  const hasElbChecks = scenario.hasElbChecks === true || options.hasElbChecks === true;
  const stage = await openStage({
    ...options,
    size,
    line,
    backsOff: countsCopies,
    ...(standby && { standby }),
    ...(drainS !== undefined && { drainS }),
    hasVault,
    hasElbChecks,
    ...(checkTiming && { checkTiming }),
    load,
    ...(javaOptions !== undefined && { javaOptions }),
    onCalls: (calls) => {
      run.calls.push(...calls);
      tally.add(calls);
    },
  });
  try {
    await untilFormed(stage, size);
    if (standby) await routeByTwoRules(stage);
    await scenario.arrange?.(stage);
    letGracePass(stage);
    story.cast(playersOf(stage));
    if (options.sessions !== undefined) {
      story.note(`${grouped(options.sessions)} sessions of 2 KB are loaded.`);
      await loadBulk(stage, options.sessions);
    }
    await stage.clients.logIn(LOGIN_PATIENCE_MS);
    const stopListening = await bringController(stage, run);
    const { controller, build } = options;
    const judgeUsers = controller === 'on' && build !== null ? watchUserView(stage, run, build) : null;
    stage.clients.begin();
    const users = setInterval(() => story.users(tally.take(Date.now())), 1_000);
    const outcome = await strikeAndWatch(stage, run).finally(() => clearInterval(users));
    const census = await stage.clients.finish(CENSUS_PATIENCE_MS);
    const breaches = await judgeUsers?.(outcome, census);
    await stopListening();
    await keepNotifications(stage, options.logs);
    await keepFailedRequests(run);
    const result = {
      ...(await judge(stage, run, { ...outcome, census })),
      ...(breaches && { breaches }),
      ...(await readBulk(stage, options, outcome)),
    };
    await saveRecording(stage.region.clients.s3, run, result);
    return result;
  } finally {
    await stage.close();
  }
};

const sizedFor = (scenario: Scenario, { app }: PlayOptions): Scenario => {
  const { sizeWithStandby: size } = appOf(app);
  return size !== undefined && scenario.standby !== undefined ? { ...scenario, size } : scenario;
};

const loadOf = (
  { load }: Scenario,
  { app, sessions, watchMs }: PlayOptions,
): Required<NonNullable<StageOptions['load']>> => {
  const { users = DEFAULT_USERS, perSecond = DEFAULT_PER_SECOND } = load ?? {};
  const { maxUsers = Infinity, maxPerSecond = Infinity } = appOf(app);
  return {
    users: Math.min(users, maxUsers),
    perSecond: Math.min(perSecond, maxPerSecond, sessions === undefined ? Infinity : BULK_MAX_PER_SECOND),
    mix: load?.mix ?? (watchMs === undefined ? DEFAULT_MIX : { ...DEFAULT_MIX, logout: 0 }),
  };
};

/** This read comes last, because it loads the members more than the users do. */
const readBulk = async (
  stage: Stage,
  { sessions }: PlayOptions,
  { bulkCopies }: Outcome,
): Promise<Pick<ScenarioResult, 'bulkSessions'>> =>
  sessions === undefined ? {} : { bulkSessions: bulkOutcomes(sessions, bulkCopies, await intactBulk(stage, sessions)) };

/** Saves the mails and webhook requests among the logs of the run. */
const keepNotifications = async ({ region: { mails, posted } }: Stage, logs: string): Promise<void> =>
  await writeFile(join(logs, 'notifications.json'), JSON.stringify({ mails, posted }, null, 2));

/** Whether the fleet has recovered, except that a departing instance may still be draining, which takes minutes. */
const isContent = ({ region, routing }: Stage, tick: TickLine | undefined): boolean =>
  tick?.cluster === 'Quorate' ||
  (tick?.cluster === 'Degraded' && tick.suspects.every((id) => isGoing(region, id, routing.now())));

/** Adds a second rule that forwards to the first group. A failover must switch that rule too. */
const routeByTwoRules = async ({ region }: Stage): Promise<void> => {
  const [targetGroupArn = ''] = region.usersGo();
  await createOtherRule(region.clients, PLAN.listener, targetGroupArn);
};

const tellOpening = (story: Story, { scenario, options }: Run, size: number): void => {
  story.phase(`${WATCHES[options.controller].heading} (${scenario.name})`);
  const software = scenario.line === undefined ? '' : ` of version ${scenario.line}`;
  story.note(`${size} API servers start in three zones, each with an embedded Hazelcast member${software}.`);
};

const playersOf = ({ truth, region }: Stage): readonly Player[] => {
  const [master] = truth.cluster();
  return region.instances
    .all()
    .filter(({ state }) => state === 'running')
    .map(({ id, zone, address }) => {
      const role = address === master ? 'master' : 'member';
      return { instanceId: id, zone, address, role };
    });
};

/** @returns a function that resolves when all of the controller's output has been printed */
const bringController = async (stage: Stage, { options, story, ticks }: Run): Promise<() => Promise<void>> => {
  story.note(WATCHES[options.controller].note);
  const { build } = options;
  if (build !== null && options.controller === 'on') {
    const stopListening = await startController(stage, build, (tick) => {
      ticks.push(tick);
      story.sentence(tick.atMs, tick.sentence);
    });

    return stopListening;
  }
  if (build !== null) await stage.deploy(build);
  return async () => await Promise.resolve();
};

const durationOf = ({ scenario, options }: Run): Pick<RecoveryWatch, 'watchMs' | 'capMs'> => {
  if (options.watchMs !== undefined) {
    const exactMs = (scenario.latentMs ?? 0) + options.watchMs;
    return { watchMs: exactMs, capMs: exactMs };
  }
  const cureCapMs =
    (scenario.cureCapMs ?? REMEDIATION_CAP_MS) + extraCapMsOf(options.conditions) + passMsFor(options.sessions);
  return {
    // The events that a scenario waits for follow the start of a new instance, so the extra boot time extends the wait.
    watchMs: scenario.watchMs === undefined ? 0 : scenario.watchMs + extraBootMsOf(options.conditions),
    capMs: options.controller === 'on' ? cureCapMs : options.offCapMs,
  };
};

const strikeAndWatch = async (stage: Stage, run: Run): Promise<Outcome> => {
  const { scenario, options, story, ticks, calls } = run;
  const isQuorate = options.controller === 'on';
  await sleep(CALM_BEFORE_MS);
  // The lab's members report their backup state only through the REST API of Hazelcast 5.x. Without that report Quorate
  // waits 5 min, so the lab skips this step.
  const reportsBackups = scenario.line !== '2.6' && options.isRestOff !== true;
  if (isQuorate && reportsBackups) await untilBackupsSeen(stage, scenario.size ?? DEFAULT_SIZE);
  if (restartsMajority(run)) await untilBackupsCounted(stage);
  await sleep(fractionOf(options.seed) * CALM_SPREAD_MS);
  await scenario.prelude?.(stage);
  const newcomers = watchNewcomers(stage, ({ id, zone, address }) => {
    story.note('Auto Scaling launches a new instance.');
    story.cast([{ instanceId: id, zone, address, role: 'member' }]);
  });
  const struck = await strike(stage, run);
  void letPass(stage, run, struck);
  const size = scenario.sizeAfter ?? scenario.size ?? DEFAULT_SIZE;
  const isQuiet = (): boolean => !isQuorate || (isContent(stage, ticks.at(-1)) && (scenario.isOver?.(stage) ?? true));
  const { recoveredAtMs, allServingAtMs } = await watchRecovery(story, stage, {
    victims: struck.cast.victims,
    isPassing: scenario.passes !== undefined || scenario.serves === true,
    restarts: scenario.restarts === true,
    faultAtMs: struck.faultAtMs,
    lastsMs: scenario.passes?.afterMs ?? 0,
    ...durationOf(run),
    size,
    calls,
    newcomers,
    isQuiet,
    isSettled: watchCalm(
      () => isSettled(stage, scenario, struck.cast, size) && isQuiet(),
      calls,
      options.settleMs ?? Infinity,
    ),
  });
  if (options.toTheEnd !== undefined) {
    await untilClosed(stage, REMEDIATION_CAP_MS);
    await untilRecorded(stage.region.clients.s3);
  }
  const endedAtMs = Date.now();
  const launched = newcomers.ids();
  return { ...struck, endedAtMs, recoveredAtMs, allServingAtMs, launched, newcomer: newcomers.working() };
};

const keepFailedRequests = ({ calls, options }: Run): Promise<void> =>
  writeFile(
    join(options.logs, 'failed-requests.jsonl'),
    calls.flatMap((call) => (call.failed ? [`${JSON.stringify(call)}\n`] : [])).join(''),
  );
