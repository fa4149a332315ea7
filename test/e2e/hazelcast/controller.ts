/**
 * Runs the decision code on real members: real probes, a fake inventory, and either a clock that advances one second
 * per round, or the real one.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { questionsFor } from '../../../src/core/diagnosis/extra-probes.ts';
import { knownOf } from '../../../src/core/diagnosis/process.ts';
import type { Diagnosis } from '../../../src/core/model/diagnosis.ts';
import type { InstanceRef } from '../../../src/core/model/observed/identity.ts';
import type { Instance } from '../../../src/core/model/observed/inventory.ts';
import { activeGroupState, INITIAL_STATE, type State } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import type { StepResult } from '../../../src/core/step.ts';
import * as w from '../../support/core/observations.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { step } from '../../support/members/evaluated.ts';
import type { RoundReply } from '../../support/members/wire.ts';
import type { Member } from './cluster.ts';
import { type ClusterProber, createClusterProber } from './prober.ts';
import { CLUSTER, PORT, type Release } from './releases.ts';

/** All actions are enabled. The startup grace is a minute, because these members boot in seconds. */
const POLICY: Policy = { ...w.POLICY, failover: 'act', startupGraceMs: 60_000 };
const SHADOW: Policy = { ...POLICY, mode: 'shadow' };
/**
 * Enough probe rounds to cover the startup grace period, twice the time for which an unhealthy member is tolerated, and
 * the confirmation of a loss.
 */
export const MANY_ROUNDS = 100;
export const APPLICATION_PORT = 8080;
const ROUND_INTERVAL_MS = 1_000;

export interface Watcher {
  /** Runs `count` rounds, a second apart. @returns the decision of each round */
  watch(count: number): Promise<readonly StepResult[]>;
  /** The prober that the watcher uses. */
  readonly observer: ClusterProber;
  /**
   * Moves the same members to instances with new IDs, as after a deployment. The load balancer reports the first
   * instance as unhealthy.
   */
  replaceInstances(): void;
  close(): Promise<void>;
}

/** The member settings of the fleets file. */
interface MemberSettings {
  readonly cluster?: string;
  readonly port?: number;
}

/**
 * Starts the watcher, which probes the members and runs the decision code. Also starts an application next to each
 * member that responds with HTTP 200.
 */
export const startWatcher = async (
  release: Release,
  members: readonly Member[],
  { cluster = CLUSTER, port = PORT }: MemberSettings = {},
): Promise<Watcher> => {
  const observer = createClusterProber(release, cluster, APPLICATION_PORT, port);
  const servers = await Promise.all(members.map(async ({ address }) => await serve(address)));
  let nowMs = w.T0;
  let state = INITIAL_STATE;
  let targets: readonly InstanceRef[] = members;
  let instances = targets.map((each) => instanceOf(each, w.T0 - 3_600_000));

  const runRound = async (): Promise<StepResult> => {
    const begunMs = performance.now();
    nowMs += ROUND_INTERVAL_MS;
    const { inventory } = w.observationAt(nowMs, { sights: {}, instances });
    const { turn, confirm, safety } = questionsFor(activeGroupState(state), inventory, nowMs);
    const known = knownOf(activeGroupState(state), nowMs);
    const { sighted, sights, crossings } = await observer.see(targets, { turn, confirm, safety }, known);
    const rounds = ['probe-a', 'probe-b'].map((name): Round => ({ observer: name, sighted, sights, crossings }));
    const observation = w.observationAt(nowMs, { sights: {}, instances, more: { rounds } });
    const decision = step(POLICY, state, observation);
    state = decision.state;
    // The simulated clock slows to real time while a suspected member is still tolerated or backups are re-replicating,
    // because real members need that time to propagate a change.
    const isSuspecting = decision.nodes.some(({ suspicion }) => suspicion !== null && nowMs < suspicion.ripeAtMs);
    const isReplicating = Object.values(sights).some(({ safe }) => safe?.answer === 'ok' && !safe.value);
    if (isSuspecting || isReplicating) await sleep(Math.max(0, begunMs + ROUND_INTERVAL_MS - performance.now()));
    return decision;
  };
  return {
    observer,
    watch: async (count) => {
      const steps: StepResult[] = [];
      while (steps.length < count) steps.push(await runRound());
      return steps;
    },
    replaceInstances: () => {
      targets = members.map(({ address }, n) => ({ instanceId: `i-new${n + 1}`, address }));
      instances = targets.map((each, n) => ({
        ...instanceOf(each, nowMs),
        target: n === 0 ? 'unhealthy' : 'healthy',
      }));
    },
    close: async () => {
      observer.close();
      for (const server of servers) server.close();
    },
  };
};

export interface LiveWatcher {
  /** The decision of each round so far, and what the prober had reported in it. */
  readonly ticks: readonly (StepResult & { readonly reply: RoundReply })[];
  /** @throws Error if a round has failed */
  close(): Promise<void>;
}

/**
 * Runs a round every second in the background, on the real clock, which the ages in the prober's reports need. It runs
 * in shadow mode, because nothing performs its actions.
 */
export const startLiveWatcher = (
  release: Release,
  members: readonly (InstanceRef & Pick<Instance, 'zone'>)[],
  initial: State,
): LiveWatcher => {
  const observer = createClusterProber(release);
  const instances = members.map((each) => ({ ...instanceOf(each, Date.now() - 3_600_000), zone: each.zone }));
  const ticks: LiveWatcher['ticks'][number][] = [];
  const closing = new AbortController();
  const run = async (): Promise<void> => {
    while (!closing.signal.aborted) {
      const state = ticks.at(-1)?.state ?? initial;
      const group = activeGroupState(state);
      const startedAtMs = Date.now();
      const scene = w.observationAt(startedAtMs, { sights: {}, instances });
      const questions = questionsFor(group, scene.inventory, startedAtMs);
      const reply = await observer.see(members, questions, knownOf(group, startedAtMs)).catch(unlessStarved);
      if (reply === null) continue;
      const { sighted, sights, crossings } = reply;
      const rounds = ['probe-a', 'probe-b'].map((name): Round => ({ observer: name, sighted, sights, crossings }));
      ticks.push({ ...step(SHADOW, state, { ...scene, nowMs: Date.now(), rounds }), reply });
      await sleep(Math.max(0, startedAtMs + ROUND_INTERVAL_MS - Date.now()));
    }
  };
  const running = run();
  // `close` reports the failure.
  running.catch(() => {});
  return {
    ticks,
    close: async () => {
      closing.abort();
      await running.finally(() => observer.close());
    },
  };
};

/** On a busy machine, a prober discards a round in which it stood still itself. The controller then goes on too. */
const unlessStarved = (error: unknown): null => {
  if (String(error).includes('stood still')) return null;
  throw error;
};

const instanceOf = ({ instanceId, address }: InstanceRef, launchedAtMs: number): Instance => ({
  ...w.instance(1),
  instanceId,
  address,
  launchedAtMs,
});

const serve = async (address: string): Promise<Server> => {
  const server = createServer((_request, response) => response.end('well'));
  await once(server.listen(APPLICATION_PORT, address), 'listening');
  return server;
};

/** The actions of these rounds, in order. */
export const actionsIn = (steps: readonly StepResult[]): readonly string[] =>
  steps.flatMap(({ plan }) => w.actionKindsOf(plan));

export const lastDiagnoses = (steps: readonly StepResult[]): readonly Diagnosis[] => steps.at(-1)?.nodes ?? [];
