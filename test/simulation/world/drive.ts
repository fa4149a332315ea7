/**
 * Runs the whole controller against a ground truth, one invocation after the other. Time passes only when the
 * controller sleeps, probes, reads or acts. Every action is checked against the ground truth at the moment it is
 * performed.
 */

import { judgeUserView } from '../../../lab/user-judge/judge.ts';
import { judgeRecord } from '../../../lab/user-judge/record.ts';
import { judgeSummaries } from '../../../lab/user-judge/summaries.ts';
import type { Breach, SeenMessage, SeenStatus } from '../../../lab/user-judge/view.ts';
import type { Deps, TickRecord, TickReport } from '../../../src/controller/ports.ts';
import type { State } from '../../../src/core/model/state.ts';
import type { MemoryStore } from '../../support/fakes/memory-store.ts';
import { inSimulatedTime } from '../../support/fakes/simulated-time.ts';
import { harmfulConsequences } from './consequences.ts';
import { describeHarm, type Harm } from './harm.ts';
import { judgePrintedCommands } from './printed-commands.ts';
import { recordViewOf } from './record-view.ts';
import { Died, type Done, Stage } from './stage.ts';
import { accountsOf, type IncidentAccount, summaryViewOf, withTicksKept } from './summary-view.ts';
import type { OutageWatch, Unended } from './unended.ts';
import { userViewOf } from './user-view.ts';
import type { Users } from './users.ts';
import type { Story, Truth } from './world.ts';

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
  /** Skips the ticks in which the fleet is healthy and waits for its next fault (calm-ticks.ts). */
  readonly skipsCalmTicks?: boolean;
  /** The story is also played without Quorate, and must not be worse for users than that (twin.ts). */
  readonly hasTwin?: boolean;
  /** Nothing in the story is a fault, so search/needless.ts is its only judge. */
  readonly isWithoutFaults?: boolean;
  /** Restarts cure every fault of the story, so it may lose no session. */
  readonly isCurable?: boolean;
  readonly recorder?: Deps['recorder'];
  /** Wraps the controller's ports, for a fault that only one story needs. Throw `Died` to crash the controller. */
  readonly adapt?: (deps: Deps, stage: Stage) => Deps;
}

export interface Played {
  readonly truth: Truth;
  readonly acts: readonly Done[];
  /** The read-only queries to hosts, and the renewals of quarantines. */
  readonly queries: readonly Done[];
  readonly reports: readonly TickReport[];
  /** The harmful actions, in order of time. */
  readonly harms: readonly Harm[];
  /** Descriptions of the harmful actions. */
  readonly wrongs: readonly string[];
  readonly users: Users;
  readonly outages: OutageWatch;
  readonly messages: readonly SeenMessage[];
  readonly statuses: readonly SeenStatus[];
  readonly store: MemoryStore;
  /** The violations that the user-impact checks in lab/user-judge found. */
  readonly breaches: readonly Breach[];
  /** What `history` and `report` say about each incident. */
  readonly accounts: readonly IncidentAccount[];
  /** The stored state at the end. */
  readonly state: State | null;
}

const INVOCATION_MS = 120_000;
const MINUTE_MS = 60_000;
/** The failures of a story: its first harmful action, and the violations that the user-impact checks found. */
export const failuresOf = ({ wrongs: [first], breaches }: Played): readonly Breach[] => [
  ...(first === undefined ? [] : [{ rule: 'harm', atS: Math.round(Number.parseFloat(first)), detail: first } as const]),
  ...breaches,
];

export const drive = async (script: Script): Promise<Played> => await inSimulatedTime(async () => await play(script));

/**
 * The outage that restarts would have ended, and Quorate has not. Most stories end, or are repaired by operators, before
 * the deadline. If requests still fail then, the story is played again until the deadline has passed.
 */
export const unendedIn = async (script: Script, { outages }: Played): Promise<Unended | null> => {
  const { healAtMs = Infinity, ...unrepaired } = script;
  const endMs = Math.min(healAtMs, script.untilMs);
  const untilMs = outages.dueAtMs + MINUTE_MS;
  const isOpen = untilMs > endMs && untilMs < Infinity && outages.failedAtMs > endMs - MINUTE_MS;
  // A story's own code may count its calls, and so cannot run twice.
  if (outages.unended !== null || !isOpen || script.adapt !== undefined || script.recorder !== undefined)
    return outages.unended;
  return (await drive({ ...unrepaired, untilMs })).outages.unended;
};

const play = async (script: Script): Promise<Played> => {
  const stage = new Stage(script);
  const { truth } = stage;
  truth.advance(script.startAtMs);
  if (script.hidesBackupCount !== true) await stage.readBackupCount();
  const { policy } = truth;
  const own = { ...stage.deps(), ...(script.recorder && { recorder: script.recorder }) };
  const ticks: TickRecord[] = [];
  const deps = withTicksKept(script.adapt?.(own, stage) ?? own, ticks);
  for (let n = 1; truth.nowMs < script.untilMs && !stage.over.signal.aborted; n += 1) {
    const begunMs = truth.nowMs;
    if (!stage.isHealed && begunMs >= (script.healAtMs ?? Infinity)) {
      truth.heal();
      stage.isHealed = true;
    }
    if (stage.isHealed) {
      stage.evictFencedMember();
      stage.evictQuarantinedMembers();
    }
    const untilMs = Math.min(script.untilMs, begunMs + INVOCATION_MS);
    try {
      await stage.invoke(deps, { fleet: 'api', policy, id: `invocation-${n}`, untilMs });
      // With rare ticks, an invocation ends after one tick, and the schedule starts the next invocation a minute later.
      if (policy.tickEveryMs >= MINUTE_MS) truth.advance(begunMs + MINUTE_MS);
    } catch (error) {
      if (!(error instanceof Died)) throw error;
      // The next invocation starts on the next full minute of the schedule.
      truth.advance(begunMs + Math.ceil((truth.nowMs - begunMs) / MINUTE_MS) * MINUTE_MS);
    }
  }
  if (stage.hasPendingEvents) throw new Error('the story ended before one of its events was due');
  const { acts, queries, reports, users, outages, onCall, store } = stage;
  const harms = [...stage.harms, ...harmfulConsequences(truth, acts)].toSorted((a, b) => a.atMs - b.atMs);
  const wrongs = harms.map(describeHarm);
  const { messages, statuses } = onCall;
  const view = userViewOf(stage, script);
  const accounts = stage.hasRunOtherVersion ? [] : await accountsOf(stage, ticks);
  const breaches = [
    ...judgeUserView(view),
    ...(stage.hasRunOtherVersion ? [] : judgeRecord(recordViewOf(stage), view)),
    ...(stage.hasRunOtherVersion ? [] : judgePrintedCommands(ticks)),
    ...judgeSummaries(summaryViewOf(stage, script, accounts), view),
  ];
  return {
    truth,
    acts,
    queries,
    reports,
    harms,
    wrongs,
    users,
    outages,
    messages,
    statuses,
    store,
    breaches,
    accounts,
    state: store.row('api').state,
  };
};
