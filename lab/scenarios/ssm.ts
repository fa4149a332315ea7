/** A member hangs, and SSM fails too: the victim's or a peer's host executes commands late or not at all. */
import { setTimeout as sleep } from 'node:timers/promises';
import { failFences, holdTakeOuts } from './commands.ts';
import {
  commandsOfKind,
  commandsSinceFault,
  fenced,
  kills,
  noFenceLeft,
  once,
  quarantines,
  soon,
  TAKE_OUT,
  takeOuts,
} from './evidence.ts';
import { FENCE_GOAL_MS, type Played, type Scenario } from './scenario.ts';
import { hang } from './single-node.ts';

const fencedAndReplaced = async (played: Played): Promise<readonly string[]> => [
  ...once('replaced by a newcomer', played.launched.length),
  ...fenced(played),
  ...(await noFenceLeft(played)),
];

/** The commands that the victim's host has carried out against its member. */
const carriedOut = (played: Played): number => kills(played).length + quarantines(played).length;

const noAgent: Scenario = {
  ...hang,
  name: 'no-agent',
  title: 'A member hangs on a host without an SSM agent',
  story:
    'A member hangs on a host that has no SSM agent. SSM rejects the kill command, and Quorate reports that. The peers fence the ' +
    'member, which removes it from the cluster, and the instance is replaced. A hung server cannot shut down, so it is eventually ' +
    'powered off.',
  goalMs: FENCE_GOAL_MS,
  disturb: async ({ hypervisor }, { victim }) => {
    hypervisor.removeAgent(victim.instanceId);
    await Promise.resolve();
  },
  expect: async (played) => [
    ...(commandsSinceFault(played).length === 0 ? [] : ['a command was delivered to a host without an agent']),
    ...(await fencedAndReplaced(played)),
  ],
};

const noSsm: Scenario = {
  ...hang,
  name: 'no-ssm',
  title: 'A member hangs on a host whose SSM agent is disconnected',
  story:
    'A member hangs on a host whose SSM agent has lost its connection. SSM accepts the kill command and never delivers it, but reports ' +
    'the lost connection, so Quorate does not wait. The peers fence the member at once, and the instance is replaced.',
  goalMs: FENCE_GOAL_MS,
  disturb: async ({ region }, { victim }) => {
    region.ssm.hold(victim.instanceId);
    await Promise.resolve();
  },
  expect: async (played) => [
    ...(carriedOut(played) === 0 ? [] : ['a host without an agent killed or quarantined its member']),
    ...(await fencedAndReplaced(played)),
  ],
};

/**
 * The member recovers `RECOVERS_BEFORE_MS` before the command to its host expires. The command reaches the host
 * `DELIVERED_AFTER_MS` after it has expired.
 */
const RECOVERS_BEFORE_MS = 2_000;
const DELIVERED_AFTER_MS = 500;

const lateDelivery: Scenario = {
  ...hang,
  name: 'late-delivery',
  title: 'The command to the host arrives after the member has recovered',
  story:
    'A member hangs, and the command to quarantine or kill it is delayed in SSM. The member recovers just before the command expires, and the host must ' +
    'reject the late command. Quorate has no proof that the member is gone, and an eviction is not rolled back after the final check. ' +
    'It replaces the instance, which shuts down gracefully.',
  // The deregistration delay is short, because the recovered member stays in the cluster until its instance has
  // drained.
  drainS: 10,
  replaces: true,
  disturb: async (stage, { victim }) => {
    const release = holdTakeOuts(stage, victim.instanceId);
    soon(async () => {
      const notAfterMs = await orderExpiry(stage);
      await sleep(notAfterMs - RECOVERS_BEFORE_MS - Date.now());
      await stage.faults.resume(victim.instanceId);
      await sleep(notAfterMs + DELIVERED_AFTER_MS - Date.now());
      release();
    });
    await Promise.resolve();
  },
  expect: (played) => [
    ...refusedAsLate(played),
    ...(carriedOut(played) === 0 ? [] : ['a member that worked again was killed or quarantined']),
    ...once('replaced by a newcomer', played.launched.length),
  ],
};

