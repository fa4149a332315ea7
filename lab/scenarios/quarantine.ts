/** Members that hold the only copies of some entries fail for longer than Quorate waits. It must quarantine them, and destroy nothing. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bulkOutcomes } from '../measure/bulk-sessions.ts';
import { mitigatedAt } from '../measure/mitigation.ts';
import { intactBulk } from '../run/stage/bulk-sessions.ts';
import { isFullyHealthy, type Stage } from '../run/stage/stage.ts';
import { commandsOfKind } from './evidence.ts';
import { notHeld, nothingEnded } from './quarantined.ts';
import { all } from './quorum.ts';
import { at, type Cast, DEFAULT_SIZE, type Played, type Scenario } from './scenario.ts';
import { lossMeasured } from './stated-loss.ts';
import { type, typeAndWait } from './typed.ts';

const SESSIONS = 3_000;
const PAUSE_MS = 150_000;
const RELIEF_WITHIN_MS = 70_000;
/** A member that had woken would have written or merged by then. */
const AFTER_PAUSE_MS = 20_000;
const SUCCESSORS_WITHIN_MS = 120_000;
/**
 * The second member to be released waits 300 s, its heartbeat timeout, for the first, whose instance is gone. It then
 * looks for a cluster to merge with every 120 s, and is stopped a minute after it has joined.
 */
const DECISION_WITHIN_MS = 540_000;
const POLL_EVERY_MS = 500;

/** What an operator does with the quarantined members. @returns the problems */
type Decision = (stage: Stage, cast: Cast) => Promise<readonly string[]>;

/** The problems that were found after the pause. A run has an entry once its operator is done. */
const findings = new WeakMap<Stage, readonly string[]>();

const becomes = async (isTrue: () => boolean, withinMs: number): Promise<boolean> => {
  const untilMs = Date.now() + withinMs;
  while (!isTrue() && Date.now() < untilMs) await sleep(POLL_EVERY_MS);
  return isTrue();
};

const intactSessions = async (stage: Stage): Promise<number> =>
  bulkOutcomes(SESSIONS, 'all', await intactBulk(stage, SESSIONS)).intact;

const afterPause = async (stage: Stage, cast: Cast, decide: Decision): Promise<readonly string[]> => {
  await all(cast.victims, (id) => stage.faults.unpause(id));
  await sleep(AFTER_PAUSE_MS);
  const isReplaced = await becomes(() => isFullyHealthy(stage, DEFAULT_SIZE), SUCCESSORS_WITHIN_MS + stage.extraBootMs);
  const problems = [
    ...(isReplaced ? [] : ['three members do not serve']),
    ...(await Promise.all(cast.victims.map((victim) => notHeld(stage, victim)))).flat(),
    ...nothingEnded(stage),
    ...((await intactSessions(stage)) < SESSIONS ? [] : ['no entry was stranded']),
  ];
  return problems.length > 0 ? problems : [...(await lossMeasured(stage)), ...(await decide(stage, cast))];
};

const endingWith = (decide: Decision): NonNullable<Scenario['passes']> => ({
  afterMs: PAUSE_MS,
  end: async (stage, cast) => {
    findings.set(stage, await afterPause(stage, cast, decide).catch((error: unknown) => [String(error)]));
  },
});

/** Runs the command for one victim after the other, and waits until its instance is being terminated. */
const commandEach = async (
  stage: Stage,
  { victims }: Cast,
  command: 'release' | 'evict',
): Promise<readonly string[]> => {
  for (const { instanceId } of victims) {
    const typed = await typeAndWait(DECISION_WITHIN_MS, [
      command,
      instanceId,
      '--reason',
      'a decision in the lab',
      '--yes',
    ]);
    if (typed.exitCode !== 0) return [`${typed.command} ended with ${typed.exitCode}`];
    if (!(await becomes(() => !stage.hypervisor.isOn(instanceId), DECISION_WITHIN_MS))) {
      return [`${instanceId} still runs after ${typed.command}`];
    }
  }
  return [];
};

const release: Decision = async (stage, cast) => {
  const problems = await commandEach(stage, cast, 'release');
  const missing = SESSIONS - (await intactSessions(stage));
  return missing === 0 ? problems : [...problems, `${missing} stranded entries have not returned`];
};

const quarantinedInTime = ({ stage, userCalls, faultAtMs }: Played): readonly string[] => {
  const reliefMs = (mitigatedAt(userCalls, faultAtMs, Date.now()) ?? Infinity) - faultAtMs;
  return [
    ...(findings.get(stage) ?? ['the run ended before the operator was done']),
    ...(reliefMs <= RELIEF_WITHIN_MS ? [] : [`requests failed for ${reliefMs} ms`]),
  ];
};

