/** Tests members that fail together, or that fail while the instance of an evicted member is still draining. */

import { describe, expect, it } from 'vitest';
import { POLICY } from '../../../support/core/observations.ts';
import { afterAction, FAULTS, failingAction, processFault } from '../../stories/faults.ts';
import { FIRST_STEPS } from '../../stories/first-steps.ts';
import { actionsOf, lastBlocksOf, play, secondOf } from '../../stories/play.ts';
import { reporting } from '../../stories/reporting.ts';
import type { Script } from '../../world/drive.ts';
import { at } from '../../world/faults.ts';

const { hang, 'host-gone': hostGone } = FAULTS;
const zombie = processFault({ kind: 'zombie', goodIn10: 0 });

/** The time from a hang to its kill when nothing holds the kill back: the tolerance, a calm tick and the final check. */
const PROMPT_S = (POLICY.silenceToleranceMs + POLICY.tickEveryMs) / 1_000 + 2;

/** With two backups, two members hold no last copy. */
const FIVE = { nodes: 5, backupCount: 2 } as const;
/** Nor do any number of members in two of the three zones. */
const BY_ZONE = { backupCount: 2, placesByZone: true } as const;

/** Only the probers can find a member unhealthy: neither its peers nor the load balancer confirm it. */
const UNCONFIRMED: Partial<Script> = {
  lacksTargetHealth: true,
  adapt: (deps) => ({
    ...deps,
    observers: deps.observers.map((prober) => ({
      ...prober,
      look: async (request, signal) => {
        const crossings = request.questions.crossings.filter(({ to }) => to.instanceId !== 'i-4');
        return await prober.look({ ...request, questions: { ...request.questions, crossings } }, signal);
      },
    })),
  }),
};

const unreported = (...kinds: readonly string[]) =>
  reporting({ command: ({ kind }) => kinds.includes(kind) && { status: 'pending' } });

describe.each(FIRST_STEPS)('a member that hangs while the victim of an earlier %s drains', (first, fleet) => {
  it.each([
    ['reports', {}],
    ['never reports', unreported('quarantine', 'kill')],
  ])('is evicted as fast when SSM %s the commands, and both evictions end with their instances', async (_, ssm) => {
    const played = await play(3, { ...fleet, drainMs: 70_000, ...ssm }, [hang(3), hang(2, 60)]);
    expect(actionsOf(played, 'kill', 'replace')).toEqual(['kill i-3', 'replace i-3', 'kill i-2', 'replace i-2']);
    expect(secondOf(played, `${first} i-2`)).toBeLessThan(60 + PROMPT_S);
    expect(played.state).toMatchObject({ evictions: [], fences: [] });
  });
});

describe('a quarantine', () => {
  it('that SSM never reports is followed by the kill, and so by a restart', async () => {
    const played = await play(0.7, { policy: { restart: true }, ...unreported('quarantine') }, [hang(3)]);
    const steps = ['quarantine i-3', 'kill i-3', 'start i-3'];
    expect(actionsOf(played, 'quarantine', 'kill', 'fence', 'start', 'replace')).toEqual(steps);
  });

  it('whose response is lost is followed by the kill', async () => {
    const played = await play(0.7, {}, [failingAction('quarantine', 'lost', 1), hang(3)]);
    expect(actionsOf(played, 'kill', 'fence', 'replace')).toEqual(['kill i-3', 'replace i-3']);
  });

  it('whose kill SSM throttles ends in a replacement', async () => {
    const played = await play(0.9, {}, [failingAction('kill', 'deferred'), hang(3)]);
    expect(actionsOf(played, 'quarantine', 'fence', 'replace')).toEqual(['quarantine i-3', 'replace i-3']);
  });
});

