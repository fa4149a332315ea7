/** Checks that no action repeats without end: an action that does not help must back off. */
import type { Action } from '../../../src/core/model/actions.ts';
import { instanceOf, T0 } from '../../support/core/observations.ts';
import type { Done } from './stage.ts';

const WINDOW_MS = 600_000;
/**
 * The limit of attempts per window. A backoff that doubles from 1 s up to 30 s makes 24 attempts and passes, while a
 * retry every 10 s makes 60 and fails.
 */
const REPEATS_MAX = 40;

const nameOf = (act: Action): string => {
  const subject = 'side' in act ? act.side : instanceOf(act);
  const detail = 'hosts' in act ? act.hosts : 'node' in act ? [act.node.instanceId] : [];
  return [act.kind, subject, ...detail].join(' ');
};

/** @returns a description of each action that was repeated too often */
export const endlessIn = (acts: readonly Done[]): readonly string[] =>
  [...Map.groupBy(acts, ({ act }) => nameOf(act))].flatMap(([name, all]) => {
    const first = all.find(({ atMs }, at) => (all[at + REPEATS_MAX]?.atMs ?? Infinity) - atMs < WINDOW_MS);
    return first === undefined
      ? []
      : [`${(first.atMs - T0) / 1_000} s: ${name} repeats without back-off, ${all.length} times`];
  });
