/** The schedule is down and no control loop is running, so an alarm or an operator command starts the loop. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Stage } from '../run/stage/stage.ts';
import {
  commandsOfKind,
  EVICTION_STEPS,
  functionOf,
  kills,
  once,
  QUARANTINE_FIRST_STEPS,
  type Step,
  soon,
  wake,
} from './evidence.ts';
import { command, commandUntilDone, UNDER_WAY } from './people.ts';
import type { Cast, Scenario } from './scenario.ts';
import { hang } from './single-node.ts';
import { answered, answersOf, takenBy, watches } from './who-acted.ts';

/**
 * Exceeds the killed controller's lease (12 s) plus a second for clock skew. The fleet appears to be monitored until
 * the lease expires.
 */
const LEASE_MS = 14_000;

/** Pauses the scheduler, kills the running controller, and waits for its lease to expire. */
const silence = async (stage: Stage): Promise<void> => {
  const { schedules, lambda } = stage.region;
  schedules.setPaused(true);
  const name = functionOf(stage, 'schedule');
  if (lambda.functions.has(name)) await lambda.kill(name);
  await sleep(LEASE_MS);
};

const endSilence = (stage: Stage): void => {
  stage.region.schedules.setPaused(false);
  wake(stage);
};

/**
 * The time from the fault until the alarm fires. The real alarm fires after three minutes without a controller
 * heartbeat, and a fault can begin at any point in that period.
 */
const ALARM_AFTER_MS = 5_000;
/** The time until the alarm fires a second time. By then, the first invocation is already monitoring the fleet. */
const ALARM_AGAIN_AFTER_MS = 5_000;

const ring = async ({ region: { alarms } }: Stage): Promise<void> => {
  const name = alarms.names().find((each) => each.endsWith('-silent'));
  if (name === undefined) return;
  await sleep(ALARM_AFTER_MS);
  alarms.set(name, 'ALARM');
  await sleep(ALARM_AGAIN_AFTER_MS);
  alarms.set(name, 'OK');
  alarms.set(name, 'ALARM');
};

const wokenByAlarm: Scenario = {
  ...hang,
  name: 'woken-by-alarm',
  backups: 1,
  title: 'A member hangs while the schedule is down, and an alarm invokes Quorate',
  story:
    'A member hangs while the scheduler is down and the fleet is unmonitored. After three minutes without a heartbeat, an alarm invokes ' +
    'another function that runs the same loop. That function probes the member, waits for the tolerance and evicts it. The alarm fires ' +
    'twice; the second invocation finds the fleet monitored and does nothing.',
  prelude: silence,
  strike: async (stage, cast) => {
    soon(async () => await ring(stage));
    return await hang.strike(stage, cast);
  },
  expect: (played) => [
    ...takenBy(played, 'alarm', QUARANTINE_FIRST_STEPS),
    ...once('killed by its host', kills(played).length),
    ...once('replaced by a newcomer', played.launched.length),
    ...watches(played, 'alarm', 1),
    ...(answersOf(played, 'alarm').some((answer) => /-silent .*"already watching/.test(answer))
      ? []
      : ['the alarm that went off again was not told that the fleet is watched']),
  ],
};

const reason = 'the scenario says so';

/** Pauses the fleet, sends a command that is refused for that reason, and resumes the fleet. */
const commandWhilePaused = async (stage: Stage, { victim: { instanceId } }: Cast): Promise<void> => {
  await command(stage, { kind: 'pause', reason, untilMs: null });
  await command(stage, { kind: 'evict', instanceId, reason });
  await command(stage, { kind: 'resume' });
};

const ORDERED = 'ordered-eviction';

const orderedEviction: Scenario = {
  name: ORDERED,
  title: 'An operator evicts a healthy member while the schedule is down',
  story:
    'An operator evicts a healthy member while the fleet is unmonitored. The command is refused while the fleet is paused. After it is ' +
    'resumed, the command function runs the eviction itself, without the tolerance and final check but with every safety rule. A retry ' +
    'with the same request ID repeats nothing.',
  evidence: 'notice',
  removesItself: false,
  strikes: 'member',
  prelude: silence,
  strike: async (stage, cast) => {
    const { instanceId } = cast.victim;
    const isDeployed = functionOf(stage, 'command') !== '?';
    if (isDeployed) await commandWhilePaused(stage, cast);
    const orderedAtMs = Date.now();
    soon(async () => {
      if (!isDeployed) return;
      const evict = { kind: 'evict', instanceId, reason, requestId: ORDERED } as const;
      await commandUntilDone(stage, evict);
      await command(stage, { ...evict, instanceId: cast.peers[0]?.instanceId ?? '?' });
      endSilence(stage);
    });
    return orderedAtMs;
  },
  drainS: 10,
  isOver: (stage) => OTHER_ORDER.test(answersOf({ stage }, 'command').at(-1) ?? ''),
  expect: (played) => [
    ...takenBy(played, 'command', EVICTION_STEPS),
    ...once('killed by its host', kills(played).length),
    ...once('replaced by a newcomer', played.launched.length),
    ...answered(played, [
      /"ok":true.*is paused/,
      /"ok":false,"why":"refused".*\(I5\): paused by lab/,
      /"ok":true.*resumed/,
    ]),
    ...(DONE.test(answersOf(played, 'command').at(-2) ?? '')
      ? []
      : ['the order that was given again was not answered with what had been done']),
  ],
};

const OTHER_ORDER = /"ok":false.*was used for another command/;
const DONE = /"ok":true,"answer":"done"/;

/** The API calls of a graceful replacement. */
const GRACEFUL_STEPS: readonly Step[] = [
  { action: 'EnterStandby' },
  { action: 'SendCommand', about: /stop-member"/ },
  { action: 'TerminateInstanceInAutoScalingGroup' },
];

/** A command's outcome is reported once its instance has terminated, after AWS's five minutes of draining. */
const DRAINED_CAP_MS = 420_000;

const orderedReplacement: Scenario = {
  name: 'ordered-replacement',
  title: 'An operator replaces a healthy member while the schedule is down',
  story:
    'An operator requests a graceful replacement while the fleet is unmonitored. The command function starts it and returns after 25 s; ' +
    'a retry with the same request ID resumes it. The replacement joins, and the member hands over its data and stops. No request may ' +
    'fail, and no session may be lost.',
  evidence: 'notice',
  removesItself: false,
  strikes: 'member',
  mustNotFail: true,
  prelude: silence,
  strike: async (stage, { victim: { instanceId } }) => {
    soon(async () => {
      if (functionOf(stage, 'command') === '?') return;
      await commandUntilDone(stage, { kind: 'replace', instanceId, reason });
      endSilence(stage);
    });
    return await Promise.resolve(Date.now());
  },
  cureCapMs: DRAINED_CAP_MS,
  isOver: (stage) => DONE.test(answersOf({ stage }, 'command').at(-1) ?? ''),
  expect: (played) => [
    ...takenBy(played, 'command', GRACEFUL_STEPS),
    ...(commandsOfKind(played, 'stop').length === 1 ? [] : ['the member was not asked once to leave in good order']),
    ...once('replaced by a newcomer', played.launched.length),
    ...answered(played, [UNDER_WAY]),
  ],
};

export const DOORS: readonly Scenario[] = [wokenByAlarm, orderedEviction, orderedReplacement];
