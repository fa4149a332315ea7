/** A host fails or disappears, so that its member cannot be reached. */
import { TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import type { Stage } from '../run/stage/stage.ts';
import { loseCommands } from './commands.ts';
import {
  commands,
  commandsOfKind,
  commandsSinceFault,
  each,
  fenced,
  named,
  noFenceLeft,
  noneTakenOut,
  once,
} from './evidence.ts';
import { at, type Cast, FENCE_GOAL_MS, type Played, type Scenario } from './scenario.ts';

/** Drops all packets of the host, including SSM's. */
export const vanish = async (stage: Stage, { victim }: Cast): Promise<number> => {
  loseCommands(stage, victim.instanceId);
  return await at(stage.faults.cutLink(victim.instanceId));
};

export const hostVanishes: Scenario = {
  name: 'host-vanishes',
  title: 'A host drops off the network',
  story:
    'All packets to and from one host are dropped permanently. No connection closes, so its peers wait until the heartbeat timeout, and ' +
    'requests that need its data hang on every server. No command can run on an unreachable host, so its peers must fence it.',
  evidence: 'silence',
  goalMs: FENCE_GOAL_MS,
  removesItself: false,
  strikes: 'member',
  strike: vanish,
  expect: async (played) => [
    ...named(played, 'Zombie: cannot be reached, but is still a cluster member'),
    ...once('replaced by a newcomer', played.launched.length),
    ...fenced(played),
    ...(await noFenceLeft(played)),
  ],
  // With `--tuned`, the peers drop the victim at about the end of the tolerance. That removal must not count as an
  // eviction by Quorate.
  whenTuned: { removesItself: true },
};

/** Covers the two minutes until Auto Scaling notices the termination, and the boot of the replacement. */
const NOTICED_CAP_MS = 240_000;
/**
 * The recovery goal: two minutes until Auto Scaling notices the termination, 15 s until it launches a replacement, and
 * 15 s for the remaining steps.
 */
const NOTICED_GOAL_MS = 150_000;

const ghost: Scenario = {
  name: 'ghost',
  title: 'An instance is terminated, but stays in the member list',
  story:
    'An operator terminates an instance and skips the OS shutdown, so no connection closes. Auto Scaling launches a replacement after ' +
    'two minutes. The cluster still lists the terminated member, and requests that need its data hang until the heartbeat timeout.',
  evidence: 'notice',
  goalMs: FENCE_GOAL_MS,
  wholeGoalMs: NOTICED_GOAL_MS,
  cureCapMs: NOTICED_CAP_MS,
  removesItself: false,
  strikes: 'member',
  strike: async ({ region }, { victim }) => {
    const InstanceIds = [victim.instanceId];
    const terminate = new TerminateInstancesCommand({ InstanceIds, SkipOsShutdown: true });
    return await at(region.clients.ec2.send(terminate));
  },
  expect: async (played) => [
    ...named(played, 'Ghost'),
    ...(commandsSinceFault(played).length === 0 ? [] : ['an order was sent to an instance that is gone']),
    ...once('replaced by a newcomer', played.launched.length),
    ...fenced(played),
    ...(await noFenceLeft(played)),
  ],
};

/** The deregistration delay is short, because an instance in Standby must drain before it can be terminated. */
const DRAIN_S = 10;
const RETIRES_IN_MS = 14 * 24 * 3_600_000;

export const leftInGoodOrder = (played: Played): readonly string[] => [
  ...(commands(played).some(({ document }) => document.endsWith('stop-member'))
    ? []
    : ['the member was not asked to leave in good order']),
  ...noneTakenOut(played),
  ...once('replaced by a newcomer', played.launched.length),
];

const retiringInstance: Scenario = {
  name: 'retiring-instance',
  title: 'AWS schedules an instance for retirement',
  story:
    'AWS schedules one instance for retirement in two weeks. Its member is healthy. The instance enters Standby while a replacement ' +
    'launches and joins, then the member hands over its data and leaves gracefully. No request may fail, and no session may be lost.',
  evidence: 'notice',
  removesItself: false,
  strikes: 'member',
  mustNotFail: true,
  strike: async ({ region }, { victim }) => {
    const notBeforeMs = Date.now() + RETIRES_IN_MS;
    region.ec2Status.set(victim.instanceId, {
      events: [{ code: 'instance-retirement', notBeforeMs }],
    });
    return await Promise.resolve(Date.now());
  },
  drainS: DRAIN_S,
  expect: (played) => [
    ...named(played, 'Impaired: responds, but AWS says instance-retirement'),
    ...leftInGoodOrder(played),
  ],
};

/**
 * The time until Metaspace is full. Quorate trusts a memory trend after four to six minutes of growth, and the
 * replacement takes one minute.
 */
const FULL_AFTER_S = 480;
const leakingMember: Scenario = {
  name: 'leaking-member',
  title: "A member's Metaspace fills over minutes",
  story:
    'One member leaks classes, as in the incident, and its Metaspace will be full in eight minutes. Quorate predicts this from its ' +
    'metrics and replaces the member gracefully while it is still healthy. No request may fail, and no session may be lost.',
  evidence: 'notice',
  removesItself: false,
  strikes: 'member',
  mustNotFail: true,
  strike: async ({ faults }, { victim }) => await faults.leak(victim.instanceId, FULL_AFTER_S),
  drainS: DRAIN_S,
  cureCapMs: 1_000 * FULL_AFTER_S,
  latentMs: 1_000 * FULL_AFTER_S,
  offCapS: FULL_AFTER_S + 60,
  expect: (played) => [
    ...named(played, 'Impaired: responds, but runs out of Metaspace in'),
    ...leftInGoodOrder(played),
  ],
};

/**
 * The time until each member's Metaspace is full. The times differ, because real members start at different times and
 * serve different users.
 */
const ALL_FULL_AFTER_S = [FULL_AFTER_S, 620, 760];

const leakingRelease: Scenario = {
  ...leakingMember,
  name: 'leaking-release',
  title: 'A release leaks on every member',
  story:
    'Every member runs a release that leaks classes and will fill its Metaspace in eight to thirteen minutes. Quorate replaces the ' +
    'members one at a time while they are healthy, and reports the release as the cause. No request may fail, and no session may be ' +
    'lost.',
  victims: ALL_FULL_AFTER_S.length,
  strike: async ({ faults }, { victims }) =>
    await at(
      Promise.all(ALL_FULL_AFTER_S.map(async (seconds, n) => await faults.leak(victims[n]?.instanceId ?? '', seconds))),
    ),
  cureCapMs: 1_000 * Math.max(...ALL_FULL_AFTER_S),
  offCapS: Math.max(...ALL_FULL_AFTER_S),
  expect: (played) => [
    ...each(
      played.victims.map(({ instanceId }) => instanceId),
      (id) => commandsOfKind(played, 'stop').some(({ instanceId }) => instanceId === id),
      'was not asked to leave in good order',
    ),
    ...noneTakenOut(played),
    ...(played.stage.region.mails.some(({ subject }) => subject.includes('since the last release'))
      ? []
      : ['people were not told that it is the release']),
  ],
};

export const HOST: readonly Scenario[] = [hostVanishes, ghost, retiringInstance, leakingMember, leakingRelease];