it.each(FIRST_STEPS)(
  'ends without a block or a termination if the victim is detached during the %s',
  async (first, fleet) => {
    const detached = reporting({
      instance: ({ instanceId }, s) => instanceId === 'i-3' && s > 13 && { lifecycle: 'Detached' },
    });
    const played = await play(0.7, { ...fleet, ...detached }, [hang(3)]);
    expect(secondOf(played, first)).toBeLessThan(13);
    expect(actionsOf(played, 'kill', 'replace', 'terminate')).toEqual(['kill i-3']);
    expect(played.reports.filter(({ plan }) => plan.kind === 'hold')).toEqual([]);
    expect(played.state?.evictions).toEqual([]);
  },
);

describe('a member that fails just after another one was killed', () => {
  it.each([
    ['hangs', hang],
    ['closes its connections, and so cannot hand over its data (I4)', zombie],
  ])('is evicted as fast as the first one when it %s', async (_, fault) => {
    const played = await play(0.6, FIVE, [fault(2), afterAction('kill', fault(4, 3))]);
    expect(secondOf(played, 'kill i-4')! - secondOf(played, 'kill i-2')!).toBeLessThan(3 + PROMPT_S);
  });

  it('is evicted after its tolerance, even if only the probers find it unhealthy', async () => {
    const played = await play(0.9, { ...FIVE, ...UNCONFIRMED }, [hang(2), afterAction('kill', hang(4, 3))]);
    expect(secondOf(played, 'kill i-4')! - secondOf(played, 'kill i-2')!).toBeLessThan(20);
  });

  it('is left alone when it is the fourth in a row: kills do not fix that (I9)', async () => {
    const played = await play(1.1, { ...BY_ZONE, nodes: 9 }, [hang(2), hang(4, 15), hang(5, 30), hang(6, 45)]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-2', 'kill i-4', 'kill i-5']);
    expect(lastBlocksOf(played)).toContain('I9 i-6');
  });
});

it('retries a replacement that AWS deferred', async () => {
  const played = await play(1, {}, [failingAction('replace', 'deferred', 3), hang(3)]);
  expect(actionsOf(played, 'replace', 'terminate')).toEqual(Array(4).fill('replace i-3'));
});

it.each(FIRST_STEPS)(
  'goes on when the inventory has left the victim out for a while after the %s',
  async (first, fleet) => {
    const played = await play(1.6, fleet, [
      hang(3),
      afterAction(first, { at: at(), what: 'leftOut', node: 2, lastsMs: 58_000 }),
    ]);
    expect(actionsOf(played, 'kill', 'replace')).toEqual(['kill i-3', 'replace i-3']);
    expect(secondOf(played, 'replace')).toBeGreaterThan(70);
  },
);

describe('members that fail at the same time', () => {
  it.each([
    ['hang', hang],
    ['lose their hosts', hostGone],
  ])('are evicted one tick after the other when they %s', async (_, fault) => {
    const played = await play(0.4, FIVE, [fault(2), fault(4)]);
    expect(secondOf(played, 'kill i-4')! - secondOf(played, 'kill i-2')!).toBeLessThan(2);
  });

  it('never cost the remaining members their quorum (I3)', async () => {
    const played = await play(0.6, { ...FIVE, failover: 'tell' }, [hang(2), hang(3), hang(4)]);
    expect(actionsOf(played, 'kill')).toEqual([]);
  });

  it('wait for each other when only the probers find the second one unhealthy', async () => {
    const played = await play(0.5, { ...FIVE, ...UNCONFIRMED }, [hang(2), hang(4)]);
    expect(actionsOf(played, 'kill', 'replace').slice(0, 3)).toEqual(['kill i-2', 'replace i-2', 'kill i-4']);
  });

  it('count as one incident against the budget, and later ones do not (I9)', async () => {
    const played = await play(0.8, { ...BY_ZONE, nodes: 11 }, [hang(2), hang(4), hang(5), hang(8, 30), hang(7, 31)]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-2', 'kill i-4', 'kill i-5', 'kill i-8', 'kill i-7']);
  });
});
