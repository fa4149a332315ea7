/** A large cluster loses a third of its members at once. Nine members are as many as two cores run well. */
import type { Stage } from '../run/stage/stage.ts';
import { commandsOfKind, fencesOn, noFenceLeft } from './evidence.ts';
import { vanish } from './host.ts';
import { evictedByOperator, type Inspection, withoutSuccessors } from './quarantined.ts';
import {
  at,
  type Cast,
  FENCE_GOAL_MS,
  ONE_MORE_GOAL_MS,
  type Played,
  type Scenario,
  WITHOUT_LAST_COPY_WAIT,
} from './scenario.ts';
import { hang } from './single-node.ts';

const SIZE = 9;
/** Covers the page, the wait for hosts that cannot answer, and three replacements that boot together on a busy machine. */
const RECOVERY_CAP_MS = 360_000;

const instancesOf = ({ region }: Stage): readonly string[] =>
  [...region.scaling.groups.values()].flatMap(({ members }) => [...members.keys()]);

/** The zone without a prober. */
const zoneC = (stage: Stage): readonly string[] =>
  instancesOf(stage).filter((id) => stage.region.instances.require(id).zone === 'c');

const goneAtMs = ({ region }: Stage, { instanceId }: Cast['victim']): number =>
  region.instances.require(instanceId).terminatedAtMs ?? Infinity;

/** A victim's host can return until its instance is terminated, so its fence must last that long. */
const fencedByAll: Inspection = async (stage, { victims, peers }) => {
  const survivors = peers.filter(({ instanceId }) => victims.every((each) => each.instanceId !== instanceId));
  const rules = await Promise.all(survivors.map(fencesOn));
  return survivors.flatMap(({ instanceId }, index) =>
    victims
      .filter((victim) => goneAtMs(stage, victim) === Infinity)
      .filter(({ address }) => !rules[index]?.some((rule) => rule.split(' ').includes(address)))
      .map((victim) => `${instanceId} does not fence ${victim.instanceId}`),
  );
};

const keptFencedOut = async (played: Played): Promise<readonly string[]> => {
  const { stage, victims, launched } = played;
  const firstGoneAtMs = Math.min(...victims.map((victim) => goneAtMs(stage, victim)));
  const isLiftedEarly = commandsOfKind(played, 'lift').some(({ requestedAtMs }) => requestedAtMs < firstGoneAtMs);
  return [
    ...(isLiftedEarly ? ['a fence was lifted while its host could return'] : []),
    ...(await fencedByAll(stage, played)),
    ...(launched.length === victims.length
      ? []
      : [`${launched.length} instances were launched, not ${victims.length}`]),
    ...(await noFenceLeft(played)),
  ];
};

const largeZone: Scenario = {
  ...hang,
  name: 'large-zone',
  title: 'A zone with three of nine members drops off the network',
  story:
    'All packets to and from the hosts of one zone are dropped permanently. Requests fail until the last of its three members has ' +
    'left the cluster, so they must be fenced together. The fences must stay for as long as the hosts may return. They may hold a ' +
    'last copy, so they get successors only when an operator has evicted them.',
  fleetFields: WITHOUT_LAST_COPY_WAIT,
  isVariant: true,
  goalMs: FENCE_GOAL_MS + 2 * ONE_MORE_GOAL_MS,
  size: SIZE,
  countsCopies: true,
  cureCapMs: RECOVERY_CAP_MS,
  chooseVictims: zoneC,
  strike: async (stage, cast) =>
    await at(Promise.all(cast.victims.map((victim) => vanish(stage, { ...cast, victim })))),
  expect: keptFencedOut,
};

const { chooseVictims: _, ...anyThree } = largeZone;

const largeZoneWithMaster: Scenario = {
  ...anyThree,
  name: 'large-zone-with-master',
  title: 'The three oldest of nine members drop off the network',
  story:
    'The master vanishes together with the two members that would succeed it. The next master waits for every member that it lists, so ' +
    'all six survivors must fence all three.',
  strikes: 'master',
  victims: 3,
};

const onlyFenced: Inspection = async (stage, cast) => [
  ...(await fencedByAll(stage, cast)),
  ...(await withoutSuccessors(stage, cast)),
];

export const LARGE: readonly Scenario[] = [largeZone, largeZoneWithMaster].map((each) =>
  evictedByOperator(onlyFenced, each),
);
