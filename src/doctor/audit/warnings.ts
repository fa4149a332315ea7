/** Risks that may be intended. A warning changes no verdict. */
import { WATCHDOGS, watchdogsOn } from '../fleet/watchdogs.ts';
import type { HostFacts } from './facts.ts';
import { namesOf } from './part.ts';

export interface AuditWarning {
  readonly name: string;
  readonly read: string;
  readonly risk: string;
  readonly remedy: string;
}

export const warningsOf = (hosts: readonly HostFacts[]): readonly AuditWarning[] =>
  WATCHDOGS.flatMap((watchdog) => {
    const { id: name, found, risk, remedy } = watchdog;
    const some = hosts.filter(({ settings }) => watchdogsOn(settings).includes(watchdog));
    return some.length === 0 ? [] : [{ name, read: `${found} on ${namesOf(some)}`, risk, remedy }];
  });

export const describeWarning = ({ read, risk, remedy }: AuditWarning): string =>
  `${read}. ${risk}. The audit's figures leave it out. Fix: ${remedy}.`;
