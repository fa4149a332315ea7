/** One member keeps sending heartbeats, and fails requests for as long as it stays in the cluster. */
import { hasShortWaits } from '../../measure/tolerances.ts';
import { commandsOfKind, once, soon } from '../evidence.ts';
import { mailed } from '../notifications.ts';
import { liveDataFor } from '../real-gc.ts';
import { at, type Played, type Scenario } from '../scenario.ts';
import { printTimes, staysFor, stoppedGracefully, usersServed } from './outcomes.ts';

const CURE_CAP_MS = 360_000;

const DEGRADED_MEMBER = {
  evidence: 'either',
  removesItself: false,
  strikes: 'member',
  cureCapMs: CURE_CAP_MS,
  hasFailed: staysFor(240_000),
} as const;

const PAUSE_MS = 6_000;
const PERIOD_MS = 15_000;

/** The first pause must be left alone, and the third must not begin. */
const killedInSecondPause = ({ stage, victim, faultAtMs }: Played): readonly string[] => {
  const outMs = (stage.truth.firstGoneAtMs(victim.address) ?? Infinity) - faultAtMs;
  return outMs > PERIOD_MS && outMs < 2 * PERIOD_MS ? [] : [`${victim.instanceId} was not killed in its second pause`];
};

const pausesEnded = (played: Played): readonly string[] => {
  const { stage, victim } = played;
  printTimes(played, 'out in 75 s');
  return [
    ...(hasShortWaits(played.profile, stage.backups)
      ? killedInSecondPause(played)
      : stoppedGracefully(stage, victim.instanceId)),
    ...mailed(stage, new RegExp(victim.instanceId)),
    ...usersServed(played),
  ];
};

const repeatedPauses: Scenario = {
  ...DEGRADED_MEMBER,
  ...liveDataFor(PAUSE_MS),
  name: 'repeated-pauses',
  title: 'A member collects garbage for 6 s of every 15',
  story:
    'One JVM runs a full collection of about 6 s every 15 s, for as long as it lives. No pause reaches the tolerance, but requests ' +
    'fail in each. Quorate must drain the member, stop it, and start it again on its host. With two backups, it must kill the ' +
    'member in its second pause.',
  restarts: true,
  strike: async ({ faults }, { victim }) => await faults.collectRepeatedly(victim.instanceId, PERIOD_MS),
  expect: pausesEnded,
};

/** The pauses outlast every run, unless their process ends. */
const WAVES = { runsMs: PERIOD_MS - PAUSE_MS, periodMs: PERIOD_MS, periods: 100 };

const waves: Scenario = {
  ...DEGRADED_MEMBER,
  name: 'waves',
  title: 'A member stands still for 6 s of every 15',
  story:
    'One process is suspended for 6 s of every 15, for as long as it lives. No pause reaches the tolerance, but requests fail in ' +
    'each. The fleet has no policy.restart, so Quorate must drain the member, stop it, and replace its instance.',
  evidence: 'silence',
  replaces: true,
  strike: async ({ faults }, { victim }) => {
    soon(async () => await faults.starve(victim.instanceId, WAVES));
    return await Promise.resolve(Date.now());
  },
  expect: pausesEnded,
};

const replacedWithoutRestart = (played: Played, target: string): readonly string[] => {
  printTimes(played, target);
  return [
    ...(commandsOfKind(played, 'start').length === 0 ? [] : ['a member was restarted, although its network fails']),
    ...once('replaced by a newcomer', played.launched.length),
    ...usersServed(played),
  ];
};

const packetLoss: Scenario = {
  ...DEGRADED_MEMBER,
  name: 'packet-loss',
  title: 'A host loses 30 % of its packets',
  story:
    'One host permanently loses 30 % of its packets in each direction. Its member answers some probes, while requests that need its ' +
    'data time out on every server. A new process would have the same network, so Quorate must replace the instance.',
  losesPackets: true,
  strike: async ({ faults }, { victim }) => await at(faults.loss(victim.instanceId, 0.3)),
  expect: (played) => replacedWithoutRestart(played, 'out in 25 s'),
};

const linkCut: Scenario = {
  ...DEGRADED_MEMBER,
  name: 'link-cut',
  title: 'The link between two members is cut permanently',
  story:
    'Two members cannot reach each other. The master reaches both, so Hazelcast keeps both, and requests that cross the link time ' +
    'out. Quorate must replace the younger of the two.',
  chooseVictims: ({ truth, region }) =>
    region.instances.all().flatMap(({ id, address }) => (address === truth.cluster().at(-1) ? [id] : [])),
  strike: async ({ faults }, { victim, peers: [, older = victim] }) =>
    await at(faults.partition(victim.instanceId, older.instanceId)),
  expect: (played) => replacedWithoutRestart(played, 'out in 22 s'),
};

export const DEGRADED_MEMBERS: readonly Scenario[] = [repeatedPauses, waves, packetLoss, linkCut];
