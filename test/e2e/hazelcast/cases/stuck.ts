/** The third member's partition threads block forever, which is how a deadlock appears from outside. */
import { expect, it } from 'vitest';
import { findJdk } from '../../../../lab/setup/tools.ts';
import { eventually, type Member } from '../cluster.ts';
import {
  canaryOf,
  createClusterProber,
  crossingOf,
  healthOf,
  memberResponsesOf,
  partitionOf,
  viewOf,
} from '../prober.ts';
import type { Release } from '../releases.ts';
import { type ClusterFixture, SOON_MS } from '../stage.ts';

/** The first Java version without a working `Thread.suspend`, which the test uses to block a 2.x member. */
const FIRST_JAVA_WITHOUT_SUSPEND = 20;

export const stuckByClient = ({ observer, all, addresses, first, third }: ClusterFixture): void => {
  it('answers every HTTP probe on a stuck member, which only the canary identifies', async () => {
    await third().tell('stick', 'stuck');
    const suspected = await observer().see(all());
    const { canary } = memberResponsesOf(suspected, third());
    const confirm = { [third().instanceId]: partitionOf(canary) };
    const crossings = [crossingOf({ via: first(), to: third() })];
    const confirmed = await observer().see(all(), { confirm, crossings });
    const last = await observer().see(all(), { confirm, isLast: true });

    for (const seen of [suspected, confirmed, last]) {
      expect(all().map((member) => healthOf(seen, member))).toEqual(['ok', 'ok', 'ok']);
      expect(viewOf(seen, third()).toSorted()).toEqual(addresses());
      expect(all().map((member) => canaryOf(seen, member))).toEqual(['ok', 'ok', 'silent']);
      expect(partitionOf(memberResponsesOf(seen, third()).canary)).toBe(partitionOf(canary));
      expect(memberResponsesOf(seen, third()).canary).not.toHaveProperty('fastestMs');
    }
    expect(confirmed.crossings[0]?.answer).toBe('silent');
  });
};

/**
 * Blocks one partition thread, and expects a partial stall: the prober that finds the stall and a new prober that
 * confirms it both still get replies from the other threads.
 */
export const expectPartialStall = async (release: Release, member: Member): Promise<void> => {
  await member.tell('stick one', 'one thread blocked');
  const [finder, newcomer] = [createClusterProber(release), createClusterProber(release)];
  try {
    let turn = 0;
    const canaryBy = async (observer = finder, confirm = {}) => {
      turn += 1;
      return memberResponsesOf(await observer.see([member], { turn, confirm }), member).canary;
    };
    await eventually(SOON_MS, 'the stall is found', async () => (await canaryBy()).answer === 'silent');
    const found = await canaryBy();
    const confirmed = await canaryBy(newcomer, { [member.instanceId]: partitionOf(found) });
    for (const canary of [found, confirmed]) {
      expect(canary).toMatchObject({
        answer: 'silent',
        partition: partitionOf(found),
        fastestMs: expect.any(Number),
      });
    }
  } finally {
    finder.close();
    newcomer.close();
  }
};

export const stuckByRest = ({ observer, all, third }: ClusterFixture): void => {
  it('identifies the stuck member after a few rounds, and no other member', async ({ skip }) => {
    if ((findJdk()?.version ?? 0) >= FIRST_JAVA_WITHOUT_SUSPEND) skip('this Java suspends no thread');
    await third().tell('stick', 'stuck');
    let turn = 0;
    const canaryHistory: string[][] = [];
    const isIdentified = async (): Promise<boolean> => {
      turn += 1;
      const seen = await observer().see(all(), { turn });
      canaryHistory.push(all().map((member) => canaryOf(seen, member)));
      expect(all().map((member) => healthOf(seen, member))).toEqual(['ok', 'ok', 'ok']);
      return canaryHistory.at(-1)?.[2] === 'silent';
    };
    await eventually(SOON_MS, 'the stuck member is named', isIdentified).catch((error: unknown) => {
      throw new Error(`told: ${JSON.stringify(canaryHistory)}`, { cause: error });
    });

    expect(canaryHistory.filter(([one, two]) => one === 'silent' || two === 'silent')).toEqual([]);
    expect(canaryHistory.filter(([, , three]) => three === 'ok')).toEqual([]);
  });
};

export const stuckUndetectable = (): void => {
  it('cannot identify a stuck member', ({ skip }) => {
    skip('a stuck member of 3.x looks like every other one: docs/adr/0004');
  });
};
