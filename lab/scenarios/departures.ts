/**
 * AWS removes healthy instances with advance notice: a Spot interruption, a scale-in or an instance refresh. The
 * members use Hazelcast's default shutdown hook, which does not migrate data, so two members that stop together lose
 * the sessions of which they hold both copies.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { StartInstanceRefreshCommand, UpdateAutoScalingGroupCommand } from '@aws-sdk/client-auto-scaling';
import { fullestFirst } from '../aws/autoscaling/group-choice.ts';
import { executeAwsCommand } from '../aws/cli-commands.ts';
import { SPOT_NOTICE_MS } from '../aws/ec2/spot.ts';
import { AWS_PACE } from '../aws/pace.ts';
import { changeUserData, GROUP } from '../aws/world/world.ts';
import { readUserData } from '../hosts/user-data.ts';
import type { JournalAction } from '../measure/measure.ts';
import { forcedLogouts } from '../measure/sessions.ts';
import { actionsOf } from '../run/stage/controller-actions.ts';
import type { Stage } from '../run/stage/stage.ts';
import { calls, commandsOfKind, groupOf, onlyActions, soon, takeOuts } from './evidence.ts';
import { notPaged, paged } from './notifications.ts';
import { at, type Played, type Scenario } from './scenario.ts';
import { leftovers } from './standby.ts';

const POLL_EVERY_MS = 200;

export const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await sleep(POLL_EVERY_MS);
};

/** The instances that Auto Scaling will terminate first. */
export const nextToLeave = (stage: Stage, count: number): readonly string[] => {
  const group = { ...groupOf(stage), members: new Map(groupOf(stage).members) };
  return Array.from({ length: count }, () => {
    const instanceId = fullestFirst(group)[0]?.instanceId ?? '';
    group.members.delete(instanceId);
    return instanceId;
  });
};

/** A handover's stops are listed in a message, which is the only one allowed. */
const noMessage = ({ stage }: Played): readonly string[] => [
  ...stage.region.mails
    .filter(({ subject }) => !subject.includes('Quorate has taken'))
    .map(({ subject }) => `a message was sent: ${subject}`),
  ...notPaged(stage),
];

/**
 * Checks that no user was logged out, no member was killed or quarantined, and nothing was left behind. Sessions that were opened after
 * the notice count too.
 * @param broken an instance whose member never started, and which Quorate may evict
 */
export const nothingHarmed = (played: Played, broken?: string): readonly string[] => {
  const loggedOut = forcedLogouts(played.census);
  return [
    ...(loggedOut === 0 ? [] : [`${loggedOut} users were logged out`]),
    ...takeOuts(played)
      .filter(({ instanceId }) => instanceId !== broken)
      .map(({ instanceId }) => `${instanceId} was killed or quarantined`),
    ...leftovers(played.stage),
  ];
};

const stopped = (played: Played, expected: number): readonly string[] => {
  const { size } = new Set(commandsOfKind(played, 'stop').map(({ instanceId }) => instanceId));
  return size === expected ? [] : [`Quorate stopped ${size} members, expected ${expected}`];
};

/**
 * The actions against a ghost, if every fence was aimed at one. A host can power off while a peer is connecting to its
 * stopped member, and the peer then keeps the member until that connection times out. The lab's own polls of the member
 * lists decide whether this has happened.
 */
const ghostActions = ({ stage, victims }: Played): readonly string[] => {
  const wasGhost = ({ target, atMs }: JournalAction): boolean =>
    victims.some(
      ({ instanceId, address }) =>
        instanceId === target &&
        (stage.region.instances.require(instanceId).terminatedAtMs ?? Infinity) < atMs &&
        (stage.truth.goneAtMs(address) ?? Infinity) > atMs,
    );
  const fences = actionsOf(stage.region.journal.find()).filter(({ kind }) => kind === 'fence');
  return fences.length > 0 && fences.every(wasGhost) ? ['fence', 'lift'] : [];
};

export const ANNOUNCED = {
  evidence: 'notice',
  removesItself: true,
  strikes: 'member',
  hasPager: true,
} as const;

/**
 * The sum of the Spot notice period, the time until Auto Scaling notices the termination, and a minute for the
 * replacement.
 */
