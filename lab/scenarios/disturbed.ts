/** A member hangs, and the AWS APIs or the controller itself fail as well. */
import { setTimeout as sleep } from 'node:timers/promises';
import { DescribeInstanceRefreshesCommand, StartInstanceRefreshCommand } from '@aws-sdk/client-auto-scaling';
import { fullestFirst } from '../aws/autoscaling/group-choice.ts';
import { GROUP } from '../aws/world/world.ts';
import { isFullyHealthy, type Stage } from '../run/stage/stage.ts';
import {
  BEGIN_QUARANTINE,
  calls,
  controllerOf,
  groupOf,
  KILL,
  kills,
  once,
  QUARANTINE_FIRST_STEPS,
  type Step,
  said,
  soon,
  TAKE_OUT,
  wake,
} from './evidence.ts';
import type { Played, Scenario } from './scenario.ts';
import { hang } from './single-node.ts';
import { stoppedByHand } from './stopped.ts';

/**
 * Checks that one member was killed by its host and one instance was launched, however often the requests were retried.
 */
const oneOfEach = (played: Played): readonly string[] => [
  ...once('killed by its host', kills(played).length),
  ...once('replaced by a newcomer', played.launched.length),
];

/**
 * Turns off the early deregistration of an unhealthy member. That call would otherwise consume the API fault that is
 * meant for the eviction's own deregistration.
 */
const WITHOUT_EARLY_DRAIN = { policy: { deregisterAfter: 'off' } };

const lostReplies: Scenario = {
  ...hang,
  name: 'lost-replies',
  backups: 1,
  fleetFields: WITHOUT_EARLY_DRAIN,
  title: 'A member hangs, and the first AWS responses are lost',
  story:
    'A member hangs. AWS executes each API call (deregister, quarantine, kill, replace), but the first response is lost. The outcome is unknown, so ' +
    'Quorate checks the current state and retries. The host must kill once, and Auto Scaling must replace once.',
  disturb: async ({ region }) => {
    for (const step of QUARANTINE_FIRST_STEPS) region.faults.add({ ...step, kind: 'lost-reply', count: 1 });
    await Promise.resolve();
  },
  expect: (played) => [
    ...oneOfEach(played),
    ...QUARANTINE_FIRST_STEPS.filter((step) => !calls(played, step).some(({ fault }) => fault === 'lost-reply')).map(
      ({ action }) => `${action} lost no reply`,
    ),
    ...said(played, /no usable reply to ssm:SendCommand .*it may have happened/),
  ],
};

const throttledLadder: Scenario = {
  ...hang,
  name: 'throttled-ladder',
  backups: 1,
  // A host command is retried for one `killDeadline`. With the throttled reads between them, three attempts take about 6 s,
  // which is the default. Chance would then decide whether the member is killed or fenced.
  fleetFields: { policy: { ...WITHOUT_EARLY_DRAIN.policy, killDeadline: '10s' } },
  title: 'A member hangs while AWS throttles',
  story:
    'A member hangs in an account that exceeds its API request rate. AWS throttles the first two attempts of every eviction call, and ' +
    'the group and its instances briefly cannot be listed. Quorate retries the step at the next tick, and takes no action while the ' +
    'inventory is unreadable.',
  disturb: async ({ region: { faults } }) => {
    const throttle = (step: Step, count: number, onHit = (): void => {}): void =>
      void faults.add({ ...step, kind: 'throttle', count, onHit });
    // Reads are tried twice per tick, so it takes two throttled calls to fail one read.
    let isFirst = true;
    throttle(BEGIN_QUARANTINE, 2, () => {
      if (isFirst) throttle({ action: 'DescribeAutoScalingGroups' }, 2);
      else throttle({ action: 'DescribeInstances' }, 1);
      isFirst = false;
    });
    throttle(KILL, 2);
    throttle({ action: 'DeregisterTargets' }, 2);
    throttle({ action: 'TerminateInstanceInAutoScalingGroup' }, 2);
    await Promise.resolve();
  },
  expect: (played) => [
    ...oneOfEach(played),
    ...QUARANTINE_FIRST_STEPS.flatMap((step) => {
      const made = calls(played, step);
      const throttled = made.filter(({ fault }) => fault === 'throttle').length;
      const done = made.filter(({ status }) => status === 200).length;
      return throttled === 2 && done === 1
        ? []
        : [`${step.action} was throttled ${throttled} times and done ${done} times, not 2 and 1`];
    }),
    ...said(played, /SendCommand was throttled/),
  ],
};

const WAKE_EVERY_MS = 3_000;

const twoControllers: Scenario = {
  ...hang,
  name: 'two-controllers',
  backups: 1,
  title: 'A member hangs while controllers start repeatedly',
  story:
    'A member hangs while a faulty schedule starts another controller every three seconds. Each new controller takes over in turn. ' +
    'There must be one eviction, and each step must run once.',
  disturb: async (stage) => {
    setInterval(() => wake(stage), WAKE_EVERY_MS).unref();
    await Promise.resolve();
  },
  expect: (played) => [
    ...oneOfEach(played),
    ...QUARANTINE_FIRST_STEPS.flatMap((step) => once(`hit by ${step.action}`, calls(played, step).length)),
    ...(played.stage.region.lambda.find(controllerOf(played.stage)).invocations.length >= 3
      ? []
      : ['fewer than three controllers took over from each other']),
  ],
};

