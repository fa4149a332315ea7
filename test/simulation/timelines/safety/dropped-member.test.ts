/** Stories of a silent member that its peers have dropped, and of a fleet that is down to two members. */
import { describe, expect, it } from 'vitest';
import { FAULTS, processFault, serviceFault } from '../../stories/faults.ts';
import { actionsOf, lastBlocksOf, play, secondOf } from '../../stories/play.ts';
import { MERGE_MS } from '../../world/nodes.ts';
import { reasonsOf, runningAs } from './support.ts';

const { hang } = FAULTS;
const pause = (lastsMs: number) => processFault({ kind: 'pause', lastsMs });
const stop = serviceFault('stop', 600_000);
const DROPS_EARLY = { failover: 'tell', heartbeatMs: 9_000 } as const;

describe('a dropped member whose service is stopping', () => {
  const STOPPING = { ...DROPS_EARLY, adapt: runningAs('running age=9999 stopping') };

  it('is only deregistered, and that is reported', async () => {
    const played = await play(0.5, STOPPING, [hang(3)]);
    expect(actionsOf(played)).toEqual(['deregister i-3']);
    expect(lastBlocksOf(played)).toEqual(['I13 i-3']);
    expect(reasonsOf(played)).toContain('is stopping');
  });

  it('is evicted after its grace', async () => {
    const played = await play(1, { ...STOPPING, policy: { startupGraceMs: 40_000 } }, [hang(3)]);
    expect(secondOf(played, 'kill i-3')).toBeGreaterThan(40);
  });

  it.each([
    ['', []],
    [', also if the others miss a probe', [pause(2_000)(1, 24), pause(2_000)(2, 24)]],
  ])('gets no requests when it wakes, until it has rejoined%s', async (_, others) => {
    // Without confirmed backups, the member is spared while it runs alone.
    const played = await play(1, { ...STOPPING, reportsBackups: false }, [pause(20_000)(3), ...others]);
    expect(actionsOf(played)).toEqual(['deregister i-3', 'register i-3']);
    expect(secondOf(played, 'register')).toBeGreaterThan(20 + MERGE_MS / 1_000);
  });
});

describe('when one of three was stopped', () => {
  it('a dropped member is killed without its grace, if backups are in sync without the third', async () => {
    const played = await play(1.2, DROPS_EARLY, [stop(2), hang(3, 40)]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-3']);
  });

  it('the rule for fleets of two applies if backups are in sync without it', async () => {
    const played = await play(1.2, { failover: 'never' }, [stop(2), hang(3, 40)]);
    expect(actionsOf(played, 'kill', 'replace')).toEqual(['kill i-3', 'replace i-3']);
  });

  it('that rule does not apply while they are not', async () => {
    const played = await play(1.2, { failover: 'never', resyncMs: 600_000 }, [stop(2), hang(3, 40)]);
    expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
    expect(lastBlocksOf(played)).toContain('I3 i-3');
  });
});
