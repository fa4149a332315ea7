/** All heaps fill. Replacements go on only while they help, and the incident lasts until the heaps are lower. */
import { expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { story } from '../stories/story.ts';
import { drive, failuresOf, type Script } from '../world/drive.ts';
import { PRODUCTION } from '../world/fleet.ts';

const MAX_BYTES = 2 ** 32;

interface Moment {
  readonly minute: number;
  /** The minute in which the member's process began; 0 for the first three. */
  readonly born: number;
  /** The member's data, relative to its share among three members. */
  readonly share: number;
}

/** @param heapAt the used part of a member's heap after a collection; `null`: it is not reported */
const play = async (minutes: number, heapAt: (moment: Moment) => number | null) => {
  const adapt: Script['adapt'] = (deps, { truth }) => {
    const round = truth.probes.round.bind(truth.probes);
    truth.probes.round = (...asked) => {
      const found = round(...asked);
      if (!('sights' in found)) return found;
      const sights = Object.entries(found.sights).map(([id, seen]) => {
        const heap = heapAt({
          minute: (truth.nowMs - T0) / 60_000,
          born: Math.max(0, (truth.find(id)?.spawnedAtMs ?? 0) - T0) / 60_000,
          share: 3 / Math.max(3, truth.groups.blue.data.members.length),
        });
        if (heap === null || seen.view?.answer !== 'ok') return [id, seen] as const;
        const value = {
          metaspace: null,
          heapAfterGc: { maxBytes: MAX_BYTES, usedBytes: Math.round(MAX_BYTES * heap) },
        };
        return [id, { ...seen, memory: { answer: 'ok', tookMs: 2, value } }] as const;
      });
      return { ...found, sights: Object.fromEntries(sights) };
    };
    return deps;
  };
  const fleet = { ...PRODUCTION, drainMs: 20_000, adapt, quietFromMs: Infinity };
  const played = await drive(story('all heaps fill', minutes, fleet, []).script);
  expect([failuresOf(played), played.users.lostShare]).toEqual([[], 0]);
  return {
    replacements: played.acts.filter(({ act }) => act.kind === 'enterStandby').length,
    pages: played.messages.filter(({ kind }) => kind === 'page').map(({ text }) => text),
    closedAt: played.messages
      .filter(({ subject }) => /recovered/.test(subject))
      .map(({ atMs }) => (atMs - T0) / 60_000),
    status: played.statuses.at(-1)?.text,
  };
};

const growing = ({ minute, share }: Moment): number => Math.min(0.97, 0.73 + 0.02 * minute) * share;

it.each<[string, number, typeof growing]>([
  ['in minutes', 20, growing],
  ['in an hour', 70, ({ minute, share }) => (0.72 + (0.19 * minute) / 70) * share],
])('data that fills the heaps %s costs one replacement, and a page says so', async (_, minutes, heapAt) => {
  const { replacements, pages, closedAt, status } = await play(minutes, heapAt);
  expect([replacements, pages.length, closedAt]).toEqual([1, 2, []]);
  expect(pages[1]).toMatch(/i-1 was replaced at 8\d % of its heap, and its successor is at [89]\d %/);
  expect(status).toMatch(/Degraded.*a replacement has not helped/s);
});

it('the incident ends when the data is removed', async () => {
  const { replacements, closedAt } = await play(23, (now) => (now.minute < 20 ? growing(now) : 0.5));
  expect([replacements, closedAt.map((minute) => minute > 20)]).toEqual([1, [true]]);
});

it('the incident stays open if the last readings were taken beside the spare', async () => {
  let hasSeenSpare = false;
  const { replacements, closedAt } = await play(30, (now) => {
    hasSeenSpare ||= now.share < 1;
    return hasSeenSpare && now.share === 1 ? null : growing(now);
  });
  expect([replacements, closedAt]).toEqual([1, []]);
});

it.each<[string, (moment: Moment) => number | null]>([
  ['are empty', ({ minute, born }) => 0.2 + 0.005 * (minute - born)],
  ['are never collected', () => null],
])('members that all leak are replaced one by one if their successors %s', async (_, successor) => {
  const { replacements, pages, closedAt } = await play(60, (now) =>
    now.born > 0 ? successor(now) : 0.2 * now.share + 0.53 + 0.005 * now.minute,
  );
  expect([replacements, pages.length, closedAt.length]).toEqual([3, 1, 1]);
});
