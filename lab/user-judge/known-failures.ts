/**
 * The known cases in which Quorate breaks a notification or status rule, each with its cause. Remove an entry when it
 * is fixed.
 */
import type { Breach, Rule } from './view.ts';

export interface KnownFailure {
  /** The id by which the golden files in test/simulation/stories refer to this entry. */
  readonly id: string;
  readonly cause: string;
  readonly rules: readonly Rule[];
  /** Matches the name of a simulated story (test/simulation/stories), `lab SCENARIO`, or `lab SCENARIO --app APP`. */
  readonly stories: RegExp;
  /** Restricts the entry to breaches whose `detail` matches. */
  readonly detail?: RegExp;
  /** No simulated story can reproduce this failure. */
  readonly isOnlyInLab?: true;
}

export const KNOWN_FAILURES: readonly KnownFailure[] = [
  {
    id: 'rare-ticks',
    cause: 'A fleet that ticks once a minute sees nothing that begins and ends between two ticks.',
    rules: ['no-message', 'loss-not-paged', 'outage-not-stated'],
    stories: /, rare ticks$/,
    detail: /no message (followed|says so)|^status "monitoring"/,
  },
  {
    id: 'unprobed-link',
    cause:
      'Links between members are checked in rotation, and not through a stalled member, so a cut counts only from the check that finds it.',
    rules: ['no-message', 'outage-not-stated'],
    stories: /\b(link-cut|zone-cut|network cut)\b/,
    detail: /came 1?\d s late|^status/,
  },
  {
    id: 'estimated-share',
    cause:
      'The estimate leaves out writes that wait for a backup, and servers whose threads all wait. The simulated users have neither.',
    rules: ['no-message'],
    stories: /^lab one-of-two$/,
    detail: /came [12] s late/,
    isOnlyInLab: true,
  },
  {
    id: 'many-entries',
    cause:
      'The estimate assumes one entry a request. A sign-on of CAS needs several, so a hang fails every one (docs/adr/0023).',
    rules: ['no-message'],
    stories: /^lab hung-member --app cas$/,
    detail: /came [1-7] s late/,
    isOnlyInLab: true,
  },
  {
    id: 'inventory-interval',
    cause:
      'Only the inventory shows that no member is registered. It is read every 15 s while all members are healthy, and the finding is confirmed for 8 s.',
    rules: ['no-message'],
    stories: /^lab target-group-detached$/,
    detail: /came (\d|1[0-8]) s late/,
    isOnlyInLab: true,
  },
  {
    id: 'controller-down',
    cause: 'Nothing is sent while no controller runs: after a crash, until the next invocation has the lease.',
    rules: ['no-message'],
    stories: /^the controller dies|^lab (controller-|woken-by-alarm)/,
    detail: /came ([1-5]?\d|60) s late/,
  },
];

export const knownFailureOf = (story: string, breach: Breach): KnownFailure | undefined =>
  KNOWN_FAILURES.find(
    ({ rules, stories, detail }) =>
      rules.includes(breach.rule) && stories.test(story) && (detail?.test(breach.detail) ?? true),
  );
