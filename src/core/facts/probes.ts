/** Sums up this tick's probes, so that planners, safety rules and alerts need not read them. */

import type { GroupFacts, ProbeSummary } from '../model/facts.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import { type ProbeResult, type Promotions, passedSelfTest, type Round } from '../model/observed/probes.ts';
import type { MemberState } from '../model/stored/group.ts';
import { findingsOf, isRefusal, isSilent } from './findings.ts';
import { peerVerdict } from './peer-links.ts';

/** A user is assumed to give up on a request after this long. */
export const PATIENCE_MS = 2_000;

export const probeSummaryOf = (
  instanceId: InstanceId,
  { late }: Pick<MemberState, 'late'>,
  rounds: readonly Round[],
  core: readonly InstanceId[],
): ProbeSummary => {
  const findings = findingsOf(instanceId, rounds);
  return {
    probers: findings.length,
    failedFor: rounds
      .filter(passedSelfTest)
      .filter((round) => (round.findings[instanceId]?.judgement.says ?? 'works') !== 'works')
      .map(({ observer }) => observer),
    port: portOf(findings),
    answer: answerIn(findings, late),
    isUnreadable: findings.some(({ judgement }) => judgement.says === 'unreadable'),
    peers: peerVerdict(instanceId, rounds, core),
  };
};

/** At least one prober finds the member healthy. */
export const passesForAnyProber = ({ probers, failedFor }: ProbeSummary): boolean => failedFor.length < probers;

const portOf = (findings: readonly ProbeResult[]): ProbeSummary['port'] => {
  if (findings.length === 0) return 'unknown';
  if (findings.some(isRefusal)) return 'closed';
  return findings.every(({ judgement }) => judgement.says === 'unreached') ? 'unreachable' : 'open';
};

const answerIn = (findings: readonly ProbeResult[], late: MemberState['late']): ProbeSummary['answer'] => {
  if (findings.length === 0) return 'unknown';
  const failures = findings.map(({ judgement }) => judgement).filter((each) => each.says === 'fails');
  if (failures.some(({ evidence }) => evidence === 'fault')) return 'wrong';
  const stalls = failures.filter(({ evidence }) => evidence === 'stuck');
  // A slow member looks stalled until each late reply arrives, so it is judged by how long its last reply took.
  const lastReplyMs = stalls.length > 0 ? (late?.tookMs ?? 0) : 0;
  // The better of the probers' results counts, because one of their paths may be losing packets.
  const repliesMs = findings.flatMap(({ latency }) => latency?.fastestMs ?? []);
  if (Math.max(lastReplyMs, repliesMs.length > 0 ? Math.min(...repliesMs) : 0) > PATIENCE_MS) return 'late';
  if (stalls.length > 0 && (late === undefined || stalls.some(({ isPartial }) => isPartial)))
    return stalls.every(({ isPartial }) => isPartial) ? 'partlyStalled' : 'stalled';
  return findings.some(isSilent) ? 'silent' : 'good';
};

/** A prober's last round found some of the member's partitions stalled, and others not. */
export const isPartlyStalled = ({ streaks }: Pick<MemberState, 'streaks'>): boolean =>
  Object.values(streaks).some(({ stall }) => stall?.allMs === null && stall.seenAtMs !== null);

export const backupsReportOf = (core: readonly InstanceId[], rounds: readonly Round[]): GroupFacts['backupsReport'] => {
  const reports = core
    .flatMap((id) => findingsOf(id, rounds))
    .flatMap(({ copies }) => (copies === undefined || copies.isUntold === true ? [] : [copies]));
  if (reports.length === 0) return 'unknown';
  return reports.every(({ areMade }) => areMade) ? 'inSync' : 'outOfSync';
};

/**
 * The cluster state that an operator has set (such as FROZEN); `null`: none. In such a state, a stopped member is
 * expected to return and must not be replaced. More than half of the answering members must report the state, because a
 * single member may be wrong or in the middle of a merge.
 */
export const operatorClusterState = (rounds: readonly Round[]): string | null => {
  const reported = new Map<string, string | null>();
  for (const { findings } of rounds.filter(passedSelfTest)) {
    for (const [id, { cluster }] of Object.entries(findings)) {
      if (cluster !== undefined) reported.set(id, cluster.chosen);
    }
  }
  const states = [...reported.values()];
  return states.find((each) => 2 * states.filter((state) => state === each).length > states.length) ?? null;
};

/** What each prober has heard from the member about promotions. */
export const promotionsOf = (
  { rounds }: { readonly rounds: readonly Round[] },
  id: InstanceId,
): readonly Promotions[] => rounds.filter(passedSelfTest).flatMap(({ findings }) => findings[id]?.promotions ?? []);
