/** Finds the harm that shows only after an action, once the story has ended. */
import type { Action } from '../../../src/core/model/actions.ts';
import { instanceOf } from '../../support/core/observations.ts';
import { MARK_MS } from './aws.ts';
import { type Harm, violation } from './harm.ts';
import type { Done } from './stage.ts';
import type { Truth } from './world.ts';

const WINDOW_MS = 600_000;
/**
 * The limit of attempts per window. A backoff that doubles from 1 s up to 30 s makes 24 attempts and passes, while a
 * retry every 10 s makes 60 and fails.
 */
const REPEATS_MAX = 40;

/** With the profile `fast`, each pause of a member gets a conditional kill of its own (docs/rules.md). */
const pauseNumberOf = (truth: Truth, { act, atMs }: Done): number => {
  const node = act.kind === 'kill' && act.ifSilentAtMs !== undefined ? truth.find(act.target.instanceId) : undefined;
  return node?.spells.filter(([, endMs]) => endMs <= atMs).length ?? 0;
};

const nameOf = (act: Action): string => {
  const subject = 'side' in act ? act.side : instanceOf(act);
  const detail = 'hosts' in act ? act.hosts : 'node' in act ? [act.node.instanceId] : [];
  return [act.kind, subject, ...detail].join(' ');
};

/** An action that does not help must back off. */
const endlessIn = (truth: Truth, acts: readonly Done[]): readonly Harm[] =>
  [...Map.groupBy(acts, (done) => `${nameOf(done.act)} ${pauseNumberOf(truth, done)}`).values()].flatMap((all) => {
    const first = all.find(({ atMs }, at) => (all[at + REPEATS_MAX]?.atMs ?? Infinity) - atMs < WINDOW_MS);
    return first ? [{ ...first, ...violation('no-back-off', `repeats without back-off, ${all.length} times`) }] : [];
  });

/** Auto Scaling replaces an instance within this time after it is resumed, if the instance's target is not healthy. */
const RESUME_MS = MARK_MS + 2_000;

/**
 * Finds the healthy members that Quorate left to Auto Scaling's health check before they could pass it: those that it
 * had just started, and those that were serving again when it resumed Auto Scaling.
 */
const earlyResumes = (truth: Truth, acts: readonly Done[]): readonly Harm[] =>
  truth.aws.replacements.flatMap(({ atMs, member, wasHealthy, wasServing, passedAtMs }) => {
    if (!wasHealthy) return [];
    const cause = acts.findLast(({ atMs: doneAtMs, act }) => {
      if (doneAtMs >= atMs || passedAtMs > Math.max(doneAtMs, member.goodSinceMs)) return false;
      if (act.kind === 'start')
        return act.target.instanceId === member.instanceId && atMs < doneAtMs + truth.policy.startupGraceMs;
      const isResume =
        act.kind === 'unsuspend' && act.side === member.side && act.processes.includes('ReplaceUnhealthy');
      return isResume && wasServing && member.goodSinceMs <= doneAtMs && atMs < doneAtMs + RESUME_MS;
    });
    const why = `Auto Scaling then replaces ${member.instanceId}, which is healthy`;
    return cause === undefined ? [] : [{ ...cause, member, ...violation('early-resume', why) }];
  });

export const harmfulConsequences = (truth: Truth, acts: readonly Done[]): readonly Harm[] => [
  ...endlessIn(truth, acts),
  ...earlyResumes(truth, acts),
];
