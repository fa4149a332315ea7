import { expect, it } from 'vitest';
import { NOTHING_STATED } from '../../user-judge/briefing.ts';
import { type ActionRecord, judgeRecord } from '../../user-judge/record.ts';

const call = { atMs: 100_000, action: 'kill', target: 'i-1', isAccepted: true };
const entry = { ...call, number: 1, result: 'done', request: null };
const request = { id: 'r', by: 'ana', reason: 'new flag' };
const command = { request, instanceId: 'i-1', fromMs: 50_000, toMs: 150_000, isDone: true };
const requested = [{ ...entry, request }];

it.each<readonly [string, Partial<ActionRecord>, string]>([
  ['a true record', {}, ''],
  ["a host's answer", { entries: [{ ...entry, result: 'sent' }, entry] }, ''],
  ['a commanded kill', { entries: requested, commands: [command] }, ''],
  ['no entry', { entries: [] }, 'action-not-recorded'],
  ['one entry for two kills', { received: [call, { ...call, atMs: 105_000 }] }, 'action-not-recorded'],
  ['a call that AWS refused', { received: [{ ...call, isAccepted: false }] }, 'action-invented'],
  ['a rewritten result', { entries: [entry, { ...entry, result: 'failed' }] }, 'entry-changed'],
  ['a later command', { entries: requested, commands: [{ ...command, fromMs: 110_000 }] }, 'wrong-requester'],
  ['a finished command', { entries: requested, commands: [{ ...command, toMs: 60_000 }] }, 'wrong-requester'],
  ['a command that is not named', { commands: [command] }, 'wrong-requester'],
  [
    'a request without an entry',
    { commands: [{ ...command, isDone: false, isAccepted: true }] },
    'action-not-recorded',
  ],
  ['a kill that no message lists', { entries: [{ ...entry, number: 2 }] }, 'action-not-announced'],
])('judges %s', (_, change, rule) => {
  const record = {
    entries: [entry],
    omitted: 0,
    standbys: [],
    stopDeadlineMs: 120_000,
    received: [call],
    commands: [],
    atMs: 300_000,
    ...change,
  };
  const briefing = { ...NOTHING_STATED, done: { entries: [entry], omitted: 0 } };
  const messages = [{ atMs: 200_000, kind: 'closing', subject: '', text: '', briefing } as const];

  expect(
    judgeRecord(record, { originMs: 0, messages })
      .map((each) => each.rule)
      .join(),
  ).toBe(rule);
});
