/**
 * Runs the whole controller against two simulated groups, one invocation after the other. The controller can be made to
 * crash at any external call: before the call, or after it, so that the response is lost.
 */

import { runLoop } from '../../../src/controller/loop.ts';
import type { Deps, TickReport } from '../../../src/controller/ports.ts';
import type { ActionResult } from '../../../src/core/model/actions.ts';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import type { State } from '../../../src/core/model/state.ts';
import { POLICY, T0 } from '../../support/core/observations.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';
import { inSimulatedTime } from '../../support/fakes/simulated-time.ts';
import { REFUSAL } from './balancer.ts';
import type { Story } from './story.ts';
import { TwoGroups } from './two-groups.ts';

export interface Script extends Story {
  readonly untilMs: number;
  readonly policy?: Partial<typeof POLICY>;
  /** Schedules the faults and operator commands. */
  readonly happens: (world: TwoGroups, store: MemoryStore) => void;
  /** Ends the story as soon as the failover is over and the fleet is healthy. */
  readonly isBrief?: boolean;
  /**
   * Crashes the controller before or after the write call with this number, counted from the start of the failover.
   * Reads need no crash points: nothing changes between two writes, so a crash at a read is equivalent to a crash after
   * the previous write.
   */
  readonly diesAt?: { readonly call: number; readonly when: 'before' | 'after' };
  /** Two controller versions run in turn. The second takes over once the state satisfies `endsAt`. */
  readonly relay?: {
    readonly watchers: readonly [Watch, Watch];
    readonly endsAt: (state: State) => boolean;
  };
}

type Watch = typeof runLoop;

export interface Played {
  readonly world: TwoGroups;
  readonly state: State;
  readonly reports: readonly TickReport[];
  /**
   * One entry for each writing call since the failover began: the number of actions so far, and the failover record
   * without its times and counts.
   */
  readonly moments: readonly string[];
  /** The second controller version of `relay` has run. */
  readonly isHandedOver: boolean;
}

class Died extends Error {}

const INVOCATION_MS = 120_000;
const MINUTE_MS = 60_000;
const LOOK_MS = 10;

export const drive = async (script: Script): Promise<Played> => await inSimulatedTime(async () => await play(script));

const play = async (script: Script): Promise<Played> => {
  const world = new TwoGroups(script);
  const store = new MemoryStore();
  const reports: TickReport[] = [];
  let calls = 0;
  const moments: string[] = [];
  let isDead = false;
  const over = new AbortController();
  const handedOver = new AbortController();
  const write = async <T>(what: () => Promise<T>): Promise<T> => {
    const isUnderWay = store.row('api').state?.failover != null;
    if (isUnderWay) calls += 1;
    const isDue = isUnderWay && !isDead && calls === script.diesAt?.call;
    if (isDue && script.diesAt?.when === 'before') {
      isDead = true;
      throw new Died();
    }
    const result = await what();
    if (isUnderWay) moments.push(momentOf(world, store));
    if (isDue) {
      isDead = true;
      throw new Died();
    }
    return result;
  };
  const tell = (report: TickReport): void => {
    reports.push(report);
    const { state } = store.row('api');
    if (state !== null && script.relay?.endsAt(state) === true) handedOver.abort();
    const isCalm = !world.isDue && report.nodes.every(({ suspicion }) => suspicion === null);
    const isWell = report.cluster.condition === 'Quorate' && isCalm;
    const isOver = calls > 0 && report.failover === null && isWell;
    if (isOver && script.isBrief === true) over.abort();
  };
  const deps = depsOf(world, store, { tell, write });
  script.happens(world, store);
  for (let n = 1; world.nowMs < script.untilMs && !over.signal.aborted; n += 1) {
    const begunMs = world.nowMs;
    const untilMs = Math.min(script.untilMs, begunMs + INVOCATION_MS);
    const policy = {
      ...POLICY,
      failover: 'act' as const,
      standby: true,
      sessions: true,
      ...script.policy,
    };
    try {
      const [first, second] = script.relay?.watchers ?? [runLoop, runLoop];
      const isFirst = !handedOver.signal.aborted;
      const signal = isFirst ? AbortSignal.any([over.signal, handedOver.signal]) : over.signal;
      await (isFirst ? first : second)(deps, {
        fleet: 'api',
        policy,
        id: `invocation-${n}`,
        untilMs,
        signal,
      });
      // A controller that ticks once a minute exits after its tick, so skip ahead to the next scheduled invocation.
      if (policy.tickEveryMs >= MINUTE_MS) world.advance(begunMs + MINUTE_MS);
    } catch (error) {
      if (!(error instanceof Died)) throw error;
      const minutes = Math.floor((world.nowMs - T0) / MINUTE_MS) + 1;
      world.advance(T0 + minutes * MINUTE_MS);
    }
  }
  const isHandedOver = handedOver.signal.aborted;
  return { world, state: store.row('api').state!, reports, moments, isHandedOver };
};

