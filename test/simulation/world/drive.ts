/**
 * Runs the whole controller against a ground truth, one invocation after the other. Time passes only when the
 * controller sleeps, probes, reads or acts. Every action is checked against the ground truth at the moment it is
 * performed.
 */
import { judgeUserView } from '../../../lab/user-judge/judge.ts';
import type { Breach, SeenMessage } from '../../../lab/user-judge/view.ts';
import { runLoop } from '../../../src/controller/loop.ts';
import type { Deps, TickReport } from '../../../src/controller/ports.ts';
import type { Action, ActionResult } from '../../../src/core/model/actions.ts';
import { RESTART_MEMBER, RETAINED_GROUP } from '../../../src/core/model/observed/commands.ts';
import type { State } from '../../../src/core/model/state.ts';
import { instanceOf, T0 } from '../../support/core/observations.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';
import { inSimulatedTime } from '../../support/fakes/simulated-time.ts';
import type { Trouble } from './faults.ts';
import { Guarantee } from './guarantee.ts';
import { harmOf } from './harmful-actions.ts';
import type { Node } from './node.ts';
import { OnCall } from './on-call.ts';
import { endlessIn } from './repeats.ts';
import { Users } from './users.ts';
import { type Story, Truth } from './world.ts';

export interface Script extends Story {
  readonly untilMs: number;
  /** When operators repair all faults. */
  readonly healAtMs?: number;
  /** No new fault starts after this time. The story ends once the fleet has been healthy for a minute. */
  readonly quietFromMs: number;
  /** The fleet's stored state at the start of the story. */
  readonly state?: State;
  /** How long the fleet must be healthy before the story ends; default one minute. */
  readonly calmMs?: number;
  readonly recorder?: Deps['recorder'];
}

export interface Done {
  readonly atMs: number;
  readonly act: Action;
}

export interface Played {
  readonly truth: Truth;
  readonly acts: readonly Done[];
  readonly reports: readonly TickReport[];
  /** Descriptions of the harmful actions. */
  readonly wrongs: readonly string[];
  readonly users: Users;
  readonly messages: readonly SeenMessage[];
  /** The violations that the user-impact checks in lab/user-judge found. */
  readonly breaches: readonly Breach[];
  /** The stored state at the end. */
  readonly state: State | null;
}

/** Thrown to simulate a controller crash in the middle of an invocation. */
class Died extends Error {}

const INVOCATION_MS = 120_000;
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
const BACKGROUND_ROUND_MS = 3_000;

class Stage {
  readonly truth: Truth;
  readonly store = new MemoryStore();
  readonly acts: Done[] = [];
  readonly reports: TickReport[] = [];
  readonly wrongs: string[] = [];
  readonly users: Users;
  readonly onCall = new OnCall(() => this.store.row('api'));
  readonly over = new AbortController();
  #calmSinceMs: number;
  readonly #calmMs: number;
  readonly #waiting = new Set<{ readonly atMs: number; readonly wake: () => void }>();
  readonly #guarantee: Guarantee;
  readonly #deaths: Extract<Trouble, { what: 'die' }>[];

