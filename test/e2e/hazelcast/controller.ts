/**
 * Runs the decision code on real members: real probes, a fake inventory, and a clock that advances one second per
 * round.
 */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { questionsFor } from '../../../src/core/diagnosis/extra-probes.ts';
import { knownOf } from '../../../src/core/diagnosis/process.ts';
import type { Diagnosis } from '../../../src/core/model/diagnosis.ts';
import type { InstanceRef } from '../../../src/core/model/observed/identity.ts';
import type { Instance } from '../../../src/core/model/observed/inventory.ts';
import { activeGroupState, INITIAL_STATE } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import type { StepResult } from '../../../src/core/step.ts';
import * as w from '../../support/core/observations.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { step } from '../../support/members/evaluated.ts';
import type { Member } from './cluster.ts';
import { type ClusterProber, createClusterProber } from './prober.ts';
import { CLUSTER, PORT, type Release } from './releases.ts';

/** All actions are enabled. The startup grace is a minute, because these members boot in seconds. */
const POLICY: Policy = { ...w.POLICY, failover: 'act', startupGraceMs: 60_000 };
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
