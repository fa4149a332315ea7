/**
 * Tests the remedy check (I14): Quorate stops killing members when the symptom moves to another member after a kill.
 */
import { describe, expect, it } from 'vitest';
import { command, FAULTS, threadFault } from '../stories/faults.ts';
import { actionsOf, lastBlocksOf, phasesOf, play } from '../stories/play.ts';
import { sentAt } from '../stories/transcript.ts';
import { reasonsOf, severed } from '../timelines/safety/support.ts';
import { at } from '../world/faults.ts';

const { hang, stall } = FAULTS;
/** The fleet has members to spare, and its peers drop a severed member at once. */
const SEVEN = { nodes: 7, heartbeatMs: 1_000, failover: 'tell' } as const;

it.each([3, 5])(
  'a call that never returns, and is retried on the next owner, costs one of %i members',
  async (nodes) => {
    // No replacement is launched, so the fleet of three loses its quorum.
    const noCapacity = { at: at(), what: 'noCapacity', lastsMs: Infinity } as const;
    const poison = threadFault({ on: 'partition', isPartial: true });
    const played = await play(6.5, { nodes, failover: 'rebuild' }, [noCapacity, poison(2)]);
    // The stall prevents new backups, so the member stays in quarantine with its entries.
    expect(new Set(actionsOf(played, 'quarantine'))).toEqual(new Set(['quarantine i-2']));
    expect([actionsOf(played, 'kill', 'stop', 'replace', 'terminate'), phasesOf(played)]).toEqual([[], []]);
    expect(sentAt(played, 'page')).not.toEqual([]);
    expect(lastBlocksOf(played)).toContain('I14 i-3');
    expect(reasonsOf(played)).toMatch(/partition 1 .* after i-2 was removed .* follows the data/);
  },
);

describe('after a stalled member was killed and backups are in sync again', () => {
  it.each([
    ['', [], ['kill i-2']],
    [', also after a kill for another symptom', [severed(4, 50)], ['kill i-2', 'kill i-4']],
  ])('a second stalled member is spared%s', async (_, between, kills) => {
    const played = await play(2, SEVEN, [stall(2), ...between, stall(3, 100)]);
    expect([actionsOf(played, 'kill'), lastBlocksOf(played)]).toEqual([kills, ['I14 i-3']]);
  });

  it.each([
    ['hangs', hang],
    ['is an island', severed],
  ])('a member that %s is evicted', async (_, fault) => {
    const played = await play(2, SEVEN, [stall(2), fault(3, 90)]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-2', 'kill i-3']);
  });

  it("an operator's command evicts the second stalled member, and a third is spared again", async () => {
    const played = await play(2, SEVEN, [stall(2), stall(3, 50), command('evict')(60, 3), stall(4, 100)]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-2', 'kill i-3']);
    expect(reasonsOf(played)).toContain('after i-3 was removed');
  });

  it.each([
    [390, ['quarantine i-2']],
    [410, ['quarantine i-2', 'quarantine i-3']],
  ])('the block ends 5 min after the symptom was last seen at 100 s: a stall at %i s', async (atS, removals) => {
    const played = await play((atS + 15) / 60, SEVEN, [
      stall(2),
      threadFault({ lastsMs: 50_000 })(3, 50),
      stall(3, atS),
    ]);
    expect(actionsOf(played, 'quarantine')).toEqual(removals);
  });
});

it('after an island was killed, a second island is spared', async () => {
  const played = await play(2, SEVEN, [severed(2), severed(3, 90)]);
  expect(actionsOf(played, 'kill')).toEqual(['kill i-2']);
  expect(reasonsOf(played)).toContain('moves from member to member');
});

it('the kill of a hung member does not block the kill of a member that stalls later', async () => {
  const played = await play(2, SEVEN, [hang(2), stall(3, 90)]);
  expect(actionsOf(played, 'kill')).toEqual(['kill i-2', 'kill i-3']);
});