const lateSsm: Scenario = {
  ...hang,
  name: 'late-ssm',
  title: 'The command to the host arrives after it has expired',
  story:
    'A member hangs, and SSM delays the command to quarantine or kill it beyond its expiry. Quorate does not wait: it has the peers fence the member, and ' +
    'replaces the instance. The host must reject the command when it arrives.',
  // With `policy.restart`, the kill is repeated and the member restarted, as in `fenced-master-restarts`.
  replaces: true,
  disturb: async (stage, { victim }) => {
    const release = holdTakeOuts(stage, victim.instanceId);
    soon(async () => {
      await sleep((await orderExpiry(stage)) + DELIVERED_AFTER_MS - Date.now());
      release();
    });
    await Promise.resolve();
  },
  expect: async (played) => [
    ...refusedAsLate(played),
    ...(carriedOut(played) === killsAfterRefusal(played) ? [] : ['an order was carried out after its time']),
    ...(await fencedAndReplaced(played)),
  ],
};

/** A quarantine that its host has refused is followed by a kill, which has a deadline of its own. */
const killsAfterRefusal = (played: Played): number => {
  const [first] = takeOuts(played);
  const refusedAtMs = first?.document.endsWith('quarantine-member') ? (first.endedAtMs ?? Infinity) : Infinity;
  return kills(played).filter(({ requestedAtMs }) => requestedAtMs > refusedAtMs).length;
};

const refusedAsLate = (played: Played): readonly string[] => {
  const said = takeOuts(played)[0]?.stdout.trim() ?? 'nothing';
  return /^refused: late by \d+ s$/m.test(said)
    ? []
    : [`the host did not refuse the order as late, but said "${said}"`];
};

const orderExpiry = async (stage: Played['stage']): Promise<number> => {
  for (;;) {
    const [order] = stage.region.journal.find(TAKE_OUT);
    const notAfter = /"NotAfter":\["(\d+)"\]/.exec(order?.parameters ?? '')?.[1];
    if (notAfter !== undefined) return Number(notAfter);
    await sleep(POLL_EVERY_MS);
  }
};

const POLL_EVERY_MS = 50;

const isFenceFailed = ({ region }: Played['stage'], host: string): boolean =>
  region.ssm
    .all()
    .some(
      ({ instanceId, document, state }) => instanceId === host && document.endsWith('fence-peer') && state === 'Failed',
    );

const fenceHalfApplied: Scenario = {
  ...hang,
  name: 'fence-half-applied',
  title: 'The master hangs, and one peer fails to fence it',
  story:
    'The master hangs on a host that runs no commands, and the fence command fails on one of its two peers. All peers or none must ' +
    'fence a master, because a member that still sees the old master rejects the new one and the cluster splits. The other peer has ' +
    'already dropped the master, so Quorate retries on the one that failed.',
  strikes: 'master',
  disturb: async (stage, { victim, peers }) => {
    stage.region.ssm.hold(victim.instanceId);
    // The fence fails on the first peer. That is the hardest case, because by default SSM stops sending a command to
    // further hosts after an error.
    const [first] = peers;
    if (first === undefined) return;
    const end = failFences(stage, first.instanceId);
    // The fence command fails only once on this host, because Quorate does not start a fence with a host that always
    // fails.
    soon(async () => {
      while (!isFenceFailed(stage, first.instanceId)) await sleep(POLL_EVERY_MS);
      end();
    });
    await Promise.resolve();
  },
  expect: async (played) => {
    const asked = commandsOfKind(played, 'fence').map(({ instanceId }) => instanceId);
    const unasked = played.peers.filter(({ instanceId }) => !asked.includes(instanceId));
    return [
      ...unasked.map(({ instanceId }) => `${instanceId} was never asked to refuse it`),
      ...(asked.length > played.peers.length ? [] : ['no peer was asked again']),
      ...(await fencedAndReplaced(played)),
    ];
  },
};

export const SSM: readonly Scenario[] = [noAgent, noSsm, lateSsm, lateDelivery, fenceHalfApplied];
