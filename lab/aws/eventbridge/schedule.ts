/**
 * EventBridge Scheduler. Its precision is one minute, so each schedule fires at its own second of the minute, and a few
 * seconds late.
 */
import { randomUUID } from 'node:crypto';
import { PLAN } from '../../run/interfaces.ts';

export interface ScheduleSpec {
  readonly name: string;
  readonly everyMs: number;
  readonly functionName: string;
  /** The role that the scheduler assumes to invoke the target. */
  readonly roleArn: string | null;
  /** The dead-letter queue that receives events that could not be delivered. */
  readonly deadLetterArn: string | null;
  /** The input with the scheduler's context attributes unresolved. */
  readonly input: string;
}

export interface Schedules {
  /** Starts a schedule, replacing one of the same name. */
  start: (spec: ScheduleSpec) => void;
  remove: (name: string) => void;
  names: () => readonly string[];
  /** Fires a schedule immediately, in addition to its regular invocations. */
  fire: (name: string) => void;
  /** Keeps the schedules from firing, as when the scheduler is down. */
  setPaused: (isPaused: boolean) => void;
  stop: () => void;
}

export interface SchedulesParts {
  readonly invoke: (spec: ScheduleSpec, event: string) => void;
  readonly random: () => number;
  /**
   * The delay before the first invocation of a schedule whose period is at most one hour. If `null`, the first
   * invocation comes at a random time within the first period.
   */
  readonly firstTickInMs: number | null;
  readonly jitterMs: number;
}

const HOUR_MS = 3_600_000;
const UNIT_MS: Readonly<Record<string, number>> = {
  minute: 60_000,
  hour: HOUR_MS,
  day: 86_400_000,
};

/** Parses an expression such as `rate(5 minutes)`. The lab does not support cron. @throws Error */
export const parseRate = (expression: string): number => {
  const [, count = '', unit = ''] = /^rate\((\d+) (minute|hour|day)s?\)$/.exec(expression) ?? [];
  const unitMs = UNIT_MS[unit];
  if (unitMs === undefined) {
    throw new Error(`The lab runs rate(...) schedules only, found ${expression}`);
  }
  return Number(count) * unitMs;
};

export const createSchedules = (parts: SchedulesParts): Schedules => {
  const { random, jitterMs, firstTickInMs } = parts;
  const specs = new Map<string, ScheduleSpec>();
  const timers = new Set<NodeJS.Timeout>();
  let isPaused = false;

  const later = (ms: number, run: () => void): void => {
    const timer = setTimeout(() => {
      timers.delete(timer);
      run();
    }, ms);
    timers.add(timer);
  };
  const fire = (spec: ScheduleSpec, scheduledMs: number): void => {
    const isCurrent = specs.get(spec.name) === spec;
    if (isCurrent && !isPaused) parts.invoke(spec, inputOf(spec, scheduledMs));
  };
  const plan = (spec: ScheduleSpec, dueMs: number): void =>
    later(Math.max(0, dueMs - Date.now()), () => {
      // Each tick has its own jitter, which does not shift later ticks.
      later(random() * jitterMs, () => fire(spec, dueMs));
      if (specs.get(spec.name) === spec) plan(spec, dueMs + spec.everyMs);
    });
  return {
    start: (spec) => {
      specs.set(spec.name, spec);
      const firstMs = random() * spec.everyMs;
      if (firstTickInMs === null || spec.everyMs > HOUR_MS) {
        plan(spec, Date.now() + firstMs);
        return;
      }
      later(firstTickInMs, () => fire(spec, Date.now()));
      plan(spec, Date.now() + firstTickInMs + spec.everyMs);
    },
    remove: (name) => void specs.delete(name),
    names: () => [...specs.keys()],
    fire: (name) => {
      const spec = specs.get(name);
      if (spec) fire(spec, Date.now());
    },
    setPaused: (paused) => {
      isPaused = paused;
    },
    stop: () => {
      for (const timer of timers) clearTimeout(timer);
      timers.clear();
    },
  };
};

const inputOf = (spec: ScheduleSpec, scheduledMs: number): string => {
  const attributes: Readonly<Record<string, string>> = {
    'scheduled-time': `${new Date(scheduledMs).toISOString().slice(0, 19)}Z`,
    'execution-id': randomUUID(),
    'attempt-number': '1',
    'schedule-arn': `arn:aws:scheduler:${PLAN.region}:${PLAN.account}:schedule/default/${spec.name}`,
  };
  return spec.input.replaceAll(/<aws\.scheduler\.([a-z-]+)>/g, (whole, name: string) => attributes[name] ?? whole);
};
