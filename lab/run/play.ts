/** Plays one scenario once, from an empty region to its result. Runs inside the lab's namespaces. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { appOf } from '../apps/apps.ts';
import { BULK_MAX_PER_SECOND } from '../apps/bulk.ts';
import { createOtherRule } from '../aws/world/world-balancing.ts';
import { bulkOutcomes } from '../measure/bulk-sessions.ts';
import { judge } from '../measure/evaluate-run.ts';
import type { ScenarioResult } from '../measure/result.ts';
import { createTally } from '../measure/tally.ts';
import { brief } from '../report/brief.ts';
import { saveRecording } from '../report/recording.ts';
import { createStory, type Story } from '../report/story.ts';
import { grouped } from '../report/text.ts';
import { DEFAULT_SIZE, type Scenario } from '../scenarios/scenario.ts';
import { DEFAULT_MIX, DEFAULT_PER_SECOND, DEFAULT_USERS } from '../traffic/clients/clients.ts';
import { watchUserView } from '../user-view/watch.ts';
import { WATCHES } from './controllers.ts';
import { PLAN } from './interfaces.ts';
import { playFault } from './play-fault.ts';
import type { Outcome, PlayOptions, Run } from './run.ts';
import { playSeries } from './series/play-series.ts';
import { intactBulk, loadBulk } from './stage/bulk-sessions.ts';
import { startController } from './stage/controller.ts';
import { playersOf } from './stage/players.ts';
import { letGracePass, openStage, type Stage, type StageOptions, untilFormed } from './stage/stage.ts';
import { startWatchdogs } from './stage/watchdogs.ts';

const LOGIN_PATIENCE_MS = 120_000;
const CENSUS_PATIENCE_MS = 10_000;

/**
 * @param onBooted called once the members have formed their cluster
 * @throws Error when the run produces no result: a part of the lab did not start, the cluster did not form, or the
 *   process that simulates the users was lost.
 */
export const play = async (given: Scenario, asked: PlayOptions, onBooted: () => void): Promise<ScenarioResult> => {
  const { backups, sessions } = given;
  const options = { ...(sessions !== undefined && { sessions }), ...asked, ...(backups !== undefined && { backups }) };
  const scenario = sizedFor(given, options);
  const startedAtMs = Date.now();
  const load = loadOf(scenario, options);
  const full = createStory(process.stdout, { startedAtMs, fullPerSecond: load.perSecond });
  const story = options.isBrief === true || scenario.deck ? brief(full) : full;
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
    healthCheck: scenario.healthCheck,
    load,
    ...(javaOptions !== undefined && { javaOptions }),
    onCalls: (calls) => {
      run.calls.push(...calls);
      tally.add(calls);
    },
  });
  let stopGuarding: (() => void) | undefined;
  try {
    await untilFormed(stage, size);
    onBooted();
    if (standby) await routeByTwoRules(stage);
    await scenario.arrange?.(stage);
    letGracePass(stage);
    story.cast(playersOf(stage));
    if (options.sessions !== undefined) {
      story.note(`${grouped(options.sessions)} sessions of 2 KB are loaded.`);
      await loadBulk(stage, options.sessions);
    }
    // A watchdog that started sooner would add the pauses of the preparation to those of the fault.
    stopGuarding = bringWatchdog(stage, run);
    await stage.clients.logIn(LOGIN_PATIENCE_MS);
    const stopListening = await bringController(stage, run);
    const { controller, build } = options;
    const judgeUsers = controller === 'on' && build !== null ? watchUserView(stage, run, build) : null;
    stage.clients.begin();
    const users = setInterval(() => story.users(tally.take(Date.now())), 1_000);
    const outcome = await (scenario.deck ? playSeries : playFault)(stage, run).finally(() => clearInterval(users));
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
    stopGuarding?.();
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

/** The watchdog reads the same health page as the load balancer. @returns the function of `startWatchdogs`, if any */
const bringWatchdog = (stage: Stage, { scenario, options, story }: Run): (() => void) | undefined => {
  if (options.watchdog === undefined) return undefined;
  story.note(`On each host, monit kills a JVM that fails its checks (${options.watchdog}).`);
  const health = scenario.healthCheck ?? appOf(options.app).health ?? { port: PLAN.applicationPort, path: '/health' };
  return startWatchdogs(stage, options.watchdog, health);
};

const keepFailedRequests = ({ calls, options }: Run): Promise<void> =>
  writeFile(
    join(options.logs, 'failed-requests.jsonl'),
    calls.flatMap((call) => (call.failed ? [`${JSON.stringify(call)}\n`] : [])).join(''),
  );
