/** Gives each finding its class, which decides whether it fails the grid or the search. */
import type { Script } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { isRoutine } from '../world/unobservable.ts';
import type { Finding, Judged, Rule } from './findings.ts';
import { causeOf, departuresOfLosses } from './ground-truth.ts';
import { TRADE_OFFS } from './trade-offs.ts';

/**
 * Worst first. The search fails on one `harm`, and reports the others as rates. The grid also fails on a `breach`.
 * - `harm`: Quorate's own action has harmed a running member, or lost data.
 * - `breach`: another guarantee is broken.
 * - `trade-off`: Quorate is worse than doing nothing, as the manual says (trade-offs.ts).
 * - `tolerated`: a statement is inexact or late, or the story is worse in another way.
 */
export const STANDINGS = ['harm', 'breach', 'trade-off', 'tolerated'] as const;
export type Standing = (typeof STANDINGS)[number];

export interface ClassedFinding {
  readonly name: string;
  readonly standing: Standing;
  readonly detail: string;
}

type Class = Omit<ClassedFinding, 'detail'>;

export const breaksGuarantee = ({ standing }: Class): boolean => standing === 'harm' || standing === 'breach';

export const LOSES_MORE = 'worse: loses more sessions';

const PAGES: readonly Rule[] = ['repeated-page', 'needless-page'];
const TOLERATED: readonly Rule[] = [
  ...PAGES,
  ...(['false-alarm', 'outage-not-stated', 'closed-in-outage', 'status-disagrees', 'no-message'] as const),
  ...(['false-loss-page', 'more-rejected', 'longer-overload'] as const),
];
const DEPLOYMENTS: readonly Trouble['what'][] = ['deployment', 'refresh', 'rolling'];

/**
 * Whether ELB health checks or a deployment can end members in both worlds. Which world loses more then depends on
 * seconds, so the means of many such stories are compared (mean-loss.ts).
 */
export const endsMembersByItself = ({ hasElbChecks, troubles }: Script): boolean =>
  hasElbChecks === true || troubles.some(({ what }) => DEPLOYMENTS.includes(what));

/** Whether a health check has replaced a member in either world, or a deployment began before the last loss. */
const mayBeLuck = ({ script, played, comparison }: Judged): boolean => {
  const lostAtMs = played.users.lostShares.at(-1)?.atMs ?? -Infinity;
  return (
    [played, comparison!.twin].some(({ truth }) => truth.aws.replacements.length > 0) ||
    script.troubles.some(({ what, at }) => DEPLOYMENTS.includes(what) && at <= lostAtMs)
  );
};

/** A loss is Quorate's own if it took out one of the members with which the data went, or moved the traffic away. */
const standingOfLoss = ({ played }: Judged): Standing =>
  played.acts.some(({ act }) => act.kind === 'switch') ||
  departuresOfLosses(played).some((loss) => loss.some((each) => causeOf(played, each) !== undefined))
    ? 'harm'
    : 'breach';

const worseClassOf = (judged: Judged): Class => {
  const tradeOff = TRADE_OFFS.find(({ holds }) => holds(judged));
  if (tradeOff !== undefined) return { name: `worse: ${tradeOff.story.name}`, standing: 'trade-off' };
  if (judged.comparison?.losesMore !== true) return { name: 'worse', standing: 'tolerated' };
  if (endsMembersByItself(judged.script) && mayBeLuck(judged))
    return { name: 'worse: luckier twin', standing: 'tolerated' };
  return lossClassOf(LOSES_MORE, judged);
};

const lossClassOf = (name: string, judged: Judged): Class => {
  const standing = standingOfLoss(judged);
  return { name: standing === 'harm' ? `${name}, by Quorate's action` : name, standing };
};

const classOf = (judged: Judged, { rule, harm }: Finding): Class => {
  if (rule === 'worse') return worseClassOf(judged);
  if (rule === 'lost-sessions') return lossClassOf(rule, judged);
  if (rule === 'action-without-harm') return { name: rule, standing: 'harm' };
  if (harm !== undefined && rule !== 'no-back-off') {
    // A member that is down or still booting serves nobody, and holds no data.
    const isDown = harm.member?.process === 'dead' || harm.member?.hasJoined === false;
    // The rule `healthy-member` goes by the member's process, but one whose application fails serves nobody either.
    const servesNobody = isDown || (rule === 'healthy-member' && harm.wasFailingUsers === true);
    return servesNobody ? { name: `${rule}, while not serving`, standing: 'breach' } : { name: rule, standing: 'harm' };
  }
  if (PAGES.includes(rule) && isRoutine(judged.script))
    return { name: `${rule} in a routine deployment`, standing: 'breach' };
  return { name: rule, standing: TOLERATED.includes(rule) ? 'tolerated' : 'breach' };
};

/** The first finding of each class in the story. */
export const classify = (judged: Judged): readonly ClassedFinding[] =>
  judged.findings
    .map((finding) => ({ ...classOf(judged, finding), detail: finding.detail }))
    .filter(({ name }, index, all) => all.findIndex((each) => each.name === name) === index);

/** A story that throws has not been judged, so it fails the grid and the search. */
export const exceptionOf = (error: unknown): ClassedFinding => ({
  name: 'exception',
  standing: 'harm',
  detail: (error instanceof Error && error.stack) || String(error),
});

export const isException = ({ name }: ClassedFinding): boolean => name === 'exception';
