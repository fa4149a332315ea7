/** Connects the controller's ports to the ground truth, and records what the controller does. */

import { saveBackupReading } from '../../../src/controller/backup-reading.ts';
import { runLoop } from '../../../src/controller/loop.ts';
import type { Deps, TickReport } from '../../../src/controller/ports.ts';
import type { Action, ActionResult } from '../../../src/core/model/actions.ts';
import { isSame } from '../../../src/core/model/observed/identity.ts';
import { awaitsDecision } from '../../../src/core/model/quarantines.ts';
import type { State } from '../../../src/core/model/state.ts';
import { instanceOf } from '../../support/core/observations.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';
import { inventoryDelayMs, isUnread, THROTTLED, withoutUnread } from './aws-reads.ts';
import { CalmTicks } from './calm-ticks.ts';
import type { Script } from './drive.ts';
import { type AwsRead, at, endOf, type Trouble } from './faults.ts';
import { Guarantee } from './guarantee.ts';
import type { Harm } from './harm.ts';
import { harmOf } from './harmful-actions.ts';
import type { Node } from './node.ts';
import { NEVER, replyMsOf } from './node.ts';
import { OnCall } from './on-call.ts';
import { isAutomaticStop, Remedies } from './remedies.ts';
import { OutageWatch } from './unended.ts';
import { COUNTED_FOR_MS, Users } from './users.ts';
import { Truth } from './world.ts';

export interface Done {
  readonly atMs: number;
  readonly act: Action;
}

/** Thrown to simulate a controller crash in the middle of an invocation. */
export class Died extends Error {}

const MINUTE_MS = 60_000;
/**
 * A story ends once the fleet has been healthy for this long. In a sample of 300 stories that ran for several more
 * minutes, nothing happened after that point.
 */
const CALM_MS = MINUTE_MS;
/** The normal duration of a read or an action, and the duration when AWS is slow. */
const READ_MS = 150;
const SLOW_READ_MS = 3_500;
const ACT_MS = 100;
/**
 * A probe round with at least this deadline runs in the background. The controller waits for such a round only if it
 * ticks once a minute.
 */
const BACKGROUND_ROUND_MS = 2_000;

export class Stage {
  readonly truth: Truth;
  readonly store = new MemoryStore();
  readonly acts: Done[] = [];
  /** The actions that AWS carried out. */
  readonly accepted = new Set<Action>();
  readonly queries: Done[] = [];
  readonly reports: TickReport[] = [];
  readonly harms: Harm[] = [];
  readonly users: Users;
  readonly outages: OutageWatch;
  readonly onCall = new OnCall(() => this.store.row('api'));
  readonly over = new AbortController();
  /** An earlier version has run, which keeps no record of its actions. */
  hasRunOtherVersion = false;
  /** Operators have repaired every fault. */
  isHealed = false;
  #calmSinceMs: number;
  readonly #calmMs: number;
  readonly #isRepaired: boolean;
  #unnoticedAtMs = -Infinity;
  readonly #waiting = new Set<{ readonly atMs: number; readonly wake: () => void }>();
  readonly #guarantee: Guarantee;
  readonly #remedies: Remedies;
  readonly #calmTicks: CalmTicks | null;
  readonly #deaths: Extract<Trouble, { what: 'die' }>[] = [];
  readonly #events = new Set<Extract<Trouble, { what: 'event' }>>();
  #loop = runLoop;
  #deployed = new AbortController();

