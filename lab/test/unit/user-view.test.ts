import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { createBlackouts } from '../../run/stage/blackouts.ts';
import type { Call, Session, SessionEnd } from '../../traffic/clients/call.ts';
import { lossMoments } from '../../user-view/losses.ts';
import { isLongOutage, sampleStatuses } from '../../user-view/statuses.ts';
import { briefing } from './briefings.ts';

const ended = (lastOkMs: number, atMs: number, how: SessionEnd['how'] = 'forced'): Session => ({
  id: 's',
  user: 1,
  openedMs: 0,
  lastOkMs,
  end: { atMs, how, resurrected: false },
});

const failures = (fromMs: number, seconds: number): readonly Call[] =>
  Array.from({ length: seconds }, (_, n) => ({
    startMs: fromMs + n * 1_000,
    durationMs: 2_000,
    user: 1,
    kind: 'read',
    result: 'timeout',
    failed: true,
    servedBy: null,
  }));

describe('the moment of a loss', () => {
  it('is the last departure before the user found out', () => {
    const sessions = [ended(10_000, 130_000), ended(10_500, 131_000)];
    expect(lossMoments(sessions, [11_000, 30_000, 140_000])).toEqual([30_000]);
  });

  it('is the logout when no member left since the session was last used', () => {
    expect(lossMoments([ended(50_000, 51_000)], [11_000])).toEqual([51_000]);
  });

  it('is the end of the last process, although no member was left to list a departure', () => {
    const blackouts = createBlackouts();
    // Each digit is a host: 1 runs a member, which may be silent, and 0 refuses the connection.
    const polls = { 0: '000', 1000: '111', 20000: '001', 21000: '000', 22000: '000', 40000: '100', 45000: '111' };
    for (const [atMs, hosts] of Object.entries(polls)) {
      blackouts.note(
        hosts.split('').map((host) => ({ isRefused: host === '0' })),
        Number(atMs),
      );
    }
    expect(blackouts.all()).toEqual([21_000]);
    expect(lossMoments([ended(10_000, 50_000)], [], blackouts.all())).toEqual([21_000]);
    // The first member that returns misses the others, but they left long before.
    expect(lossMoments([ended(10_000, 50_000)], [40_000], blackouts.all())).toEqual([21_000]);
  });

  it('is not a total loss that came before the last use, or after the logout', () => {
    expect(lossMoments([ended(50_000, 60_000)], [55_000], [21_000, 70_000])).toEqual([55_000]);
  });

  it('does not exist for users who logged out themselves', () => {
    expect(lossMoments([ended(1, 9, 'own'), ended(1, 9, 'unsure')], [5])).toEqual([]);
  });
});

describe('status', () => {
  it('is sampled from 25 s of failures on, until they have ended', () => {
    expect(isLongOutage(failures(0, 24), 24_000)).toBe(false);
    expect(isLongOutage(failures(0, 25), 25_000)).toBe(true);
    expect(isLongOutage(failures(0, 14), 25_000)).toBe(false);
  });

  it('is sampled again for a message, with the time of that message', async () => {
    const messages: { atMs: number }[] = [];
    const readStatus = vi.fn(async () => await Promise.resolve({ text: 'now evicting', briefing: briefing() }));
    const stop = sampleStatuses({ calls: failures(Date.now() - 30_000, 90), messages, readStatus });
    await sleep(10);
    expect(readStatus).toHaveBeenCalledTimes(1);
    const atMs = Date.now();
    messages.push({ atMs });
    await vi.waitFor(() => expect(readStatus).toHaveBeenCalledTimes(2), { timeout: 5_000 });
    expect((await stop()).at(-1)).toMatchObject({ atMs, text: 'now evicting' });
  });
});
