/** The one list of breaches that the product is known to commit, each with its cause. A fix removes its entry. */
import type { Breach, Rule } from './view.ts';

export interface KnownFailure {
  /** The golden files of test/decisions name the entry by this. */
  readonly id: string;
  readonly cause: string;
  readonly rules: readonly Rule[];
  /** Matches the name of a simulated story (test/decisions), or `lab SCENARIO`. */
  readonly stories: RegExp;
  /** Narrows the entry to breaches with such a detail. */
  readonly detail?: RegExp;
}

/** A cause that fits every breach of its rule names its lab scenarios, so that the rule still guards the others. */
const SIMULATED_OR_WITHOUT_QUORUM =
  /^(?!lab )|^lab (quorum-loss|rebuild|all-starved|ec2-terminates)/;

export const KNOWN_FAILURES: readonly KnownFailure[] = [
  {
    id: 'short-pauses',
    cause:
      'A member has an impact only once its tolerance has ended, and pauses that each stay below it never add up.',
    rules: ['no-message', 'no-page'],
    stories: /\bwaves\b|^repeated-pauses$/,
  },
  {
    id: 'cut-link',
    cause:
      'A cut link between two healthy members is known after 8 s, but is no impact; it pages after 10 min.',
    rules: ['no-message', 'no-page'],
    stories: /\blink-cut\b|^a link stays cut$/,
  },
  {
    id: 'outside-the-group',
    cause:
      'Only members of the group are probed, and failing requests are inferred from them and from a shallow health page.',
    rules: ['no-message', 'no-page', 'loss-not-paged'],
    stories: /^(lite-members|warm-pool)$/,
  },
  {
    id: 'failing-refresh',
    cause:
      'Failed launches only notify, and nothing says to cancel the instance refresh that removes the last member with data.',
    rules: ['loss-not-paged'],
    stories: /^failing-refresh$/,
  },
  {
    id: 'rare-ticks',
    cause:
      'A fleet that ticks rarely has tolerances of minutes, which its messages wait for, and sees nothing that ends between two ticks.',
    rules: ['no-message', 'no-page'],
    stories: /, rare ticks$/,
  },
  {
    id: 'waits-for-diagnosis',
    cause:
      'The first message waits for a tolerance and for the confirmation of a lost quorum, however many requests fail.',
    rules: ['no-message'],
    stories: /./,
    detail: /came [1-3]?\d s late/,
  },
  {
    id: 'slow-never-pages',
    cause: 'Slow members only notify, also when they answer after the users have given up.',
    rules: ['no-page'],
    stories: /^slow 1, /,
  },
  {
    id: 'loss-after-page',
    cause:
      'An incident that has paged for another reason reports lost sessions only in its closing message.',
    rules: ['loss-not-paged'],
    stories: /./,
    detail: /pages nobody/,
  },
  {
    id: 'loss-unseen',
    cause:
      'A loss is estimated only within an incident and once quorum is back, and a member without a fault is assumed to have handed over.',
    rules: ['loss-not-paged', 'loss-denied'],
    stories:
      /\b(reboot|rebooting|ec2-ends|package-restart|spot-two|scale-in by two|next owner of a poison call|rare ticks)\b/,
    detail: /no message says so|"api: recovered" denies/,
  },
  {
    id: 'status-omits-impact',
    cause:
      'Status and messages describe the diagnosis and the blocks. Failing requests are not measured, so they are not stated.',
    rules: ['outage-not-stated'],
    stories: SIMULATED_OR_WITHOUT_QUORUM,
    detail: /does not say that requests fail/,
  },
  {
    id: 'nothing-to-do',
    cause:
      'Status says "nothing to do" during a tolerance, a grace or a replacement, and whenever no impact is inferred.',
    rules: ['outage-not-stated'],
    stories: SIMULATED_OR_WITHOUT_QUORUM,
    detail: /"nothing to do"/,
  },
  {
    id: 'page-per-cause',
    cause:
      'Each kind of impact and each safety rule has a page of its own, so an outage that changes its form pages again.',
    rules: ['repeated-page'],
    stories: SIMULATED_OR_WITHOUT_QUORUM,
  },
];

export const knownFailureOf = (story: string, breach: Breach): KnownFailure | undefined =>
  KNOWN_FAILURES.find(
    ({ rules, stories, detail }) =>
      rules.includes(breach.rule) && stories.test(story) && (detail?.test(breach.detail) ?? true),
  );