/**
 * The delay before the next controller starts. The start is not immediate, because the schedule does not know that the
 * controller has died.
 */
const WAKE_AFTER_DEATH_MS = 2_000;

const controllerDies: Scenario = {
  ...hang,
  name: 'controller-dies',
  fleetFields: WITHOUT_EARLY_DRAIN,
  title: 'A member hangs, and the controller crashes twice during the eviction',
  story:
    'A member hangs. The controller crashes after it records its decision and before its first action. The next one crashes after it ' +
    'sends the first command to the host and before it records that. Each time, the next invocation must wait for the lease to expire, read the ' +
    'record, probe again and resume.',
  disturb: async (stage) => {
    const { faults, lambda } = stage.region;
    const die = (): void => {
      void lambda.kill(controllerOf(stage));
      soon(async () => {
        await sleep(WAKE_AFTER_DEATH_MS);
        wake(stage);
      });
    };
    const dieAtCommand = (): void => {
      // The command is executed, but the controller dies before the response arrives.
      faults.add({ ...TAKE_OUT, kind: 'lost-reply', count: 1, onHit: die });
      die();
    };
    // The first `DeregisterTargets` call is rejected and never takes effect in AWS.
    faults.add({ kind: 'error', action: 'DeregisterTargets', count: 1, onHit: dieAtCommand });
    await Promise.resolve();
  },
  expect: (played) => {
    const { invocations } = played.stage.region.lambda.find(controllerOf(played.stage));
    const deaths = invocations.filter(({ functionError }) => functionError !== null).length;
    return [
      ...(deaths === 2 ? [] : [`the controller died ${deaths} times, not twice`]),
      ...oneOfEach(played),
      ...said(played, /evict, resumed/),
    ];
  },
};

const REFRESH_RESTS_S = 90;
const REFRESH_WITHIN_MS = 90_000;
/**
 * Time for the new member to receive its backups and count as stable. The scenario does not test two simultaneous
 * losses.
 */
const SETTLED_AFTER_MS = 20_000;
/**
 * The fleet recovers after the checkpoint delay and two replacements, with a hold between them. That takes 135 s
 * (measured), which leaves too little margin below the lab's default limit.
 */
const REFRESH_ENDS_WITHIN_MS = 180_000;

const refreshUnderWay: Scenario = {
  ...hang,
  name: 'refresh-under-way',
  title: 'A member hangs during an instance refresh',
  story:
    'An instance refresh has replaced the first instance and is waiting before the next when a member hangs. The member blocks the ' +
    'others, so Quorate must kill it. Its instance must be left to the refresh, because concurrent replacements would remove too many. ' +
    'The refresh replaces it when it continues.',
  // The deregistration delay is short, because a refresh waits for each of the three instances to drain, which takes
  // five minutes each by default.
  drainS: 10,
  // The harder case: the refresh terminates the other old instance first, which leaves one healthy member.
  chooseVictims: (stage) =>
    fullestFirst(groupOf(stage))
      .slice(1, 2)
      .map(({ instanceId }) => instanceId),
  cureCapMs: REFRESH_ENDS_WITHIN_MS,
  prelude: async (stage) => {
    const { autoScaling } = stage.region.clients;
    const Preferences = { CheckpointPercentages: [33, 100], CheckpointDelay: REFRESH_RESTS_S };
    const refresh = { AutoScalingGroupName: GROUP, Preferences };
    await autoScaling.send(new StartInstanceRefreshCommand(refresh));
    const deadlineMs = Date.now() + REFRESH_WITHIN_MS + stage.extraBootMs;
    while (!(await isResting(stage))) {
      if (Date.now() > deadlineMs) throw new Error('the refresh did not replace its first instance');
      await sleep(POLL_EVERY_MS);
    }
    await sleep(SETTLED_AFTER_MS);
  },
  expect: (played) => [
    ...once('killed by its host', kills(played).length),
    ...['TerminateInstanceInAutoScalingGroup', 'TerminateInstances']
      .filter((action) => calls(played, { action }).length > 0)
      .map((action) => `${action} was called while the refresh lasted`),
  ],
};

const POLL_EVERY_MS = 200;

/** Whether one of the three instances has been replaced and all members are healthy again. */
const isResting = async (stage: Stage): Promise<boolean> => {
  const described = await stage.region.clients.autoScaling.send(
    new DescribeInstanceRefreshesCommand({ AutoScalingGroupName: GROUP }),
  );
  const percentage = described.InstanceRefreshes?.[0]?.PercentageComplete ?? 0;
  return percentage >= 33 && isFullyHealthy(stage, 3);
};

export const DISTURBED: readonly Scenario[] = [
  lostReplies,
  throttledLadder,
  twoControllers,
  controllerDies,
  refreshUnderWay,
  stoppedByHand,
];
