/**
 * The judge of the record, for what `history` and reports say around the list of actions. It reads prose only for
 * instance ids and the words "failed over". Never loosen a rule to pass a story.
 */
import type { ActionRecord } from './record.ts';
import { type Finding, isDuring, momentOf, overlap } from './run.ts';
import type { Breach, Period, Rule, UserView } from './view.ts';

/** An entry of `summary.failures` in `report --json`. */
interface Failure {
  readonly instanceIds: readonly string[];
  readonly condition: string;
  readonly fate: string;
  readonly beganAtMs: number;
  readonly detectedAtMs: number | null;
  readonly evictedAtMs: number | null;
  readonly isUnconfirmed?: true;
}

/** What the two commands say about one incident, which lasts until it has ended or the run has. */
export interface Summary extends Period {
  /** The text of `history` for this incident and its actions. */
  readonly history: string;
  readonly title: string;
  readonly happened: readonly string[];
  readonly failures: readonly Failure[];
}

export interface SummaryRecord extends Pick<ActionRecord, 'received' | 'commands' | 'entries'> {
  readonly summaries: readonly Summary[];
  /** The other faults that make a member unfit, although it answers. `instanceId: null`: any member may have them. */
  readonly impairments: readonly (Period & { readonly instanceId: string | null })[];
}

type View = Pick<UserView, 'messages' | 'originMs' | 'truth' | 'rareTickMs'>;

/** A failure is dated from a probe, and shows in a tick. A killed process takes some seconds to end, too. */
const SEEN_WITHIN_MS = 15_000;
const ENDING = ['kill', 'stop', 'replace', 'terminate', 'dismiss'];
const REMOVING = ['kill', 'killIfSilent', 'quarantine', 'fence', 'replace', 'terminate', 'dismiss'];

const idsIn = (text: string): readonly string[] => text.match(/\bi-[\da-f]+\b/g) ?? [];

const unnamed = ({ fromMs, toMs, history, happened, failures }: Summary, { messages }: View): readonly Finding[] => {
  const inReport = [...idsIn(happened.join(' ')), ...failures.flatMap(({ instanceIds }) => instanceIds)];
  return messages
    .filter(({ kind, atMs }) => kind === 'page' && atMs >= fromMs && atMs < toMs)
    .flatMap(({ atMs, subject, briefing: { problem, users } }) =>
      [
        ...idsIn(`${subject} ${problem?.title}`),
        ...(problem?.unhealthy ?? []),
        ...(users.signs ?? []).flatMap(({ instanceIds }) => instanceIds),
      ].flatMap((id) => {
        const lacking = !idsIn(history).includes(id) ? 'history' : !inReport.includes(id) && 'the report';
        return lacking ? { atMs, detail: `"${subject}" names ${id}, but ${lacking} does not` } : [];
      }),
    );
};

/** Why a member's failure cannot have happened as the report says; `null`: it can. */
const denialOf = (
  { received, commands, entries, impairments }: SummaryRecord,
  { truth = {}, rareTickMs = 0 }: View,
  { condition, fate, beganAtMs, detectedAtMs, evictedAtMs, isUnconfirmed }: Failure,
  id: string,
): string | null => {
  const slackMs = SEEN_WITHIN_MS + 2 * rareTickMs;
  const calls = received.filter(({ isAccepted, target }) => isAccepted && target === id);
  const isEmptied = received.some(({ action, isAccepted }) => action === 'scale' && isAccepted);
  if (fate === 'evicted' && !isEmptied && !calls.some(({ action }) => REMOVING.includes(action)))
    return 'was evicted, but no such call arrived';
  if ((detectedAtMs ?? beganAtMs) < beganAtMs) return `was found ${condition} before its failure began`;
  // These conditions claim no fault, but that an operator had the member removed or restarted.
  if (condition === 'Healthy' || condition === 'Restarting')
    return commands.some(({ instanceId }) => (instanceId ?? id) === id)
      ? null
      : 'was acted on by request, but nobody asked';
  // An operator may also remove a member that is still starting.
  if (condition === 'Starting' && commands.some(({ instanceId }) => instanceId === id)) return null;
  if (truth.unhealthy === undefined) return null;
  const own = truth.unhealthy.filter(({ instanceId }) => instanceId === id);
  // A host may refuse a command that AWS has accepted.
  const refused = entries.filter(({ target, result }) => target === id && result === 'failed');
  const last = calls.findLast(
    ({ action, atMs }) =>
      atMs < beganAtMs &&
      [...ENDING, 'start'].includes(action) &&
      !refused.some((each) => each.action === action && each.atMs === atMs),
  );
  const isEffect =
    last !== undefined &&
    ENDING.includes(last.action) &&
    own.some(({ fromMs, toMs }) => fromMs <= last.atMs + SEEN_WITHIN_MS && toMs >= beganAtMs + slackMs);
  if (isEffect) return `failed, but that was the effect of the ${last.action} before it`;
  const period = { fromMs: beganAtMs - slackMs, toMs: (detectedAtMs ?? evictedAtMs ?? beganAtMs) + slackMs };
  const faults = [
    own,
    impairments.filter(({ instanceId }) => (instanceId ?? id) === id),
    truth.slowdowns,
    truth.cuts,
    truth.failingChecks,
    condition === 'Island' ? truth.splits : [],
    isUnconfirmed && truth.proberFaults,
  ].flatMap((each) => each ?? []);
  return isDuring(period, faults) ? null : `became ${condition}, but it had no fault`;
};

const invented = (record: SummaryRecord, { failures }: Summary, view: View): readonly Finding[] =>
  failures.flatMap((failure) =>
    failure.instanceIds.flatMap((id) => {
      const denial = denialOf(record, view, failure, id);
      return denial === null ? [] : { atMs: failure.beganAtMs, detail: `the report says that ${id} ${denial}` };
    }),
  );

/** The first switch leaves the group that had the traffic, so the traffic has stayed if the last has the same target. */
const untrueFailover = ({ received }: SummaryRecord, summary: Summary): readonly Finding[] => {
  const switches = received.filter(
    ({ action, isAccepted, atMs }) => action === 'switch' && isAccepted && overlap(momentOf(atMs), summary),
  );
  const [first, last] = [switches[0]?.target, switches.at(-1)?.target];
  const texts = { history: summary.history, 'the report': [summary.title, ...summary.happened].join(' ') };
  return Object.entries(texts).flatMap(([name, text]) => {
    const [claim, group = last] = /failed\s+over\b(?:\s+to\s+(blue|green))?/.exec(text) ?? [];
    if (claim === undefined || (first !== undefined && first === last && group === last)) return [];
    const truth = first === undefined ? 'traffic never moved' : `traffic went to ${first}, and ended on ${last}`;
    return { atMs: summary.fromMs, detail: `${name} says "${claim}", but ${truth}` };
  });
};

/** Returns the first breach of each rule. */
export const judgeSummaries = (record: SummaryRecord, view: View): readonly Breach[] => {
  const rules: readonly (readonly [Rule, (summary: Summary) => readonly Finding[]])[] = [
    ['member-not-named', (summary) => unnamed(summary, view)],
    ['failure-invented', (summary) => invented(record, summary, view)],
    ['failover-invented', (summary) => untrueFailover(record, summary)],
  ];
  return rules.flatMap(([rule, find]) => {
    const [first] = record.summaries.flatMap(find);
    return first ? [{ rule, atS: Math.round((first.atMs - view.originMs) / 1_000), detail: first.detail }] : [];
  });
};
