/** Selects the entries of the action log that concern one member. */
import { type ActionEntry, isRequest } from '../../core/model/stored/action-log.ts';
import type { Period } from '../recording/segments.ts';
import type { Timeline } from './model.ts';

export const ISOLATIONS: readonly string[] = ['kill', 'killIfSilent', 'quarantine', 'fence'];
export const TERMINATIONS: readonly string[] = ['replace', 'terminate', 'dismiss'];

/**
 * A host spares most members that it is asked to kill if they stay silent, so such a kill counts only if it says so. It
 * also reports success for the start of a member that was already running.
 */
export const mayHaveHappened = ({ action, result, detail }: ActionEntry): boolean => {
  if (action === 'start' && detail?.startsWith('already') === true) return false;
  return action === 'killIfSilent' ? result === 'done' : result !== 'failed' && result !== 'declined';
};

/** The actions that may have changed a member, including the scaling of its group to zero. A planned restart is left out. */
export const actionsOn = (
  { actions, members }: Pick<Timeline, 'actions' | 'members'>,
  instanceId: string,
  { fromMs, toMs }: Period,
): readonly ActionEntry[] => {
  const lane = members.find((each) => each.instanceId === instanceId);
  const isOwn = ({ target, desired, atMs }: ActionEntry): boolean =>
    target === instanceId || (desired === 0 && target === lane?.group && atMs > (lane.statuses[0]?.fromMs ?? 0));
  return actions.filter(
    (each) =>
      isOwn(each) &&
      each.atMs >= fromMs &&
      each.atMs < toMs &&
      mayHaveHappened(each) &&
      each.isPlanned !== true &&
      !isRequest(each),
  );
};

/**
 * The action that took the member out of the cluster. One whose outcome is unknown counts only if a later step of its
 * operation was carried out.
 */
export const removalAmong = (actions: readonly ActionEntry[]): ActionEntry | undefined => {
  const known = actions.filter(
    ({ result, fence, atMs }) =>
      result !== 'unknown' ||
      actions.some((each) => each.fence === fence && each.atMs > atMs && each.result === 'done'),
  );
  const isolations = known.filter(({ action }) => ISOLATIONS.includes(action));
  return (
    isolations.find(({ result }) => result === 'done') ??
    isolations[0] ??
    known.find(({ action }) => TERMINATIONS.includes(action) || action === 'scale')
  );
};
