/** The file format of a scenario's result (`npm run lab -- SCENARIO --json FILE`): exact names, checked when it is written. */
import { writeFile } from 'node:fs/promises';
import * as v from 'valibot';
import { HOST_KINDS } from '../hosts/kinds.ts';
import { WATCHDOG_NAMES } from '../hosts/watchdog.ts';
import { CONTROLLERS } from '../run/controllers.ts';
import type { Rule } from '../user-judge/view.ts';

export const PROFILES = ['careful', 'balanced', 'eager', 'fast'] as const;

const count = v.pipe(v.number(), v.integer(), v.minValue(0));
/** Milliseconds from the scenario's start. */
const ms = count;
/** A time or duration that is `null` if the event never happened. */
const maybeMs = v.nullable(ms);

const resultSchema = v.strictObject({
  scenario: v.string(),
  controller: v.picklist(CONTROLLERS),
  profile: v.picklist(PROFILES),
  heartbeatS: v.pipe(v.number(), v.minValue(0)),
  /** The run had `--tuned`. */
  tuned: v.exactOptional(v.literal(true)),
  /** The backup count of the maps. Absent: the run is older than the recommended set-up with two backups. */
  backups: v.exactOptional(count),
  /** The run had `--recommended`. */
  recommended: v.exactOptional(v.literal(true)),
  /** Quorate had `policy.restart`. */
  restart: v.exactOptional(v.literal(true)),
  /** The run had `--icmp`. */
  icmp: v.exactOptional(v.literal(true)),
  /** The run had `--watchdog`. */
  watchdog: v.exactOptional(v.picklist(WATCHDOG_NAMES)),
  /** The run had `--host`. */
  host: v.exactOptional(v.picklist(HOST_KINDS)),
  /** The delays of `--production` and its options (conditions.ts). Absent: the run had none. */
  conditions: v.exactOptional(
    v.strictObject({
      instanceBootMs: ms,
      appStartMs: ms,
      deregistrationLagMs: ms,
      registrationLagMs: ms,
    }),
  ),
  /** SSM's delay, applied once to dispatch a command and again to report its result. */
  ssmDelayMs: ms,
  /** How long the profile tolerates the kind of symptom that this scenario causes (tolerances.ts). */
  toleranceMs: ms,
  /** From power-on of a new instance until it joined the cluster; `null` when none booted. */
  bootMs: maybeMs,
  faultAtMs: maybeMs,
  /** The controller's first suspicion of the victim. */
  detectedAtMs: maybeMs,
  /** When the victim had left the member list of every surviving member. */
  evictedAtMs: maybeMs,
  /** Start of the first 3 s without a failed call after the fault. */
  mitigatedAtMs: maybeMs,
  /** When the victim's replacement became healthy. `null` if the victim's instance was not replaced. */
  replacedAtMs: maybeMs,
  /** When the fleet recovered, if Quorate restarted the victims on their own hosts. */
  restartedAtMs: v.exactOptional(ms),
  /** When the desired number of members was healthy and in service again. */
  recoveredAtMs: maybeMs,
  /** Since when all members have served without a break. */
  allServingAtMs: v.exactOptional(maybeMs),
  /** All calls from the scenario's start; `perSecond` as measured. */
  calls: v.strictObject({
    total: count,
    failed: count,
    perSecond: v.pipe(v.number(), v.minValue(0)),
  }),
  /**
   * Session counts. `before` counts the sessions that were open at the fault and that their users did not end. Each of
   * these is counted in exactly one of `kept`, `moved` (to another cluster), `expired`, `unreachable` and `lost`,
   * unless no live member had a copy of it. `resurrected` counts sessions that were valid again after a logout.
   */
  sessions: v.strictObject({
    before: count,
    kept: count,
    moved: count,
    expired: count,
    unreachable: count,
    resurrected: count,
    lost: count,
  }),
  /**
   * The sessions of `--sessions`. `withCopy` counts those that had to survive, `intact` those that were read unchanged
   * at the end, and `lost` those that had to survive and were not.
   */
  bulkSessions: v.exactOptional(v.strictObject({ loaded: count, withCopy: count, intact: count, lost: count })),
  /** CAS's tickets that one group issued and the other refused (crossed-tickets.ts). They are not in `calls.failed`. */
  crossedTickets: v.exactOptional(count),
  forcedLogouts: count,
  /** The acknowledged writes that a later read did not show. Absent: none. */
  lostWrites: v.exactOptional(count),
  /** What the fault cost the users (impact.ts). */
  impact: v.strictObject({
    /** The total length of all outages; `null`: requests still failed at the end. */
    outageMs: maybeMs,
    /** For how long no request had failed when the run ended. Some published results have none. */
    calmMs: v.exactOptional(ms),
    /** Requests that failed since the fault. */
    failed: count,
    /** Users who lost a session, whether or not a copy of it was left. */
    loggedOut: count,
    /** Other users whose session could not be read at the end. */
    lockedOut: count,
  }),
  acts: v.array(v.strictObject({ tMs: ms, kind: v.string(), target: v.string(), outcome: v.string() })),
  wronglyEvicted: count,
  wronglyKilled: count,
  /** The members that Quorate or a watchdog killed or Auto Scaling terminated, with and without a fault. */
  killed: v.strictObject({ faulty: count, healthy: count }),
  /** The ids of the safety rules that were violated. */
  railsBroken: v.array(v.string()),
  /** The scenario's unmet expectations beyond remediation. */
  unexpected: v.exactOptional(v.array(v.string())),
  /**
   * The violations of the notification and status rules (lab/user-judge) in a run with Quorate. `atS` is in seconds
   * from the fault.
   */
  breaches: v.exactOptional(
    v.array(
      v.strictObject({
        rule: v.custom<Rule>((rule) => typeof rule === 'string'),
        atS: v.number(),
        detail: v.string(),
      }),
    ),
  ),
  /** How long the scenario's full garbage collection took, by the JVM's own counters. */
  gcPauseMs: v.exactOptional(ms),
  /**
   * The permissions of the template's roles, as `policy/Sid service:Action`: those granted, and those that this run
   * used.
   */
  rights: v.exactOptional(v.strictObject({ granted: v.array(v.string()), used: v.array(v.string()) })),
  /** Peak resident memory and limit of each Lambda function that ran. */
  functions: v.exactOptional(v.record(v.string(), v.strictObject({ peakMb: count, limitMb: count }))),
  /** Real Hazelcast processes that took part; 0 in the simulator. */
  realMembers: count,
  seed: v.number(),
});

export type ScenarioResult = v.InferOutput<typeof resultSchema>;

/** @throws Error that names each field that is missing, unknown or wrong. */
export const validate = (value: unknown): ScenarioResult => {
  const parsed = v.safeParse(resultSchema, value);
  if (parsed.success) return parsed.output;
  const problems = parsed.issues.map((issue) => `${v.getDotPath(issue) ?? 'result'}: ${issue.message}`);
  throw new Error(`not a scenario result:\n${problems.join('\n')}`);
};

/**
 * Writes one result as a JSON object, or several as an array.
 * @throws Error when a result is invalid. Nothing is written in that case.
 */
export const writeResults = async (path: string, results: readonly ScenarioResult[]): Promise<void> => {
  const checked = results.map(validate);
  const content = checked.length === 1 ? checked[0] : checked;
  await writeFile(path, `${JSON.stringify(content, null, 2)}\n`);
};
