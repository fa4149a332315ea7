/**
 * Tests outages and session losses that no diagnosis explains. Quorate reports them from the duration of the outage and
 * from membership changes.
 */
import { describe, expect, it } from 'vitest';
import { describeData } from '../../../src/text/claims.ts';
import { statusOf } from '../../../src/views/status.ts';
import { statusVerdict } from '../../../src/views/status-report.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { event, FAULTS, processFault, terminating, threadFault } from '../stories/faults.ts';
import { actionsOf, play } from '../stories/play.ts';
import { expectTranscript, kindsOf, sentAt } from '../stories/transcript.ts';
import type { Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK } from '../world/fleet.ts';
import type { Stage } from '../world/stage.ts';

const { hang } = FAULTS;
const TELL = { failover: 'tell' } as const;

type Answered = Extract<Round, { sights: unknown }>;

/** Changes what the probers find, for an answer that the world's members never give. */
const probersFind =
  (change: (round: Answered, stage: Stage) => Answered): NonNullable<Script['adapt']> =>
  (deps, stage) => ({
    ...deps,
    observers: deps.observers.map((observer) => ({
      ...observer,
      look: async (...call) => change((await observer.look(...call)) as Answered, stage),
    })),
  });

describe('the outage clock', () => {
  it('adds up pauses that each stay below the tolerance, and closes only after the last', async () => {
    const waves = Array.from({ length: 11 }, (_, n) => processFault({ kind: 'pause', lastsMs: 7_000 })(3, 15 * n));
    const played = await play(5, { ...TELL, policy: { failureBudgetMs: 600_000 } }, waves);

    expect(kindsOf(played)).toEqual(['notice', 'page', 'closing']);
    expect(sentAt(played, 'notice')[0]).toBeLessThan(40);
    expect(sentAt(played, 'closing')[0]).toBeGreaterThan(157);
    await expectTranscript(played, 'repeated-pauses');
  });

  it.each([
    ['each member restarts once', [0, 1, 2], false],
    ['one member restarts again', [0, 0], true],
  ])('knows whether the failure recurs when %s', async (_, members, isRecurring) => {
    const restart = { what: 'service', how: 'restart', downMs: 0, bootMs: 8_000 } as const;
    const restarts = members.map((member, n) => ({ ...restart, at: at(5 + 40 * n), nodes: [member] }));
    const { reports } = await play(3, { ...TELL, healthCheck: DEFAULT_CHECK }, restarts);

    expect(reports.some(({ sentence }) => sentence.includes('has been down'))).toBe(true);
    expect(reports.some(({ sentence }) => sentence.includes('on and off'))).toBe(isRecurring);
  });

  it('lets status pass between the members of a rolling restart, but closes only after the last', async () => {
    const restart = { what: 'service', how: 'restart', downMs: 0, bootMs: 15_000 } as const;
    const restarts = [0, 1, 2, 3].map((n) => ({ ...restart, at: at(5 + 58 * n), nodes: [n] }));
    const verdicts: string[] = [];
    const readStatus = event(175, ({ store, truth }) => {
      verdicts.push(statusVerdict(statusOf('api', store.row('api'), truth.nowMs)));
    });
    const played = await play(8, { ...TELL, nodes: 4, healthCheck: DEFAULT_CHECK }, [...restarts, readStatus]);

    expect(kindsOf(played)).toEqual(['notice', 'closing']);
    expect(sentAt(played, 'notice')[0]).toBeLessThan(175);
    expect(verdicts).toEqual(['fine']);
    expect(sentAt(played, 'closing')[0]).toBeGreaterThan(194);
  });

  it('ignores a scale-out after a short failure of all links, without target health', async () => {
    const played = await play(5, { ...TELL, lacksTargetHealth: true, bootMs: 105_000 }, [
      { at: at(20), what: 'allLinks', lastsMs: 6_000 },
      { at: at(60), what: 'scaleOut', size: 6 },
    ]);

    expect(kindsOf(played)).not.toContain('page');
  });

  it('does not count the time in which only the probers were cut off, when a read is late afterwards', async () => {
    const timeout = { answer: 'silent', cause: 'connectTimeout', tookMs: 500 } as const;
    const canary = { answer: 'silent', partition: 7, forMs: 500 } as const;
    const adapt = probersFind((round, { truth: { nowMs } }) => {
      if (nowMs < at(5) || nowMs > at(46.2) || !('i-2' in round.sights)) return round;
      const unreached = nowMs < at(45) && { tcp: timeout, health: timeout, view: timeout, application: timeout };
      return { ...round, sights: { ...round.sights, 'i-2': { ...round.sights['i-2'], canary, ...unreached } } };
    });
    const played = await play(2, { ...TELL, adapt }, [event(50, () => {})]);

    expect(played.reports.some(({ sentence }) => sentence.includes('is Unreachable'))).toBe(true);
    expect(played.reports.some(({ sentence }) => sentence.includes('partition 7 is stalled'))).toBe(true);
    expect(kindsOf(played)).toEqual([]);
  });

  it('keeps running after an eviction when split-brain protection makes the remaining members refuse reads', async () => {
    const unserved = { share: 1, cause: 'refused', names: ['sessions'] } as const;
    const adapt = probersFind((round, { truth }) =>
      truth.isListed(truth.find('i-3')!) ? round : { ...round, unserved },
    );
    const refusals: Trouble = { at: at(14), what: 'application', seenBy: 'users', lastsMs: Infinity };
    const played = await play(1.5, { ...TELL, bootMs: 105_000, adapt }, [hang(3), refusals]);

    expect(kindsOf(played)).toEqual(['notice', 'page']);
    expect(sentAt(played, 'page')[0]).toBeLessThan(40);
    await expectTranscript(played, 'reads-refused-after-an-eviction');
  });

  it('runs for a hung member of a cluster that was never readable', async () => {
    const notFound = { answer: 'wrong', cause: 'status', detail: '404', tookMs: 1 } as const;
    const unread = (sight: Answered['sights'][string]) =>
      sight.health.answer === 'ok' ? { ...sight, health: notFound, view: notFound } : sight;
    const adapt = probersFind((round) => ({
      ...round,
      sights: Object.fromEntries(Object.entries(round.sights).map(([id, sight]) => [id, unread(sight)])),
    }));
    const played = await play(2, { ...TELL, adapt }, [hang(3)]);

    expect(played.reports.flatMap(({ cluster: { core } }) => core)).toEqual([]);
    expect(kindsOf(played)).toEqual(['notice', 'page']);
    expect(sentAt(played, 'notice')[0]).toBeLessThan(20);
    await expectTranscript(played, 'hang-in-an-unreadable-cluster');
  });

  it('pages once for members that stall one after the other, and never claims that users are served', async () => {
    const played = await play(3, TELL, [threadFault({ on: 'all', staggerMs: 2_000 })(1)]);

    expect(sentAt(played, 'page')).toHaveLength(1);
    await expectTranscript(played, 'members-stall-in-turn');
  });

  it('pages again for a new outage in the same incident', async () => {
    const errors = (atS: number): Trouble => ({
      at: at(atS),
      what: 'application',
      seenBy: 'everyone',
      lastsMs: 40_000,
    });
    const noCapacity: Trouble = { at: at(), what: 'noCapacity', lastsMs: Infinity };
    const played = await play(3, TELL, [errors(0), noCapacity, { at: at(35), what: 'console', node: 2 }, errors(130)]);

    expect(kindsOf(played)).not.toContain('closing');
    expect(sentAt(played, 'page')).toHaveLength(2);
  });
});

