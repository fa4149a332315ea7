/** A user view, prepared for the judge's checks. */
import type { Briefing } from './briefing.ts';
import { Traffic } from './traffic.ts';
import type { Period, UserView } from './view.ts';

export interface Run extends UserView {
  readonly traffic: Traffic;
  /** The traffic without the failures that Quorate could not observe. Deadlines are measured on it. */
  readonly evident: Traffic;
  /** Added to each deadline. */
  readonly slackMs: number;
  /** All messages and statuses, in order of time. */
  readonly texts: readonly Text[];
}

export interface Text extends Briefing {
  readonly atMs: number;
  /** `status`, or a message's subject in quotes. */
  readonly name: string;
}

export interface Finding {
  readonly atMs: number;
  readonly detail: string;
}

export const runOf = (view: UserView): Run => {
  const hidden = (view.unobservable ?? []).filter(({ limit }) => limit !== 'unread-backups');
  const evident = view.requests.map((each) => ({
    ...each,
    failed: isDuring(momentOf(each.atMs), hidden) ? 0 : each.failed - (each.unreported ?? 0),
  }));
  return {
    ...view,
    traffic: new Traffic(view.requests),
    evident: new Traffic(evident),
    slackMs: 2 * (view.rareTickMs ?? 0),
    texts: [
      ...view.messages.map(({ atMs, subject, briefing }) => ({ ...briefing, atMs, name: `"${subject}"` })),
      ...view.statuses.map(({ atMs, briefing }) => ({ ...briefing, atMs, name: 'status' })),
    ].toSorted((a, b) => a.atMs - b.atMs),
  };
};

export const overlap = (a: Period, b: Period): boolean => a.fromMs <= b.toMs && b.fromMs <= a.toMs;

export const isDuring = (period: Period, periods: readonly Period[] = []): boolean =>
  periods.some((each) => overlap(each, period));

export const momentOf = (atMs: number): Period => ({ fromMs: atMs, toMs: atMs });
