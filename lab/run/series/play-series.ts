/** Strikes one fleet with the faults of a scenario's deck, one after another, until the time is up. */
import { reasonOf } from '../../namespaces/command.ts';
import { adaptedTo } from '../../scenarios/all.ts';
import { type Card, DEFAULT_SIZE } from '../../scenarios/scenario.ts';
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
/** The remedy check (I14) lasts for five minutes after a stall was last seen, and a step lets one last for 30 s. */
const STALL_COUNTS_MS = 330_000;

interface Past {
  readonly card: Card;
  readonly outcome: Outcome;
}

const fleetOf = (stage: Stage, past: readonly Past[]): Fleet => {
  const players = playersOf(stage);
  const members = stage.truth
    .cluster()
    .flatMap((address) => players.find((each) => each.address === address)?.instanceId ?? []);
  const acts = actionsOf(stage.region.journal.find());
  const within = (ms: number): readonly Past[] => past.filter(({ outcome }) => Date.now() - outcome.faultAtMs < ms);
  return {
    members,
    restarted: members.filter((id) => wasStarted(acts, id)),
    crashed: within(CRASH_COUNTS_MS).flatMap(({ card, outcome }) =>
      card.isCrash ? outcome.cast.victim.instanceId : [],
    ),
    hasStalled: within(STALL_COUNTS_MS).some(({ card }) => card.isStall),
  };
};

/** The times are those of the first fault. Each instance counts as faulty from its first fault on. */
const combined = (first: Outcome, all: readonly Outcome[]): Outcome => ({
  ...first,
  faults: Object.fromEntries(all.toReversed().flatMap(({ faults }) => Object.entries(faults))),
  wronglyEvicted: all.reduce((sum, { wronglyEvicted = 0 }) => sum + wronglyEvicted, 0),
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
  const past: Past[] = [];
  const stepProblems: string[] = [];
  for (const draw of drawsFrom(deck, DEFAULT_SIZE, options.seed)) {
    const fleet = fleetOf(stage, past);
    const aimed = aim(draw, fleet);
    if (aimed === null) continue;
    const { fault, victims } = aimed;
    const number = past.length + 1;
    const role = victims[0] === fleet.members[0] ? 'master' : 'member';
    const label = `step ${number} (${fault.name}, ${role} ${victims.join(' and ')}, seed ${options.seed})`;
    story.cast(playersOf(stage), { isSilent: true });
    // A fault's own story describes another fleet, so the timeline names the step instead.
    const texts = { title: `Step ${number}: ${fault.title}`, story: `Starting ${label}.` };
    const step = await playStep(stage, { ...run, scenario: { ...adaptedTo(options, fault), ...texts } }).catch(
      (error: unknown) => ({ outcome: null, problems: [reasonOf(error)], isClean: false, summary: '' }),
    );
    if (step.outcome !== null) past.push({ card: draw.card, outcome: step.outcome });
    stepProblems.push(...step.problems.map((problem) => `${label}: ${problem}`));
    story.note(`${step.problems.length === 0 ? 'Passed' : 'FAILED'} ${label}. ${step.summary}`);
    for (const problem of step.problems) story.note(`Problem: ${problem}`);
    if (!step.isClean || (number >= stepsMin && Date.now() >= lastStrikeAtMs)) break;
  }
  const outcomes = past.map(({ outcome }) => outcome);
  const [first] = outcomes;
  if (first === undefined) throw new Error(stepProblems.join('\n'));
  return { ...combined(first, outcomes), stepProblems };
};
