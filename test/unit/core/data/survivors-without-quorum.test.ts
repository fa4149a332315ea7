/** When the members that have left a cluster without quorum stop counting towards the next estimate of a loss. */
import { expect, it } from 'vitest';
import { dataAccountOf, isGone } from '../../../../src/core/data/account.ts';
import { decide } from '../../../support/core/timeline.ts';

/** The departures that still count, half a minute after all members but the survivors have crashed. */
const departuresAfter = (size: number, survivors: number, areInSync: boolean): readonly string[] => {
  const crashed = Array.from({ length: size - survivors }, (_, n) => [size - n, { 1: 'down' }] as const);
  const { last } = decide({ size, nodes: Object.fromEntries(crashed), backups: (s) => s < 1 || areInSync, untilS: 30 });
  return dataAccountOf(last.state)
    .holders.filter(isGone)
    .map(({ instanceId }) => instanceId);
};

it('two survivors of five have made up for the departures once they report their backups in sync', () => {
  expect(departuresAfter(5, 2, true)).toEqual([]);
  expect(departuresAfter(5, 2, false)).toEqual(['i-3', 'i-4', 'i-5']);
});

it('a lone survivor has no backups, whatever it reports', () => {
  expect(departuresAfter(3, 1, true)).toEqual(['i-2', 'i-3']);
});

it('backups that were in sync before every member crashed do not make up for the departures', () => {
  expect(departuresAfter(3, 0, true)).toEqual(['i-1', 'i-2', 'i-3']);
});
