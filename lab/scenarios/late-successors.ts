/** AWS takes instances away, and their successors come late or not at all. Only an operator can help, once paged. */
import { setTimeout as sleep } from 'node:timers/promises';
import { ResumeProcessesCommand, TerminateInstanceInAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import { executeAwsCommand } from '../aws/cli-commands.ts';
import { changeUserData, GROUP } from '../aws/world/world.ts';
import { readUserData } from '../hosts/user-data.ts';
import type { Stage } from '../run/stage/stage.ts';
import { ANNOUNCED, nothingHarmed, SPOT_CAP_MS, spotTwo, until } from './departures.ts';
import { groupOf, soon } from './evidence.ts';
import { paged } from './notifications.ts';
import type { Played, Scenario } from './scenario.ts';

const mailedText = ({ region }: Stage, pattern: RegExp): string | undefined =>
  region.mails
    .map(({ subject, text }) => pattern.exec(`${subject}\n${text}`)?.[0])
    .find((found) => found !== undefined);

const neverMailed = ({ stage }: Played, pattern: RegExp): readonly string[] =>
  [mailedText(stage, pattern) ?? []].flat().map((text) => `a message says "${text}"`);

const NO_CAPACITY = /cannot launch instances: .*sufficient .* capacity/;

const spotWithoutCapacity: Scenario = {
  ...spotTwo,
  name: 'spot-without-capacity',
  title: 'Two of three instances get a Spot notice, and EC2 has no capacity',
  story:
    'Quorate hands the data over to the member that stays, which then serves every session alone. The page must say why no new ' +
    'instance comes, and must neither report a loss nor offer a failover. The capacity returns after the page.',
  cureCapMs: SPOT_CAP_MS + 120_000,
  // The loss of quorum can start a rebuild, whose suspension ends only after the new members have joined.
  isOver: (stage) => groupOf(stage).suspended.size === 0,
  strike: async (stage, cast) => {
    const restoreCapacity = stage.region.capacity.exhaust();
    soon(async () => {
      await until(() => mailedText(stage, NO_CAPACITY) !== undefined);
      restoreCapacity();
    });
    return await spotTwo.strike(stage, cast);
  },
  expect: (played) => [
    ...nothingHarmed(played),
    ...paged(played.stage, NO_CAPACITY, /one more failure can lose sessions/),
    ...neverMailed(played, /evicting|quorate failover|[Ee]xpected loss: (about|every)/),
  ],
};

/** The update's `PauseTime`, its deregistration delay, and a boot that takes longer than two of its steps. */
const STEP_MS = 40_000;
const DRAIN_S = 30;
const BOOT_MS = 85_000;
const UPDATE_CAP_MS = 330_000;
const SUSPEND = /aws autoscaling suspend-processes(?: --[\w-]+ [\w-]+)+/;

/** Terminates the instances one by one, as a stack's rolling update does. It waits while `Terminate` is suspended. */
const update = async (stage: Stage, instanceIds: readonly string[]): Promise<void> => {
  for (const InstanceId of instanceIds) {
    await until(() => !groupOf(stage).suspended.has('Terminate'));
    const request = { InstanceId, ShouldDecrementDesiredCapacity: false };
    await stage.region.clients.autoScaling.send(new TerminateInstanceInAutoScalingGroupCommand(request));
    await sleep(STEP_MS);
  }
};

/** The operator runs the page's command, and lets the update continue once the cluster has its size again. */
const followPage = async (stage: Stage, old: readonly string[]): Promise<void> => {
  const { clients } = stage.region;
  await until(() => mailedText(stage, SUSPEND) !== undefined);
  await executeAwsCommand(mailedText(stage, SUSPEND) ?? '', { ...clients });
  await until(() => stage.truth.cluster().filter((address) => !old.includes(address)).length >= 2);
  await clients.autoScaling.send(
    new ResumeProcessesCommand({ AutoScalingGroupName: GROUP, ScalingProcesses: ['Terminate'] }),
  );
};

const rollingUpdate: Scenario = {
  ...ANNOUNCED,
  name: 'rolling-update',
  title: 'A stack update terminates instances faster than new members join',
  story:
    'An update terminates an instance every 40 s, and a new member needs 85 s to start, so the third termination would take every ' +
    'session. Quorate must page before that. An operator runs the command from the page, and resumes the update later.',
  victims: 3,
  drainS: DRAIN_S,
  cureCapMs: UPDATE_CAP_MS,
  offCapS: UPDATE_CAP_MS / 1_000,
  strike: async (stage, { victim, victims }) => {
    const { clients, instances } = stage.region;
    const settings = readUserData(instances.require(victim.instanceId).userData ?? '');
    await changeUserData(clients, GROUP, { ...settings, BOOT_DELAY_MS: String(BOOT_MS) });
    const startedAtMs = Date.now();
    soon(
      async () =>
        await update(
          stage,
          victims.map(({ instanceId }) => instanceId),
        ),
    );
    soon(
      async () =>
        await followPage(
          stage,
          victims.map(({ address }) => address),
        ),
    );
    return startedAtMs;
  },
  expect: (played) => [...nothingHarmed(played), ...paged(played.stage, /in response to a user request/, SUSPEND)],
};

export const LATE_SUCCESSORS: readonly Scenario[] = [spotWithoutCapacity, rollingUpdate];
