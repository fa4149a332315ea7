/**
 * Network partitions between members or probers. Reports that a member is unreachable must not cause the eviction of a
 * healthy member.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { NAMESPACES, type Zone } from '../run/interfaces.ts';
import type { Stage } from '../run/stage/stage.ts';
import { said, soon } from './evidence.ts';
import { evictedByOperator, heldBesideSuccessors } from './quarantined.ts';
import { at, type Cast, type FleetMember, type Played, type Scenario } from './scenario.ts';
import { hang } from './single-node.ts';

const PROBERS = { a: NAMESPACES.prober('a'), b: NAMESPACES.prober('b') } as const;

const zoneOf = ({ region }: Stage, { instanceId }: FleetMember): Zone => region.instances.require(instanceId).zone;

/** The links from the members and probers of this zone to those of all other zones. */
const linksOutOf = (stage: Stage, { victims, peers }: Cast, zone: Zone): readonly (readonly [string, string])[] => {
  const ends = [
    ...[...victims, ...peers].map((node) => [zoneOf(stage, node), node.instanceId] as const),
    ...Object.entries(PROBERS),
  ];
  const outside = ends.filter(([each]) => each !== zone);
  return ends.filter(([each]) => each === zone).flatMap(([, one]) => outside.map(([, other]) => [one, other] as const));
};

const cutZone = async (stage: Stage, cast: Cast, zone: Zone): Promise<void> => {
  for (const link of linksOutOf(stage, cast, zone)) await stage.faults.partition(...link);
};

const mendZone = async (stage: Stage, cast: Cast, zone: Zone): Promise<void> => {
  for (const link of linksOutOf(stage, cast, zone)) await stage.faults.heal(...link);
};

/**
 * How long a link stays cut. TCP retransmits after 25 s and again after 51 s, so connections resume almost immediately
 * on a link that is restored just before 51 s.
 */
const CUT_MS = 48_000;

