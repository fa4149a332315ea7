/**
 * Operations in progress when a failover begins are cleaned up: no member stays deregistered or in Standby for ever.
 */
import { describe, expect, it } from 'vitest';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import { afterAction, command, FAULTS, inPhase, processFault } from '../stories/faults.ts';
import { actionsOf, endingOf, play } from '../stories/play.ts';
import { at } from '../world/faults.ts';

const { hang } = FAULTS;

describe('an eviction that a failover takes over', () => {
  const FAILOVER = afterAction('quarantine', command('failover')(0));

  it('is evaluated again after a rollback: a recovered member is registered again', async () => {
    const pause = processFault({ kind: 'pause', lastsMs: 18_000 });
    const played = await play(4, {}, [
      { at: at(), what: 'agentDown', nodes: [2], lastsMs: Infinity },
      pause(3),
      FAILOVER,
      inPhase('form', command('abort')(0)),
    ]);
    const taken = played.reports.find(({ failover, inFlightBefore }) => failover && inFlightBefore);
    expect(taken?.inFlightBefore?.rungs[0]).toMatchObject({ rung: 'deregister', outcome: 'done' });
    expect(taken?.sentence).toMatch(/failover: launching 3 instances in the standby group/);
    expect(actionsOf(played, 'deregister', 'register').at(-1)).toBe('register i-3');
    expect(endingOf(played)).toEqual({ active: 'blue', serving: 3, left: [] });
    expect(inFlightOf(played.state!)).toBeNull();
  });

  it('ends when traffic is on the other group', async () => {
    const played = await play(4, {}, [hang(3), FAILOVER]);
    expect(played.reports.some(({ failover, inFlightBefore }) => failover && inFlightBefore)).toBe(true);
    expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
    expect(inFlightOf(played.state!)).toBeNull();
  });
});

it('removes a member in Standby from the old group', async () => {
  const played = await play(6, { bootMs: 40_000 }, [
    command('replace')(0, 3),
    afterAction('enterStandby', hang(1), hang(2), command('failover')(30)),
  ]);
  expect(actionsOf(played, 'dismiss')).toContain('dismiss i-3');
  expect(played.truth.find('i-3')?.terminatedAtMs).toBeLessThan(played.truth.nowMs);
  expect(endingOf(played)).toEqual({ active: 'green', serving: 3, left: [] });
});
