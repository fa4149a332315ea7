/** The report of `quorate audit --group`: how exposed a group is, before anything is deployed. */
import type { HazelcastLine } from '../../config/fleet.ts';
import type { ReportVerdict } from '../../views/verdict.ts';
import { hasGaps } from '../audit/audit.ts';
import { differencesOf, type HostDifference } from '../audit/differences.ts';
import type { AuditFinding } from '../audit/evaluate.ts';
import { type Outlook, outlookOf } from '../audit/outlook.ts';
import type { Unread } from '../audit/part.ts';
import { settingsOf } from '../audit/settings.ts';
import { type AuditWarning, warningsOf } from '../audit/warnings.ts';
import { changesOf, isStep } from './changes.ts';
import { factsOf, type GroupReading, lineOf } from './facts.ts';
import { type Fit, fitOf } from './fit.ts';
import type { HostsReading } from './hosts.ts';

export interface FirstLook {
  readonly group: string;
  readonly region: string;
  readonly verdict: ReportVerdict;
  /** The number of instances in service, and of their Availability Zones. */
  readonly instances: number;
  readonly zones: number;
  readonly hazelcast: HazelcastLine | null;
  /** The value of the group's tag `quorate:fleet`. With one, a deployment may already watch the group. */
  readonly fleet: string | null;
  readonly reading: HostsReading;
  /** `null` if the group has no cluster to assess: it is empty, or runs no Hazelcast. */
  readonly outlook: Outlook | null;
  readonly fit: Fit | null;
  readonly changes: readonly AuditFinding[];
  readonly warnings: readonly AuditWarning[];
  readonly differences: readonly HostDifference[];
  readonly unread: readonly Unread[];
}

export const firstLookOf = (read: GroupReading): FirstLook => {
  const { region, group, hosts: reading } = read;
  const subject = {
    group: group.name,
    region,
    instances: group.instances.length,
    zones: new Set(group.instances.map(({ zone }) => zone)).size,
    hazelcast: lineOf(reading.hosts),
    fleet: group.tag,
  };
  if (group.instances.length === 0 || reading.status === 'no Hazelcast') {
    return {
      ...subject,
      verdict: 'unknown',
      outlook: null,
      fit: null,
      changes: [],
      warnings: [],
      differences: [],
      unread: [],
      reading,
    };
  }
  const facts = factsOf(read);
  const settings = settingsOf(facts);
  const outlook = outlookOf(settings);
  const changes = changesOf(facts, settings);
  const hasFindings = !changes.every(isStep);
  return {
    ...subject,
    verdict: hasFindings ? 'unhealthy' : hasGaps(settings.unread) ? 'unknown' : 'fine',
    outlook,
    fit: fitOf(facts, settings),
    changes,
    warnings: warningsOf(reading.hosts),
    differences: differencesOf(reading.hosts),
    unread: settings.unread,
    reading,
  };
};
