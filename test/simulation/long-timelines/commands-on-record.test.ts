/** What the record and the messages say about an operator's command that does not go as planned. */
import { expect, it } from 'vitest';
import { judgeRecord } from '../../../lab/user-judge/record.ts';
import { mergedEntries } from '../../../src/text/actions.ts';
import { afterAction, command, FAULTS, failingAction, paused, processFault } from '../stories/faults.ts';
import { story } from '../stories/story.ts';
import { drive, type Script } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';
import { entriesOf } from '../world/record-view.ts';

const FLEET = { ...SET_UP, stopsGracefully: true, policy: { restart: true } } as const;
const RESTART = command('restart')(0, 2);

const play = async (troubles: readonly Trouble[], fleet: Partial<Script> = {}, minutes = 8) => {
  const played = await drive(story('', minutes, { ...FLEET, ...fleet }, troubles).script);
  expect(played.breaches).toEqual([]);
  return { ...played, last: played.messages.at(-1)?.text };
};

it("an eviction that overtakes a requested replacement is Quorate's", async () => {
  const { last } = await play([command('replace')(0, 2), FAULTS.hang(2, 5)]);

  expect(last).toContain('i-2: kill, terminate; by Quorate');
});

it.each([
  ['before its stop', 20_000, false],
  ['during its stop', 60_000, false],
  ['after the deadline of its stop', 170_000, true],
])('the judge accepts only one requester for the kill of a replaced member %s', (_, atMs, isRequested) => {
  const ops = { id: '1', by: 'ops', reason: 'test' };
  const stop = { number: 1, atMs: 40_000, action: 'stop', target: 'i-2', result: 'unknown', request: ops };
  const accepted = [ops, null].filter((request) => {
    const entries = [stop, { ...stop, number: 2, atMs, action: 'kill', request }].filter((each) => each.atMs <= atMs);
    const commands = [{ request: ops, instanceId: 'i-2', fromMs: 0, toMs: 200_000, isDone: true }];
    const standbys = [{ atMs: 500, target: 'i-2' }];
    const record = { entries, commands, standbys, atMs, received: [], omitted: 0, stopDeadlineMs: 120_000 };
    return judgeRecord(record, { messages: [], originMs: 0 }).length === 0;
  });

  expect(accepted).toEqual([isRequested ? ops : null]);
});

it.each([2, 3])('a planned restart that leaves one of %i members down is an incident', async (nodes) => {
  const { messages, state } = await play([RESTART, paused(17, 750)], { nodes }, 16);

  expect(messages.map(({ kind }) => kind)).toEqual(['reminder', 'notice', 'page', 'reminder', 'closing']);
  for (const { text } of messages.slice(1, 3)) expect(text).toContain('quorate resume');
  expect(state?.incident?.members).toMatchObject([{ because: expect.stringContaining('has not been started') }]);
});

it('an eviction during a planned restart keeps its requester', async () => {
  const { state } = await play([RESTART, afterAction('stop', command('evict')(0, 2))]);

  expect(state?.incident?.members).toMatchObject([{ askedBy: 'ops: test' }]);
});

it('a late step has its own time', async () => {
  const { last } = await play([command('failover')(0)]);

  expect(last).toMatch(/08:00:00 green group: scale to 3;.*\n08:01:\d\d green group: route traffic;/s);
});

it('the reason for evicting a healthy member is the request', async () => {
  expect((await play([command('evict')(0, 2)])).last).toContain('by ops (requested eviction');
});

it('stops whose responses are lost in a row are one entry', async () => {
  const played = await play([failingAction('stop', 'lost', 3), RESTART]);

  expect(played.acts.filter(({ act }) => act.kind === 'stop').length).toBeGreaterThan(1);
  expect(mergedEntries(entriesOf(played)).filter(({ result }) => result === 'unknown')).toHaveLength(1);
});

it('the copy of a restarted, empty member does not reduce a total loss', async () => {
  const hang = processFault({ kind: 'pause', lastsMs: 45_000 });
  const troubles = [RESTART, hang(1, 17), hang(3, 17), command('failover')(36)];
  const { last, messages } = await play(troubles, { policy: { restart: true, lastCopyWaitMs: 0 } });

  expect(last).toContain('all sessions were lost');
  // The quarantine, the loss and the lost quorum are due within seconds of each other.
  expect(messages.filter(({ kind }) => kind === 'page')).toHaveLength(1);
});
