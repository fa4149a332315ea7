/**
 * Simulates a small cluster second by second, for tests of the safety rules. A test sets the state of each member, and
 * the member lists are derived from these states.
 */

import { type ActionOutcome, type Assessment, blocksOf } from '../../../src/core/model/actions.ts';
import type { CommandResult, CommandStatus, OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import type { Instance } from '../../../src/core/model/observed/inventory.ts';
import { INITIAL_STATE } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { recordOutcome } from '../../../src/core/record-outcome.ts';
import { withFacts } from '../../../src/core/safety/facts/compute.ts';
import type { StepResult } from '../../../src/core/step.ts';
import type { Canary, ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { judged, step } from '../members/evaluated.ts';
import { ANSWER_S, hostsThat } from './hosts.ts';
import * as w from './observations.ts';

export const STALLED: Canary = { answer: 'silent', partition: 17, forMs: 500 };
export const PARTLY_STALLED: Canary = { ...STALLED, fastestMs: 2 };
export const takes = (tookMs: number, fastestMs = tookMs): Canary => ({
  answer: 'ok',
  partition: 17,
  tookMs,
  fastestMs,
});

/**
 * The state of a simulated member.
 * - `dropped`: the member hangs, and its peers no longer list it.
 * - `island`: the member responds, but is split from the cluster.
 * - `down`: the member's port is closed.
 * - `off`: the member's host is unreachable.
 * - `absent`: the instance has not been launched.
 */
export type SimulatedState = 'healthy' | 'hung' | 'dropped' | 'island' | 'down' | 'off' | 'absent' | Canary;

export interface Story {
  readonly size?: number;
  /**
   * The timeline of each member, by member number. A timeline maps a second to the state that the member enters then.
   * The simulation starts at -20 s, by default with all members healthy.
   */
  readonly nodes: Readonly<
    Record<number, Readonly<Record<number, SimulatedState>> | ((s: number, observer: string) => SimulatedState)>
  >;
  /** Whether members report their backups as in sync; `null`: unknown. Default: in sync. */
  readonly backups?: (s: number) => boolean | null;
  /** The numbers of the members that member `viewer` lists at second `s` but that are not in the Auto Scaling group. */
  readonly outsiders?: (s: number, viewer: number) => readonly number[];
  readonly host?: (s: number, n: number) => string | undefined;
  /** The status that hosts report for a kill. The member survives unless the status is success. */
  readonly kill?: (s: number) => CommandStatus;
  readonly instance?: (s: number, n: number) => Partial<Instance>;
  readonly paused?: readonly [fromS: number, toS: number];
  /** Operator commands, by second. */
  readonly orders?: Readonly<Record<number, readonly [OperatorCommand['kind'], number]>>;
  /** Seconds in which Quorate does not run. */
  readonly gap?: readonly [fromS: number, toS: number];
  /**
   * If set, rechecks of unresponsive members are enabled but never complete. By default, the simulation runs without
   * rechecks, as older recordings do.
   */
  readonly awaitsRechecks?: true;
  readonly policy?: Partial<Policy>;
  readonly untilS: number;
}

export interface StoryResult {
  /** The actions taken. For example, `6 kill 3` means that member 3 was killed at second 6. */
  readonly acts: readonly string[];
  readonly kills: readonly string[];
  /** The safety rules that blocked an action in the last tick, each with its instance, such as `I13 i-3`. */
  readonly blocks: readonly string[];
  readonly reasons: string;
  readonly last: StepResult;
  /** The assessment of the last tick. */
  readonly situation: Assessment;
  readonly steps: readonly StepResult[];
}

const FIRST_S = -20;
const KILLED: CommandStatus = { status: 'succeeded', detail: 'killed' };
const LISTED: readonly SimulatedState[] = ['healthy', 'hung'];
const UNANSWERED: Partial<Record<string, ProbeResponses>> = {
  hung: w.hung,
  dropped: w.hung,
  down: w.killed,
  off: w.vanished,
};

export const play = (story: Story): StoryResult => {
  const { size = 3, nodes, backups = () => true, outsiders = () => [], paused = [0, 0], gap = [0, 0] } = story;
  const policy = { ...w.EVICTIONS_ONLY, ...story.policy };
  const all = [...new Set([...Array.from({ length: size }, (_, n) => n + 1), ...Object.keys(nodes).map(Number)])];
  const [killedAtS, replacedAtS, outs] = [
    new Map<number, number>(),
    new Map<number, number>(),
    new Map<number, number>(),
  ];
  const results: (CommandResult & { readonly atS: number })[] = [];
  const hosts = hostsThat(story.host ?? ((_, n) => (killedAtS.has(n) ? 'inactive' : undefined)));
  const planned = (n: number, s: number, observer: string): SimulatedState => {
    const course = nodes[n] ?? {};
    if (typeof course === 'function') return course(s, observer);
    const from = Object.keys(course)
      .map(Number)
      .filter((atS) => atS <= s);
    return course[Math.max(...from)] ?? (n > size ? 'absent' : 'healthy');
  };
  const stateOf = (n: number, s: number, observer = 'probe-a'): SimulatedState =>
    s > (killedAtS.get(n) ?? Infinity) ? 'down' : planned(n, s, observer);
  const isListed = (is: SimulatedState): boolean => typeof is === 'object' || LISTED.includes(is);
  const sightOf = (n: number, s: number, observer: string): ProbeResponses => {
    const is = stateOf(n, s, observer);
    const unanswered = typeof is === 'string' ? UNANSWERED[is] : undefined;
    if (unanswered !== undefined) return unanswered;
    const peers = all.filter((each) => (is === 'island' ? stateOf(each, s) === is : isListed(stateOf(each, s))));
    // A member gets a new uuid each time its process restarts.
    const members = [...peers, ...outsiders(s, n)].map((each) => ({
      address: w.addressOf(each),
      uuid: `uuid-${each}-${outs.get(each) ?? 0}`,
    }));
    const safe = backups(s);
    return {
      ...w.works(),
      view: { answer: 'ok', value: { members }, tookMs: 3 },
      canary: typeof is === 'object' ? is : takes(2),
      safe: safe === null ? null : { answer: 'ok', value: safe, tookMs: 0 },
    };
  };
  const launchedAtS = new Map<number, number>();
  const observe = (s: number) => {
    const there = all.filter((n) => stateOf(n, s) !== 'absent');
    for (const n of there) {
      if (!launchedAtS.has(n)) launchedAtS.set(n, s === FIRST_S ? -3_600 : s);
      if (stateOf(n, s) === 'down') outs.set(n, s);
    }
    const silent = there.filter((n) => stateOf(n, s) === 'hung');
    const crossings = silent.flatMap((to) =>
      there.filter((n) => stateOf(n, s) === 'healthy').map((via) => w.crossing(via, to, 'silent')),
    );
    const rounds = ['probe-a', 'probe-b'].map((observer) => ({
      ...w.round(observer, Object.fromEntries(there.map((n) => [n, sightOf(n, s, observer)]))),
      crossings,
    }));
    const instances = there.map((n) =>
      w.instance(n, {
        launchedAtMs: w.T0 + 1_000 * (launchedAtS.get(n) ?? 0),
        ...(stateOf(n, s) === 'off' && { target: 'unhealthy' }),
        ...(replacedAtS.has(n) && { lifecycle: 'Terminating' }),
        ...story.instance?.(s, n),
      }),
    );
    const orders = Object.entries(story.orders ?? {})
      .filter(([atS]) => Number(atS) <= s)
      .map(([atS, [kind, n]]) => ({
        id: atS,
        kind,
        instanceId: w.idOf(n),
        by: 'ana',
        reason: 'a test',
        atMs: w.T0 + 1_000 * Number(atS),
      }));
    const pause = s >= paused[0] && s < paused[1] ? { by: 'ana', reason: 'work', atMs: w.T0, untilMs: null } : null;
    const commands = [...results.filter(({ atS }) => s >= atS + ANSWER_S), ...hosts.answersAt(s)];
    const more = { rounds, orders, pause, commands, ...(story.awaitsRechecks && { rechecks: [] }) };
    return w.observationAt(w.T0 + 1_000 * s, {
      sights: {},
      instances,
      inventory: { desired: size },
      more,
    });
  };

  const acts: string[] = [];
  const perform = (s: number, kind: ActionOutcome['kind'], instanceId: string | null): ActionOutcome => {
    const n = Number(instanceId?.slice(2));
    acts.push(`${s} ${kind} ${n}`);
    const commandId = kind === 'kill' ? `kill-${s}-${n}` : null;
    const answer = story.kill?.(s) ?? KILLED;
    if (commandId !== null) results.push({ ...w.result(n, commandId, answer), atS: s });
    if (kind === 'kill' && answer.status === 'succeeded') killedAtS.set(n, s);
    if (kind === 'replace') replacedAtS.set(n, s);
    const atMs = w.T0 + 1_000 * s;
    const outcome = kind === 'fence' ? 'failed' : 'done';
    return {
      kind,
      outcome,
      commandId,
      instanceId,
      startedAtMs: atMs,
      finishedAtMs: atMs,
      detail: '',
      fence: null,
      hosts: [],
    };
  };
  const steps: StepResult[] = [];
  let state = INITIAL_STATE;
  for (let s = FIRST_S; s <= story.untilS; s += 1) {
    if (s >= gap[0] && s < gap[1]) continue;
    const decision = step(policy, state, observe(s));
    const { plan } = decision;
    steps.push(decision);
    state = hosts.asked(decision, s);
    if (plan.kind !== 'act') continue;
    const outcomes = plan.acts.map((act) => perform(s, act.kind, w.instanceOf(act)));
    state = recordOutcome(policy, state, { kind: 'acted', confirmed: plan.lastLook, outcomes }, w.T0 + 1_000 * s);
  }
  const last = steps.at(-1)!;
  const blocks = blocksOf(last.plan);
  return {
    acts,
    kills: acts.filter((each) => each.includes('kill')),
    blocks: blocks.map(({ rail, instanceId }) => `${rail} ${instanceId ?? 'fleet'}`),
    reasons: blocks.map(({ reason }) => reason).join('\n'),
    last,
    situation: withFacts({
      ...last,
      policy,
      state: last.learnt,
      observation: judged(last.learnt, observe(story.untilS)),
    }),
    steps,
  };
};
