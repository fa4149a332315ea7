/** The summary with which `quorate history` begins: the incidents' causes, recovery times and session losses. */

import { isRehearsal } from '../../core/alerting/incident.ts';
import { NO_QUORUM_CONDITIONS } from '../../core/model/diagnosis.ts';
import type { Incident } from '../../core/model/stored/history.ts';
import { conditionOf, hasNoFault } from '../../text/affected-members.ts';
import { dataClaimOf } from '../../text/claims.ts';
import { describeImpact } from '../../text/impact.ts';
import { episodesOf } from '../../text/incident-times.ts';
import { span } from '../../text/span.ts';
import { labelled } from '../shared/layout.ts';

export interface HistorySummary {
  /** Each incident has one cause. The commonest comes first. */
  readonly causes: readonly { readonly cause: string; readonly incidents: number }[];
  /** From a failure until the fleet had recovered; `null`: it never has. An incident that resumed counts again. */
  readonly medianRecoveryMs: number | null;
  readonly longestRecoveryMs: number | null;
  /** The numbers of incidents that lost sessions, and of those for which that is unknown. */
  readonly sessionsLostIn: number;
  readonly sessionsUnknownIn: number;
  /** The largest share of the sessions that one incident lost; `null`: no loss has a figure. */
  readonly largestLossPercent: number | null;
}

/** The history has no host evidence, so a cause is the diagnosis of the cluster, or else of the first member that failed. */
const causeOf = (incident: Incident): string => {
  const { cluster, members, impacts: [impact] = [] } = incident;
  if (isRehearsal(incident)) return 'rehearsal';
  if (NO_QUORUM_CONDITIONS.some((each) => each === cluster)) return `cluster ${cluster}`;
  const failed = members.find((each) => !hasNoFault(each) || each.askedBy === undefined);
  if (failed !== undefined) return `member ${conditionOf(failed)}`;
  if (members.length > 0) return 'requested by an operator';
  if (impact !== undefined) return describeImpact(impact);
  return incident.failover === undefined ? 'other' : 'failover';
};

const medianOf = (sorted: readonly number[]): number | null => {
  const middle = (sorted.length - 1) / 2;
  const [lower, upper] = [sorted[Math.floor(middle)], sorted[Math.ceil(middle)]];
  return lower === undefined || upper === undefined ? null : (lower + upper) / 2;
};

export const historySummaryOf = (incidents: readonly Incident[]): HistorySummary => {
  const recoveriesMs = incidents
    .flatMap(episodesOf)
    .flatMap(({ sinceMs, endMs }) => (endMs === null ? [] : endMs - sinceMs))
    .toSorted((a, b) => a - b);
  const claims = incidents.map(dataClaimOf).filter(({ state }) => state !== 'kept');
  const losses = claims.filter(({ state }) => state === 'lost' || state === 'allLost');
  const percents = losses.flatMap(({ state, percent }) => (state === 'allLost' ? 100 : (percent ?? [])));
  return {
    causes: [...Map.groupBy(incidents, causeOf)]
      .map(([cause, own]) => ({ cause, incidents: own.length }))
      .toSorted((a, b) => b.incidents - a.incidents),
    medianRecoveryMs: medianOf(recoveriesMs),
    longestRecoveryMs: recoveriesMs.at(-1) ?? null,
    sessionsLostIn: losses.length,
    sessionsUnknownIn: claims.length - losses.length,
    largestLossPercent: percents.length === 0 ? null : Math.max(...percents),
  };
};

const inIncidents = (count: number): string => `in ${count} incident${count === 1 ? '' : 's'}`;

const describeRecovery = ({ medianRecoveryMs, longestRecoveryMs }: HistorySummary): string =>
  medianRecoveryMs === null || longestRecoveryMs === null
    ? 'not yet'
    : `median ${span(medianRecoveryMs)}, longest ${span(longestRecoveryMs)}, until all members were healthy`;

const describeSessions = ({ sessionsLostIn, sessionsUnknownIn, largestLossPercent }: HistorySummary): string => {
  const share = largestLossPercent === null ? '' : ` (largest known loss: about ${largestLossPercent} %)`;
  const parts = [
    ...(sessionsLostIn > 0 ? [`lost ${inIncidents(sessionsLostIn)}${share}`] : []),
    ...(sessionsUnknownIn > 0 ? [`loss unknown ${inIncidents(sessionsUnknownIn)}`] : []),
  ];
  return parts.length === 0 ? 'no loss found' : parts.join('; ');
};

export const historySummaryLines = (incidents: readonly Incident[]): readonly string[] => {
  if (incidents.length === 0) return [];
  const summary = historySummaryOf(incidents);
  return [
    ...labelled('causes', summary.causes.map(({ cause, incidents: count }) => `${cause} (${count})`).join(', ')),
    ...labelled('recovery', describeRecovery(summary)),
    ...labelled('sessions', describeSessions(summary)),
  ];
};
