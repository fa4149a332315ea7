/** The project's own decision over real members: real probes, a made-up inventory, and a clock that moves a second a look. */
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
import * as w from '../../support/core/world.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { step } from '../../support/members/evaluated.ts';
import type { Member } from './cluster.ts';
import { createObserver, type Observer } from './observer.ts';
import { CLUSTER, PORT, type Release } from './releases.ts';

/** Everything that may act does, and a boot has a minute: these members are there in seconds. */
const POLICY: Policy = { ...w.POLICY, failover: 'act', startupGraceMs: 60_000 };
/** So many looks cover that, two tolerances and the confirmation of a loss. */
export const LONG = 100;
export const APPLICATION_PORT = 8080;
const LOOK_MS = 1_000;

export interface Watcher {
  /** So many looks, a second apart. @returns what was decided in each */
  watch(looks: number): Promise<readonly StepResult[]>;
  /** As a look at them is. */
  readonly observer: Observer;
  /** The same members on instances of other names, as after a deploy; the first is unhealthy to the load balancer. */
  replaceInstances(): void;
  close(): Promise<void>;
}

/** What the fleets file says of the members. */
interface Said {
  readonly cluster?: string;
  readonly port?: number;
}

/** Beside each member an application that answers 200. */
export const startWatcher = async (
  release: Release,
  members: readonly Member[],
  { cluster = CLUSTER, port = PORT }: Said = {},
): Promise<Watcher> => {
  const observer = createObserver(release, cluster, APPLICATION_PORT, port);
  const servers = await Promise.all(members.map(async ({ address }) => await serve(address)));
  let nowMs = w.T0;
  let state = INITIAL_STATE;
  let targets: readonly InstanceRef[] = members;
  let instances = targets.map((each) => instanceOf(each, w.T0 - 3_600_000));

  const lookOnce = async (): Promise<StepResult> => {
    const begunMs = performance.now();
    nowMs += LOOK_MS;
    const { inventory } = w.observationAt(nowMs, { sights: {}, instances });
    const { turn, confirm, safety } = questionsFor(activeGroupState(state), inventory, nowMs);
    const known = knownOf(activeGroupState(state), nowMs);
    const { sighted, sights, crossings } = await observer.see(targets, { turn, confirm, safety }, known);
    const rounds = ['probe-a', 'probe-b'].map((name): Round => ({ observer: name, sighted, sights, crossings }));
    const observation = w.observationAt(nowMs, { sights: {}, instances, more: { rounds } });
    const stepped = step(POLICY, state, observation);
    state = stepped.state;
    // Members need real time to tell each other of a change: while a tolerance runs or backups are made, a second here is one of theirs.
    const isSuspecting = stepped.nodes.some(({ suspicion }) => suspicion !== null && nowMs < suspicion.ripeAtMs);
    const isReplicating = Object.values(sights).some(({ safe }) => safe?.answer === 'ok' && !safe.value);
    if (isSuspecting || isReplicating) await sleep(Math.max(0, begunMs + LOOK_MS - performance.now()));
    return stepped;
  };
  return {
    observer,
    watch: async (looks) => {
      const steps: StepResult[] = [];
      while (steps.length < looks) steps.push(await lookOnce());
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

/** What was done in these looks, in order. */
export const actsIn = (steps: readonly StepResult[]): readonly string[] => steps.flatMap(({ plan }) => w.actsOf(plan));

export const nodesAfter = (steps: readonly StepResult[]): readonly Diagnosis[] => steps.at(-1)?.nodes ?? [];
