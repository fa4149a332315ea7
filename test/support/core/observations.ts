/** Hand-written observations of a small cluster, for tests of src/core. */

import type { Action, Plan } from '../../../src/core/model/actions.ts';
import type { CommandResult, CommandStatus } from '../../../src/core/model/observed/commands.ts';
import type { InstanceId } from '../../../src/core/model/observed/identity.ts';
import type { Instance, Inventory } from '../../../src/core/model/observed/inventory.ts';
import type { PeerCheck, Probe } from '../../../src/core/model/observed/probes.ts';
import { activeGroupState, INITIAL_STATE, type State, withGroupState } from '../../../src/core/model/state.ts';
import type { GroupState } from '../../../src/core/model/stored/group.ts';
import { DEFAULT_POLICY, type Policy } from '../../../src/core/policy.ts';
import type { StepResult } from '../../../src/core/step.ts';
import type { MemberHealth, ProbeResponses, View } from '../../../src/prober/evaluate/responses.ts';
import type { Observation, Round } from '../members/evaluated.ts';
import { step } from '../members/evaluated.ts';

export const T0 = 1_800_000_000_000;
export const POLICY: Policy = { ...DEFAULT_POLICY, mode: 'act' };
/**
 * A policy that evicts but never fails over, because quorum loss is never confirmed. Quorum loss has its own tests
 * (test/simulation/failover).
 */
export const EVICTIONS_ONLY: Policy = { ...POLICY, confirmMs: 1e12 };

/** Member `n` is instance `i-n` at `10.0.0.n`. */
export const idOf = (n: number): string => `i-${n}`;
export const addressOf = (n: number): string => `10.0.0.${n}`;

export const OK_HEALTH: Probe<MemberHealth> = {
  answer: 'ok',
  value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 3 },
  tookMs: 2,
};
export const NO_ANSWER = { answer: 'silent', cause: 'answerTimeout', tookMs: 1000 } as const;
export const NO_CONNECTION = { answer: 'silent', cause: 'connectTimeout', tookMs: 1000 } as const;
export const CLOSED = { answer: 'wrong', cause: 'closed', detail: '', tookMs: 300 } as const;
export const REFUSED = { answer: 'wrong', cause: 'refused', detail: '', tookMs: 1 } as const;
const CONNECTS = { answer: 'ok', value: null, tookMs: 1 } as const;
/** Empty results for the optional probes: canary, memory and backup state. */
const NO_MORE = { canary: { answer: 'none', why: 'off' }, memory: null, safe: null } as const;

/** The result of a host command, as SSM reports it. */
export const result = (n: number, commandId: string, status: CommandStatus): CommandResult => ({
  commandId,
  instanceId: idOf(n),
  ...status,
});

export const viewOf = (...members: number[]): Probe<View> => ({
  answer: 'ok',
  value: { members: members.map((n) => ({ address: addressOf(n), uuid: `uuid-${n}` })) },
  tookMs: 3,
});

export const works = (...lists: number[]): ProbeResponses => ({
  tcp: CONNECTS,
  health: OK_HEALTH,
  view: viewOf(...lists),
  application: CONNECTS,
  ...NO_MORE,
});
export const hung: ProbeResponses = {
  ...NO_MORE,
  tcp: CONNECTS,
  health: NO_ANSWER,
  view: NO_ANSWER,
  application: NO_ANSWER,
};
export const zombie: ProbeResponses = {
  ...NO_MORE,
  tcp: CONNECTS,
  health: CLOSED,
  view: CLOSED,
  application: CLOSED,
};
export const killed: ProbeResponses = {
  ...NO_MORE,
  tcp: REFUSED,
  health: REFUSED,
  view: REFUSED,
  application: REFUSED,
};
export const vanished: ProbeResponses = {
  ...NO_MORE,
  tcp: NO_CONNECTION,
  health: NO_CONNECTION,
  view: NO_CONNECTION,
  application: NO_CONNECTION,
};

export const instance = (n: number, more: Partial<Instance> = {}): Instance => ({
  instanceId: idOf(n),
  address: addressOf(n),
  zone: 'abc'[n % 3] ?? 'a',
  ec2State: 'running',
  lifecycle: 'InService',
  launchedAtMs: T0 - 3_600_000,
  tagged: true,
  target: 'healthy',
  agentOnline: true,
  impairments: [],
  ...more,
});

export const inventoryOf = (instances: readonly Instance[], more: Partial<Inventory> = {}): Inventory => ({
  readAtMs: T0,
  groupTagged: true,
  desired: instances.length,
  max: instances.length * 2,
  min: instances.length,
  suspended: [],
  otherActors: [],
  departed: [],
  instances,
  balancerAddresses: ['10.0.0.250'],
  ...more,
});

export const round = (observer: string, sights: Readonly<Record<number, ProbeResponses>>): Round => ({
  observer,
  sighted: true,
  sights: Object.fromEntries(Object.entries(sights).map(([n, sight]) => [`i-${n}`, sight])),
  crossings: [],
});

export interface Scene {
  readonly sights: Readonly<Record<number, ProbeResponses>>;
  /** The instances that differ from a default running instance. */
  readonly instances?: readonly Instance[];
  readonly inventory?: Partial<Inventory>;
  readonly more?: Partial<Observation>;
}

