/** What a problem is. problems.ts lists those of a fleet, and views/briefing has their words. */
import type { Pause } from '../model/observed/commands.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { GroupState } from '../model/stored/group.ts';
import type { NotificationState, Summary } from '../model/stored/history.ts';

/**
 * `advice` can wait, and belongs to no incident. `quiet` is shown by `status`, and may yet become a message. `loss` is a
 * page about lost sessions.
 */
const LEVELS = ['advice', 'quiet', 'notice', 'page', 'loss'] as const;
export type Level = (typeof LEVELS)[number];

const ORDER: readonly (string | undefined)[] = LEVELS;
export const rankOf = (level: string | undefined): number => ORDER.indexOf(level);

/** The anchors of the sections of docs/runbook.md. */
export type Section =
  | 'split-brain'
  | 'quorum-lost'
  | 'stalled-cluster'
  | 'dropped-members'
  | 'majority-is-restarted'
  | 'unhealthy-member'
  | 'degraded-member'
  | 'application-check-fails'
  | 'capacity-is-short'
  | 'planned-stops'
  | 'requests-are-failing'
  | 'targets-unreachable'
  | 'load-balancer-errors'
  | 'health-checks-resumed'
  | 'network-cut'
  | 'no-listener'
  | 'no-targets'
  | 'member-gets-no-traffic'
  | 'reads-fail'
  | 'backups-not-in-sync'
  | 'missing-members'
  | 'member-is-down'
  | 'crash-loop'
  | 'slow-starts'
  | 'member-runs-alone'
  | 'running-out-of-memory'
  | 'repeated-silences'
  | 'repeated-exits'
  | 'slow-members'
  | 'members-are-leaving-together'
  | 'members-leave-without-a-backup'
  | 'terminations-outrun-new-members'
  | 'instance-refresh-halted'
  | 'large-refresh-batches'
  | 'failover-failed'
  | 'sessions-lost'
  | 'quarantine'
  | 'unverified-copy'
  | 'blocked-actions'
  | 'rate-limit-is-spent'
  | 'progress-messages'
  | 'reminders'
  | 'blind';

export interface Problem {
  readonly section: Section;
  /** A short name. It tells the problems of one section apart. */
  readonly topic: string;
  readonly level: Level;
  /** The problem is news while one of these is missing from `told.topics`. Neighbouring versions use the same keys. */
  readonly keys: readonly string[];
  readonly victims?: readonly InstanceId[];
  /** While its first key is news, the problem pages even during an outage that has paged already. */
  readonly isWorse?: true;
  /** Its page is repeated for as long as the problem lasts. */
  readonly isRepeated?: true;
}

/** A fleet as its last tick has left it. Nothing else is needed to tell its problems, so messages and `status` agree. */
export interface Situation {
  readonly state: State;
  readonly pause: Pause | null;
  readonly group: GroupState;
  readonly summary: Partial<Summary>;
  readonly told: NotificationState;
  /** The time of that tick. The time since then shows nothing. */
  readonly nowMs: number;
}

export const situationOf = (state: State, pause: Pause | null): Situation => {
  const group = activeGroupState(state);
  const nowMs = group.lastTickMs;
  const untold = { sinceMs: nowMs, heldSinceMs: null, atMs: null, topics: [], victims: [], wellSinceMs: null };
  return { state, pause, group, summary: state.summary ?? {}, told: state.told ?? untold, nowMs };
};
