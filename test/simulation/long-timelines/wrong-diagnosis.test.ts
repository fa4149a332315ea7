/**
 * Tests the remedy check (I14): Quorate stops killing members when the symptom moves to another member after a kill.
 */
import { describe, expect, it } from 'vitest';
import { PARTLY_STALLED, play, STALLED, type Story } from '../../support/core/cluster.ts';

describe('a call that never returns, and is retried on the next owner', () => {
  const nodes = { 2: { 1: PARTLY_STALLED }, 3: { 33: PARTLY_STALLED } };

  it.each([3, 5])('costs one of %i members, and the block names the partition', (size) => {
    const { kills, blocks, reasons, last } = play({
      size,
      nodes,
      policy: { confirmMs: 10_000, failover: 'act' },
      untilS: 400,
    });
    expect([kills, last.state.failover]).toEqual([['31 kill 2'], null]);
    expect(blocks).toContain('I14 i-3');
    expect(reasons).toMatch(/partition 17 .* after i-2 was killed .* follows the data/);
  });
});

describe('after a stalled member was killed and backups are in sync again', () => {
  const second = (course: Story['nodes'][number], more: Partial<Story> = {}) =>
    play({ size: 7, nodes: { 2: { 1: STALLED }, 3: course }, untilS: 110, ...more });

  it('a kill for another symptom does not end the check', () => {
    const nodes = { 2: { 1: STALLED }, 4: { 50: 'island' }, 3: { 100: STALLED } } as const;
    expect(second({}, { nodes })).toMatchObject({
      kills: ['6 kill 2', '56 kill 4'],
      blocks: ['I14 i-3'],
    });
  });

  it('a second stalled member is spared', () => {
    expect(second({ 100: STALLED })).toMatchObject({ kills: ['6 kill 2'], blocks: ['I14 i-3'] });
  });

  it.each([
    ['hangs', 'hung', '100 kill 3'],
    ['is an island', 'island', '96 kill 3'],
  ] as const)('a member that %s is evicted', (_, is, kill) => {
    expect(second({ 90: is }).kills).toEqual(['6 kill 2', kill]);
  });

  it("an operator's command evicts the second stalled member, and a third is spared again", () => {
    const nodes = { 2: { 1: STALLED }, 3: { 50: STALLED }, 4: { 100: STALLED } };
    const { kills, reasons } = play({ size: 7, nodes, orders: { 60: ['evict', 3] }, untilS: 110 });
    expect(kills).toEqual(['6 kill 2', '60 kill 3']);
    expect(reasons).toContain('after i-3 was killed');
  });

  it('the block ends 5 min after the symptom was last seen', () => {
    const gone = {
      instance: (s: number, n: number) => (n === 2 && s > 20 ? { ec2State: 'terminated' } : {}),
    };
    const again = (atS: number) =>
      second({ 50: STALLED, 100: 'healthy', [atS]: STALLED }, { ...gone, untilS: atS + 10 }).kills;
    expect([again(390), again(410)]).toEqual([['6 kill 2'], ['6 kill 2', '415 kill 3']]);
  });
});

it('after an island was killed, a second island is spared', () => {
  const { kills, reasons } = play({
    size: 7,
    nodes: { 2: { 1: 'island' }, 3: { 90: 'island' } },
    untilS: 110,
  });
  expect(kills).toEqual(['7 kill 2']);
  expect(reasons).toContain('moves from member to member');
});

it('the kill of a hung member does not block the kill of a member that stalls later', () => {
  const { kills } = play({ size: 7, nodes: { 2: { 1: 'hung' }, 3: { 90: STALLED } }, untilS: 100 });
  expect(kills).toEqual(['11 kill 2', '95 kill 3']);
});
