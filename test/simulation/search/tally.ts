/** Adds up the outcomes of a search, and decides whether it has failed. */
import { type ClassedFinding, STANDINGS } from './classes.ts';
import { faultClassesOf } from './fault-classes.ts';
import { type Losses, type MeanLoss, meanLossOf } from './mean-loss.ts';
import { type Cost, type Outcome, WORLDS } from './play.ts';
import { hasClearlyRisen, type Rates } from './rates.ts';

export interface FoundClass extends Pick<ClassedFinding, 'name' | 'standing'> {
  /** The numbers of the stories in which the class was found. */
  readonly stories: number[];
  /** The story that is quickest to play, and so to shrink. */
  example: Outcome;
}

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
  /** The pages for lost sessions, and those of them in stories that lose none. */
  readonly lossPages = { all: 0, needless: 0 };
  /** The stories that lose sessions, and those of them in which no message states a measured loss. */
  readonly losses = { all: 0, unmeasured: 0 };
  /** The rates of an earlier search of this kind. Without them, no rate fails the search. */
  readonly known: Rates | undefined;
  readonly #losses: Losses[] = [];
  readonly #classes = new Map<string, FoundClass>();

  constructor(known?: Rates) {
    this.known = known;
  }

  add(outcome: Outcome, number: number): void {
    this.stories += 1;
    this.#addTwins(outcome);
    this.ticks += outcome.ticks;
    this.simulatedMs += outcome.simulatedMs;
    if (outcome.findings.length > 0) this.withFindings += 1;
    if (outcome.losesMore) this.losingMore += 1;
    if (outcome.verdict !== null) this.verdicts[outcome.verdict] += 1;
    if (outcome.losses !== undefined) this.#losses.push(outcome.losses);
    this.losses.all += Number(outcome.isLossMeasured !== undefined);
    this.losses.unmeasured += Number(outcome.isLossMeasured === false);
    this.lossPages.all += outcome.lossPages;
    if (outcome.findings.some(({ name }) => name === 'false-loss-page')) this.lossPages.needless += outcome.lossPages;
    for (const { name, standing } of outcome.findings) {
      const found = this.#classes.get(name) ?? { name, standing, stories: [], example: outcome };
      found.stories.push(number);
      if (outcome.ticks < found.example.ticks) found.example = outcome;
      this.#classes.set(name, found);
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
    const rank = ({ standing }: FoundClass): number => STANDINGS.indexOf(standing);
    return [...this.#classes.values()].toSorted((a, b) => rank(a) - rank(b) || b.stories.length - a.stories.length);
  }

  get meanLoss(): MeanLoss {
    return meanLossOf(this.#losses);
  }

  /** The classes that fail the search. */
  get failingClasses(): readonly FoundClass[] {
    const { known } = this;
    return this.classes.filter(
      ({ name, standing, stories }) =>
        standing === 'harm' || (known !== undefined && hasClearlyRisen(name, stories.length, this.stories, known)),
    );
  }

  /** Why the search has failed; empty if it has passed. */
  get failures(): readonly string[] {
    return [
      ...this.failingClasses.map(({ name, standing }) =>
        standing === 'harm' ? `${name}: one such story fails the search` : `${name}: its rate has clearly risen`,
      ),
      ...(this.meanLoss.isWorse
        ? ['with ELB health checks or a deployment, the mean loss is higher with Quorate']
        : []),
    ];
  }
}
