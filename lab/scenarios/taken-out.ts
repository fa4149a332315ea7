/**
 * An operator takes a healthy member out of the group. It stays a cluster member, and its peers still wait for its
 * responses.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { DetachInstancesCommand, EnterStandbyCommand } from '@aws-sdk/client-auto-scaling';
import { GROUP } from '../aws/world/world.ts';
import { isFullyHealthy, type Stage } from '../run/stage/stage.ts';
import { said, soon } from './evidence.ts';
import { mailed } from './notifications.ts';
import { at, type Cast, type Played, type Scenario } from './scenario.ts';
import { hang } from './single-node.ts';
import { type } from './typed.ts';

const THREE = 3;
const POLL_EVERY_MS = 200;

/**
 * The parameters for taking the victim out of its group. The desired capacity is not decremented, so Auto Scaling
 * launches a replacement.
 */
const takenOut = ({ victim }: Cast) => ({
  AutoScalingGroupName: GROUP,
  InstanceIds: [victim.instanceId],
  ShouldDecrementDesiredCapacity: false,
});

/**
 * How long the run is observed. The instance drains and is replaced within this time, so a controller that wrongly
 * considers the member gone has time to report that.
 */
const WATCHED_MS = 75_000;

const stillMember = (played: Played): readonly string[] => {
  const { stage, victim, launched } = played;
  const cluster = stage.truth.cluster();
  return [
    ...said(played, new RegExp(`${victim.instanceId} is a member outside the group`)),
    ...(cluster.includes(victim.address) ? [] : ['the detached member is no member any more']),
    ...(launched.length === 1 ? [] : [`${launched.length} instances were launched, not one`]),
  ];
};

const detachedMember: Scenario = {
  name: 'detached-member',
  title: 'An operator detaches an instance whose member is healthy',
  story:
    'An operator detaches an instance from its group to inspect it. The instance is still running, and its member is healthy and holds ' +
    'data. Quorate must report it and take no action on it or its peers.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'none',
  mustSpare: true,
  serves: true,
  drainS: 10,
  watchMs: WATCHED_MS,
  strike: async ({ region }, cast) =>
    await at(region.clients.autoScaling.send(new DetachInstancesCommand(takenOut(cast)))),
  expect: stillMember,
};

const REPLACED_WITHIN_MS = 90_000;
/** Time for the new member to receive its backups and count as stable. */
const STABLE_AFTER_MS = 15_000;

/** Resolves when the instance is in standby, and four members have been healthy together for a while. */
const standBy = async ({ region, ...stage }: Stage, cast: Cast): Promise<void> => {
  await region.clients.autoScaling.send(new EnterStandbyCommand(takenOut(cast)));
  const deadlineMs = Date.now() + REPLACED_WITHIN_MS + stage.extraBootMs;
  while (stage.truth.cluster().length === THREE || !isFullyHealthy({ region, ...stage }, THREE)) {
    if (Date.now() > deadlineMs) throw new Error('no other member took its place in time');
    await sleep(POLL_EVERY_MS);
  }
  await sleep(STABLE_AFTER_MS);
};

/** The command that Quorate recommends to operators. */
const recommendedCommand = ({ victim }: Cast): RegExp =>
  new RegExp(`^You: .*\\n.*quorate evict .*${victim.instanceId}`, 'm');

const hangsInStandby: Scenario = {
  ...hang,
  name: 'hangs-in-standby',
  title: 'A member hangs while its instance is in Standby',
  story:
    'An operator has left an instance in Standby. Its member hangs, and all peers wait for it. Quorate does not act automatically on an ' +
    'instance in Standby, so it sends a notification with the command to run. An operator runs it, and the member is evicted.',
  drainS: 10,
  strike: async (stage, cast) => {
    await standBy(stage, cast);
    soon(async () => {
      const order = recommendedCommand(cast);
      while (!stage.region.mails.some(({ text }) => order.test(text))) {
        await sleep(POLL_EVERY_MS);
      }
      await type('evict', cast.victim.instanceId, '--reason', 'it hangs', '--yes', '--no-wait');
    });
    return await hang.strike(stage, cast);
  },
  expect: (played) => [
    ...said(played, /the cluster waits for it/),
    ...mailed(played.stage, /the cluster waits for it/, recommendedCommand(played)),
  ],
};

export const TAKEN_OUT: readonly Scenario[] = [detachedMember, hangsInStandby];
