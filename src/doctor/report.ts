/** The result of `quorate doctor`: single checks, grouped by the capability that depends on them. */
import * as v from 'valibot';
import type { DataOf } from '../core/model/stored/fields.ts';
import { ReportVerdict, worstOf } from '../views/verdict.ts';

export const CAPABILITIES = ['detect', 'evict', 'replace', 'failover', 'sessions', 'notify'] as const;
export type CapabilityName = (typeof CAPABILITIES)[number];

export const CAPABILITY_LABELS: Readonly<Record<CapabilityName, string>> = {
  detect: 'detect',
  evict: 'evict',
  replace: 'replace',
  failover: 'fail over',
  sessions: 'keep sessions',
  notify: 'notify',
};

const CheckStatus = v.picklist(['ok', 'failed', 'not-checked']);
export type CheckStatus = DataOf<typeof CheckStatus>;

/** Why a check has the status `not-checked`. Only `could-not-check` can affect the verdict. */
const CheckKind = v.picklist(['could-not-check', 'warning', 'shadow', 'not-configured']);
export type CheckKind = DataOf<typeof CheckKind>;

export const Check = v.object({
  /**
   * Identifies what was checked. The ID never contains an instance ID, so that the same failure on a replacement
   * instance does not cause a new notification.
   */
  id: v.string(),
  status: CheckStatus,
  /** Absent for other statuses. */
  kind: v.exactOptional(CheckKind),
  detail: v.string(),
  /** How to fix the problem. Every failed check has this field. */
  fix: v.exactOptional(v.string()),
  /** Shell commands that apply the fix. */
  commands: v.exactOptional(v.array(v.string())),
  /** For `last-move`, the time of the last failover. For a launch hook, when doctor first saw the hook. */
  atMs: v.exactOptional(v.number()),
  /** The check does not affect the verdict, although it has not passed. */
  isNotApplicable: v.exactOptional(v.literal(true)),
  /** The check was not run because a read failed, and another try may succeed. Absent if AWS denied the read. */
  isTransient: v.exactOptional(v.literal(true)),
});
export type Check = DataOf<typeof Check>;

const Capability = v.object({
  name: v.picklist(CAPABILITIES),
  status: CheckStatus,
  checks: v.array(Check),
});
export type Capability = DataOf<typeof Capability>;

export const DoctorReport = v.object({
  fleet: v.string(),
  atMs: v.number(),
  tookMs: v.number(),
  mode: v.string(),
  verdict: ReportVerdict,
  /**
   * Describes the incident that was in progress, because of which doctor sent no host commands and ran no exercises.
   * `null` if there was none.
   */
  incident: v.nullable(v.string()),
  capabilities: v.array(Capability),
});
export type DoctorReport = DataOf<typeof DoctorReport>;

/** The id of the check that repeats the controller's verdict. */
export const OUTAGE_CHECK = 'outage';
export const PAUSE_CHECK = 'pause';

export interface Fix {
  readonly fix: string;
  readonly commands?: readonly string[];
}

export const passed = (id: string, detail: string): Check => ({ id, status: 'ok', detail });

export const failed = (id: string, detail: string, fix: Fix | string): Check => ({
  id,
  status: 'failed',
  detail,
  ...(typeof fix === 'string' ? { fix } : fix),
});

export const notChecked = (id: string, detail: string): Check => ({
  id,
  status: 'not-checked',
  kind: 'could-not-check',
  detail,
});

/** A check that can never run in this set-up. It does not affect the verdict, or doctor would never pass there. */
export const outOfReach = (id: string, detail: string): Check => ({ ...notChecked(id, detail), isNotApplicable: true });

/** A finding that may be intended. */
export const warning = (id: string, detail: string): Check => ({ ...outOfReach(id, detail), kind: 'warning' });

/** The fleet does not use the feature. */
export const notConfigured = (id: string, detail: string): Check => ({
  ...warning(id, detail),
  kind: 'not-configured',
});

export const ruledOutByShadow = (id: string, detail: string): Check => ({ ...warning(id, detail), kind: 'shadow' });

/** The problems, or one passed check if there are none. */
export const orPassed = (problems: readonly Check[], id: string, detail: string): readonly Check[] =>
  problems.length > 0 ? problems : [passed(id, detail)];

/** A capability is OK only if every one of its checks ran and passed. */
export const capabilityOf = (name: CapabilityName, checks: readonly Check[]): Capability => {
  if (checks.some(({ status }) => status === 'failed')) return { name, status: 'failed', checks };
  const isProven = checks.length > 0 && checks.every(({ status }) => status === 'ok');
  return { name, status: isProven ? 'ok' : 'not-checked', checks };
};

export const verdictOf = (capabilities: readonly Capability[]): ReportVerdict =>
  worstOf(capabilities.flatMap(({ checks }) => checks.map(verdictOfCheck)));

export const verdictOfCheck = ({ status, isNotApplicable }: Check): ReportVerdict => {
  if (status === 'failed') return 'unhealthy';
  return status === 'ok' || isNotApplicable === true ? 'fine' : 'unknown';
};