it('a terminated member that stays listed for seconds is fenced without a message about that, if its departure was announced', async () => {
  const unserved = { share: 0.33, cause: 'outsideOwner', names: ['10.0.0.3'] } as const;
  const adapt = probersFind((round, { truth }) =>
    truth.nowMs > at(300) && truth.isListed(truth.find('i-3')!) ? { ...round, unserved } : round,
  );
  const played = await play(6, { ...TELL, adapt }, [terminating('Terminating')(3), FAULTS['host-gone'](3, 299.9)]);

  expect(played.reports.some(({ inFlight }) => inFlight?.condition === 'Ghost')).toBe(true);
  expect(actionsOf(played, 'fence')).toContain('fence i-3');
  expect(played.reports.map(({ sentence }) => sentence).join()).not.toContain('outside the group');
  expect(played.reports.flatMap(({ message }) => message?.topic ?? [])).not.toContain('eviction');
});

it('data without an owner is no total loss while other data is served', async () => {
  const unserved = { share: 0.9, cause: 'noOwner', names: [] } as const;
  const adapt = probersFind((round, { truth }) => (truth.nowMs > at() ? { ...round, unserved } : round));
  const refusals: Trouble = { at: at(), what: 'application', seenBy: 'users', lastsMs: Infinity };
  const played = await play(1.5, { ...TELL, adapt }, [refusals]);

  expect(kindsOf(played)).toContain('page');
  await expectTranscript(played, 'some-data-has-no-owner');
});

describe('members that leave', () => {
  const leaves = (member: number, atS: number) =>
    event(atS, ({ truth }) => truth.groups.blue.scaleIn(truth.nodes[member - 1]!, truth.nowMs));
  const scaleIn = async (fleet: Partial<Script>, apartS: number) =>
    await play(2, { ...TELL, nodes: 5, calmMs: 60_000, ...fleet }, [leaves(5, 0), leaves(4, apartS)]);

  it.each([
    ['together', {}, 0],
    ['before-backups-are-in-sync', { resyncMs: 60_000 }, 30],
  ])('page with the estimated share: %s', async (name, fleet, apartS) => {
    const played = await scaleIn(fleet, apartS);

    expect(kindsOf(played)[0]).toBe('page');
    await expectTranscript(played, `two-of-five-leave-${name}`);
  });

  it('one after the other with backups in sync lose nothing', async () => {
    const { messages, reports } = await scaleIn({}, 30);

    expect(messages).toEqual([]);
    expect(reports.at(-1)?.nodes).toHaveLength(3);
    expect(reports.map(({ sentence }) => sentence).join()).not.toContain('not checked');
  });

  it('one after the other with unreadable backups are recorded as not checked, without a message', async () => {
    const { messages, reports } = await scaleIn({ reportsBackups: false }, 30);

    expect(messages).toEqual([]);
    expect(reports.at(-1)?.sentence).toContain('data not checked: 2 members have left');
  });
});

it('"no loss" is not reported unless it is known', () => {
  expect(describeData({})).toContain('not recorded');
  expect(describeData({ data: 'unchecked' })).toContain('not checked');
});
