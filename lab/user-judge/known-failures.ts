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
  /** Matches the name of a simulated story (test/simulation/stories), or `lab SCENARIO`. */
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
      'Links between members are checked in rotation, not through a stalled member, and among more than six only on suspicion, so a cut counts only from the check that finds it.',
    rules: ['no-message', 'outage-not-stated'],
    stories: /\b(link-cut|zone-cut|network cut)\b/,
    detail: /came 1?\d s late|^status/,
  },
  {
    id: 'unprobed-start',
    cause:
      'A tick adds nothing to the outage clock if it has no finding for a member, as when the inventory is outdated.',
    rules: ['no-message'],
    stories: /^EC2 ends all three$|relaunches all of it|^late replies of other partitions/,
    detail: /came [1-3] s late/,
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
    id: 'controller-down',
    cause: 'Nothing is sent while no controller runs: after a crash, until the next invocation has the lease.',
    rules: ['no-message'],
    stories: /^the controller dies|^lab (controller-|woken-by-alarm)/,
    detail: /came ([1-5]?\d|60) s late/,
  },
  {
    id: 'inherited-backup',
    cause: "A restarted member inherits its previous process's record that its data has a second copy.",
    rules: ['harm'],
    stories: /^a restarted member is cut from its peers/,
    detail: /last copy/,
  },
  {
    id: 'requested-stop',
    cause: "An operator's stop is taken for a crash if it ends in a kill, or if Quorate has just started the member.",
    rules: ['harm'],
    stories: /^forced-stop|^stop of a member that Quorate has just started/,
    detail: /was stopped by an operator/,
  },
  {
    id: 'early-resume',
    cause:
      "Auto Scaling's health checks are resumed when a restarted member has joined, not when its target is healthy.",
    rules: ['harm'],
    stories: /the port opens 45 s late/,
    detail: /Auto Scaling replaces/,
  },
  {
    id: 'repeated-lift',
    cause: 'The lift of a fence is sent without a back-off to a host whose agent takes no commands.',
    rules: ['harm'],
    stories: /the fence misses member 1$/,
    detail: /lift .* repeats without back-off/,
  },
  {
    id: 'hidden-eviction',
    cause: 'The status names only the newest eviction, even if an older one still has its member in the cluster.',
    rules: ['outage-not-stated'],
    stories: /an eviction whose kill failed.* continues on an operator's command$/,
    detail: /^status "replacing i-2"/,
  },
  {
    id: 'lone-member',
    cause: 'A new member that forms its own cluster counts as starting for its whole startup grace.',
    rules: ['outage-not-stated'],
    stories: /^a new member forms its own cluster$/,
  },
  {
    id: 'blocked-targets',
    cause: 'Targets that all fail the health check while the probers reach them are reported only after 3 min.',
    rules: ['no-message', 'no-page', 'outage-not-stated', 'repeated-page'],
    stories:
      /a security group blocks the load balancer|two of the unreachable standby$|^new targets that are unhealthy .* pauses/,
  },
  {
    id: 'unknown-loss',
    cause: 'Members that are all new after a rare tick may have had a handover, so their lost sessions page nobody.',
    rules: ['loss-not-paged'],
    stories: /all restart between two rare ticks/,
    detail: /only a message that pages nobody/,
  },
  {
    id: 'planned-loss',
    cause: 'A switchover that turns into an emergency failover still announces "Expected loss: no sessions".',
    rules: ['loss-not-paged'],
    stories: /^move, and two old members hang$|^a planned switchover .*(when quorum is lost|no member can be read)$/,
  },
  {
    id: 'assumed-backup',
    cause: 'Quorate assumes one backup, whatever the maps have.',
    rules: ['loss-not-paged', 'loss-denied'],
    stories: /, no backups$/,
  },
  {
    id: 'slow-migration',
    cause: 'Backups that stay out of sync page again during an outage that has already paged for lost sessions.',
    rules: ['repeated-page'],
    stories: /migration takes 300 s$/,
    detail: /backups are not in sync/,
  },
  {
    id: 'snapshot-loss',
    cause:
      'With a snapshot, the page announces only the loss of recent writes. No page says that sessions are lost, even if the restore fails or is aborted.',
    rules: ['loss-not-paged'],
    stories: /^all crash, the snapshot is|^a total loss of a fleet with snapshots|after an abort in restore$/,
  },
  {
    id: 'failback-loss',
    cause: 'A failback from a group that cannot be read copies no session, and only the closing message says so.',
    rules: ['loss-not-paged'],
    stories: /^move, the new group hangs, abort$|^a new group that loses quorum\b.*fails back/,
  },
  {
    id: 'application-errors',
    cause: "Errors behind a green health page show only in the load balancer's metrics, minutes late, and never page.",
    rules: ['no-message', 'no-page', 'outage-not-stated'],
    stories: /^errors-everywhere$/,
  },
];

export const knownFailureOf = (story: string, breach: Breach): KnownFailure | undefined =>
  KNOWN_FAILURES.find(
    ({ rules, stories, detail }) =>
      rules.includes(breach.rule) && stories.test(story) && (detail?.test(breach.detail) ?? true),
  );
