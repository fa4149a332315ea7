/** Impact that lasts 30 s has produced a message, and a loss of quorum that lasts 60 s a page. Impact is taken from the ground truth, and never from the controller's diagnosis. */
import { quorumOf } from '../../src/core/state.ts';
import type { Report } from '../../src/loop/ports.ts';
import { POLICY, T0 } from '../core/world.ts';
import { toleranceOf } from './judge.ts';
import {
  applicationMs,
  isAnswering,
  isBooted,
  isStall,
  isWorking,
  NEVER,
  type Node,
} from './node.ts';
import type { Truth } from './truth.ts';

const NOTIFY_MS = 30_000;
const NOTIFY_BACKUPS_MS = 300_000;
/** A fleet that ticks rarely has this many ticks to notify, however long they take. */
const NOTIFY_TICKS = 2;
/** Good answers earn tolerance back, so the tolerance of a member that fails only some probes ends later. */
const INTERMITTENT_MS = 60_000;
const isIntermittent = (node: Node): boolean => node.process === 'zombie' && node.goodIn10 > 0;
const BACKUPS = 'backups are missing';
const QUORUM = 'quorum is lost';
const PAGE_MS = 60_000;

export class Silence {
  /** Each impact that had no message in time, in words. */
  readonly flaws: string[] = [];
  readonly #truth: Truth;
  #lasting = new Map<string, { readonly sinceMs: number; readonly ticks: number }>();
  #hasHadQuorum = false;
  /** The most members that the cluster has had under observation. Instances that never joined do not count towards quorum. */
  #largest = 0;
  /** Slow is not dead: while a passing load delays a member's replies, a stall of that member is not timed. */
  readonly #slowAtMs = new Map<Node, number>();
  /** People have had a message, and none yet that says that all is over. */
  isOpen = false;
  #toldAtMs = -Infinity;
  /** The open incident has paged. */
  #hasPaged = false;
  /** A tolerance is observed time, so it starts again with the controller. `null`: the controller does not run. */
  #runsSinceMs: number | null = -Infinity;

  constructor(truth: Truth) {
    this.#truth = truth;
  }

  /** A controller that does not run cannot notify. A CloudWatch alarm covers that time. */
  interrupt(): void {
    this.#lasting.clear();
    this.#runsSinceMs = null;
  }