  constructor(script: Script) {
    this.truth = new Truth(script);
    if (script.state !== undefined) this.store.put('api', { state: script.state });
    this.#guarantee = new Guarantee(this.truth);
    this.#remedies = new Remedies(this.truth);
    this.users = new Users(this.truth);
    this.outages = new OutageWatch(this.truth);
    // Snapshots and a story's own code act on a healthy fleet too, and rare ticks leave nothing to skip.
    const isEveryTickNeeded = this.truth.policy.vault !== null || script.adapt !== undefined || script.ticksRarely;
    this.#calmTicks = script.skipsCalmTicks && !isEveryTickNeeded ? new CalmTicks(this.truth, READ_MS) : null;
    this.truth.onPass = () => {
      const { nowMs } = this.truth;
      for (const look of [...this.#waiting].filter(({ atMs }) => atMs <= nowMs)) {
        this.#waiting.delete(look);
        look.wake();
      }
      this.#runEvents();
      // Request failures before Quorate is deployed are not counted.
      if (nowMs < script.startAtMs) return;
      this.users.look();
      const { failed = 0, total = 1 } = this.users.requests.at(-1) ?? {};
      const areRequestsFailing = failed > 0;
      if (!this.isHealed) this.outages.look(failed / total, this.acts, this.reports.at(-1));
      if (!this.#calmTicks?.isSkipping) this.onCall.watch(nowMs, areRequestsFailing);
      if (areRequestsFailing) this.#calmSinceMs = Math.max(this.#calmSinceMs, nowMs);
    };
    this.truth.onCommand = (command, node) => this.#command(command, node);
    this.#isRepaired = script.healAtMs !== undefined;
    this.#calmMs = script.calmMs ?? CALM_MS;
    this.#calmSinceMs = script.quietFromMs;
    for (const each of script.troubles) this.#await(each);
    this.store.beforeSave = () => {
      this.#dieIfDue('commit');
      this.#pauseIfDue();
    };
  }

  /** The fleet's stored state. */
  get state(): State | null {
    return this.store.row('api').state;
  }

  get hasPendingEvents(): boolean {
    return this.#events.size > 0;
  }

  /** No tick is skipped while an event or a crash of the controller waits for its moment. */
  get #skipper(): CalmTicks | null {
    const isDeathDue = this.#deaths.some((each) => each.when === 'commit' && each.at <= this.truth.nowMs);
    return this.hasPendingEvents || isDeathDue || this.over.signal.aborted ? null : this.#calmTicks;
  }

  /** Call this after a calm tick. Requests that fail without Quorate noticing reach it minutes later, as metrics. */
  #awaitsMetrics(): boolean {
    const { fleet, nowMs } = this.truth;
    if (fleet.readsMetrics && (this.users.requests.at(-1)?.failed ?? 0) > 0) this.#unnoticedAtMs = nowMs;
    return nowMs < this.#unnoticedAtMs + COUNTED_FOR_MS;
  }

