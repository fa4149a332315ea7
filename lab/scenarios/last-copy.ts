/** Members that hold the only copies of some entries are silent for a while. Waiting for them loses nothing. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  ResumeProcessesCommand,
  SetDesiredCapacityCommand,
  SuspendProcessesCommand,
  TerminateInstanceInAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import { changeUserData, GROUP } from '../aws/world/world.ts';
import { readUserData } from '../hosts/user-data.ts';
import { bulkOutcomes } from '../measure/bulk-sessions.ts';
import { untilShortfallSeen } from '../run/stage/backups.ts';
import { bulkCopiesOn, intactBulk } from '../run/stage/bulk-sessions.ts';
import { type Stage, untilFormed } from '../run/stage/stage.ts';
import { loseCommands } from './commands.ts';
import { commandsOfKind, kills } from './evidence.ts';
import { paged } from './notifications.ts';
import { all, untilSafe } from './quorum.ts';
import { at, type Cast, DEFAULT_SIZE, type Played, type Scenario } from './scenario.ts';
import { isSettled } from './standby.ts';

const SESSIONS = 3_000;

/** The number of loaded sessions that are intact, but of which none of these members has a copy. */
const missingOn = async (stage: Stage, instanceIds: readonly string[]): Promise<number> => {
  const copies = await bulkCopiesOn(stage, instanceIds, SESSIONS);
  const { intact, withCopy } = bulkOutcomes(SESSIONS, copies, await intactBulk(stage, SESSIONS));
  return intact - withCopy;
};

/** A run in which the peers hold everything would pass without testing anything. */
const requireLastCopies = async (stage: Stage, { peers }: Cast): Promise<void> => {
  const survivors = peers.map(({ instanceId }) => instanceId);
  const missing = await missingOn(stage, survivors);
  if (missing <= 0) throw new Error('the victims hold no last copy');
  console.log(`Only the victims hold ${missing} of the first ${SESSIONS} loaded sessions.`);
};

const noneEvicted = (played: Played): readonly string[] => [
  ...played.victims.flatMap((victim) => kills({ ...played, victim }).map(() => `${victim.instanceId} was killed`)),
  ...commandsOfKind(played, 'quarantine').map(({ instanceId }) => `${instanceId} was quarantined`),
  ...(commandsOfKind(played, 'fence').length === 0 ? [] : ['a member was fenced']),
  ...(played.launched.length === 0 ? [] : ['an instance was launched']),
];

const SILENT_LAST_COPY = {
  evidence: 'silence',
  removesItself: false,
  strikes: 'member',
  mayStay: true,
  backups: 1,
  sessions: SESSIONS,
  load: { users: 30, perSecond: 10 },
  // The run outlasts `policy.lastCopyWait`, so that a late eviction would show.
  watchMs: 70_000,
  disturb: requireLastCopies,
  isOver: isSettled,
} as const;

const running = ({ region, hypervisor }: Stage) => region.instances.all().filter(({ id }) => hypervisor.isOn(id));

const BETWEEN_STEPS_MS = 8_000;

const untilStable = async (stage: Stage, size: number): Promise<void> => {
  await untilFormed(stage, size);
  const members = stage.truth.cluster().map((address) => ({ address }));
  await untilSafe(stage, members);
  await sleep(BETWEEN_STEPS_MS);
};

const REBALANCING = { AutoScalingGroupName: GROUP, ScalingProcesses: ['AZRebalance'] };

