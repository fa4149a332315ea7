/** Several members fail, either at the same time or while the first one's instance is still draining. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isFullyHealthy, type Stage } from '../run/stage/stage.ts';
import { commandsOfKind } from './evidence.ts';
import { vanish } from './host.ts';
import { command } from './people.ts';
import { evictedByOperator, heldBesideSuccessors, withoutSuccessors } from './quarantined.ts';
import { all, notFailedOver } from './quorum.ts';
import {
  at,
  type Cast,
  FENCE_GOAL_MS,
  KILL_GOAL_MS,
  LAST_COPY_EXTRA_MS,
  ONE_MORE_GOAL_MS,
  type Played,
  type Scenario,
  WITHOUT_LAST_COPY_WAIT,
} from './scenario.ts';
import { hang } from './single-node.ts';
import { lossMeasured } from './stated-loss.ts';

const FIVE = 5;
const THREE = 3;

/** Checks that each victim's host, and no other, got a kill command. */
const killedBoth = (played: Played): readonly string[] => {
  const asked = commandsOfKind(played, 'kill').map(({ instanceId }) => instanceId);
  const wanted = played.victims.map(({ instanceId }) => instanceId);
  return [...new Set(asked)].toSorted().join() === wanted.toSorted().join()
    ? []
    : [`kills were ordered on ${asked.join(', ') || 'no host'}, not on ${wanted.join(', ')}`];
};

const twoOfFive: Scenario = {
  ...hang,
  name: 'two-of-five',
  title: 'Two of five members hang at the same time',
  story:
    'Two of five members hang at the same time with their connections open. The other three have quorum, but every request that needs a ' +
    'hung member waits. They hold both copies of some entries, so Quorate first waits 60 s for them. It must then quarantine both together, and ' +
    'state the loss. Once their successors serve, an operator evicts them.',
  goalMs: LAST_COPY_EXTRA_MS + KILL_GOAL_MS + ONE_MORE_GOAL_MS,
  cureCapMs: 260_000,
  // The deregistration delay is short, because an instance in Standby must drain before it can be terminated.
  drainS: 10,
  size: FIVE,
  victims: 2,
  countsCopies: true,
  strike: async ({ faults }, { victims }) => await at(all(victims, (id) => faults.hang(id))),
  expect: async (played) => [...killedBoth(played), ...(await lossMeasured(played.stage))],
};

const twoHostsVanish: Scenario = {
  ...twoOfFive,
  name: 'two-hosts-vanish',
  title: 'Two of five hosts drop off the network at the same time',
  story:
    'All packets to and from two of five hosts are dropped permanently. No command can run on them, so the other three must fence both. ' +
    'Requests fail until they have. The fleet does not wait for a last copy. They may hold one, so they get successors only ' +
    'when an operator has evicted them.',
  fleetFields: WITHOUT_LAST_COPY_WAIT,
  isVariant: true,
  goalMs: FENCE_GOAL_MS + ONE_MORE_GOAL_MS,
  strike: async (stage, cast) =>
    await at(Promise.all(cast.victims.map((victim) => vanish(stage, { ...cast, victim })))),
  expect: ({ launched }) => (launched.length === 2 ? [] : [`${launched.length} instances were launched, not 2`]),
};

/** Covers the boot of the replacement, and the time until its member has taken the evicted member's place. */
const REPLACED_WITHIN_MS = 120_000;
/** The new member counts as stable after 10 s. */
const STABLE_AFTER_MS = 15_000;
const POLL_EVERY_MS = 200;

/**
 * Hangs the second member once the first is evicted and its replacement is healthy, but before the first instance has
 * terminated.
 */
const hangAfter = async (
  stage: Stage,
  { victims: [first, second] }: Cast,
  takeOut: (stage: Stage, instanceId: string) => Promise<unknown>,
): Promise<Readonly<Record<string, number>>> => {
  if (first === undefined || second === undefined) throw new Error('two victims are needed');
  const firstAtMs = await at(takeOut(stage, first.instanceId));
  const deadlineMs = firstAtMs + REPLACED_WITHIN_MS + stage.extraBootMs;
  while (stage.truth.goneAtMs(first.address) === null || !isFullyHealthy(stage, THREE)) {
    if (Date.now() > deadlineMs) throw new Error('the first member was not replaced in time');
    await sleep(POLL_EVERY_MS);
  }
  await sleep(STABLE_AFTER_MS);
  const instance = stage.region.instances.find(first.instanceId);
  if (instance?.state !== 'running') throw new Error('the first instance has ended already');
  const secondAtMs = await at(stage.faults.hang(second.instanceId));
  return { [first.instanceId]: firstAtMs, [second.instanceId]: secondAtMs };
};

const secondHangs: Scenario = {
  ...hang,
  name: 'second-hangs',
  title: 'Another member hangs while the first one drains',
  story:
    'A member hangs, and is evicted and replaced. Its instance is still draining (300 s by default, and Auto Scaling waits for that) ' +
    'when a second member hangs. The second member also blocks the others, so its eviction must not wait.',
  goalMs: KILL_GOAL_MS,
  victims: 2,
  strike: async (stage, cast) => await hangAfter(stage, cast, async ({ faults }, id) => await faults.hang(id)),
  expect: killedBoth,
};

/**
 * The deregistration delay. The first instance must still be draining when the second member is evicted, but the
 * default of five minutes would prolong the run.
 */
const LONG_DRAIN_S = 90;

const hangsWhileReplacing: Scenario = {
  ...secondHangs,
  name: 'hangs-while-replacing',
  title: 'A member hangs during the graceful replacement of another',
  story:
    'An operator replaces a member. The replacement is healthy, and the old member has left but its instance is still draining. Then ' +
    'another member hangs. The cluster expects three members, not four, so Quorate evicts the hung member and does not fail over.',
  isVariant: true,
  standby: {},
  drainS: LONG_DRAIN_S,
  strike: async (stage, cast) =>
    await hangAfter(
      stage,
      cast,
      async (_, instanceId) => await command(stage, { kind: 'replace', instanceId, reason: 'the scenario says so' }),
    ),
  expect: notFailedOver,
};

export const TOGETHER: readonly Scenario[] = [
  evictedByOperator(heldBesideSuccessors, twoOfFive),
  evictedByOperator(withoutSuccessors, twoHostsVanish),
  secondHangs,
  hangsWhileReplacing,
];
