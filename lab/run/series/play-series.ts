/** Strikes one fleet with the faults of a scenario's deck, one after another, until the time is up. */
import { reasonOf } from '../../sandbox/command.ts';
import { adaptedTo } from '../../scenarios/all.ts';
import { DEFAULT_SIZE } from '../../scenarios/scenario.ts';
import type { Outcome, Run } from '../run.ts';
import { actionsOf, wasStarted } from '../stage/controller-actions.ts';
import { playersOf } from '../stage/players.ts';
import type { Stage } from '../stage/stage.ts';
import { aim, type Fleet } from './aim.ts';
import { drawsFrom } from './draws.ts';
import { playStep } from './play-step.ts';

/** No fault begins after this share of the time, so that the last recovery ends at about the end of the time. */
const STRIKING_SHARE = 0.95;
/** Quorate counts crashes for ten minutes, from when it notices them. */
const CRASH_COUNTS_MS = 630_000;

/** @param crashes the steps so far whose fault was a crash */
const fleetOf = (stage: Stage, crashes: readonly Outcome[]): Fleet => {
  const players = playersOf(stage);
  const members = stage.truth
    .cluster()
    .flatMap((address) => players.find((each) => each.address === address)?.instanceId ?? []);
  const acts = actionsOf(stage.region.journal.find());
  return {
    members,
    restarted: members.filter((id) => wasStarted(acts, id)),
    crashed: crashes
      .filter(({ faultAtMs }) => Date.now() - faultAtMs < CRASH_COUNTS_MS)
      .map(({ cast }) => cast.victim.instanceId),
  };
};

/** The times are those of the first fault. Each instance counts as faulty from the start of its first step. */
const combined = (first: Outcome, all: readonly Outcome[]): Outcome => ({
  ...first,
  faults: Object.fromEntries(all.toReversed().flatMap(({ faults }) => Object.entries(faults))),
  copies: null,
  bulkCopies: 'all',
  launched: all.flatMap(({ launched }) => launched),
  allServingAtMs: all.at(-1)?.allServingAtMs ?? null,
  endedAtMs: Date.now(),
});

/**
 * The series ends early if a step leaves the fleet unfit for the next. The run is still judged.
 * @throws Error when not even the first fault can be played
 */
export const playSeries = async (stage: Stage, run: Run): Promise<Outcome> => {
  const { scenario, options, story } = run;
  const { deck = [], offCapS = 0 } = scenario;
  const lastStrikeAtMs = Date.now() + STRIKING_SHARE * options.offCapMs;
  // A slow machine takes longer instead of skipping a fault, unless `--cap` has shortened the run.
  const stepsMin = options.offCapMs < offCapS * 1_000 ? 1 : deck.length;
  const outcomes: Outcome[] = [];
  const crashes: Outcome[] = [];
  const stepProblems: string[] = [];
  for (const draw of drawsFrom(deck, DEFAULT_SIZE, options.seed)) {
    const fleet = fleetOf(stage, crashes);
    const aimed = aim(draw, fleet);
    if (aimed === null) continue;
    const { fault, victims } = aimed;
    const number = outcomes.length + 1;
    const role = victims[0] === fleet.members[0] ? 'master' : 'member';
    const label = `step ${number} (${fault.name}, ${role} ${victims.join(' and ')}, seed ${options.seed})`;
    story.cast(playersOf(stage), { isSilent: true });
    // A fault's own story describes another fleet, so the timeline names the step instead.
    const texts = { title: `Step ${number}: ${fault.title}`, story: `Starting ${label}.` };
    const step = await playStep(stage, { ...run, scenario: { ...adaptedTo(options, fault), ...texts } }).catch(
      (error: unknown) => ({ outcome: null, problems: [reasonOf(error)], isClean: false, summary: '' }),
    );
    if (step.outcome !== null) outcomes.push(step.outcome);
    if (step.outcome !== null && draw.card.isCrash) crashes.push(step.outcome);
    stepProblems.push(...step.problems.map((problem) => `${label}: ${problem}`));
    story.note(`${step.problems.length === 0 ? 'Passed' : 'FAILED'} ${label}. ${step.summary}`);
    for (const problem of step.problems) story.note(`Problem: ${problem}`);
    if (!step.isClean || (number >= stepsMin && Date.now() >= lastStrikeAtMs)) break;
  }
  const [first] = outcomes;
  if (first === undefined) throw new Error(stepProblems.join('\n'));
  return { ...combined(first, outcomes), stepProblems };
};
