/** Faults that resemble those of a degraded member, but are too mild for a restart, or are not the member's. */
import { setTimeout as sleep } from 'node:timers/promises';
import { NAMESPACES } from '../../run/interfaces.ts';
import { soon } from '../evidence.ts';
import { liveDataFor } from '../real-gc.ts';
import { at, type Cast, type Scenario } from '../scenario.ts';
import { endedProcesses, launchCount, usersServed } from './outcomes.ts';

const toleratedFor = (lastsMs: number) =>
  ({
    evidence: 'silence',
    removesItself: false,
    strikes: 'member',
    mustSpare: true,
    serves: true,
    cureCapMs: lastsMs + 150_000,
    passes: { afterMs: lastsMs, end: async () => await Promise.resolve() },
    hasFailed: (stage) => endedProcesses(stage).length > 0 || launchCount(stage) > 0,
    expect: usersServed,
  }) satisfies Partial<Scenario>;

const RARE_PAUSE = { runsMs: 0, periodMs: 8_000, periods: 1 };
const RARE_EVERY_MS = 300_000;

const rarePauses: Scenario = {
  ...toleratedFor(RARE_EVERY_MS + RARE_PAUSE.periodMs),
  name: 'rare-pauses',
  title: 'A member pauses for 8 s, and again after five minutes',
  story:
    'One process is suspended twice for 8 s. The five healthy minutes in between make up for the first pause. Quorate may only ' +
    'deregister the member during each.',
  mayDrain: true,
  keepsProfile: true,
  strike: async ({ faults }, { victim }) => {
    for (const afterMs of [0, RARE_EVERY_MS]) {
      soon(async () => {
        await sleep(afterMs);
        await faults.starve(victim.instanceId, RARE_PAUSE);
      });
    }
    return await Promise.resolve(Date.now());
  },
};

const COLLECTION_MS = 6_000;

const rareCollections: Scenario = {
  ...toleratedFor(RARE_EVERY_MS + COLLECTION_MS),
  ...liveDataFor(COLLECTION_MS),
  name: 'rare-gc',
  title: 'A member collects garbage for 6 s, and again after five minutes',
  story:
    'One JVM runs two real full collections of about 6 s, five minutes apart. The profile fast kills only in a second pause within ' +
    'a minute, so Quorate may only deregister the member during each.',
  isRecommended: true,
  mayDrain: true,
  strike: async ({ faults }, { victim }) => {
    for (const afterMs of [0, RARE_EVERY_MS]) {
      soon(async () => {
        await sleep(afterMs);
        console.log(`The collection took ${await faults.collectGarbage(victim.instanceId)} ms.`);
      });
    }
    return await Promise.resolve(Date.now());
  },
};

/** The pauses add up to 32 s, which would make the member degraded if they counted. */
const BRIEF_PAUSES = { runsMs: 1_300, periodMs: 2_100, periods: 40 };

const briefPauses: Scenario = {
  ...toleratedFor(BRIEF_PAUSES.periods * BRIEF_PAUSES.periodMs),
  name: 'brief-pauses',
  title: 'A member pauses 40 times for 0.8 s',
  story:
    'One process is suspended for 0.8 s about every two seconds. Requests are slower, but no pause outlasts one. Quorate must not ' +
    'restart the member.',
  mayDrain: true,
  strike: async ({ faults }, { victim }) => {
    soon(async () => await faults.starve(victim.instanceId, BRIEF_PAUSES));
    return await Promise.resolve(Date.now());
  },
};

/** Twice the time in which a host with heavy packet loss should be out of the cluster. */
const LOSS_MS = 90_000;

const lossAt = (nameOf: (cast: Cast) => string, probability: number) =>
  ({
    ...toleratedFor(LOSS_MS),
    losesPackets: true,
    strike: async ({ faults }, cast) => await at(faults.loss(nameOf(cast), probability)),
    passes: { afterMs: LOSS_MS, end: async ({ faults }, cast) => await faults.loss(nameOf(cast), 0) },
  }) satisfies Partial<Scenario>;

const lightPacketLoss: Scenario = {
  ...lossAt(({ victim }) => victim.instanceId, 0.03),
  name: 'light-packet-loss',
  title: 'A host loses 3 % of its packets',
  story:
    'For 90 s, one host loses 3 % of its packets in each direction. TCP retransmits them, and nearly all requests succeed. Quorate ' +
    'must neither restart nor replace the member.',
  mayDrain: true,
};

const lossyProber: Scenario = {
  ...lossAt(() => NAMESPACES.prober('a'), 0.3),
  name: 'lossy-prober',
  title: "One prober's path loses 30 % of its packets",
  story:
    'For 90 s, one prober loses 30 % of its packets to and from all members. The other prober and the users notice nothing, so ' +
    'Quorate must take no action.',
  strikes: 'none',
  mustNotFail: true,
};

export const TOLERATED: readonly Scenario[] = [rarePauses, rareCollections, briefPauses, lightPacketLoss, lossyProber];
