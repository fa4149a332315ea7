/** Remedies that meet another remedy, a slow answer or a network partition. */

import { expect, it } from 'vitest';
import { wideStory } from '../../search/stories.ts';
import { at } from '../../world/faults.ts';
import { event, FAULTS, serviceFault } from '../faults.ts';
import { actionsOf, secondOf } from '../play.ts';
import { kindsOf } from '../transcript.ts';
import { playJudged, playOrdinary, subjectsOf } from './play.ts';

const RESTARTS = { policy: { restart: true } } as const;

it('a member that a handover stops during its graceful replacement is not evicted as unhealthy', async () => {
  const played = await playOrdinary({}, [
    { at: at(), what: 'noCapacity', lastsMs: 300_000 },
    { at: at(), what: 'spot', nodes: [0] },
    { at: at(20), what: 'spot', nodes: [1] },
  ]);
  expect(actionsOf(played, 'enterStandby', 'stop', 'kill', 'replace')).toEqual([
    'enterStandby i-1',
    'stop i-1',
    'replace i-1',
  ]);
  expect(played.messages.map(({ subject }) => subject).join()).not.toContain('unhealthy');
  expect(played.users.lostShare).toBe(0);
});

it("a member's slow answer about its backups counts, so a handover is not skipped", async () => {
  const played = await playOrdinary({}, [
    { at: at(), what: 'slowBackupAnswer', nodes: [2], lastsMs: 300_000 },
    { at: at(5), what: 'spot', nodes: [0, 1] },
  ]);
  expect([actionsOf(played, 'stop'), played.users.lostShare]).toEqual([['stop i-1'], 0]);
});

it('crashed members are not started while the holder of the data is cut off with one prober', async () => {
  const played = await playJudged(
    wideStory('', RESTARTS, [
      { at: at(), what: 'cut', zone: 'a', lastsMs: 150_000 },
      FAULTS.crash(1, 2),
      FAULTS.crash(2, 2),
    ]),
  );
  expect(secondOf(played, 'start')).toBeGreaterThan(150);
});

it('a member whose kill only moved the stall to the next owner is started again', async () => {
  const played = await playOrdinary({ ...RESTARTS, backupCount: 2 }, [FAULTS.poison(1)]);
  expect(actionsOf(played, 'kill', 'start', 'register', 'replace')).toEqual(['kill i-1', 'start i-1', 'register i-1']);
});

it('with one backup, that member stays in quarantine and gets a successor, and the next owner is left alone', async () => {
  const played = await playOrdinary(RESTARTS, [FAULTS.poison(1)]);
  const actions = actionsOf(played, 'quarantine', 'enterStandby', 'kill', 'start', 'replace');
  expect(new Set(actions)).toEqual(new Set(['quarantine i-1', 'enterStandby i-1']));
  expect(subjectsOf(played, 'page')).toContainEqual(expect.stringContaining('i-1 is in quarantine'));
  expect(played.truth.isGood(played.truth.find('i-4')!)).toBe(true);
  expect(played.users.lostShare).toBe(0);
});

const SLOW_SSM = { ssmMs: [6_000, 6_000], ssmReportMs: 6_000 } as const;

it.each([1, 2])('member %i is restarted although SSM takes 6 s each way', async (member) => {
  const played = await playOrdinary({ ...RESTARTS, ...SLOW_SSM }, [FAULTS.hang(member)]);
  expect(actionsOf(played, 'start', 'replace')).toEqual([`start i-${member}`]);
  expect(kindsOf(played).at(-1)).toBe('closing');
});

it('a stop is learnt of although SSM takes 6 s each way', async () => {
  const played = await playOrdinary(SLOW_SSM, [serviceFault('stop', 400_000)(2), event(100, () => {})]);
  expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
});

const POISON_IN_REFRESH = [{ at: at(11), what: 'refresh', everyMs: 180_000 }, FAULTS.poison(2, 34)] as const;

it('a member that was killed in vain during an instance refresh is started again without policy.restart', async () => {
  // Quorum permits the kill only when the refresh's first new member has joined, which is after the default wait.
  const played = await playOrdinary({ backupCount: 2, policy: { lastCopyWaitMs: 180_000 } }, POISON_IN_REFRESH);
  expect(actionsOf(played, 'kill', 'start', 'replace')).toEqual(['kill i-2', 'start i-2']);
});

it('with the default wait, that member is quarantined instead, and a page says so', async () => {
  const played = await playOrdinary({ backupCount: 2 }, POISON_IN_REFRESH);
  expect(actionsOf(played, 'quarantine', 'kill', 'start', 'replace')).toEqual(['quarantine i-2']);
  expect(subjectsOf(played, 'page')).toContainEqual(expect.stringContaining('i-2 is in quarantine'));
});

it('a stalled member is not killed while a refresh terminates its only backups within seconds, even if it is next', async () => {
  expect(actionsOf(await playOrdinary({ drainMs: 60_000 }, POISON_IN_REFRESH), 'kill')).toEqual([]);
});

it('a fenced member that may hold the last copy is replaced only when an operator evicts it', async () => {
  const played = await playJudged(
    wideStory('', { reportsBackups: false, startAtMs: at(90) }, [
      { at: at(20), what: 'answer', act: 'kill', as: 'deferred', times: 3 },
      { at: at(96), what: 'node', node: 1, fault: { kind: 'offline', lastsMs: 15_000 } },
    ]),
  );
  expect(played.state?.orders).toMatchObject([{ kind: 'evict', status: 'done' }]);
  expect(secondOf(played, 'replace')).toBeGreaterThan(450);
});
