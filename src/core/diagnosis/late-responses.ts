/**
 * Tells a very slow member from one that does not answer at all. A member that is starved of CPU misses every probe
 * deadline but still holds its data. So before a silent member that may hold the only copy of some data is destroyed,
 * the controller rechecks it: it probes it again in the background, with a deadline of several seconds
 * (controller/rechecks.ts).
 */

import { findingsOf } from '../facts/findings.ts';
import type { Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { ProbeResult } from '../model/observed/probes.ts';
import type { MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';

/**
 * The timeout of one recheck. It is short enough for the first results to arrive within the default silence tolerance
 * (10 s), so rechecks do not delay the eviction of a member that is really down.
 */
export const RECHECK_DEADLINE_MS = 6_000;
/**
 * The interval between rechecks. They are spaced out because each one leaves a connection in a hung member's TCP
 * backlog (docs/adr/0001), and occupies a prober until its deadline.
 */
export const RECHECK_EVERY_MS = 2_000;
const WINDOW_MS = 30_000;
/**
 * The minimum number of recheck results kept. There is at most one recheck per tick, so with a long tick interval
 * `WINDOW_MS` alone would hold too few.
 */
const KEPT_MIN = 3;

type RecheckHistory = MemberState['rechecks'];

export const rechecksAfter = (
  { suspectTickEveryMs, blindGapMs }: Policy,
  before: RecheckHistory,
  instanceId: InstanceId,
  { rechecks = [], nowMs }: Observation,
): RecheckHistory => {
  const isCurrent = before !== undefined && nowMs - before.seenAtMs <= Math.max(WINDOW_MS, blindGapMs);
  const known = isCurrent ? before : undefined;
  // A prober that does not reach the host says nothing about the process.
  const results = findingsOf(instanceId, rechecks)
    .filter(({ judgement }) => judgement.says !== 'unreached')
    .map((finding) => (isAnswer(finding) ? '1' : '0'));
  if (results.length === 0) return known;
  const kept = Math.max(KEPT_MIN, WINDOW_MS / Math.max(RECHECK_EVERY_MS, suspectTickEveryMs));
  return { seenAtMs: nowMs, answers: [known?.answers ?? '', ...results].join('').slice(-kept) };
};

/**
 * Whether a recheck counts as answered. A reply from the member's health endpoint alone is enough. An
 * `OutOfMemoryError` or a closed connection is a fault, and does not count.
 */
const isAnswer = ({ judgement, cluster }: ProbeResult): boolean =>
  judgement.says === 'fails'
    ? judgement.evidence === 'stuck' || (judgement.evidence === 'silence' && cluster !== undefined)
    : judgement.says === 'works';

/** The member has answered most of its recent rechecks. */
export const answersRechecks = ({ rechecks }: Pick<MemberState, 'rechecks'>): boolean =>
  rechecks !== undefined && 2 * rechecks.answers.replaceAll('0', '').length > rechecks.answers.length;