const nothingKilled = (played: Played): readonly string[] => [
  ...quarantinedInTime(played),
  ...commandsOfKind(played, 'kill')
    .filter(({ stdout }) => /^killed pid/m.test(stdout))
    .map(({ instanceId }) => `${instanceId} was killed`),
];

/** The time from which both victims of a run were paused. */
const pausedAtMs = new WeakMap<Stage, number>();

const twoPause: Scenario = {
  name: 'two-pause',
  title: 'Two of three members pause for 150 seconds',
  story:
    'With one backup, two of three members hold the only copies of a third of the entries. Quorate must quarantine both, so that ' +
    'requests succeed within 70 s and three members serve again. When the pause ends, no update may be lost and no logout undone.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'member',
  victims: 2,
  mayStay: true,
  backups: 1,
  sessions: SESSIONS,
  countsCopies: true,
  keepsProfile: true,
  drainS: 1,
  load: { users: 30, perSecond: 10 },
  cureCapMs: PAUSE_MS + AFTER_PAUSE_MS + SUCCESSORS_WITHIN_MS + 2 * DECISION_WITHIN_MS,
  strike: async (stage, { victims }) => {
    const beganAtMs = await at(all(victims, (id) => stage.faults.pause(id)));
    pausedAtMs.set(stage, Date.now());
    return beganAtMs;
  },
  passes: endingWith(() => Promise.resolve([])),
  isOver: (stage) => findings.has(stage),
  hasFailed: (stage) => (findings.get(stage) ?? []).length > 0,
  expect: nothingKilled,
};

const twoPauseReleased: Scenario = {
  ...twoPause,
  name: 'two-pause-released',
  title: 'An operator releases two quarantined members',
  story:
    'Two of three members pause for 150 s, and are quarantined. An operator then releases them. Every stranded entry must return, ' +
    'at the price of the logouts since the pause.',
  bringsBack: true,
  // A member's configuration does not tell a MapLoader from a MapStore, for which the release is refused.
  javaOptions: '-Dlab.withoutLoader=true',
  passes: endingWith(release),
};

const stalledAndPaused: Scenario = {
  ...twoPause,
  name: 'stalled-and-paused',
  title: 'One member stalls while another pauses',
  story:
    "One member's partition threads are blocked for good, and another member pauses for 150 s. Quorate must quarantine both, so " +
    'that requests succeed within 70 s and three members serve again. No update may be lost and no logout undone.',
  evidence: 'either',
  strike: async ({ faults }, { victim, victims }) =>
    await at(
      all(victims, (id) => (id === victim.instanceId ? faults.blockPartitionThreads(id, 'all') : faults.pause(id))),
    ),
};

const staleRows = async ({ stage, logs, victims }: Played): Promise<readonly string[]> => {
  const problems = victims.map(async ({ instanceId }) => {
    const log = await readFile(join(logs, `${instanceId}.log`), 'utf8');
    const times = [...log.matchAll(/^row written at (\d+)$/gm)].map(([, atMs]) => Number(atMs));
    const stale = times.filter((atMs) => atMs > (pausedAtMs.get(stage) ?? 0)).length;
    if (times.length === 0) return [`${instanceId} never wrote a row`];
    return stale === 0 ? [] : [`${instanceId} wrote ${stale} stale rows`];
  });
  return (await Promise.all(problems)).flat();
};

const releaseRefused = async ({ victim }: Cast): Promise<readonly string[]> => {
  const { command, exitCode, stdout, stderr } = await type('release', victim.instanceId, '--reason', 'a try', '--yes');
  return exitCode === 1 && /sessions\s+has\s+a\s+MapStore/.test(stdout + stderr) ? [] : [`${command} was not refused`];
};

const writeBehindEvicted: Scenario = {
  ...twoPause,
  name: 'write-behind-evicted',
  title: 'An operator evicts two quarantined members that have unwritten rows',
  story:
    'The sessions have a write-behind MapStore. Two of three members pause for 150 s, and are quarantined. A release must be refused, so an ' +
    'operator evicts them. Neither may write a row after the pause has begun.',
  javaOptions: '-Dlab.writeDelaySeconds=3 -Dlab.withoutLoader=true',
  passes: endingWith(async (stage, cast) => [
    ...(await releaseRefused(cast)),
    ...(await commandEach(stage, cast, 'evict')),
  ]),
  expect: async (played) => [...quarantinedInTime(played), ...(await staleRows(played))],
};

export const QUARANTINE: readonly Scenario[] = [twoPause, twoPauseReleased, stalledAndPaused, writeBehindEvicted];
