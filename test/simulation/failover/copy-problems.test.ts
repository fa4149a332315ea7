/** What a failover does and announces when the session copy is empty, differs, or is never reported. */
import { describe, expect, it } from 'vitest';
import { announcements } from '../../../src/aws/telemetry/announcements.ts';
import { command, event } from '../stories/faults.ts';
import { actionsOf, endingOf, play, rollbackReasonsOf, secondOf } from '../stories/play.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { BLUE_KEPT, DROPS_HUNG, FOR_GOOD, ON_GREEN, onceSwitched, switchover, TWO_HANG } from './common.ts';

const NAMED = { name: 'sessions', size: 0, isNamed: true };
const WRONG_NAME = { moved: 0, maps: [NAMED, { name: 'spring:session:sessions', size: 30, isNamed: false }] };
const DIFFERENT = { readBack: { equal: 0, different: 30, missing: 0, unanswered: 0 } };
const UNANSWERED = { readBack: { equal: 0, different: 0, missing: 0, unanswered: 30 } };
const UNCERTAIN = { loggedOut: 'some', isUncertain: true };
const NEVER_REPORTS = { coldStartMs: Infinity };

const announced = ({ reports }: Played) => reports.flatMap(announcements).at(-1)?.detail;

describe('a planned switchover', () => {
  it.each([
    ['a wrong map name', WRONG_NAME, /"spring:session:sessions" \(30 entries\).*--allow-empty-maps/],
    ['an empty copy and unknown maps', { moved: 0 }, /maps could not be listed/],
    ['a read-back that differs', DIFFERENT, /30 of 30 read back are different/],
    ['a read-back without answers', UNANSWERED, /none of 30/],
    ['too many entries', { progress: { done: 1, total: 12e6, leftMs: null } }, /12,000,000 entries.*sessions\.maps/],
    ['conflicts', { conflicts: 20 }, /20 could not be updated/],
  ])('is rolled back for %s', async (_, counts, reason) => {
    const played = await play(5, { replication: { counts } }, [switchover(0)]);
    expect(rollbackReasonsOf(played)).toEqual([expect.stringMatching(reason)]);
    expect(actionsOf(played, 'switch')).toEqual([]);
    // The standby is not at fault, so an automatic failover may use it at once.
    expect(played.state).toMatchObject({ active: 'blue', failover: null, standbyAfterMs: 0 });
  });

  it('copies empty maps once an operator has confirmed it, and promises nothing', async () => {
    const confirmed: Trouble = { at: at(), what: 'command', kind: 'move', more: { allowsEmptyMaps: true } };
    const played = await play(3, { replication: { counts: WRONG_NAME } }, [confirmed]);
    // Nobody has named the map that holds the entries.
    expect(endingOf(played)).toEqual(BLUE_KEPT);
    expect(announced(played)).toMatchObject(UNCERTAIN);
  });

  it('needs no confirmation when the cluster holds no entry at all', async () => {
    const played = await play(3, { replication: { counts: { moved: 0, maps: [NAMED] } } }, [switchover(0)]);
    expect(endingOf(played)).toEqual(ON_GREEN);
    expect(announced(played)).toMatchObject({ loggedOut: 'nobody' });
  });

  it('takes conflicts after the switch for the work of users', async () => {
    const counts = { conflicts: 0 };
    const usersWrite = event(0, () => Object.assign(counts, { conflicts: 3 }));
    const played = await play(3, { replication: { counts } }, [switchover(0), onceSwitched(usersWrite)]);
    expect(endingOf(played)).toEqual(ON_GREEN);
    expect(announced(played)).not.toHaveProperty('isUncertain');
  });
});

describe('a failover after a loss of quorum', () => {
  const NOTHING_COPIED = [
    ['a wrong map name', { counts: WRONG_NAME }],
    ['replication that cannot reach DynamoDB', NEVER_REPORTS],
    ['replication that only reports failures', { fails: true }],
  ] as const;

  it.each(NOTHING_COPIED)('leaves the traffic with the remaining member after %s', async (_, replication) => {
    const played = await play(6, { ...DROPS_HUNG, replication }, TWO_HANG);
    expect(actionsOf(played, 'switch')).toEqual([]);
    expect(rollbackReasonsOf(played)).toEqual([expect.stringMatching(/^healthy members still hold sessions .*: /)]);
    expect(played.users.lostShare).toBeLessThan(0.35);
  });

  it.each([
    ['a copy that differs', { counts: { readBack: { ...DIFFERENT.readBack, equal: 70 }, conflicts: 20 } }, []],
    ...NOTHING_COPIED.map(
      ([name, replication]) => [`${name} if forced`, replication, [command('failover')(30)]] as const,
    ),
  ] as const)('goes on despite %s, pages, and keeps the old group', async (_, replication, commands) => {
    const played = await play(6, { ...DROPS_HUNG, replication }, [...TWO_HANG, ...commands]);
    expect(played.state).toMatchObject({ active: 'green', retained: { side: 'blue' } });
    expect(played.truth.groups.blue.desired).toBe(3);
    expect(announced(played)).toMatchObject(UNCERTAIN);
    expect(played.state?.incident?.loss).toMatchObject({ extent: 'unknown' });
    const pages = played.messages.filter(
      ({ kind, briefing }) => kind === 'page' && briefing.problem?.section === 'unverified-copy',
    );
    expect(pages).toHaveLength(1);
  });

  it.each<[number, string, Trouble[]]>([
    [30, 'requests fail', [{ ...FOR_GOOD, what: 'application', seenBy: 'everyone', side: 'blue' }]],
    [120, 'the remaining member serves', []],
  ])('waits %i s for a report while %s', async (seconds, _, troubles) => {
    const played = await play(4, { ...DROPS_HUNG, replication: NEVER_REPORTS }, [...TWO_HANG, ...troubles]);
    const waitedS = secondOf(played, 'endCarry')! - secondOf(played, 'carry')!;
    expect(waitedS).toBeGreaterThanOrEqual(seconds - 1);
    expect(waitedS).toBeLessThan(seconds + 5);
  });
});
