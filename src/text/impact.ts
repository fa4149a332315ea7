/** Descriptions of impact and data loss, shared by notifications, `status` and `history`. */

import { MINUTE_MS } from '../core/alerting/balancer-counts.ts';
import { type ImpactKind, impactOf, isOutage } from '../core/alerting/impact.ts';
import { areRequestsFailing, GAP_MS, isEstablished } from '../core/alerting/outage.ts';
import type { Reprieve } from '../core/alerting/suspects.ts';
import type { IdleMember } from '../core/diagnosis/no-traffic.ts';
import type { OptionalRead } from '../core/diagnosis/optional-reads.ts';
import type { DataLoss, Impact, Incident, Summary, Suspect } from '../core/model/stored/history.ts';
import { seconds } from '../core/seconds.ts';
import { listMembers } from './affected-members.ts';

export const IMPACT_TEXTS: Readonly<Record<ImpactKind, string>> = {
  blind: 'Quorate cannot see the cluster',
  quorum: 'quorum lost',
  unrouted: 'the active group gets no traffic',
  member: 'an unhealthy member is affecting requests',
  network: 'the network between members is cut',
  requests: 'requests are failing',
  errors: 'the load balancer reports errors',
  backups: 'backups are not in sync',
  launch: 'new instances fail to start',
  slow: 'members are responding slowly',
};

/** Describes a kind of impact. An unknown kind, stored by a newer Quorate version, is shown by its name. */
export const describeImpact = (kind: string): string =>
  Object.entries(IMPACT_TEXTS).find(([known]) => known === kind)?.[1] ?? kind;

/** Describes a current impact. It says that requests fail only if the estimate of the last tick does. */
export const describeImpactNow = (impact: Impact, summary: Summary | undefined): string => {
  const { kind, instanceIds, seenAtMs } = impact;
  if (kind === 'unrouted') return describeUnrouted(impact);
  if (!isOutage(impact))
    return kind === 'requests' ? `the application fails on ${listMembers(instanceIds)}` : describeImpact(kind);
  if (kind === 'member' && !areRequestsFailing(summary)) return 'a member is unhealthy';
  return seenAtMs === summary?.atMs ? describeImpact(kind) : 'requests failed recently';
};

export const describeUnrouted = ({ cause }: Impact): string =>
  cause === undefined ? 'no listener forwards to the active group' : 'no member is registered in the load balancer';

/** Why a healthy member gets no traffic. */
export const describeIdleMember = ({ instanceId, cause }: IdleMember): string => {
  const texts: Readonly<Record<string, string>> = {
    'Pending:Wait': 'its launch lifecycle hook has not been completed (Pending:Wait)',
    initial: "it has not passed the load balancer's health check yet",
    unhealthy: "it fails the load balancer's health check",
    unregistered: 'it is not registered in the target group',
  };
  return `${instanceId} gets no traffic: ${texts[cause] ?? `its state is ${cause}`}`;
};

export const READ_NAMES: Readonly<Record<OptionalRead, string>> = {
  targets: 'target health',
  impairments: 'instance status and Spot notices',
  counts: "the load balancer's metrics",
};

export const lossHeadline = ({ extent }: DataLoss): string => {
  if (extent === 'all') return 'all sessions were lost';
  return extent === 'some' ? 'some sessions were probably lost' : 'session loss is unknown';
};

export const describeLoss = (loss: DataLoss): string => `${lossHeadline(loss)}: ${loss.detail}`;

/** Describes an incident's session loss. It says that no loss is expected only if that was checked. */
export const describeData = ({
  loss,
  data,
  isBackupAssumed,
}: Pick<Incident, 'loss' | 'data' | 'isBackupAssumed'>): string => {
  if (loss !== undefined) return describeLoss(loss);
  if (data === 'kept') return `no session loss expected${isBackupAssumed ? ', assuming one backup' : ''}`;
  return data === undefined
    ? 'whether any session was lost is not recorded'
    : 'session loss was not checked: nothing shows that the members that left had backups';
};

