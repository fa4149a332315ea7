/** The one judge of a story without faults: Quorate leaves a fleet alone that works without it. */
import { T0 } from '../../support/core/observations.ts';
import { nameOf } from '../stories/line.ts';
import type { Played } from '../world/drive.ts';
import type { Done } from '../world/stage.ts';
import { goneShareOf, type World } from '../world/twin.ts';
import type { Finding } from './findings.ts';

/** A failure of the twin excuses a page or an action for this long. It is the window of the users' judge. */
const EXCUSED_FOR_MS = 180_000;
/** How much more traffic than the twin an overloaded fleet may reject. */
const MORE_REJECTED_MS = 30_000;

const ENDING: readonly string[] = ['kill', 'quarantine', 'fence', 'stop', 'enterStandby', 'replace', 'terminate'];

const hasSuffered = ({ users, truth }: World, toMs: number): boolean =>
  [...users.requests.filter(({ failed }) => failed > 0), ...users.lostShares]
    .map(({ atMs }) => atMs)
    .concat(truth.load.timeoutsAtMs)
    .some((atMs) => atMs <= toMs && atMs >= toMs - EXCUSED_FOR_MS);

/** Both worlds were overloaded, and the load balancer's oscillation has ended only in the twin. ADR 32 accepts that. */
const outlastsTwin = (played: World, twin: World, toMs: number): boolean =>
  twin.truth.load.timeoutsAtMs.some((atMs) => atMs <= toMs) &&
  played.truth.load.timeoutsAtMs.some((atMs) => atMs <= toMs && atMs >= toMs - EXCUSED_FOR_MS);

const isTerminating = ({ truth }: World, { act, atMs }: Done): boolean =>
  'target' in act && (truth.find(act.target.instanceId)?.terminatingSinceMs ?? Infinity) < atMs;

/** Explains a finding, and excuses none. */
const replacementsIn = (twin: World): string => {
  const { length } = twin.truth.aws.replacements;
  const lost = `${Math.round(100 * goneShareOf(twin))} % of the sessions`;
  return length === 0 ? '' : `, where Auto Scaling replaces ${length} instances and loses ${lost}`;
};

export const needlessIn = (played: Played, twin: World): readonly Finding[] => {
  const finding = (rule: Finding['rule'], atMs: number, what: string): readonly Finding[] =>
    hasSuffered(twin, atMs)
      ? []
      : [{ rule, atMs, detail: `${Math.round((atMs - T0) / 1_000)} s: ${what}, while the twin serves every request` }];
  const [rejectedMs, twinMs] = [played.truth.load.rejectedMs, twin.truth.load.rejectedMs];
  const detail = `${Math.round(rejectedMs / 1_000)} s of traffic is rejected; without Quorate, ${Math.round(twinMs / 1_000)} s${replacementsIn(twin)}`;
  return [
    ...played.messages
      .filter(({ kind }) => kind === 'page')
      .flatMap(({ atMs, subject }) =>
        finding(outlastsTwin(played, twin, atMs) ? 'longer-overload' : 'page-without-harm', atMs, `"${subject}"`),
      ),
    ...played.acts
      .filter((done) => ENDING.includes(done.act.kind) && !isTerminating(played, done))
      .flatMap(({ atMs, act }) => finding('action-without-harm', atMs, nameOf(act))),
    ...(rejectedMs > twinMs + MORE_REJECTED_MS
      ? [{ rule: 'more-rejected', atMs: played.truth.nowMs, detail } as const]
      : []),
  ];
};
