/** No member may be touched: the symptom is transient, has another cause, or is not a fault at all. */
import { SetDesiredCapacityCommand } from '@aws-sdk/client-auto-scaling';
import { GROUP } from '../aws/world/world.ts';
import { NAMESPACES } from '../run/interfaces.ts';
import { named, said } from './evidence.ts';
import { realGc } from './real-gc.ts';
import { at, type Played, type Scenario } from './scenario.ts';
import { hang, stutter } from './single-node.ts';

/**
 * The pause is longer than the tolerance for an error response, and shorter than the tolerance for an unresponsive
 * member.
 */
const PAUSE_MS = 6_000;

/** Checks that Quorate reported the symptom as within tolerance, and that nothing else took action. */
const toleratedOnly = (played: Played): readonly string[] => [
  ...said(played, /does not answer for .* of its tolerance left/),
  ...(played.launched.length === 0 ? [] : ['an instance was launched']),
];

export const shortPause: Scenario = {
  ...hang,
  name: 'short-pause',
  title: 'A member pauses for six seconds',
  story:
    'A member pauses for six seconds, as in a long garbage collection, and then recovers. Users notice the delay, but an eviction would ' +
    'turn it into an outage. Quorate may only deregister it meanwhile.',
  mustSpare: true,
  mayDrain: true,
  passes: {
    afterMs: PAUSE_MS,
    end: async ({ faults }, { victim }) => await faults.resume(victim.instanceId),
  },
  expect: toleratedOnly,
};

/**
 * The pauses add up to 15 s. That is more than the tolerance for one continuous pause, but the time between them
 * refills enough of the member's budget.
 */
const PAUSES = { stoppedMs: 2_500, runsMs: 4_500, times: 6 };

const shortPauses: Scenario = {
  ...hang,
  name: 'short-pauses',
  title: 'A member pauses six times for 2.5 seconds',
  story:
    'A member pauses for 2.5 s every 7 s, as when its heap is too small. Users notice, and an operator should check the heap. The ' +
    'pauses end before the member counts as degraded. Quorate may only deregister it meanwhile.',
  mustSpare: true,
  mayDrain: true,
  strike: stutter(PAUSES),
  passes: {
    afterMs: PAUSES.times * (PAUSES.stoppedMs + PAUSES.runsMs),
    end: async () => await Promise.resolve(),
  },
  expect: toleratedOnly,
};

/** TCP retransmits after 13 s, so the connection resumes before one end counts as degraded. `link-cut` lasts longer. */
const LINK_CUT_MS = 12_000;

const severedLink: Scenario = {
  name: 'severed-link',
  title: 'The link between two healthy members is down',
  story:
    'Two members cannot reach each other for 12 s, while all others reach both. Requests that cross the link hang. Both members are ' +
    'healthy, and evicting one would reduce capacity. Quorate must report the link and take no action.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'member',
  mustSpare: true,
  serves: true,
  strike: async ({ faults }, { victim, peers }) => {
    const [, other = victim] = peers;
    return await at(faults.partition(victim.instanceId, other.instanceId));
  },
  passes: {
    afterMs: LINK_CUT_MS,
    end: async ({ faults }, { victim, peers }) => {
      const [, other = victim] = peers;
      await faults.heal(victim.instanceId, other.instanceId);
    },
  },
  expect: (played) => {
    const [, other = played.victim] = played.peers;
    return named(played, `Severed: .*its link to ${other.instanceId}`);
  },
};

/** The probers are blocked for four times the tolerance for an unresponsive member. */
const BLOCKED_MS = 40_000;
const PROBERS = [NAMESPACES.prober('a'), NAMESPACES.prober('b')];

const probersBlocked: Scenario = {
  name: 'probers-blocked-from-one-node',
  title: 'No prober can reach a healthy node',
  story:
    'A route or firewall rule blocks both probers from one node for 40 s. The host looks down to them, but its peers and the load ' +
    "balancer reach it, and no request fails. The fault is in the probers' network, so Quorate must take no action.",
  evidence: 'silence',
  removesItself: false,
  strikes: 'member',
  mustSpare: true,
  serves: true,
  mustNotFail: true,
  strike: async ({ faults }, { victim }) =>
    await at(Promise.all(PROBERS.map((prober) => faults.partition(prober, victim.instanceId)))),
  passes: {
    afterMs: BLOCKED_MS,
    end: async ({ faults }, { victim }) => {
      for (const prober of PROBERS) await faults.heal(prober, victim.instanceId);
    },
  },
  expect: (played) => named(played, 'Unreachable: .*only the network path from the probers is cut'),
};

const SCALED_SIZE = 6;
/** Time for the new members to receive their backups and count as stable. */
const SETTLED_AFTER_MS = 30_000;

const scaleOut: Scenario = {
  name: 'scale-3-to-6',
  title: 'The fleet scales out from three to six',
  story:
    'An operator doubles the fleet. Half of the instances do not respond while they start, and partitions then migrate to the new ' +
    'members. This is normal, so Quorate must take no action.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'none',
  sizeAfter: SCALED_SIZE,
  watchMs: SETTLED_AFTER_MS,
  mustSpare: true,
  serves: true,
  strike: async ({ region }) =>
    await at(
      region.clients.autoScaling.send(
        new SetDesiredCapacityCommand({
          AutoScalingGroupName: GROUP,
          DesiredCapacity: SCALED_SIZE,
        }),
      ),
    ),
};

export const SPARE: readonly Scenario[] = [shortPause, realGc, shortPauses, severedLink, probersBlocked, scaleOut];
