/**
 * A deadlock causes a permanent loss of quorum. Quorate fails over, and keeps the old members until an operator retires
 * them.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { STANDBY } from '../aws/world/world.ts';
import { actionsOf } from '../run/stage/controller-actions.ts';
import type { Stage } from '../run/stage/stage.ts';
import { soon } from './evidence.ts';
import { mailed, paged } from './notifications.ts';
import { all, quorumLoss } from './quorum.ts';
import { at, type Cast, LONG_LAST_COPY_WAIT, type Played, type Scenario } from './scenario.ts';
import { isSettled, moved } from './standby.ts';
import { type } from './typed.ts';

/**
 * The scenario's `stallFailover`, shortened from the default of 5 min. It still exceeds the wait before an ordinary
 * failover (5 s of tolerance and 10 s of confirmation).
 */
const STALL_FAILOVER_S = 30;
/**
 * How long the old members must keep running after the traffic switch. An ordinary failover would have scaled in the
 * old group within this time.
 */
const KEPT_FOR_MS = 30_000;
const POLL_EVERY_MS = 500;
const RETIRE = /quorate retire/;
const DESTRUCTIVE = ['kill', 'quarantine', 'stop', 'fence', 'replace', 'terminate'];

/**
 * The problems that the simulated operator found, or `null` until the operator is done. Module state is safe here,
 * because each run has its own process.
 */
let found: readonly string[] | null = null;

/** The old members that no longer run, or whose instances are leaving their group. */
const notKept = ({ region, truth }: Stage, { victims, peers }: Cast): readonly string[] => {
  const members = [...region.scaling.groups.values()].flatMap((group) => [...group.members.values()]);
  const inService = members.filter(({ lifecycle }) => lifecycle === 'InService');
  return [
    ...[...victims, ...peers]
      .filter(
        (node) =>
          truth.goneAtMs(node.address) !== null || !inService.some(({ instanceId }) => instanceId === node.instanceId),
      )
      .map(({ instanceId }) => `${instanceId} did not keep running after the failover`),
    ...actionsOf(region.journal.find())
      .filter(({ kind }) => DESTRUCTIVE.includes(kind))
      .map(({ kind, target }) => `${kind} was done to ${target} before the old group was retired`),
  ];
};

const retireAfterSwitch = async (stage: Stage, cast: Cast): Promise<void> => {
  while (stage.routing.now() !== STANDBY) await sleep(POLL_EVERY_MS);
  await sleep(KEPT_FOR_MS);
  const status = await type('status');
  const gone = notKept(stage, cast);
  const retire = await type('retire', '--reason', 'the thread dumps are saved', '--yes');
  found = [
    ...gone,
    ...(RETIRE.test(status.stdout) ? [] : ['status does not print the command that retires the old group']),
    ...(retire.exitCode === 0 ? [] : [`${retire.command} ended with ${retire.exitCode}`]),
  ];
};

const waitedForStall = ({ stage, faultAtMs }: Played): readonly string[] => {
  const scaled = actionsOf(stage.region.journal.find()).find(({ kind }) => kind === 'scale');
  const afterMs = (scaled?.atMs ?? Number.POSITIVE_INFINITY) - faultAtMs;
  return afterMs >= STALL_FAILOVER_S * 1_000 ? [] : [`the failover began after only ${afterMs} ms`];
};

const { countsCopies: _, ...withStandby } = quorumLoss;

export const quorumDeadlocked: Scenario = {
  ...withStandby,
  name: 'quorum-deadlocked',
  title: 'Two of three members are deadlocked for good',
  story:
    'All partition threads of two members are deadlocked. The members still respond and hold their sessions, so Quorate must not kill ' +
    `them. It pages, and after the stall time (${STALL_FAILOVER_S} s here) it fails over to the standby. Most sessions cannot be copied, ` +
    'so their users log in again and the old members keep running until an operator types quorate retire.',
  evidence: 'fault',
  mayStay: true,
  logsOut: true,
  hasPager: true,
  stallFailoverS: STALL_FAILOVER_S,
  // By default a quarantine would end the stall first, as in `stalled-and-paused`.
  fleetFields: LONG_LAST_COPY_WAIT,
  // The deregistration delay is short, because `quorate retire` returns only when the old instances have drained and
  // shut down.
  drainS: 10,
  cureCapMs: 420_000,
  isOver: (stage) => found !== null && isSettled(stage),
  strike: async (stage, cast) => {
    soon(async () => await retireAfterSwitch(stage, cast));
    return await at(all(cast.victims, (id) => stage.faults.blockPartitionThreads(id, 'all')));
  },
  expect: (played) => [
    ...waitedForStall(played),
    ...(found ?? ['the old group was never retired']),
    ...moved(played),
    ...paged(played.stage, /stall/i),
    ...mailed(played.stage, RETIRE),
  ],
};
