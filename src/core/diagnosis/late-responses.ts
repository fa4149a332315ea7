/**
 * Late is not silent. A member that is starved of CPU misses every probe deadline and still holds its data. So before a silent member's
 * last copy is destroyed, the loop asks it again in the background with a deadline of several seconds (controller/rechecks.ts).
 */

import type { Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { ProbeResult } from '../model/observed/probes.ts';
import type { MemberState } from '../model/stored/group.ts';
import type { Policy } from '../policy.ts';
import { findingsOf } from './round.ts';

/** The first answers arrive within the default tolerance for silence (10 s), so a real outage waits no longer. */
export const RECHECK_DEADLINE_MS = 6_000;
/** Each recheck leaves a connection in a hung member's backlog (docs/adr/0001), and occupies a prober until its deadline. */
export const RECHECK_EVERY_MS = 2_000;
const WINDOW_MS = 30_000;
/** A fleet that ticks rarely asks once a tick. */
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

/** An `OutOfMemoryError` or a closed connection is a fault, and no answer. The member's health page alone is one. */
const isAnswer = ({ judgement, cluster }: ProbeResult): boolean =>
  judgement.says === 'fails'
    ? judgement.evidence === 'stuck' || (judgement.evidence === 'silence' && cluster !== undefined)
    : judgement.says === 'works';

/** The member has answered most of its recent rechecks. */
export const answersLate = ({ rechecks }: Pick<MemberState, 'rechecks'>): boolean =>
  rechecks !== undefined && 2 * rechecks.answers.replaceAll('0', '').length > rechecks.answers.length;