  constructor(script: Script) {
    this.truth = new Truth(script);
    if (script.state !== undefined) this.store.put('api', { state: script.state });
    this.#guarantee = new Guarantee(this.truth);
    this.users = new Users(this.truth);
    this.truth.onPass = () => {
      const { nowMs } = this.truth;
      for (const look of [...this.#waiting].filter(({ atMs }) => atMs <= nowMs)) {
        this.#waiting.delete(look);
        look.wake();
      }
      // Request failures before Quorate is deployed are not counted.
      if (nowMs < script.startAtMs) return;
      this.users.look();
      if ((this.users.requests.at(-1)?.failed ?? 0) === 0) return;
      this.onCall.watch(nowMs);
      this.#calmSinceMs = Math.max(this.#calmSinceMs, nowMs);
    };
    this.truth.onCommand = (command, node) => this.#command(command, node);
    this.#calmMs = script.calmMs ?? CALM_MS;
    this.#calmSinceMs = script.quietFromMs;
    this.#deaths = script.troubles.flatMap((each) => (each.what === 'die' ? [each] : []));
    this.store.beforeSave = () => {
      this.#dieIfDue('commit');
      this.#pauseIfDue();
    };
  }

  #command({ kind, at }: Extract<Trouble, { what: 'command' }>, node?: Node): void {
    const about =
      kind === 'retire'
        ? ({ kind: 'replace', instanceId: RETAINED_GROUP } as const)
        : kind === 'restart'
          ? ({ kind: 'replace', instanceId: RESTART_MEMBER, member: node!.instanceId } as const)
          : { kind, instanceId: node?.instanceId ?? null };
    const order = { id: `${kind}-${at}`, ...about, by: 'ops', reason: 'test', atMs: at };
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
    const pause = asked === undefined ? null : { by: 'ops', reason: 'test', atMs: asked.at, untilMs: null };
    if (this.store.row('api').pause?.atMs !== pause?.atMs) this.store.put('api', { pause });
  }

  async #perform(act: Action): Promise<ActionResult> {
    this.#dieIfDue('act');
    const startedAtMs = this.truth.nowMs;
    const wrong = harmOf(this.truth, act, this.store.row('api').state);
    for (const each of [...this.#guarantee.check(act), ...(wrong === null ? [] : [wrong])]) {
      this.wrongs.push(`${(startedAtMs - T0) / 1000} s: ${act.kind} ${instanceOf(act)}: ${each}`);
    }
    this.acts.push({ atMs: startedAtMs, act });
    const performed = await this.#call(act);
    if (['done', 'unknown'].includes(performed.outcome)) this.#guarantee.note(act);
    this.#dieIfDue('settle');
    return performed;
  }

