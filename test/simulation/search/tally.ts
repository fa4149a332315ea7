/** Adds up the outcomes of a search, and decides whether it has failed. */
import { BUDGETS, type Budget } from './budgets.ts';
import type { ClassedFinding, Standing } from './classes.ts';
import { faultClassesOf } from './fault-classes.ts';
import { type Cost, type Outcome, WORLDS } from './play.ts';

export interface FoundClass extends Pick<ClassedFinding, 'name' | 'standing'> {
  /** The numbers of the stories in which the class was found. */
  readonly stories: number[];
  /** How many of those stories are ordinary. */
  ordinary: number;
  /** The story that is quickest to play, and so to shrink. */
  example: Outcome;
}

export interface UsedBudget extends Pick<Budget, 'title' | 'share' | 'unit'> {
  readonly name: string;
  used: number;
  of: number;
}

const WORST_FIRST: readonly Standing[] = ['new', 'trade-off', 'budget'];

const noVerdicts = () => ({ better: 0, equal: 0, worse: 0, incomparable: 0 });
const NO_COST: Cost = { lostShare: 0, loggedOutShare: 0, undoneLogouts: 0, lostWrites: 0, failedSeconds: 0 };
const noCosts = () => ({ storiesWithLoss: 0, ...NO_COST });

export type Verdicts = ReturnType<typeof noVerdicts>;

export class Tally {
  stories = 0;
  ticks = 0;
  simulatedMs = 0;
  /** The stories with a finding of any class. */
  withFindings = 0;
  /** The ordinary stories that lose more sessions than their twin, whether or not a trade-off excuses that. */
  losingMore = 0;
  readonly verdicts = noVerdicts();
  /** The verdicts against the twin with ELB health checks. A story counts under each of its classes of fault. */
  readonly elbTwin = { verdicts: noVerdicts(), byFault: {} as Record<string, Verdicts> };
  /** Sums over the stories that are comparable with both twins. */
  readonly costs = { stories: 0, quorate: noCosts(), twin: noCosts(), elbTwin: noCosts() };
  readonly #budgets = new Map<Budget, UsedBudget>();
  readonly #classes = new Map<string, FoundClass>();

  add(outcome: Outcome, number: number): void {
    this.stories += 1;
    this.#addTwins(outcome);
    this.ticks += outcome.ticks;
    this.simulatedMs += outcome.simulatedMs;
    if (outcome.findings.length > 0) this.withFindings += 1;
    if (outcome.losesMore) this.losingMore += 1;
    if (outcome.verdict !== null) this.verdicts[outcome.verdict] += 1;
    this.#addToBudgets(outcome);
    for (const { name, standing } of outcome.findings) {
      const found = this.#classes.get(name) ?? { name, standing, stories: [], ordinary: 0, example: outcome };
      found.stories.push(number);
      if (outcome.story.kind === 'ordinary') found.ordinary += 1;
      if (outcome.ticks < found.example.ticks) found.example = outcome;
      this.#classes.set(name, found);
    }
  }

  #addToBudgets(outcome: Outcome): void {
    for (const [name, budget] of Object.entries<Budget>(BUDGETS)) {
      const { title, share, unit, counts, uses } = budget;
      const known = this.#budgets.get(budget) ?? { name, title, share, unit, used: 0, of: 0 };
      known.of += counts(outcome);
      if (outcome.findings.some((each) => each.budget === name)) known.used += uses?.(outcome) ?? 1;
      this.#budgets.set(budget, known);
    }
  }

  #addTwins({ story, verdict, twins }: Outcome): void {
    if (twins === undefined) return;
    const { verdicts, byFault } = this.elbTwin;
    verdicts[twins.elbVerdict] += 1;
    for (const name of faultClassesOf(story.troubles)) {
      byFault[name] ??= noVerdicts();
      byFault[name][twins.elbVerdict] += 1;
    }
    if ([verdict, twins.elbVerdict].includes('incomparable')) return;
    this.costs.stories += 1;
    for (const world of WORLDS) {
      const cost = twins.costs[world];
      this.costs[world].storiesWithLoss += Number(cost.lostShare > 0);
      for (const measure of Object.keys(NO_COST) as (keyof Cost)[]) this.costs[world][measure] += cost[measure];
    }
  }

  get ordinary(): number {
    return Object.values(this.verdicts).reduce((sum, count) => sum + count, 0);
  }

  get classes(): readonly FoundClass[] {
    const rank = ({ standing }: FoundClass): number => WORST_FIRST.indexOf(standing);
    return [...this.#classes.values()].toSorted((a, b) => rank(a) - rank(b) || b.stories.length - a.stories.length);
  }

  /** The budgets that apply to this kind of search. */
  get budgets(): readonly UsedBudget[] {
    return [...this.#budgets.values()].filter(({ of }) => of > 0);
  }

  get newClasses(): readonly FoundClass[] {
    return this.classes.filter(({ standing }) => standing === 'new');
  }

  /** Why the search has failed; empty if it has passed. */
  get failures(): readonly string[] {
    return [
      ...this.newClasses.map(({ name }) => `a finding of the rule ${name}, which must be zero`),
      ...[...this.#budgets]
        .filter(([{ atLeast }, { used, share, of }]) => used > share * Math.max(of, atLeast))
        .map(([, { title, share, unit }]) => `${title}: over ${100 * share} % of the ${unit}`),
    ];
  }
}
