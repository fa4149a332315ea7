/**
 * Computes a scenario's result from its evidence. Pure. Input times are since the epoch, and output times since the
 * scenario's start.
 */
import type { Call, Census } from '../traffic/clients/call.ts';
import { impactOf } from './impact.ts';
import { mitigatedAt } from './mitigation.ts';
import type { ScenarioResult } from './result.ts';
import { forcedLogouts, type SessionTruth, sessionOutcomes } from './sessions.ts';

/** The run's settings, copied into the result unchanged. */
export type Setting = Pick<
  ScenarioResult,
  | 'scenario'
  | 'controller'
  | 'profile'
  | 'heartbeatS'
  | 'backups'
  | 'tuned'
  | 'recommended'
  | 'restart'
  | 'icmp'
  | 'watchdog'
  | 'host'
  | 'conditions'
  | 'ssmDelayMs'
  | 'toleranceMs'
  | 'bootMs'
  | 'realMembers'
  | 'seed'
>;

/** The times of a run's key events, in ms since the epoch. `null` means that the event never happened. */
export interface Marks {
  readonly startedAtMs: number;
  /** When the users' requests ended. */
  readonly endedAtMs: number;
  readonly faultAtMs: number | null;
  readonly detectedAtMs: number | null;
  readonly evictedAtMs: number | null;
  readonly replacedAtMs: number | null;
  readonly restartedAtMs?: number;
  readonly recoveredAtMs: number | null;
  readonly allServingAtMs?: number | null;
}

/** An action from the API journal. */
export interface JournalAction {
  readonly atMs: number;
  readonly kind: string;
  readonly target: string;
  readonly outcome: string;
}

/** What the lab did or observed itself, independently of the controller's reports. */
export interface Truth extends SessionTruth {
  /**
   * The time at which each instance's fault began, by instance id. Instances without an entry were healthy throughout.
   */
  readonly faults: Readonly<Record<string, number>>;
  /**
   * Members removed from the majority's lists, members killed, and instances terminated, by the controller, a watchdog
   * or AWS. Excludes the effects of the fault itself.
   */
  readonly removals: readonly {
    readonly what: 'evicted' | 'killed';
    readonly instanceId: string;
    readonly atMs: number;
  }[];
  /** How long a fault must have lasted before the affected member may be evicted or killed. */
  readonly patienceMs: number;
  readonly railsBroken: readonly string[];
}

export interface Evidence {
  readonly setting: Setting;
  readonly marks: Marks;
  readonly calls: readonly Call[];
  readonly census: Census;
  readonly acts: readonly JournalAction[];
  readonly truth: Truth;
}

/**
 * A removal is wrong if the instance was healthy, or its fault was younger than the tolerance. Each instance counts
 * once.
 */
const wrongly = (what: 'evicted' | 'killed', { faults, removals, patienceMs }: Truth): number => {
  const wrong = removals
    .filter((removal) => removal.what === what)
    .filter(({ instanceId, atMs }) => atMs - (faults[instanceId] ?? Infinity) < patienceMs);
  return new Set(wrong.map(({ instanceId }) => instanceId)).size;
};

const killedIn = ({ faults, removals }: Truth): NonNullable<ScenarioResult['killed']> => {
  const killed = new Set(removals.filter(({ what }) => what === 'killed').map(({ instanceId }) => instanceId));
  const faulty = [...killed].filter((instanceId) => instanceId in faults).length;
  return { faulty, healthy: killed.size - faulty };
};

/**
 * Counts the run's requests. `perSecond` covers only the steady load, which begins with the first request that is not a
 * login.
 */
const callCounts = (calls: readonly Call[], { startedAtMs, endedAtMs }: Marks) => {
  const counted = calls.filter((call) => call.startMs >= startedAtMs);
  const loadFromMs = counted
    .filter((call) => call.kind !== 'login')
    .reduce((first, call) => Math.min(first, call.startMs), endedAtMs);
  const seconds = (endedAtMs - loadFromMs) / 1000;
  const inLoad = counted.filter((call) => call.startMs >= loadFromMs).length;
  return {
    total: counted.length,
    failed: counted.filter((call) => call.failed).length,
    perSecond: seconds > 0 ? Math.round((inLoad / seconds) * 10) / 10 : 0,
  };
};

export const measure = (evidence: Evidence): ScenarioResult => {
  const { setting, marks, calls, census, acts, truth } = evidence;
  const sinceStart = (atMs: number | null): number | null =>
    atMs === null ? null : Math.round(atMs - marks.startedAtMs);
  const { faultAtMs } = marks;
  const lostWrites = census.sessions.reduce((sum, session) => sum + (session.lostWrites ?? 0), 0);
  return {
    ...setting,
    faultAtMs: sinceStart(faultAtMs),
    detectedAtMs: sinceStart(marks.detectedAtMs),
    evictedAtMs: sinceStart(marks.evictedAtMs),
    mitigatedAtMs: faultAtMs === null ? null : sinceStart(mitigatedAt(calls, faultAtMs, marks.endedAtMs)),
    replacedAtMs: sinceStart(marks.replacedAtMs),
    ...(marks.restartedAtMs !== undefined && {
      restartedAtMs: Math.round(marks.restartedAtMs - marks.startedAtMs),
    }),
    recoveredAtMs: sinceStart(marks.recoveredAtMs),
    ...(marks.allServingAtMs !== undefined && { allServingAtMs: sinceStart(marks.allServingAtMs) }),
    calls: callCounts(calls, marks),
    sessions: sessionOutcomes(census, faultAtMs ?? marks.startedAtMs, truth),
    forcedLogouts: forcedLogouts(census),
    ...(lostWrites > 0 && { lostWrites }),
    impact: impactOf(calls, census, faultAtMs ?? marks.startedAtMs, marks.endedAtMs),
    acts: acts.map(({ atMs, kind, target, outcome }) => ({
      tMs: Math.round(atMs - marks.startedAtMs),
      kind,
      target,
      outcome,
    })),
    wronglyEvicted: wrongly('evicted', truth),
    wronglyKilled: wrongly('killed', truth),
    killed: killedIn(truth),
    railsBroken: [...truth.railsBroken],
  };
};

/**
 * Returns the median. Of two middle values it takes the larger, so that a result never looks better than it was. `null`
 * (never) sorts after every number.
 */
export const median = (values: readonly (number | null)[]): number | null =>
  [...values].sort((a, b) => (a ?? Infinity) - (b ?? Infinity))[values.length >> 1] ?? null;
