/** Instances that operators or programs protect with the keep tag. */
import { describe, expect, it } from 'vitest';
import { protectionFromTags } from '../../../../src/aws/inventory/kept-tag.ts';

const NOW_MS = Date.parse('2026-11-23T10:00:00Z');
const HOUR_MS = 3_600_000;
const UNTIL = 'quorate:keep-until';

describe('an instance is kept', () => {
  it.each([
    ['2026-11-23T11:00:00Z'],
    ['2026-11-23T12:00:00+01:00'],
    [`${(NOW_MS + HOUR_MS) / 1000}`],
    [`${NOW_MS + HOUR_MS}`],
  ])('until %s', (Value) => {
    expect(protectionFromTags([{ Key: UNTIL, Value }], NOW_MS)).toEqual({
      kept: { reason: `tag quorate:keep-until says ${Value}`, untilMs: NOW_MS + HOUR_MS },
    });
  });

  it('with the reason from its second tag, on one line', () => {
    const tags = [
      { Key: UNTIL, Value: '2026-11-23T11:00:00Z' },
      { Key: 'quorate:keep-reason', Value: 'ana@desk:\nheap dump' },
    ];
    expect(protectionFromTags(tags, NOW_MS).kept?.reason).toBe('ana@desk: heap dump');
  });

  it.each(['', 'soon', '2h'])('with a warning when the time "%s" cannot be parsed', (Value) => {
    const tags = [
      { Key: UNTIL, Value },
      { Key: 'quorate:keep-reason', Value: 'heap dump' },
    ];
    expect(protectionFromTags(tags, NOW_MS).kept).toEqual({
      untilMs: null,
      reason: expect.stringMatching(/is "(soon|2h)?", which is no time .* take it off the instance$/),
    });
  });
});

it.each([
  [[]],
  [[{ Key: UNTIL, Value: '2026-11-23T10:00:00Z' }]],
  [[{ Key: 'quorate:keep-reason', Value: 'heap dump' }]],
])('is not kept with %j', (tags) => {
  expect(protectionFromTags(tags, NOW_MS)).toEqual({});
});
