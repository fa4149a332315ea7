/** Which promotions count as a loss of sessions, and how the probers' reports add up. */
import { expect, it } from 'vitest';
import { losesSessions, lostPartitionsOf, withLostPartitions } from '../../../../src/core/data/lost-partitions.ts';
import type { BackupCount } from '../../../../src/core/model/backup-count.ts';
import type { Promotions } from '../../../../src/core/model/observed/probes.ts';

const confirmed = (count: number): BackupCount => ({ count, isAssumed: false });
const ASSUMED: BackupCount = { count: 1, isAssumed: true };
const report = (lostBackups: number, ...partitions: number[]): Promotions => ({
  listenedMs: 60_000,
  partitionCount: 7,
  batches: [{ ageMs: 0, lostBackups, partitions }],
});

it.each<[string, number, { lost: number; doubtful: number }, BackupCount]>([
  ['no backup', 0, { lost: 2, doubtful: 0 }, confirmed(0)],
  ['one backup', 0, { lost: 0, doubtful: 0 }, confirmed(1)],
  ['one backup', 1, { lost: 2, doubtful: 0 }, confirmed(1)],
  ['two backups', 1, { lost: 0, doubtful: 0 }, confirmed(2)],
  ['two backups', 2, { lost: 2, doubtful: 0 }, confirmed(2)],
  ['an unconfirmed count', 0, { lost: 0, doubtful: 0 }, ASSUMED],
  ['an unconfirmed count', 1, { lost: 2, doubtful: 2 }, ASSUMED],
  ['an unconfirmed count', 2, { lost: 2, doubtful: 0 }, ASSUMED],
])('with %s, two promotions past %i lost backups count as %j', (_, lostBackups, { lost, doubtful }, backups) => {
  const heard = report(lostBackups, 0, 6);
  const partitions = withLostPartitions(undefined, [heard], backups);
  expect(losesSessions(heard.batches[0]!, backups)).toBe(lost > 0);
  expect(lostPartitionsOf(partitions === undefined ? {} : { partitions })).toEqual({
    lost,
    doubtful,
    of: lost > 0 ? 7 : 0,
    percent: lost > 0 ? 29 : 0,
  });
});

it.each<[string, string | undefined, Promotions[], string | undefined]>([
  ['no report leaves no record', undefined, [], undefined],
  ['a harmless promotion changes nothing', '2000000', [report(0, 0, 1)], '2000000'],
  ['both probers report the same partition', undefined, [report(2, 1), report(2, 1)], '0200000'],
  ['members report different partitions', undefined, [report(2, 1), report(1, 3)], '0201000'],
  ['a report is repeated in the next tick', '0201000', [report(2, 1), report(1, 3)], '0201000'],
  ['a certain loss ends a doubt', '0001000', [report(2, 3)], '0002000'],
  ['a doubtful loss does not weaken a certain one', '0002000', [report(1, 3)], '0002000'],
  ['a partition beyond the count is ignored', undefined, [report(2, 1, 7)], '0200000'],
])('the stored partitions: %s', (_, known, reports, expected) => {
  expect(withLostPartitions(known, reports, ASSUMED)).toBe(expected);
});