const onlyOneZoneSeen: Scenario = {
  name: 'one-zone-seen',
  title: "One prober is down, and the other prober's zone is isolated",
  story:
    "One prober's zone is isolated, and Lambda cannot run the other prober. Quorate sees one member, which reaches no peer, and every " +
    'server fails its health check because requests wait for data across the partition. The other two members are healthy, so replacing ' +
    'them would destroy the quorum. Quorate must report the zone and take no action.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'none',
  mustSpare: true,
  serves: true,
  strike: async (stage, cast) => {
    stage.region.faults.add({ kind: 'error', action: 'Invoke', about: /probe-a"/ });
    return await at(cutZone(stage, cast, 'b'));
  },
  passes: {
    afterMs: CUT_MS,
    end: async (stage, cast) => {
      stage.region.faults.clear();
      await mendZone(stage, cast, 'b');
    },
  },
  expect: (played) => said(played, /only one prober reaches the healthy members, all in .*b, which may be cut/),
};

const PAUSE_MS = 14_000;
/**
 * How long the zone is isolated before the member pauses. Including the pause, the isolation lasts 30 s. The members'
 * connections then stay stalled for another 20 s, although the zone is reachable again.
 */
const CUT_FIRST_MS = 16_000;

/** A zone that has a prober and does not contain the victim. */
const zoneBeside = (stage: Stage, { victim }: Cast): Zone => (zoneOf(stage, victim) === 'b' ? 'a' : 'b');

const pauseBesideCutZone: Scenario = {
  ...hang,
  name: 'pause-beside-cut-zone',
  title: 'A zone is isolated, and a member elsewhere pauses for 14 seconds',
  story:
    'A zone with a member and a prober is isolated. Then a member in another zone pauses for 14 s, longer than the tolerance. Evicting ' +
    'it would leave one healthy member and one isolated member, which breaks quorum. Quorate must take no action, and all three members ' +
    'must remain.',
  mustSpare: true,
  disturb: async (stage, cast) => {
    await cutZone(stage, cast, zoneBeside(stage, cast));
    await sleep(CUT_FIRST_MS);
  },
  passes: {
    afterMs: PAUSE_MS,
    end: async (stage, cast) => {
      await stage.faults.resume(cast.victim.instanceId);
      await mendZone(stage, cast, zoneBeside(stage, cast));
    },
  },
  expect: (played) => said(played, /eviction would break quorum: it would leave 0 of 3 healthy, 2 required/),
};

/** Cuts all links at once, and restores them all after the same time. */
const cutForAWhile = async ({ faults }: Stage, links: readonly (readonly [string, string])[]): Promise<void> => {
  for (const link of links) await faults.partition(...link);
  soon(async () => {
    await sleep(CUT_MS);
    for (const link of links) await faults.heal(...link);
  });
};

const FIVE = 5;
/**
 * How long one member is unreachable before the victim hangs. This exceeds the tolerance for an unresponsive member.
 */
const UNREACHED_FIRST_MS = 14_000;

/**
 * Returns the youngest member, which no prober can reach, and the peer whose link to it is cut. That peer is one of the
 * two that Quorate asks about the member.
 */
const unreachedOf = ({ peers }: Cast): readonly [FleetMember, FleetMember] => {
  const [witness, unreached] = [peers[0], peers.at(-1)];
  if (witness === undefined || unreached === undefined) throw new Error('the fleet is too small');
  return [unreached, witness];
};

/**
 * Checks that only the victim was diagnosed as a zombie, and that the member that no prober reaches was reported as
 * reachable by its peers in the same tick.
 */
const otherPeersAsked = (played: Played): readonly string[] => {
  const [{ instanceId }] = unreachedOf(played);
  const hangs = `(?=.*${played.victim.instanceId} \\S+ is Zombie: does not answer)`;
  const isReached = `(?=.*${instanceId} \\S+ is Unreachable: .*its peers reach it)`;
  return said(played, new RegExp(`^${hangs}${isReached}`));
};

const witnessHangs: Scenario = {
  ...hang,
  name: 'witness-hangs',
  title: 'The only peer that can confirm an unreachable member hangs',
  story:
    'No prober reaches one of five members, and its link to one peer is down. Only one other peer confirms that it is healthy, and that ' +
    'peer now hangs. Two failed peer checks are not proof, so Quorate must ask other peers and evict only the hung member.',
  size: FIVE,
  disturb: async (stage, cast) => {
    const [unreached, witness] = unreachedOf(cast);
    const ends = [...Object.values(PROBERS), witness.instanceId];
    await cutForAWhile(
      stage,
      ends.map((end) => [end, unreached.instanceId]),
    );
    await sleep(UNREACHED_FIRST_MS);
  },
  expect: otherPeersAsked,
};

const HEARTBEAT_S = 30;
/**
 * The time from the link cut until the third member hangs. Members send heartbeats every second, so the two partitioned
 * members drop each other 29 to 31 s after the cut, and the hang must begin before that.
 */
const HANGS_AFTER_MS = 27_000;

const splitHeldOpen: Scenario = {
  ...hang,
  name: 'split-held-open',
  title: 'Two of three members are partitioned, and the third hangs',
  story:
    'The link between two of three members is down until they drop each other, and the third member hangs just before that. Both wait ' +
    'for the hung member and cannot merge until it is gone. There is no quorum, but both are healthy and wait for the same member. ' +
    'Quorate must take it out of the cluster, so that the two merge. It may hold a last copy, so it stays in quarantine until an ' +
    'operator evicts it.',
  heartbeatS: HEARTBEAT_S,
  // The deregistration delay is short, because an instance in Standby must drain before it can be terminated.
  drainS: 10,
  // Otherwise Quorate evicts one end of the cut link before the two have dropped each other.
  fleetFields: { policy: { failureBudget: 'off' } },
  // The merge delays make members search for a split cluster every 10 s, instead of after the default 2 to 5 min.
  javaOptions: ['heartbeat.interval.seconds=1', 'merge.first.run.delay.seconds=10', 'merge.next.run.delay.seconds=10']
    .map((each) => `-Dhazelcast.${each}`)
    .join(' '),
  logsOut: true,
  bringsBack: true,
  disturb: async (stage, { peers: [one, other] }) => {
    if (one === undefined || other === undefined) throw new Error('the fleet is too small');
    await cutForAWhile(stage, [[one.instanceId, other.instanceId]]);
    await sleep(HANGS_AFTER_MS);
  },
  expect: (played) => said(played, /^(Unknown|Split): .*evict: /),
};

export const CUT_OFF: readonly Scenario[] = [
  onlyOneZoneSeen,
  pauseBesideCutZone,
  witnessHangs,
  evictedByOperator(heldBesideSuccessors, splitHeldOpen),
];
