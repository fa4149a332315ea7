/**
 * Faults that end by themselves within seconds, and that quick failure detection can turn into a split cluster. Users
 * log in and out often, so that revived sessions show as well as lost writes.
 */
import { DEFAULT_MIX } from '../traffic/clients/clients.ts';
import { loseCommands } from './commands.ts';
import { fullCollection } from './real-gc.ts';
import { at, type Cast, type Scenario } from './scenario.ts';

const BLIP_MS = 6_000;
/** Just above both the tuned heartbeat timeout and Quorate's tolerance, which are 10 s. */
const COLLECTION_MS = 12_000;

const SHORT_FAULT = {
  // About one logout and one login a second, at 60 requests a second.
  load: { mix: { ...DEFAULT_MIX, logout: 0.02 } },
  // A split can show some seconds after the fault has ended.
  watchMs: 30_000,
  // Hazelcast first tries to merge 300 s after a member has started, and then every 120 s.
  offCapS: 450,
} as const;

let deliverCommands = (): void => {};

const networkBlip: Scenario = {
  ...SHORT_FAULT,
  name: 'network-blip',
  title: 'A host drops off the network for six seconds',
  story:
    'All packets to and from one host are dropped for six seconds, including those of SSM. Until the network returns, nobody can ' +
    'tell this from a host that has vanished. No session and no write may be lost.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'member',
  mayStay: true,
  whenTuned: { removesItself: true },
  strike: async (stage, { victim }) => {
    deliverCommands = loseCommands(stage, victim.instanceId);
    return await at(stage.faults.cutLink(victim.instanceId));
  },
  passes: {
    afterMs: BLIP_MS,
    end: async ({ faults }, { victim }) => {
      await faults.restoreLink(victim.instanceId);
      deliverCommands();
    },
  },
};

const linksOf = ({ victim, peers }: Cast): readonly (readonly [string, string])[] =>
  [victim, ...peers].flatMap((one, index, members) =>
    members.slice(index + 1).map((other) => [one.instanceId, other.instanceId] as const),
  );

const allLinksBlip: Scenario = {
  ...SHORT_FAULT,
  name: 'all-links-blip',
  title: 'All links between members are down for six seconds',
  story:
    'No member reaches another for six seconds, while users and probers reach them all. No member is at fault, so none may be ' +
    'evicted. No session and no write may be lost.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'none',
  mustSpare: true,
  serves: true,
  strike: async ({ faults }, cast) =>
    await at(Promise.all(linksOf(cast).map(([one, other]) => faults.partition(one, other)))),
  passes: {
    afterMs: BLIP_MS,
    end: async ({ faults }, cast) => {
      await Promise.all(linksOf(cast).map(([one, other]) => faults.heal(one, other)));
    },
  },
};

const mediumGc: Scenario = {
  ...fullCollection(COLLECTION_MS),
  ...SHORT_FAULT,
  name: 'medium-gc',
  title: 'A member runs a full garbage collection of twelve seconds',
  story:
    'A collection stops one JVM for about twelve seconds. It wakes up just after a short heartbeat timeout has dropped it, and at ' +
    'about the time at which Quorate kills it. No session and no write may be lost.',
  mayStay: true,
  whenTuned: { removesItself: true },
};

export const BLIPS: readonly Scenario[] = [networkBlip, allLinksBlip, mediumGc];