export const SPOT_CAP_MS = SPOT_NOTICE_MS + AWS_PACE.noticeMs + 60_000;

export const spotTwo: Scenario = {
  ...ANNOUNCED,
  name: 'spot-two',
  title: 'Two of three instances get a Spot interruption notice',
  story:
    'EC2 will terminate two of the three instances in two minutes. If both stop together, a third of the sessions lose both copies. ' +
    'Quorate must stop one member first, so that the remaining member has a copy of every session. No session may be lost.',
  victims: 2,
  cureCapMs: SPOT_CAP_MS,
  latentMs: SPOT_NOTICE_MS,
  offCapS: SPOT_CAP_MS / 1_000,
  arrange: async ({ region }) => {
    for (const { id } of region.instances.all()) region.ec2Status.set(id, { spot: 'fulfilled' });
    await Promise.resolve();
  },
  strike: async ({ region }, { victims }) => {
    for (const { instanceId } of victims) soon(async () => await region.interruptSpot(instanceId));
    return await Promise.resolve(Date.now());
  },
  expect: nothingHarmed,
};

const SIZE_AFTER = 3;
/** The shortest deregistration delay that `quorate audit` accepts. */
const HANDOVER_DRAIN_S = 60;
/** How long the run continues after the instances have left, to catch a wrong notification about them. */
const AFTERWARDS_MS = 20_000;

const scaleIn = (leaving: number, drainS: number) => {
  const watchMs = AWS_PACE.resizeMs + drainS * 1_000 + AFTERWARDS_MS;
  return {
    ...ANNOUNCED,
    size: SIZE_AFTER + leaving,
    sizeAfter: SIZE_AFTER,
    chooseVictims: (stage) => nextToLeave(stage, leaving),
    mayStay: true,
    drainS,
    watchMs,
    offCapS: watchMs / 1_000,
    strike: async ({ region }) => {
      const size = { MinSize: SIZE_AFTER, DesiredCapacity: SIZE_AFTER };
      const command = new UpdateAutoScalingGroupCommand({ AutoScalingGroupName: GROUP, ...size });
      return await at(region.clients.autoScaling.send(command));
    },
    // Quorate stops all departing members but the last, which it leaves to Auto Scaling.
    expect: (played) => [
      ...nothingHarmed(played),
      ...noMessage(played),
      ...stopped(played, leaving - 1),
      ...onlyActions(played, [...(leaving > 1 ? ['deregister', 'stop'] : []), ...ghostActions(played)]),
    ],
  } satisfies Partial<Scenario>;
};

const SHORT_DRAIN_S = 10;

const scaleInOne: Scenario = {
  ...scaleIn(1, SHORT_DRAIN_S),
  name: 'scale-in-one',
  title: 'The group scales in from four instances to three',
  story:
    'Auto Scaling drains and terminates one instance. Every session has a copy on another member, so Quorate must take no action and ' +
    'send no message.',
};

const scaleInTwo: Scenario = {
  ...scaleIn(2, HANDOVER_DRAIN_S),
  name: 'scale-in-two',
  title: 'The group scales in from five instances to three',
  story:
    'Auto Scaling drains two instances for a minute, and then terminates both at once. Quorate must stop one member early, so that ' +
    'its backups are in sync again before the other stops. No session may be lost, and no message is needed.',
};

/**
 * The instance warmup of the refresh. With `--production`, a new member needs longer than this to join, so the refresh
 * would continue too early unless Quorate suspends it.
 */
const WARMUP_S = 30;

export const startRefresh = async ({ region }: Stage): Promise<number> => {
  const refresh = { AutoScalingGroupName: GROUP, Preferences: { InstanceWarmup: WARMUP_S } };
  return await at(region.clients.autoScaling.send(new StartInstanceRefreshCommand(refresh)));
};

const refreshStatus = (stage: Stage): string => groupOf(stage).refreshes[0]?.status ?? 'missing';

export const refreshEnds = (stage: Stage, status: string): boolean =>
  refreshStatus(stage) === status && groupOf(stage).suspended.size === 0;

export const refreshEnded = ({ stage }: Played, status: string): readonly string[] =>
  refreshStatus(stage) === status ? [] : [`the refresh is ${refreshStatus(stage)}, not ${status}`];

