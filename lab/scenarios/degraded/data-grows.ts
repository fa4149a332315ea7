/** The data fills every heap, and a successor receives the same share of it. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isFullyHealthy, type Stage } from '../../run/stage/stage.ts';
import { kindOfMoment } from '../../user-judge/view.ts';
import { soon } from '../evidence.ts';
import { mailed } from '../notifications.ts';
import { DEFAULT_SIZE, type Scenario } from '../scenario.ts';
import { endedProcesses, launchCount, usersServed } from './outcomes.ts';

/** Quorate forecasts a shortage after four minutes of growth. A running fleet uses a few points more than these. */
const GROWTH = { fromPercent: 81, byPercent: 8, steps: 32, stepMs: 10_000 };
/** A wrong closing message, or a second replacement, would come within this time. */
const AFTERWARDS_MS = 75_000;

/** Module state is safe here, because each run has its own process. */
let entriesPerStep = 0;

const membersOf = ({ region, truth }: Stage): readonly string[] =>
  region.instances.all().flatMap(({ id, address }) => (truth.lists().get(address) ? [id] : []));

/** The last part of the filling measures the entries that the growth needs, which depend on the backup count. */
const fillHeaps = async (stage: Stage): Promise<void> => {
  const [id = ''] = membersOf(stage);
  await stage.faults.fillWithData(id, GROWTH.fromPercent - GROWTH.byPercent);
  entriesPerStep = Math.round((await stage.faults.fillWithData(id, GROWTH.fromPercent)) / GROWTH.steps);
  await collect(stage);
};

/** Only a full collection shows how much of a heap is live. A member that is leaving may refuse the call. */
const collect = async (stage: Stage): Promise<void> => {
  for (const id of membersOf(stage)) await stage.faults.collectGarbage(id).catch(() => 0);
};

const grow = async (stage: Stage): Promise<void> => {
  for (let step = 0; ; step += 1) {
    const nextStep = sleep(GROWTH.stepMs);
    if (step < GROWTH.steps) await stage.faults.addData(membersOf(stage)[0] ?? '', entriesPerStep).catch(() => {});
    await collect(stage);
    await nextStep;
  }
};

const overreactions = (stage: Stage): readonly string[] => [
  ...(launchCount(stage) <= 1 ? [] : [`${launchCount(stage)} instances were launched`]),
  ...(endedProcesses(stage).length <= 1 ? [] : ['more than one member was stopped']),
  ...stage.region.mails
    .filter(({ moment }) => kindOfMoment(moment) === 'closing')
    .map(({ subject }) => `the incident was closed with full heaps: ${subject}`),
];

/** Whether enough time has passed since the first message about the heaps, and since a replacement, if one has begun. */
const isOver = (stage: Stage): boolean => {
  const { region, truth } = stage;
  const toldAtMs = region.mails.find(({ text }) => /heap/.test(text))?.atMs ?? Infinity;
  const departures = region.instances.all().flatMap(({ address }) => truth.goneAtMs(address) ?? []);
  return (
    departures.length >= launchCount(stage) &&
    isFullyHealthy(stage, DEFAULT_SIZE) &&
    Date.now() - Math.max(toldAtMs, ...departures) >= AFTERWARDS_MS
  );
};

export const dataGrows: Scenario = {
  name: 'data-grows',
  title: 'The data grows, and all heaps fill',
  story:
    'Entries never expire, so every heap fills from 81 % to over 90 % and stays there. A new member would be as full. Quorate must send a ' +
    'message, may replace one instance, and must keep the incident open.',
  evidence: 'notice',
  removesItself: false,
  strikes: 'member',
  victims: DEFAULT_SIZE,
  mayStay: true,
  hasPager: true,
  // By default the serial collector leaves up to 5 % of garbage in place, which would hide the growth.
  javaOptions: '-Xmx160m -XX:MarkSweepDeadRatio=0 -Dlab.reportsHeapAfterGc=true',
  load: { users: 60, perSecond: 15 },
  drainS: 5,
  cureCapMs: 600_000,
  arrange: fillHeaps,
  strike: async (stage) => {
    soon(async () => await grow(stage));
    return await Promise.resolve(Date.now());
  },
  passes: { afterMs: GROWTH.steps * GROWTH.stepMs, end: async () => await Promise.resolve() },
  hasFailed: (stage) => overreactions(stage).length > 0,
  isOver,
  expect: (played) => [...mailed(played.stage, /heap/), ...overreactions(played.stage), ...usersServed(played)],
};