export const UNREACHED_TEXT = 'requests are failing: the load balancer reaches no target';
export const UNROUTED_TEXT = 'requests fail, or reach instances that Quorate does not protect';

/**
 * Describes how many of the users' requests fail, according to the probes or else to the load balancer's counts.
 * Returns `null` if none fails, or if Quorate cannot tell.
 */
export const describeOutage = (summary: Summary | undefined): string | null =>
  describeEstimate(summary) ?? describeCountedErrors(summary);

const describeCountedErrors = (summary: Summary | undefined): string | null => {
  const latest = summary?.counts?.at(-1);
  if (summary === undefined || latest === undefined || impactOf(summary, 'errors') === undefined) return null;
  const { errors, requests, fromMs } = latest;
  const ago = Math.round((summary.atMs - fromMs) / MINUTE_MS) - 1;
  return `${errors} of ${requests} requests failed with a 5xx in the latest counted minute, ${ago} min ago`;
};

const describeEstimate = (summary: Summary | undefined): string | null => {
  const { outage, impacts = [], atMs = 0 } = summary ?? {};
  if (impacts.some(({ kind }) => kind === 'unrouted')) return UNROUTED_TEXT;
  if (outage === undefined || !isEstablished(outage, impacts)) return null;
  const { failing, isRecurring } = outage;
  if (failing === undefined || atMs - failing.atMs >= GAP_MS || !impacts.some(isOutage)) return null;
  if (summary?.hasUnprobed === true)
    return 'requests may fail: the only members that could serve are not listed by AWS';
  const isNow = failing.atMs === atMs;
  // The share is rounded to steps of 5 %, because the estimate is no more precise than that.
  const percent = Math.max(5, 5 * Math.round((isNow ? failing.share : failing.peak) * 20));
  const share = percent === 100 ? 'all' : `${isNow ? 'about' : 'up to'} ${percent} % of`;
  if (isNow) return `${share} requests fail or hang${isRecurring ? ', on and off' : ''}`;
  const ago = seconds(Math.max(1_000, Math.round((atMs - failing.atMs) / 1_000) * 1_000));
  return `${share} requests failed ${isRecurring ? 'on and off, last' : 'until'} ${ago} ago`;
};

/** What Quorate does about a suspect that the end of its tolerance does not evict; `null`: it does. */
export const describeReprieve = ({ instanceId, reprieve }: Suspect): string | null => {
  if (reprieve === undefined) return null;
  const texts: Readonly<Record<string, string>> = {
    leaving: `waiting for ${instanceId} to leave the group`,
    restart: `waiting for ${instanceId} to restart, within its startup grace`,
    unreached: `waiting for a second source on ${instanceId}, which no prober reaches`,
    symptoms: `watching ${instanceId} until one of its symptoms outlasts its tolerance`,
    partial: `giving ${instanceId} time to recover, because only some of its partitions are stalled`,
  } satisfies Record<Reprieve, string>;
  return texts[reprieve] ?? `watching ${instanceId}`;
};

/** Why the cluster cannot serve data although its members are healthy; `null`: it can. */
export const describeUnserved = (summary: Summary | undefined): string | null => {
  const { cause, names = [] } = summary?.unserved ?? {};
  const texts: Readonly<Record<string, string>> = {
    noOwner: 'no member stores data: only lite members are left',
    ownerLeft: 'the owner of some data has left, and no other member has taken that data over',
    outsideOwner: `members outside the group own data and do not answer: ${names.join(', ')}`,
    refused: `the cluster refuses reads of ${names.join(', ')}, as split-brain protection does with too few members`,
  };
  return cause === undefined ? null : (texts[cause] ?? 'the cluster cannot serve all of its data');
};

/**
 * Describes the case that two or more members have left and the backups have not been confirmed as in sync since.
 * Returns `null` otherwise.
 */
export const describeDepartures = (summary: Summary | undefined): string | null => {
  const gone = (summary?.holders ?? []).filter(({ goneAtMs }) => goneAtMs !== undefined);
  return gone.length < 2 ? null : `not checked: ${gone.length} members have left, and backups are not confirmed since`;
};
