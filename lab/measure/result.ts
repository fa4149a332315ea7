/** The file format of a scenario's result (`npm run lab -- SCENARIO --json FILE`): exact names, checked when it is written. */
import { writeFile } from 'node:fs/promises';
import * as v from 'valibot';
import { HOST_KINDS } from '../hosts/kinds.ts';
import { CONTROLLERS } from '../run/controllers.ts';
import type { Rule } from '../user-judge/view.ts';

export const PROFILES = ['careful', 'balanced', 'eager', 'fast'] as const;

const count = v.pipe(v.number(), v.integer(), v.minValue(0));
/** Milliseconds from the scenario's start. */
const ms = count;
/** `null`: it never happened. */
const maybeMs = v.nullable(ms);

const resultSchema = v.strictObject({
  scenario: v.string(),
  controller: v.picklist(CONTROLLERS),
  profile: v.picklist(PROFILES),
  heartbeatS: v.pipe(v.number(), v.minValue(0)),
  /** The run had `--tuned`. */
  tuned: v.exactOptional(v.literal(true)),
  /** Quorate had `policy.restart`. */
  restart: v.exactOptional(v.literal(true)),
  /** The run had `--icmp`. */
  icmp: v.exactOptional(v.literal(true)),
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
  /** The profile's tolerance for this scenario's kind of evidence. */
  toleranceMs: ms,
  /** From power-on of a new instance until it joined the cluster; `null` when none booted. */
  bootMs: maybeMs,
  faultAtMs: maybeMs,
  /** The controller's first suspicion of the victim. */
  detectedAtMs: maybeMs,
  /** The victim is in no survivor's member list. */
  evictedAtMs: maybeMs,
  /** Start of the first 3 s without a failed call after the fault. */
  mitigatedAtMs: maybeMs,
  /** The victim's instance is terminated and a newcomer has been launched in its place. */
  replacedAtMs: maybeMs,
  /** Quorate has started the victims on their own hosts, and the fleet has recovered with them. */
  restartedAtMs: v.exactOptional(ms),
  /** From SendCommand until SSM had the result of the victim's kill, if that took longer than `FENCE_AFTER_MS` (slow-kill.ts). */
  slowKillMs: v.exactOptional(ms),
  /** The desired number of members is healthy and in service. */
  recoveredAtMs: maybeMs,
  /** All calls from the scenario's start; `perSecond` as measured. */
  calls: v.strictObject({
    total: count,
    failed: count,
    perSecond: v.pipe(v.number(), v.minValue(0)),
  }),
  /**
   * `before`: open at the fault and not ended by their own users since; each is in exactly one of
   * `kept`, `moved` (to another cluster), `expired`, `unreachable` and `lost`, or had no live copy left.
   * `resurrected`: ended by their users and alive again.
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
  forcedLogouts: count,
  /** What the fault cost the users (impact.ts). Results before 0.2.0 have none. */
  impact: v.exactOptional(
    v.strictObject({
      /** The total length of all outages; `null`: requests still failed at the end. */
      outageMs: maybeMs,
      /** Requests that failed since the fault. */
      failed: count,
      /** Users who lost a session, whether or not a copy of it was left. */
      loggedOut: count,
      /** Other users whose session could not be read at the end. */
      lockedOut: count,
    }),
  ),
  acts: v.array(v.strictObject({ tMs: ms, kind: v.string(), target: v.string(), outcome: v.string() })),
  wronglyEvicted: count,
  wronglyKilled: count,
  /** The ids of the safety rules that were violated. */
  railsBroken: v.array(v.string()),
  /** The scenario's unmet expectations beyond remediation. */
  unexpected: v.exactOptional(v.array(v.string())),
  /** What the users' judge found in a run with Quorate. `atS` counts from the fault, and only a known failure has a `knownCause`. */
  breaches: v.exactOptional(
    v.array(
      v.strictObject({
        rule: v.custom<Rule>((rule) => typeof rule === 'string'),
        atS: v.number(),
        detail: v.string(),
        knownCause: v.exactOptional(v.string()),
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

/** One result as an object, several as an array. @throws Error when one is not valid; then nothing is written. */
export const writeResults = async (path: string, results: readonly ScenarioResult[]): Promise<void> => {
  const checked = results.map(validate);
  const content = checked.length === 1 ? checked[0] : checked;
  await writeFile(path, `${JSON.stringify(content, null, 2)}\n`);
};