const momentOf = ({ acts }: TwoGroups, store: MemoryStore): string => {
  const { state } = store.row('api');
  const words = JSON.stringify([state?.failover, state && inFlightOf(state)], (_key, value: unknown) =>
    typeof value === 'number' ? 0 : value,
  );
  return `${acts.length} ${words}`;
};

interface Means {
  readonly tell: (report: TickReport) => void;
  readonly write: <T>(what: () => Promise<T>) => Promise<T>;
}

const depsOf = (world: TwoGroups, store: MemoryStore, { tell, write }: Means): Deps => ({
  clock: {
    nowMs: () => world.nowMs,
    sleep: async (ms) => {
      world.advance(world.nowMs + Math.max(0, ms));
      await Promise.resolve();
    },
  },
  store: {
    load: store.load.bind(store),
    save: async (fleet, each) => await write(async () => await store.save(fleet, each)),
    register: async (fleet, watcher) => await write(async () => await store.register(fleet, watcher)),
    setPause: store.setPause.bind(store),
    addOrder: store.addOrder.bind(store),
  },
  observers: ['probe-a', 'probe-b'].map((name) => ({
    name,
    look: async ({ nodes }) => {
      world.advance(world.nowMs + LOOK_MS);
      const ids = nodes.map(({ instanceId }) => instanceId);
      return await Promise.resolve(world.round(name, ids));
    },
    preview: async () => {
      const { status } = world.balancer;
      if (status !== null) return { observer: name, answer: 'wrong', detail: `HTTP ${status}`, status };
      const isAnswered = world.answersPreview();
      const [answer, detail] = isAnswered ? (['ok', '200'] as const) : (['wrong', '503'] as const);
      return await Promise.resolve({ observer: name, answer, detail });
    },
  })),
  inventory: { read: async (side) => await Promise.resolve(world.inventory(side)) },
  move: {
    routing: async () =>
      await Promise.resolve(
        world.nowMs < world.hidesRoutingUntilMs
          ? { ok: false as const, error: 'throttled' }
          : { ok: true as const, value: world.balancer.routing },
      ),
    courier: async () => await Promise.resolve({ ok: true as const, value: world.word() }),
    vault: async () => await Promise.resolve({ ok: true as const, value: world.vault }),
  },
  actuator: {
    perform: async (act): Promise<ActionResult> => {
      const startedAtMs = world.nowMs;
      const outcome = await write(async () => await Promise.resolve(world.perform(act)));
      world.advance(startedAtMs + 100);
      const finishedAtMs = world.nowMs;
      const detail = act.kind === world.balancer.refuses ? REFUSAL : '';
      return { kind: act.kind, startedAtMs, finishedAtMs, outcome, detail, commandId: null };
    },
    ask: async ({ kind, target }) => {
      const { nowMs } = world;
      const commandId = `question ${target.instanceId} ${nowMs}`;
      return await Promise.resolve({
        kind,
        startedAtMs: nowMs,
        finishedAtMs: nowMs,
        outcome: 'done',
        detail: '',
        commandId,
      });
    },
    commandResults: async ({ commandId, instanceIds }) =>
      await Promise.resolve(
        instanceIds.map((instanceId) => ({
          commandId,
          instanceId,
          status: 'succeeded',
          detail: world.serviceOf(instanceId),
        })),
      ),
  },
  reporter: {
    report: async (report) => {
      tell(report);
      await Promise.resolve();
    },
  },
});
