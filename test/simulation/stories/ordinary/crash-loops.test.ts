/** Exits are counted per host, whoever restarts the process. */

import { describe, expect, it } from 'vitest';
import { T0 } from '../../../support/core/observations.ts';
import { at, type Trouble } from '../../world/faults.ts';
import { FASTEST_CHECK, type Fleet } from '../../world/fleet.ts';
import { event, FAULTS, processFault, serviceFault } from '../faults.ts';
import { actionsOf, play, secondOf } from '../play.ts';
import { kindsOf, sentAt } from '../transcript.ts';
import { playOrdinary, subjectsOf } from './play.ts';

const loop = (upMs: number) => processFault({ kind: 'crashLoop', upMs });
const FLEET = { bootMs: 30_000, drainMs: 30_000, restartsAlways: true } as const;
const restart = serviceFault('restart', 0);

describe('a member that keeps crashing', () => {
  it.each([5_000, 40_000, 120_000, -5_000])(
    '%i ms after each join is replaced, spare first, without a page',
    async (upMs) => {
      const played = await playOrdinary(FLEET, [loop(upMs)(2), event(120, () => {})]);
      expect(actionsOf(played, 'enterStandby', 'replace')).toEqual(['enterStandby i-2', 'replace i-2']);
      expect(T0 + 1_000 * secondOf(played, 'replace')!).toBeGreaterThan(played.truth.nodes[3]!.bootedAtMs);
      expect(played.messages.map(({ text }) => text).join()).toContain('it has crashed at least 3 times in 10 min');
      expect([sentAt(played, 'page'), kindsOf(played).at(-1)]).toEqual([[], 'closing']);
    },
  );

  it('fails no more requests than if Auto Scaling had replaced it at once', async () => {
    const played = await playOrdinary({ hasElbChecks: true, healthCheck: FASTEST_CHECK }, [loop(40_000)(2)]);
    expect(actionsOf(played, 'register')).toEqual(['register i-2']);
  });

  it.each<readonly [string, Partial<Fleet>, readonly Trouble[], string]>([
    ['a peer has crashed', {}, [FAULTS.crash(3)], 'another member has failed too'],
    [
      'a deployment may run',
      {},
      [{ at: at(), what: 'unread', read: 'refreshes', as: 'throttled', lastsMs: 300_000 }],
      'a deployment may be running',
    ],
  ])('pages if %s', async (_, fleet, others, why) => {
    const played = await play(5, { ...FLEET, failover: 'tell', ...fleet }, [
      ...others,
      loop(30_000)(2, 60),
      event(290, () => {}),
    ]);
    expect(actionsOf(played, 'enterStandby', 'kill', 'replace')).toEqual([]);
    expect(subjectsOf(played, 'page')).toEqual(['api needs you: crash loop on i-2']);
    expect(played.messages.at(-1)?.text).toContain(why);
  });

  it('causes a notice if its host cannot confirm the crashes, and a page if they go on', async () => {
    const played = await play(14, { ...FLEET, countsRestarts: false }, [loop(30_000)(2), event(800, () => {})]);
    expect(actionsOf(played, 'enterStandby', 'kill', 'replace')).toEqual([]);
    expect(subjectsOf(played, 'notice')).toContain('api: crash loop on i-2');
    expect(sentAt(played, 'page')).toEqual([expect.toSatisfy((s: number) => s > 600)]);
  });

  it('is not replaced once an operator has stopped it', async () => {
    const played = await play(8, FLEET, [
      { at: at(), what: 'unread', read: 'refreshes', as: 'throttled', lastsMs: 300_000 },
      loop(30_000)(2, 20),
      serviceFault('stop', 3_600_000)(2, 250),
    ]);
    expect(subjectsOf(played, 'page')[0]).toBe('api needs you: crash loop on i-2');
    expect(actionsOf(played, 'enterStandby', 'kill', 'replace')).toEqual([]);
  });

  it('is neither replaced nor paged while its instance is kept', async () => {
    const played = await play(5, FLEET, [
      { at: at(), what: 'kept', nodes: [1], lastsMs: 600_000 },
      loop(30_000)(2, 20),
    ]);
    expect([actionsOf(played, 'enterStandby', 'kill', 'replace'), sentAt(played, 'page')]).toEqual([[], []]);
  });

  it('pages if its successor loops too', async () => {
    const played = await playOrdinary(FLEET, [loop(40_000)(2), loop(40_000)(4, 900)]);
    expect(actionsOf(played, 'enterStandby')).toEqual(['enterStandby i-2']);
    expect(played.messages.find(({ kind }) => kind === 'page')?.text).toContain('has not helped');
  });
});

it('restarts that somebody requested do not count', async () => {
  const played = await playOrdinary(
    FLEET,
    [0, 60, 120, 180].map((atS) => restart(2, atS)),
  );
  expect(actionsOf(played, 'enterStandby', 'kill', 'replace')).toEqual([]);
  expect([sentAt(played, 'page'), played.state?.exits]).toEqual([[], undefined]);
});

it('requested restarts page nobody in shadow mode, where no host confirms them', async () => {
  const restarts = [0, 90, 180].map((atS) => restart(2, atS));
  const played = await play(15, { ...FLEET, policy: { mode: 'shadow' } }, [...restarts, event(300, () => {})]);
  expect(kindsOf(played)).toEqual(['notice', 'closing']);
});
