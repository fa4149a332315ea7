/** Quorate only watches in these stories. The kills are scripted, so that the judge also meets wrong ones. */
import { describe, expect, it } from 'vitest';
import { targetOf } from '../../../src/core/model/observed/identity.ts';
import { event, FAULTS, processFault } from '../stories/faults.ts';
import { drive } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { HEARTBEAT_MS } from '../world/fleet.ts';
import { compareWithTwin } from '../world/twin.ts';
import { isSecondFailure } from './second-failure.ts';
import { ordinaryStory, type Settings } from './stories.ts';

const FLEET: Settings = {
  nodes: 6,
  placesByZone: false,
  resyncMs: 45_000,
  heartbeatMs: HEARTBEAT_MS,
  policy: { mode: 'shadow' },
};
const { crash } = FAULTS;
const pause = processFault({ kind: 'pause', lastsMs: 90_000 });

const kill = (member: number, atS: number): Trouble =>
  event(atS, ({ truth, acts }) => {
    const { nowMs } = truth;
    const target = targetOf(truth.nodes[member - 1]!);
    const act = { kind: 'kill', target, fence: member, startedBeforeMs: nowMs, notAfterMs: nowMs + 5_000 } as const;
    truth.perform(act);
    acts.push({ atMs: nowMs, act });
  });

const isExcused = async (fleet: Settings, troubles: readonly Trouble[]): Promise<boolean> => {
  const { script } = ordinaryStory('second-failure', { ...FLEET, ...fleet }, troubles);
  const played = await drive(script);
  const comparison = compareWithTwin(script, played);
  expect(comparison.losesMore).toBe(true);
  return isSecondFailure({ script, played, comparison, findings: [] });
};

type Case = readonly [string, Settings, readonly Trouble[]];

describe('second-failure', () => {
  it.each<Case>([
    ['a failure after the kill', {}, [pause(2), kill(2, 12), crash(3, 20)]],
    ['a failure too late for a probe', {}, [pause(2), crash(3, 11.8), kill(2, 12)]],
    ['failures that outlast the wait', {}, [pause(2), pause(3), kill(2, 61), kill(3, 61)]],
    ['a later failure of the third copy', { backupCount: 2 }, [crash(2), pause(3), kill(3, 12), crash(4, 20)]],
    ['a later failure in another zone', { placesByZone: true }, [crash(2), pause(5), kill(5, 12), crash(3, 20)]],
  ])('excuses %s', async (_, fleet, troubles) => {
    expect(await isExcused(fleet, troubles)).toBe(true);
  });

  it.each<Case>([
    ['kills of both copies within the wait', {}, [pause(2), pause(3), kill(2, 55), kill(3, 55)]],
    ['a kill after a visible crash', {}, [crash(2), pause(3, 4), kill(3, 16)]],
    ['such a kill because a third member fails later', {}, [crash(2), pause(3, 4), kill(3, 16), crash(4, 25)]],
    ['a kill of a member that fails after the first eviction', {}, [pause(2), kill(2, 61), pause(3, 70), kill(3, 82)]],
    ['a kill while the other copy is being terminated', {}, [FAULTS['in-hook'](2), pause(3, 270), kill(3, 285)]],
  ])('does not excuse %s', async (_, fleet, troubles) => {
    expect(await isExcused(fleet, troubles)).toBe(false);
  });
});