/** Builds an observation of the scene at `nowMs`. The probes take no time, and both probers get the same responses. */
export const observationAt = (nowMs: number, { sights, instances, inventory, more }: Scene): Observation => ({
  dueAtMs: nowMs,
  startedAtMs: nowMs,
  nowMs,
  inventory: {
    ok: true,
    value: inventoryOf(instances ?? Object.keys(sights).map((n) => instance(Number(n))), {
      readAtMs: nowMs,
      ...inventory,
    }),
  },
  rounds: [round('probe-a', sights), round('probe-b', sights)],
  commands: [],
  pause: null,
  orders: [],
  move: null,
  vault: null,
  ...more,
});

export const crossing = (via: number, to: number, answer: PeerCheck['answer']): PeerCheck => ({
  via: idOf(via),
  to: idOf(to),
  answer,
});
/** Three healthy members, with the network paths in `cut` broken. */
export const ways = (...cut: readonly (readonly [number, number])[]): Scene => {
  const crossings = [1, 2, 3].flatMap((via) =>
    [1, 2, 3]
      .filter((to) => to !== via)
      .map((to) => {
        const isCut = cut.some(([a, b]) => a === via && b === to);
        return crossing(via, to, isCut ? 'silent' : 'ok');
      }),
  );
  const rounds = ['probe-a', 'probe-b'].map((name) => ({
    ...round(name, HEALTHY_THREE.sights),
    crossings,
  }));
  return { ...HEALTHY_THREE, more: { rounds } };
};

/** The instance that an action targets, or `null` if it targets a group. */
export const instanceOf = (act: Action): InstanceId | null => ('target' in act ? act.target.instanceId : null);

/** The state of the active group after a step. */
export const activeGroupAfter = (decision: { readonly state: State } | undefined): GroupState | undefined =>
  decision === undefined ? undefined : activeGroupState(decision.state);

/** Applies `change` to the state of the active group. */
export const withActiveGroup = (state: State, change: Partial<GroupState>): State =>
  withGroupState(state, state.active, change);

/** Every entry was counted on this many of the members whose backups are in sync, so one fewer may fail together. */
export const withCopies = (state: State, copies: number): State => {
  const { backups, lastTickMs } = activeGroupState(state);
  const members = backups!.members.map((each) => ({ ...each, group: each.address }));
  const largest = [{ name: 'sessions', owned: 900, backupCount: copies - 1 }];
  const counts = { atMs: lastTickMs, times: 3, copies, short: [], largest };
  return withActiveGroup(state, { backups: { ...backups!, members, counts, copies } });
};

/** The kinds of a plan's actions, in order. */
export const actionKindsOf = (plan: Plan | undefined): string[] =>
  plan?.kind === 'act' ? plan.acts.map(({ kind }) => kind) : [];

export interface Decision extends StepResult {
  readonly nowMs: number;
}

/** Runs one tick on the scene. */
export const stepAt = (state: State, nowMs: number, scene: Scene, policy = POLICY): Decision => ({
  ...step(policy, state, observationAt(nowMs, scene)),
  nowMs,
});

/** Runs one tick per second until `untilMs`. Each scene applies from its `fromMs` until the next scene begins. */
export const play = (
  scenes: readonly { readonly fromMs: number; readonly scene: Scene }[],
  untilMs: number,
  {
    policy = POLICY,
    state = INITIAL_STATE,
    everyMs = 1_000,
  }: { policy?: Policy; state?: State; everyMs?: number } = {},
): readonly Decision[] => {
  const steps: Decision[] = [];
  let current = state;
  for (let nowMs = scenes[0]?.fromMs ?? T0; nowMs <= untilMs; nowMs += everyMs) {
    const { scene } = scenes.findLast(({ fromMs }) => fromMs <= nowMs) ?? scenes[0]!;
    const decision = stepAt(current, nowMs, scene, policy);
    current = decision.state;
    steps.push(decision);
  }
  return steps;
};

/** A healthy member that reports its backups as in sync. */
export const inSync = (...lists: number[]): ProbeResponses => ({
  ...works(...lists),
  safe: { answer: 'ok', value: true, tookMs: 2 },
});

export const HEALTHY_THREE: Scene = {
  sights: { 1: inSync(1, 2, 3), 2: inSync(1, 2, 3), 3: inSync(1, 2, 3) },
};

/** Returns the controller's state after it has observed three healthy members for the 20 s up to `T0`. */
export const quorate = (): State => {
  const steps = play([{ fromMs: T0 - 20_000, scene: HEALTHY_THREE }], T0);
  return steps.at(-1)!.state;
};

export const withVictim = (victim: ProbeResponses, lists: readonly number[] = [1, 2, 3]): Scene => ({
  sights: { 1: works(...lists), 2: works(...lists), 3: victim },
});

/** Simulates a fault of member 3 that begins at T0 + 1 s, and returns the first step with an action. */
export const firstActionStep = (scene: Scene, untilMs = T0 + 40_000, policy = POLICY) =>
  play([{ fromMs: T0 + 1_000, scene }], untilMs, { state: quorate(), policy }).find(({ plan }) => plan.kind === 'act');
