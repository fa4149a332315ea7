/** Judges whether Quorate would be worth deploying for a group, compared with the free settings alone. */
import { MIN_MEMBERS_FOR_QUORUM } from '../../core/model/diagnosis.ts';
import { describeOversize } from '../../core/model/size-limits.ts';
import { figureOf, UNKNOWN } from '../audit/bounds.ts';
import { SIGNIFICANT_COST_S } from '../audit/evaluate.ts';
import type { AuditFacts } from '../audit/facts.ts';
import { NEVER, type Outage, type Outlook, withFreeSettings } from '../audit/outlook.ts';
import type { RecoverySettings } from '../audit/recovery-settings.ts';
import type { AuditedSettings } from '../audit/settings.ts';
import { withoutQuorate, worstCase } from '../audit/worst-cases.ts';

export interface Fit {
  readonly verdict: 'fits' | 'adds little' | 'does not fit' | typeof UNKNOWN;
  /** The faults, as in `outages`, that Quorate ends much sooner than the free settings do. */
  readonly helps: readonly string[];
  readonly addsLittle: readonly string[];
  /** What limits Quorate in this group, or must change before it can act. */
  readonly limits: readonly string[];
  /** The outage of a hang with a short heartbeat timeout instead of Quorate. Absent if that gains little. */
  readonly shortHeartbeat?: { readonly timeoutS: number; readonly hangS: number };
}

/** The settings of the benchmark's column "Tuned" (docs/benchmarks.md). */
const SHORT_HEARTBEAT = { heartbeatS: 10, heartbeatIntervalS: 1 } as const;

/** @returns `null` if a figure is unknown */
const isHelped = ({ free, withQuorate }: Outage): boolean | null => {
  if (free === UNKNOWN || withQuorate === UNKNOWN) return null;
  return withQuorate !== NEVER && (free === NEVER || free - withQuorate >= SIGNIFICANT_COST_S);
};

const obstacleOf = (members: number): string | null =>
  members < 2 ? 'a single member has no peers that an eviction would help' : describeOversize(members);

const limitsOf = ({ isClientAccessUnknown, hosts }: AuditFacts, recovery: RecoverySettings): readonly string[] =>
  [
    !recovery.hasAgents && 'it needs the SSM agent on every instance',
    !recovery.canFence && 'it needs nftables or iptables on every instance',
    !recovery.isReadable && "it needs Hazelcast's REST API",
    !recovery.detectsStuck && 'it cannot detect stuck threads on Hazelcast 3.x',
    hosts.ok &&
      isClientAccessUnknown === true &&
      'it detects stuck threads as a client, and the members did not accept one: try --cluster NAME',
    recovery.members < MIN_MEMBERS_FOR_QUORUM && 'it cannot fence a lost host with fewer than three members',
  ].filter((limit) => limit !== false);

const shortHeartbeatOf = ({ recovery: good, worst }: AuditedSettings): Fit['shortHeartbeat'] => {
  const hangWith = (changes: Partial<RecoverySettings>): unknown =>
    figureOf(
      { good, worst },
      (each) => worstCase(withoutQuorate({ ...withFreeSettings(each), ...changes }), 'hangs').relievedS,
    );
  const [freeS, hangS] = [hangWith({}), hangWith(SHORT_HEARTBEAT)];
  return typeof freeS === 'number' && typeof hangS === 'number' && freeS - hangS >= SIGNIFICANT_COST_S
    ? { timeoutS: SHORT_HEARTBEAT.heartbeatS, hangS }
    : undefined;
};

export const fitOf = (facts: AuditFacts, settings: AuditedSettings, { outages }: Outlook): Fit => {
  const obstacle = obstacleOf(settings.recovery.members);
  if (obstacle !== null) return { verdict: 'does not fit', helps: [], addsLittle: [], limits: [obstacle] };
  const faultsWhere = (helped: boolean | null): readonly string[] =>
    outages.filter((outage) => isHelped(outage) === helped).map(({ fault }) => fault);
  const helps = faultsWhere(true);
  const shortHeartbeat = shortHeartbeatOf(settings);
  const isOpen = !facts.hosts.ok || faultsWhere(null).length > 0;
  // One rare fault alone does not justify a deployment.
  const isWorthIt = facts.hosts.ok && helps.length > 1;
  return {
    verdict: isWorthIt ? 'fits' : isOpen ? UNKNOWN : 'adds little',
    helps,
    addsLittle: faultsWhere(false),
    limits: limitsOf(facts, settings.recovery),
    ...(shortHeartbeat && { shortHeartbeat }),
  };
};