const REFRESH_CAP_MS = 240_000;

export const REFRESH = {
  ...ANNOUNCED,
  drainS: SHORT_DRAIN_S,
  cureCapMs: REFRESH_CAP_MS,
  offCapS: REFRESH_CAP_MS / 1_000,
} as const;

const healthyRefresh: Scenario = {
  ...REFRESH,
  name: 'healthy-refresh',
  title: 'An instance refresh replaces all three instances',
  story:
    'An instance refresh replaces the instances one at a time, with a warm-up of 30 s. If a new member needs longer to join, Quorate ' +
    'must suspend the refresh until it has. No session may be lost, and no message is needed.',
  victims: 3,
  strike: startRefresh,
  isOver: (stage) => refreshEnds(stage, 'Successful'),
  expect: (played) => [
    ...nothingHarmed(played),
    ...noMessage(played),
    ...refreshEnded(played, 'Successful'),
    ...onlyActions({ ...played, launched: [] }, ['suspend', 'unsuspend', ...ghostActions(played)]),
  ],
};

const CANCEL = /aws autoscaling cancel-instance-refresh(?:\s+(?:\\\s+)?--[\w-]+ [\w-]+)+/;

export const cancelCommand = ({ region }: Stage): string | undefined =>
  region.mails.map(({ text }) => CANCEL.exec(text)?.[0]).find((found) => found !== undefined);

/** A refresh that is not suspended terminates the next instance within this time after the warm-up. */
const PAST_WARMUP_MS = 10_000;

/**
 * Releases a version whose service cannot start. The paged operator then reverts the release, and runs the command that
 * the page gives.
 */
const releaseBroken: Scenario['strike'] = async (stage, { victim }) => {
  const { clients, instances } = stage.region;
  const old = instances.all();
  const working = readUserData(instances.require(victim.instanceId).userData ?? '');
  await changeUserData(clients, GROUP, { ...working, MAIN_CLASS: 'quorate.lab.Missing' });
  const startedAtMs = await startRefresh(stage);
  await until(() => instances.all().length > old.length);
  const launchedAtMs = Date.now();
  soon(async () => {
    await sleep(WARMUP_S * 1_000 + PAST_WARMUP_MS);
    await until(() => cancelCommand(stage) !== undefined);
    await changeUserData(clients, GROUP, working);
    await executeAwsCommand(cancelCommand(stage) ?? '', { ...clients });
  });
  const broken = instances.all().at(-1)?.id ?? '';
  return { [victim.instanceId]: startedAtMs, [broken]: launchedAtMs };
};

export const oldMembersKept = ({ stage, peers }: Played): readonly string[] =>
  peers
    .filter(({ address }) => !stage.truth.cluster().includes(address))
    .map(({ instanceId }) => `the old member ${instanceId} is gone`);

const failingRefresh: Scenario = {
  ...REFRESH,
  name: 'failing-refresh',
  title: 'An instance refresh brings members that cannot start',
  story:
    'The service of a new release fails at startup. EC2 reports its instances as healthy, so the refresh would replace every member ' +
    'and lose all sessions. Quorate must suspend the refresh and page. An operator reverts the release and runs the command from the ' +
    'page. Quorate must then lift its suspension, and replace the failed instance.',
  chooseVictims: (stage) => nextToLeave(stage, 1),
  // The failed instance is replaced when its startup grace period ends, so the scenario shortens that period from the
  // default of 300 s.
  fleetFields: { policy: { startupGrace: '60s' } },
  strike: releaseBroken,
  isOver: (stage) => refreshEnds(stage, 'Cancelled'),
  expect: (played) => [
    ...nothingHarmed(played, played.launched[0]),
    ...oldMembersKept(played),
    ...(calls(played, { action: 'SuspendProcesses', about: /InstanceRefresh/ }).length > 0
      ? []
      : ['the refresh was not suspended']),
    ...paged(played.stage, /aws autoscaling cancel-instance-refresh/),
    ...refreshEnded(played, 'Cancelled'),
  ],
};

export const DEPARTURES: readonly Scenario[] = [spotTwo, scaleInOne, scaleInTwo, healthyRefresh, failingRefresh];
