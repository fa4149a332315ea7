/** systemd restarts a member after each crash, so no single outage is long enough for an eviction. */
import { setTimeout as sleep } from 'node:timers/promises';
import { actionsOf } from '../run/stage/controller-actions.ts';
import type { Stage } from '../run/stage/stage.ts';
import { once, soon } from './evidence.ts';
import { mailed, notPaged } from './notifications.ts';
import { LAST } from './paged.ts';
import { onHost, RESTART_ALWAYS } from './restarts.ts';
import { at, type FleetMember, type Played, type Scenario } from './scenario.ts';

const POLL_EVERY_MS = 200;
/** How long the member runs after each join. The backups are in sync by then, so a crash loses no session. */
const UP_MS = 15_000;

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await sleep(POLL_EVERY_MS, undefined, { ref: false });
};

/** Kills the member after each join, for as long as it returns. */
const crashAfterEachJoin = async ({ truth, faults }: Stage, { instanceId, address }: FleetMember): Promise<void> => {
  const isListed = (): boolean => truth.cluster().includes(address);
  for (;;) {
    await until(() => !isListed());
    await until(isListed);
    await sleep(UP_MS, undefined, { ref: false });
    if (isListed()) await faults.killProcess(instanceId);
  }
};

/** Checks that the spare had served a request before the victim was stopped, quarantined, killed or terminated. */
const spareFirst = ({ stage: { region }, victim, launched, userCalls }: Played): readonly string[] => {
  const spare = region.instances.find(launched[0] ?? '');
  const servedAtMs = userCalls.find(({ servedBy }) => servedBy === spare?.address)?.startMs ?? Infinity;
  return actionsOf(region.journal.find())
    .filter(
      ({ kind, target }) => target === victim.instanceId && ['stop', 'kill', 'quarantine', 'replace'].includes(kind),
    )
    .filter(({ atMs }) => atMs < servedAtMs)
    .map(({ kind }) => `${kind} was done to the victim before the spare had served a request`);
};

/** An earlier crash may have had an incident of its own, so only the last message counts. */
const isClosed = ({ region }: Stage): boolean => LAST.test(region.mails.at(-1)?.subject ?? '');

export const crashLoop: Scenario = {
  name: 'crash-loop',
  title: 'A member keeps crashing, and systemd keeps restarting it',
  story:
    'One API server crashes 15 s after each join, and its host restarts it at once. Each crash fails a few requests. After the third, ' +
    'Quorate must say so and replace the instance gracefully, spare first. Nobody may be paged.',
  evidence: 'fault',
  removesItself: true,
  strikes: 'member',
  hasPager: true,
  drainS: 10,
  cureCapMs: 240_000,
  isOver: isClosed,
  disturb: async (stage, { victim }) => await onHost(stage, victim.instanceId, RESTART_ALWAYS),
  strike: async (stage, { victim }) => {
    const crashedAtMs = await at(stage.faults.killProcess(victim.instanceId));
    soon(async () => await crashAfterEachJoin(stage, victim));
    return crashedAtMs;
  },
  expect: (played) => [
    ...mailed(
      played.stage,
      new RegExp(`replacing ${played.victim.instanceId} gracefully`),
      /it has crashed at least 3 times in 10 min/,
    ),
    ...spareFirst(played),
    ...once('replaced by a newcomer', played.launched.length),
    ...notPaged(played.stage),
  ],
};
