/** A quarantine pages once when it needs a decision, and again if something has broken it. Its reminder comes daily. */
import { awaitsDecision, quarantinesOf } from '../model/quarantines.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { Quarantine } from '../model/stored/quarantine.ts';
import type { Problem, Situation } from './problem.ts';

/** A quarantine is confirmed and measured within this time, unless a host or a survivor fails too. */
const SETTLES_WITHIN_MS = 10_000;

export const isQuarantinePageNear = ({ state, nowMs }: Situation): boolean =>
  quarantinesOf(state).some(
    ({ needsDecision, startedAtMs }) => !needsDecision && nowMs - startedAtMs < SETTLES_WITHIN_MS,
  );

/** Without a survivor to drop a member, its loss shows only once the instance has left the group. */
const isLossStillUnknown = (state: State, { startedAtMs }: Quarantine, nowMs: number): boolean =>
  activeGroupState(state).cluster === 'Down' &&
  state.incident?.loss === undefined &&
  nowMs - startedAtMs < SETTLES_WITHIN_MS;

export const quarantineProblemsOf = ({ state, nowMs }: Situation): readonly Problem[] => {
  const all = quarantinesOf(state);
  const about = { section: 'quarantine', level: 'page', isWorse: true } as const;
  const breached = all.filter(({ breach }) => breach?.atMs === nowMs);
  const undecided = all.filter((each) => awaitsDecision(each) && each.isTold !== true);
  // Members that are quarantined together get one page.
  const isSettled =
    all.every(({ phase, needsDecision }) => needsDecision === true || (phase !== 'asked' && phase !== 'held')) &&
    !undecided.some((each) => isLossStillUnknown(state, each, nowMs));
  return [
    ...(breached.length === 0
      ? []
      : [
          {
            ...about,
            topic: 'breach',
            keys: [`breach ${nowMs}`],
            victims: breached.map(({ instanceId }) => instanceId),
          },
        ]),
    ...(undecided.length === 0 || !isSettled
      ? []
      : [
          {
            ...about,
            topic: 'quarantine',
            keys: undecided.map(({ instanceId }) => `quarantine ${instanceId}`),
            victims: undecided.map(({ instanceId }) => instanceId),
          },
        ]),
  ];
};