/** Replaces each instance once, the new one first. Rebalancing would replace some twice, which creates the missing backups. */
const deploySecondBackup = async (stage: Stage): Promise<void> => {
  const { clients } = stage.region;
  // The first new instance starts in zone a, so the zones end balanced if the old one there leaves last.
  const old = running(stage).toSorted((one, other) => other.zone.localeCompare(one.zone));
  await clients.autoScaling.send(new SuspendProcessesCommand(REBALANCING));
  await changeUserData(clients, GROUP, { ...readUserData(old[0]?.userData ?? ''), BACKUP_COUNT: '2' });
  for (const { id } of old) {
    await clients.autoScaling.send(
      new SetDesiredCapacityCommand({ AutoScalingGroupName: GROUP, DesiredCapacity: DEFAULT_SIZE + 1 }),
    );
    await untilStable(stage, DEFAULT_SIZE + 1);
    await clients.autoScaling.send(
      new TerminateInstanceInAutoScalingGroupCommand({ InstanceId: id, ShouldDecrementDesiredCapacity: true }),
    );
    await untilStable(stage, DEFAULT_SIZE);
  }
  await clients.autoScaling.send(new ResumeProcessesCommand(REBALANCING));
  await untilShortfallSeen(stage);
};

/** All members but the one that lacks the most sessions. */
let fullestMembers: readonly string[] = [];

const raisedBackups: Scenario = {
  ...SILENT_LAST_COPY,
  name: 'raised-backups',
  title: 'Two of three members pause after backup-count was raised',
  story:
    'A deployment has raised backup-count from 1 to 2, but many older entries still have one backup. Two of three members then ' +
    'pause for 25 s. Quorate must not restart them, because the third does not hold everything. No entry may be lost.',
  isRecommended: true,
  drainS: 1,
  prelude: async (stage) => {
    await deploySecondBackup(stage);
    const ids = running(stage).map(({ id }) => id);
    const missing = await Promise.all(ids.map((id) => missingOn(stage, [id])));
    fullestMembers = ids.toSpliced(missing.indexOf(Math.max(...missing)), 1);
  },
  chooseVictims: () => fullestMembers,
  strike: async ({ faults }, { victims }) => await at(all(victims, (id) => faults.hang(id))),
  passes: { afterMs: 25_000, end: async ({ faults }, { victims }) => await all(victims, (id) => faults.resume(id)) },
  expect: noneEvicted,
};

let deliveries: readonly (() => void)[] = [];

const twoCutOff: Scenario = {
  ...SILENT_LAST_COPY,
  name: 'two-cut-off',
  title: 'Two of five hosts drop off the network for 20 seconds',
  story:
    'All packets to and from two of five hosts are dropped for 20 s. With one backup, they hold both copies of about a tenth of the ' +
    'entries. Quorate must page and wait, and not kill, quarantine or fence them. No entry may be lost.',
  size: 5,
  victims: 2,
  hasPager: true,
  strike: async (stage, { victims }) => {
    deliveries = victims.map(({ instanceId }) => loseCommands(stage, instanceId));
    return await at(all(victims, (id) => stage.faults.cutLink(id)));
  },
  passes: {
    afterMs: 20_000,
    end: async ({ faults }, { victims }) => {
      await all(victims, (id) => faults.restoreLink(id));
      for (const deliver of deliveries) deliver();
    },
  },
  expect: (played) => [...noneEvicted(played), ...paged(played.stage, new RegExp(played.victim.instanceId))],
};

const { disturb: _, ...WITHOUT_PEERS } = SILENT_LAST_COPY;

const allPause: Scenario = {
  ...WITHOUT_PEERS,
  name: 'all-pause',
  title: 'All three members pause for 45 seconds',
  story:
    'Every process is suspended for 45 s. The fleet has failover: act and no standby group, so a rebuild would destroy every ' +
    'session. Quorate must page and wait, and quarantine nothing. No entry may be lost.',
  victims: DEFAULT_SIZE,
  hasPager: true,
  strike: async ({ faults }, { victims }) => await at(all(victims, (id) => faults.hang(id))),
  passes: { afterMs: 45_000, end: async ({ faults }, { victims }) => await all(victims, (id) => faults.resume(id)) },
  expect: (played) => [...noneEvicted(played), ...paged(played.stage, /needs you/)],
};

export const LAST_COPY: readonly Scenario[] = [raisedBackups, twoCutOff, allPause];
