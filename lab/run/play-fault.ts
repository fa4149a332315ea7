/** Plays one fault on a healthy fleet: waits until Quorate is ready, strikes, and watches the recovery. */
import { setTimeout as sleep } from 'node:timers/promises';
import { passMsFor } from '../apps/bulk.ts';
import { untilRecorded } from '../report/recording.ts';
import { DEFAULT_SIZE } from '../scenarios/scenario.ts';
import { untilClosed } from '../user-view/watch.ts';
import { extraBootMsOf, extraCapMsOf } from './conditions.ts';
import { fractionOf } from './fraction.ts';
import { letPass, strike } from './inject-fault.ts';
import { type Outcome, type Run, restartsMajority } from './run.ts';
import { isSettled, watchCalm } from './settled.ts';
import { untilBackupsCounted, untilBackupsSeen } from './stage/backups.ts';
import type { TickLine } from './stage/controller-log.ts';
import { watchNewcomers } from './stage/newcomers.ts';
import type { Stage } from './stage/stage.ts';
import { isGoing, type RecoveryWatch, watchRecovery } from './watch-recovery.ts';

/**
 * Users send requests for a while before the fault, as a baseline for what is lost. The seed adds a little time, so
 * that the fault falls anywhere between two controller ticks.
 */
const CALM_BEFORE_MS = 5_000;
const CALM_SPREAD_MS = 2_500;
/** A run with Quorate fails if the fault is not remediated within this time. */
export const REMEDIATION_CAP_MS = 150_000;

/** Whether the fleet has recovered, except that a departing instance may still be draining, which takes minutes. */
const isContent = ({ region, routing }: Stage, tick: TickLine | undefined): boolean =>
  tick?.cluster === 'Quorate' ||
  (tick?.cluster === 'Degraded' && tick.suspects.every((id) => isGoing(region, id, routing.now())));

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

/**
 * Whether the number of backups decides how Quorate evicts a single victim, or what it states about the loaded sessions.
 * In shadow mode no host is asked for that number.
 */
const dependsOnCount = ({ scenario, options }: Run): boolean =>
  scenario.strikes !== 'none' &&
  !scenario.removesItself &&
  ((scenario.victims ?? 1) === 1 || options.sessions !== undefined) &&
  scenario.restraint !== 'shadow' &&
  (options.app ?? 'plain') === 'plain';

export const playFault = async (stage: Stage, run: Run): Promise<Outcome> => {
  const { scenario, options, story, ticks, calls } = run;
  const isQuorate = options.controller === 'on';
  await sleep(CALM_BEFORE_MS);
  // The lab's members report their backup state only through the REST API of Hazelcast 5.x. Without that report Quorate
  // waits 5 min, so the lab skips this step.
  const reportsBackups = scenario.line !== '2.6' && options.isRestOff !== true;
  if (isQuorate && reportsBackups) await untilBackupsSeen(stage, scenario.size ?? DEFAULT_SIZE);
  if (restartsMajority(run) || (isQuorate && reportsBackups && dependsOnCount(run))) await untilBackupsCounted(stage);
  await sleep(fractionOf(options.seed) * CALM_SPREAD_MS);
  await scenario.prelude?.(stage);
  const newcomers = watchNewcomers(stage, ({ id, zone, address }) => {
    story.note('Auto Scaling launches a new instance.');
    story.cast([{ instanceId: id, zone, address, role: 'member' }]);
  });
  const struck = await strike(stage, run);
  void letPass(stage, run, struck);
  const size = scenario.sizeAfter ?? scenario.size ?? DEFAULT_SIZE;
  const isIdle = (): boolean => !isQuorate || isContent(stage, ticks.at(-1));
  const isQuiet = (): boolean => isIdle() && (!isQuorate || (scenario.isOver?.(stage) ?? true));
  // The calm counts from the recovery. What the scenario still waits for, such as a closing message, can come during it.
  const isCalm = watchCalm(
    () => isSettled(stage, scenario, struck.cast, size) && isIdle(),
    calls,
    options.settleMs ?? Infinity,
  );
  const hasFailed = isQuorate && options.watchMs === undefined ? scenario.hasFailed : undefined;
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
    isSettled: (nowMs) =>
      (isCalm(nowMs) && isQuiet()) || hasFailed?.(stage, struck.cast, nowMs - struck.faultAtMs) === true,
  });
  if (options.toTheEnd !== undefined) {
    await untilClosed(stage, REMEDIATION_CAP_MS);
    await untilRecorded(stage.region.clients.s3);
  }
  const endedAtMs = Date.now();
  const launched = newcomers.ids();
  return { ...struck, endedAtMs, recoveredAtMs, allServingAtMs, launched, newcomer: newcomers.working() };
};