  async #call(act: Action): Promise<ActionResult> {
    const startedAtMs = this.truth.nowMs;
    const result = this.truth.perform(act);
    this.truth.advance(startedAtMs + ACT_MS);
    await Promise.resolve();
    const times = { startedAtMs, finishedAtMs: this.truth.nowMs };
    return { kind: act.kind, ...times, ...result, detail: result.outcome };
  }

  #observer(name: string): Deps['observers'][number] {
    return {
      name,
      look: async ({ nodes, probeDeadlineMs: deadlineMs, questions }) => {
        const atMs = this.truth.nowMs;
        const ids = nodes.map(({ instanceId }) => instanceId);
        const round = this.truth.round(name, { ids, deadlineMs, questions });
        if (deadlineMs >= BACKGROUND_ROUND_MS && this.truth.policy.tickEveryMs < MINUTE_MS) {
          await new Promise<void>((wake) => this.#waiting.add({ atMs: atMs + deadlineMs, wake }));
          return round;
        }
        // Yield, so that concurrent probes and reads start before simulated time advances.
        await Promise.resolve();
        await Promise.resolve();
        const isSilent =
          !('sights' in round) ||
          Object.values(round.sights).some(
            ({ health, canary }) => health.answer === 'silent' || canary.answer === 'silent',
          );
        this.truth.advance(atMs + (isSilent ? deadlineMs : 10));
        return round;
      },
      preview: async () => {
        const answer = this.truth.answersPreview() ? 'ok' : 'silent';
        return await Promise.resolve({ observer: name, answer, detail: answer });
      },
    };
  }

  deps(): Deps {
    const { truth } = this;
    return {
      store: this.store,
      observers: ['probe-a', 'probe-b'].map((name) => this.#observer(name)),
      clock: {
        nowMs: () => truth.nowMs,
        sleep: async (ms) => {
          truth.advance(truth.nowMs + Math.max(0, ms));
          await Promise.resolve();
        },
      },
      move: truth.policy.standby
        ? {
            routing: async () => await Promise.resolve({ ok: true, value: truth.balancer.routing }),
            courier: async () => await Promise.resolve({ ok: true, value: truth.courier() }),
            vault: async () => await Promise.resolve({ ok: true, value: null }),
          }
        : null,
      inventory: {
        read: async (side) => {
          const atMs = truth.nowMs;
          const read = truth.aws.inventory(side);
          await Promise.resolve();
          truth.advance(atMs + (truth.lasting('slow').length > 0 ? SLOW_READ_MS : READ_MS));
          return read;
        },
      },
      actuator: {
        perform: async (act) => await this.#perform(act),
        ask: async (question) => await this.#call(question),
        commandResults: async ({ commandId, instanceIds }) => {
          const results = instanceIds.map((instanceId) => ({
            commandId,
            instanceId,
            ...truth.hosts.statusOf(commandId, truth.find(instanceId)!, truth.nowMs),
          }));
          return await Promise.resolve(results);
        },
      },
      reporter: {
        report: async (report) => {
          this.reports.push(report);
          this.onCall.receive(report, truth.nowMs);
          if (this.onCall.isIncidentOpen || !isCalm(report))
            this.#calmSinceMs = Math.max(this.#calmSinceMs, report.atMs);
          if (report.atMs - this.#calmSinceMs >= this.#calmMs) this.over.abort();
          await Promise.resolve();
        },
      },
    };
  }
}

/** The fleet is healthy, and no operation is in progress. */
const isCalm = ({ cluster, nodes, plan, inFlight, finishing, failover, message }: TickReport): boolean =>
  cluster.condition === 'Quorate' &&
  nodes.every(({ condition }) => condition !== 'Starting') &&
  plan.kind === 'watch' &&
  inFlight === null &&
  failover === null &&
  finishing.length === 0 &&
  message === undefined;

/** The failures of a story: its first harmful action, and the violations that the user-impact checks found. */
export const failuresOf = ({ wrongs: [first], breaches }: Played): readonly Breach[] => [
  ...(first === undefined ? [] : [{ rule: 'harm', atS: Math.round(Number.parseFloat(first)), detail: first } as const]),
  ...breaches,
];

export const drive = async (script: Script): Promise<Played> => await inSimulatedTime(async () => await play(script));

const play = async (script: Script): Promise<Played> => {
  const stage = new Stage(script);
  const { truth } = stage;
  truth.advance(script.startAtMs);
  const { policy } = truth;
  let isHealed = false;
  const { signal } = stage.over;
  for (let n = 1; truth.nowMs < script.untilMs && !signal.aborted; n += 1) {
    const begunMs = truth.nowMs;
    if (!isHealed && begunMs >= (script.healAtMs ?? Infinity)) {
      truth.heal();
      isHealed = true;
    }
    const untilMs = Math.min(script.untilMs, begunMs + INVOCATION_MS);
    try {
      const options = {
        fleet: 'api',
        policy,
        id: `invocation-${n}`,
        untilMs,
        signal,
      };
      await runLoop({ ...stage.deps(), ...(script.recorder && { recorder: script.recorder }) }, options);
      // With rare ticks, an invocation ends after one tick, and the schedule starts the next invocation a minute later.
      if (script.ticksRarely) truth.advance(begunMs + MINUTE_MS);
    } catch (error) {
      if (!(error instanceof Died)) throw error;
      // The next invocation starts on the next full minute of the schedule.
      truth.advance(begunMs + Math.ceil((truth.nowMs - begunMs) / MINUTE_MS) * MINUTE_MS);
    }
  }
  const { acts, reports, users, onCall, store } = stage;
  const wrongs = [...stage.wrongs, ...endlessIn(acts)];
  const { messages, statuses } = onCall;
  const breaches = judgeUserView({
    originMs: T0,
    requests: users.requests,
    lossesAtMs: users.lossesAtMs.filter((atMs) => atMs >= script.startAtMs),
    messages,
    statuses,
    ...(script.ticksRarely && { rareTickMs: policy.tickEveryMs }),
  });
  return { truth, acts, reports, wrongs, users, messages, breaches, state: store.row('api').state };
};