  /** A story in which operators repair everything lasts until Quorate has undone its changes, because its end is judged. */
  #awaitsUndo(): boolean {
    const isSuspended = this.truth.groups[this.truth.active].suspended.length > 0;
    return this.#isRepaired && (isSuspended || this.state?.aside.some(({ isOut }) => isOut) === true);
  }

  /** Adds faults to the running story. Their times count from now, instead of from the start of the story. */
  inject(...troubles: readonly Trouble[]): void {
    for (const each of troubles) {
      const trouble = { ...each, at: this.truth.nowMs + Math.max(0, each.at - at()) };
      this.truth.inject(trouble);
      this.#await(trouble);
      this.#calmSinceMs = Math.max(this.#calmSinceMs, endOf(trouble));
    }
  }

  /** Leaves the backup count of the members that run now, as the doctor function does. */
  async readBackupCount(): Promise<void> {
    const { fleet, nowMs: atMs } = this.truth;
    const instanceIds = this.truth.staying().map(({ instanceId }) => instanceId);
    await saveBackupReading(this.store, 'api', {
      count: fleet.backupCount ?? 1,
      atMs,
      instanceIds,
      ...(fleet.stopsGracefully && { isGraceful: true }),
    });
  }

  /** A fenced process never rejoins, so if the last-copy rule leaves one to operators, they run the page's `evict` command. */
  evictFencedMember(): void {
    const { fences = [], summary } = this.store.row('api').state ?? {};
    const isLeftToThem = (id: string): boolean =>
      summary?.holds.some(({ rail, instanceId }) => rail === 'I13' && instanceId === id) === true;
    const node = this.truth.nodes.find(
      ({ instanceId }) => fences.some(isSame({ instanceId })) && isLeftToThem(instanceId),
    );
    if (node !== undefined) this.truth.command({ what: 'command', kind: 'evict', at: this.truth.nowMs, node: 0 }, node);
  }

  /** Operators give up the members that wait for their decision. */
  evictQuarantinedMembers(): void {
    for (const { instanceId } of (this.state?.quarantines ?? []).filter(awaitsDecision))
      this.truth.command(
        { what: 'command', kind: 'evict', at: this.truth.nowMs, node: 0 },
        this.truth.find(instanceId)!,
      );
  }

  /** Ends the running invocation, and runs the later ones with another version of the controller. */
  deploy(loop: typeof runLoop): void {
    this.#loop = loop;
    this.truth.hasPreviousDocuments = loop !== runLoop;
    this.hasRunOtherVersion ||= loop !== runLoop;
    this.#deployed.abort();
    this.#deployed = new AbortController();
  }

  async invoke(deps: Deps, options: Parameters<typeof runLoop>[1]): Promise<void> {
    const signal = AbortSignal.any([this.over.signal, this.#deployed.signal]);
    if (this.#calmTicks) this.#calmTicks.untilMs = options.untilMs;
    this.store.reopen('api');
    await this.#loop(deps, { ...options, policy: this.#calmTicks?.policy ?? options.policy, signal });
  }

  #await(trouble: Trouble): void {
    if (trouble.what === 'die') this.#deaths.push(trouble);
    if (trouble.what === 'event') this.#events.add(trouble);
  }

  #runEvents(): void {
    for (const event of this.#events) {
      this.#calmSinceMs = Math.max(this.#calmSinceMs, this.truth.nowMs);
      if (event.at > this.truth.nowMs || event.isDue?.(this) === false) continue;
      this.#events.delete(event);
      event.happen(this);
    }
  }

  #command({ kind, at: atMs, more }: Extract<Trouble, { what: 'command' }>, node?: Node): void {
    const about = { kind, instanceId: node?.instanceId ?? null };
    const order = { id: `${kind}-${atMs}`, ...about, by: 'ops', reason: 'test', atMs, ...more };
    this.store.put('api', { orders: [...this.store.row('api').orders, order] });
  }

  #dieIfDue(when: 'commit' | 'act' | 'settle'): void {
    const due = this.#deaths.findIndex((each) => each.when === when && each.at <= this.truth.nowMs);
    if (due < 0) return;
    this.#deaths.splice(due, 1);
    throw new Died(when);
  }

  /**
   * Writes an operator's pause just before the controller saves its state, so that the pause falls between a plan and
   * its commit.
   */
  #pauseIfDue(): void {
    const [asked] = this.truth.lasting('pause');
    const stored = this.store.row('api').pause;
    // Nobody lifts a timed pause: it stays in the row after it has expired.
    if (asked === undefined && stored?.untilMs != null) return;
    const untilMs = asked?.isTimed ? asked.at + asked.lastsMs : null;
    const pause = asked === undefined ? null : { by: 'ops', reason: 'test', atMs: asked.at, untilMs };
    if (stored?.atMs !== pause?.atMs) this.store.put('api', { pause });
  }

  /** The actions of a batch share one call, and so its duration and its SSM command. */
  async #perform(acts: readonly Action[]): Promise<readonly ActionResult[]> {
    this.#dieIfDue('act');
    const startedAtMs = this.truth.nowMs;
    for (const act of acts) {
      const target = this.truth.find(instanceOf(act));
      const byStop = target && isAutomaticStop(act, this.state) ? this.#guarantee.checkStop(target) : null;
      const judged = this.#asJudged(act);
      const wrong = byStop ?? harmOf(this.truth, judged, this.state, this.#remedies);
      const about = (node: Node) => ({
        member: { ...node },
        wasFailingUsers: this.truth.failsApplication(node, 'users'),
      });
      const own = wrong === null ? [] : [{ ...wrong, ...(target && about(target)) }];
      for (const each of [...this.#guarantee.check(judged, this.state), ...own])
        this.harms.push({ ...each, atMs: startedAtMs, act });
      ('isRenewal' in act ? this.queries : this.acts).push({ atMs: startedAtMs, act });
    }
    const results = await this.#call(acts);
    for (const [index, act] of acts.entries()) {
      if (['done', 'unknown'].includes(results[index]!.outcome)) {
        this.#guarantee.note(act);
        this.accepted.add(act);
      }
    }
    this.#dieIfDue('settle');
    return results;
  }

  /** The quarantine that begins an eviction needs the same grounds as a kill. */
  #asJudged(act: Action): Action {
    const isOfEviction = act.kind === 'quarantine' && !this.state?.quarantines?.some(isSame(act.target));
    return isOfEviction ? { ...act, kind: 'kill' } : act;
  }

  async #call(acts: readonly Action[]): Promise<readonly ActionResult[]> {
    const startedAtMs = this.truth.nowMs;
    const wereOut = acts.filter(
      (act) => act.kind === 'deregister' && this.truth.find(instanceOf(act))?.deregisteredAtMs !== NEVER,
    );
    const result = this.truth.perform(...(acts as [Action]));
    this.truth.advance(startedAtMs + ACT_MS);
    await Promise.resolve();
    const times = { startedAtMs, finishedAtMs: this.truth.nowMs };
    return acts.map((act) => ({
      kind: act.kind,
      ...times,
      detail: result.outcome,
      ...result,
      ...(result.outcome === 'done' && wereOut.includes(act) && { wasUnregistered: true }),
    }));
  }

  #observer(name: string): Deps['observers'][number] {
    return {
      name,
      look: async ({ nodes, probeDeadlineMs: deadlineMs, questions }) => {
        const atMs = this.truth.nowMs;
        // As in src/prober/round.ts, an instance is probed until the inventory shows that it has lost its address.
        const ids = nodes.filter(({ address }) => address !== '').map(({ instanceId }) => instanceId);
        const round = this.truth.probes.round(name, { ids, deadlineMs, questions });
        const tookMs = durationOf(this.truth, round, deadlineMs);
        if (deadlineMs >= BACKGROUND_ROUND_MS && this.truth.policy.tickEveryMs < MINUTE_MS) {
          await new Promise<void>((wake) => this.#waiting.add({ atMs: atMs + tookMs, wake }));
          return round;
        }
        // Yield, so that concurrent probes and reads start before simulated time advances.
        await Promise.resolve();
        await Promise.resolve();
        this.truth.advance(atMs + tookMs);
        return round;
      },
      preview: async () => await Promise.resolve(this.truth.probes.preview(name)),
    };
  }

  deps(): Deps {
    const { truth } = this;
    const read = async <T>(name: AwsRead, value: T) =>
      await Promise.resolve(isUnread(truth, name) ? THROTTLED : ({ ok: true, value } as const));
    return {
      store: this.store,
      observers: ['probe-a', 'probe-b'].map((name) => this.#observer(name)),
      clock: {
        nowMs: () => truth.nowMs,
        sleep: async (ms) => {
          const dueAtMs = truth.nowMs + Math.max(0, ms);
          truth.advance(this.#skipper?.wakeAtMs(dueAtMs, this.state) ?? dueAtMs);
          await Promise.resolve();
        },
      },
      move:
        truth.policy.standby || truth.policy.vault != null
          ? {
              routing: async () =>
                truth.lasting('routingError').length > 0 ? THROTTLED : await read('routing', truth.balancer.routing),
              courier: async () => await read('replicationReport', truth.sessions.report()),
              vault: async () => await read('snapshotReport', truth.sessions.snapshot),
            }
          : null,
      ...(truth.fleet.readsMetrics && {
        balancerMetrics: { read: async () => await read('metrics', this.users.counts()) },
      }),
      inventory: {
        read: async (side) => {
          const atMs = truth.nowMs;
          if (side === truth.active) this.#calmTicks?.noteRead();
          const inventory = withoutUnread(truth, truth.aws.inventory(side));
          await Promise.resolve();
          const readMs = truth.lasting('slow').length > 0 ? SLOW_READ_MS : READ_MS;
          truth.advance(atMs + Math.max(readMs, inventoryDelayMs(truth)));
          return inventory;
        },
      },
      actuator: {
        perform: async (act) => (await this.#perform([act]))[0]!,
        performBatch: async (acts) => await this.#perform(acts),
        ask: async (question) => {
          this.queries.push({ atMs: truth.nowMs, act: question });
          return (await this.#call([question]))[0]!;
        },
        commandResults: async ({ commandId, instanceIds }) => {
          const results = instanceIds.map((instanceId) => ({
            commandId,
            instanceId,
            ...(isUnread(truth, 'commandResults')
              ? ({ status: 'unknown', detail: THROTTLED.error } as const)
              : truth.hosts.statusOf(commandId, truth.find(instanceId)!, truth.nowMs)),
          }));
          return await Promise.resolve(results);
        },
      },
      reporter: {
        report: async (report) => {
          this.reports.push(report);
          this.onCall.receive(report, truth.nowMs);
          const isQuiet =
            isCalm(report) && !this.#awaitsMetrics() && this.state?.summary?.measurement?.open === undefined;
          this.#calmTicks?.noteTick(isQuiet);
          if (this.onCall.isIncidentOpen || !isQuiet || truth.isUnfolding || this.#awaitsUndo())
            this.#calmSinceMs = Math.max(this.#calmSinceMs, report.atMs);
          if (report.atMs - this.#calmSinceMs >= this.#calmMs || this.#skipper?.isOver(this.state)) this.over.abort();
          await Promise.resolve();
        },
      },
    };
  }
}

/** A round ends with its slowest probe. The responses do not show how long a paused or starved member took. */
const durationOf = (truth: Truth, round: ReturnType<Truth['probes']['round']>, deadlineMs: number): number => {
  if (!('sights' in round)) return deadlineMs;
  const durationsMs = Object.entries(round.sights).map(([id, { health, canary, application }]) => {
    const node = truth.find(id)!;
    const isDelayed = deadlineMs >= BACKGROUND_ROUND_MS && (node.process !== 'up' || replyMsOf(node) > 0);
    return isDelayed || [health, canary, application].some(({ answer }) => answer === 'silent')
      ? deadlineMs
      : application.tookMs;
  });
  return Math.max(10, ...durationsMs);
};

/** The fleet is healthy, and no operation is in progress. */
const isCalm = ({ cluster, nodes, plan, inFlight, finishing, failover, message }: TickReport): boolean =>
  cluster.condition === 'Quorate' &&
  nodes.every(({ condition }) => condition !== 'Starting') &&
  plan.kind === 'watch' &&
  inFlight === null &&
  failover === null &&
  finishing.length === 0 &&
  message === undefined;