  /** Between two rare ticks an impact may end, and another one of its kind may begin. */
  look(): void {
    if (this.#lasting.size === 0 || this.#truth.policy.tickEveryMs <= NOTIFY_MS) return;
    const impacts = this.#impacts();
    this.#lasting = new Map([...this.#lasting].filter(([impact]) => impacts.includes(impact)));
  }

  note({ message, cluster, seats, outcome }: Report): void {
    // A tick that lost its write sends nothing, and is repeated.
    if (outcome?.kind === 'prevented' && outcome.rail === 'lease') return;
    const { nowMs, groups, active } = this.#truth;
    this.#runsSinceMs ??= nowMs;
    this.#largest = Math.max(this.#largest, groups[active].data.members.length);
    this.#hasHadQuorum ||=
      cluster.condition === 'Quorate' && seats >= quorumOf(groups[active].desired);
    if (message !== undefined && message.moment !== 'advice') {
      this.isOpen = message.moment !== 'over';
      this.#toldAtMs = nowMs;
      this.#hasPaged = this.isOpen && (this.#hasPaged || message.moment === 'person');
    }
    const before = this.#lasting;
    this.#lasting = new Map();
    for (const impact of this.#hasHadQuorum ? this.#impacts() : []) {
      const { sinceMs, ticks } = before.get(impact) ?? { sinceMs: nowMs, ticks: 0 };
      const isDue = nowMs - sinceMs >= (impact === BACKUPS ? NOTIFY_BACKUPS_MS : NOTIFY_MS);
      const isTold = this.isOpen || this.#toldAtMs >= sinceMs;
      this.#lasting.set(impact, { sinceMs, ticks: ticks + 1 });
      const isPageDue = impact === QUORUM && nowMs - sinceMs >= PAGE_MS && !this.#hasPaged;
      if (ticks + 1 < NOTIFY_TICKS || !((isDue && !isTold) || isPageDue)) continue;
      const flaw = `${(sinceMs - T0) / 1_000} s: no ${isTold ? 'page' : 'message'} although ${impact}`;
      if (!this.flaws.includes(flaw)) this.flaws.push(flaw);
    }
  }

  #impacts(): readonly string[] {
    const truth = this.#truth;
    const { nowMs } = truth;
    const { desired, data } = truth.groups[truth.active];
    const expected = Math.min(desired, this.#largest);
    const staying = truth.staying();
    const ticksRarely = truth.policy.tickEveryMs > NOTIFY_MS;
    // Two ticks may see nothing but the good answers of a zombie, or the late ones of a slow member.
    const isElusive = (node: Node): boolean =>
      ticksRarely && (isIntermittent(node) || node.process === 'up');
    const badForMs = (node: Node, fromMs = -Infinity): number =>
      nowMs - Math.max(node.badSinceMs ?? nowMs, fromMs);
    // Behind a network partition every fault is silence to one of the probers.
    const leastMs = truth.lasted('cut', nowMs - truth.policy.tickEveryMs)
      ? truth.policy.silenceToleranceMs
      : 0;
    for (const node of staying) {
      const isSlow = node.strains.some((each) => !isStall(each) && each.lastsMs !== NEVER);
      if (isSlow && node.process === 'up') this.#slowAtMs.set(node, nowMs);
    }
    const timedFromMs = (node: Node): number =>
      Math.max(
        truth.leftOutUntilMs(node),
        this.#runsSinceMs ?? nowMs,
        // The tolerance for a network partition does not count the stall that came before it.
        node.process === 'cut' ? (truth.lasting('cut')[0]?.at ?? -Infinity) : -Infinity,
        this.#slowAtMs.get(node) ?? -Infinity,
      );
    const hurting = staying.filter(
      (node) =>
        !isElusive(node) &&
        badForMs(node, timedFromMs(node)) >=
          Math.max(toleranceOf(node, truth.policy), leastMs) +
            (isIntermittent(node) ? INTERMITTENT_MS : 0) &&
        (node.process === 'island' || truth.isListed(node)),
    );
    // A member counts until its tolerance is over, and so does one that a person has detached.
    const mayLookHealthy = (node: Node): boolean =>
      (ticksRarely && isIntermittent(node)) || (node.process === 'up' && isWorking(node));
    const isAlone = (node: Node): boolean => node.process === 'up' && isBooted(node, nowMs);
    const members =
      data.members.length > 0
        ? data.members
        : staying.filter((node) => isAnswering(node) || isAlone(node) || mayLookHealthy(node));
    const healthy = members.filter(
      (node) => mayLookHealthy(node) || badForMs(node) < toleranceOf(node, truth.policy),
    );
    // A network partition separates the only member of a fleet from no peer.
    const isSoleMemberCut =
      desired === 1 && truth.nodes.some((node) => node.process === 'cut' && isWorking(node));
    const failing = staying
      .filter((node) => truth.leftOutUntilMs(node) <= nowMs)
      .filter((node) => isAnswering(node) && applicationMs(node) > POLICY.probeDeadlineMs);
    const isBlind = new Set(truth.lasting('blind').map(({ observer }) => observer)).size > 1;
    const impacts: readonly (readonly [boolean, string])[] = [
      [!isSoleMemberCut && healthy.length < (expected < 3 ? 1 : quorumOf(expected)), QUORUM],
      [failing.length > 1, 'requests fail on several members'],
      [isBlind || truth.lasting('inventoryError').length > 0, 'Quorate cannot see'],
      [!data.isInSync && truth.reportsBackups, BACKUPS],
    ];
    return [
      ...hurting.map(({ instanceId }) => `${instanceId} is unhealthy past its tolerance`),
      ...impacts.flatMap(([isSo, words]) => (isSo ? [words] : [])),
    ];
  }
}
