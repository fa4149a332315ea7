/**
 * Two of three members are unhealthy, and one of them responds intermittently, like a JVM in constant full collections
 * (ADR 0011).
 */
import { describe, expect, it } from 'vitest';
import { event, FAULTS, processFault } from '../stories/faults.ts';
import { actionsOf, endingOf, phasesOf, play, rollbackReasonsOf, secondOf } from '../stories/play.ts';
import { sentAt } from '../stories/transcript.ts';
import type { Script } from '../world/drive.ts';
import { at } from '../world/faults.ts';
import { turn } from '../world/node.ts';
import { ALL_HANG, BLUE_KEPT, DROPS_HUNG, NO_QUARANTINES, ON_BLUE } from './common.ts';

const { flap, hang } = FAULTS;

describe('a quorum that depends on an intermittent member', () => {
  it('is lost nevertheless, and the failover begins in a round that shows the loss', async () => {
    const played = await play(3, { ...DROPS_HUNG, policy: { ...NO_QUARANTINES, lastCopyWaitMs: 0 } }, [
      flap(2),
      hang(3),
    ]);
    // A member must fail for 10 s, and confirming the loss of quorum takes another 10 s. Only about six rounds in ten
    // count, because the member responds in the others. The limit allows a few more rounds.
    expect(secondOf(played, 'scale green')).toBeLessThan(50);
    expect(played.reports.find(({ failover }) => failover !== null)?.cluster.condition).toBe('QuorumLost');
    expect(endingOf(played)).toEqual(BLUE_KEPT);
  });

  it('pages at once, and quarantines each member when it has failed for the whole wait for a last copy', async () => {
    const played = await play(8, {}, [flap(2), hang(3)]);
    expect(sentAt(played, 'page')[0]).toBeLessThan(35);
    for (const id of ['i-2', 'i-3']) expect(secondOf(played, `quarantine ${id}`)).toBeGreaterThan(60);
    expect([actionsOf(played, 'kill', 'replace'), endingOf(played)]).toEqual([[], ON_BLUE]);
  });

  it('returns when the member responds for long enough, and then the silent member is evicted', async () => {
    const steadies = event(24, ({ truth }) => turn(truth.find('i-2')!, 'up', truth.nowMs));
    const played = await play(4, {}, [flap(2), hang(3), steadies]);
    expect(played.reports.map(({ cluster }) => cluster.condition)).toContain('QuorumLost');
    expect(phasesOf(played)).toEqual([]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-3']);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it('is not lost when the member pauses less than half of the time, and the silent member is evicted', async () => {
    const played = await play(3, {}, [processFault({ kind: 'waves', pauseMs: 1_700, everyMs: 7_700 })(2), hang(3)]);
    expect(phasesOf(played)).toEqual([]);
    expect(actionsOf(played, 'kill', 'replace')).toEqual(['kill i-3', 'replace i-3']);
    expect(secondOf(played, 'replace')).toBeLessThan(90);
  });
});

describe('an old group that recovers at the last moment', () => {
  /** All three members hang; `count` of them resume right after the last probe round before the switch is decided. */
  const resumedLate = async (count: number, fleet: Partial<Script>) => {
    const { reports } = await play(2, fleet, ALL_HANG);
    const resumesAtMs = reports.findLast(({ failover }) => failover?.phase === 'form')!.atMs + 100;
    const pause = processFault({ kind: 'pause', lastsMs: resumesAtMs - at() });
    return await play(
      7,
      fleet,
      [1, 2, 3].map((member) => (member <= count ? pause : hang)(member)),
    );
  };

  it.each(['mitigation', 'data'] as const)('keeps its traffic with prefer: %s', async (prefer) => {
    const played = await resumedLate(3, { policy: { prefer } });
    expect(rollbackReasonsOf(played)).toEqual(['the old cluster has recovered']);
    expect(actionsOf(played, 'switch')).toEqual([]);
    expect(endingOf(played)).toEqual(ON_BLUE);
  });

  it('has its sessions read before the switch if it has no quorum', async () => {
    expect(actionsOf(await resumedLate(1, {}), 'carry', 'switch')).toEqual(['carry green', 'switch green']);
  });
});
