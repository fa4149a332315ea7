/**
 * When and how often operators are notified, across successive invocations that share only the fleet's row in the state
 * table.
 */
import { describe, expect, it } from 'vitest';
import { blocksOf } from '../../../src/core/model/actions.ts';
import { afterAction, command, FAULTS, paused, processFault, putInStandby } from '../stories/faults.ts';
import { actionsOf, play } from '../stories/play.ts';
import { expectTranscript, kindsOf, sentAt } from '../stories/transcript.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK } from '../world/fleet.ts';

const { crash, hang } = FAULTS;
/** The heartbeat timeout outlasts every story, so that a fault stays as it is until it ends. */
const TELL = { failover: 'tell', heartbeatMs: 3_600_000 } as const;
/** Slower ticks keep the stories of half an hour cheap. */
const SLOW_TICKS = { tickEveryMs: 5_000, suspectTickEveryMs: 5_000 } as const;
const FOR_GOOD = { at: at(), lastsMs: Infinity } as const;

const hangsFor = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 });
const errorsFor = (seconds: number) =>
  ({ at: at(), what: 'application', seenBy: 'everyone', lastsMs: seconds * 1_000 }) satisfies Trouble;

describe('operators are notified', () => {
  it('of an eviction twice: when it begins, and when the replacement has joined', async () => {
    const played = await play(3, TELL, [hang(3)]);

    expect(kindsOf(played)).toEqual(['notice', 'closing']);
    expect(sentAt(played, 'notice')[0]).toBeLessThan(15);
    await expectTranscript(played, 'eviction');
  });

  it('of an eviction that an operator requested, also of a healthy member', async () => {
    const played = await play(3, TELL, [command('evict')(0, 3)]);

    expect(kindsOf(played)).toEqual(['notice', 'closing']);
    await expectTranscript(played, 'eviction-on-command');
  });

  it('of a quorum loss that needs an operator with one page, and a reminder every 15 minutes', async () => {
    // A quarantine would bring the quorum back, so the wait for it outlasts the story.
    const policy = { ...SLOW_TICKS, lastCopyWaitMs: 3_600_000 };
    const played = await play(34, { ...TELL, policy }, [hangsFor(1_920)(2), hangsFor(1_920)(3)]);
    const [pagedS = Infinity] = sentAt(played, 'page');

    expect(kindsOf(played)).toEqual(['notice', 'page', 'reminder', 'reminder', 'closing']);
    expect(pagedS).toBeLessThan(60);
    expect(sentAt(played, 'reminder').map((s) => Math.round((s - pagedS) / 60))).toEqual([15, 30]);
    await expectTranscript(played, 'quorum-lost-for-half-an-hour');
  });

  it('of a safety rule that blocks an eviction once, although each invocation finds it', async () => {
    const played = await play(5, TELL, [{ ...FOR_GOOD, what: 'groupUntagged' }, hang(3)]);
    const blocked = played.reports.filter(({ plan }) => blocksOf(plan).length > 0);

    expect(kindsOf(played)).toEqual(['notice', 'page']);
    // The blocks are stored between invocations, so only the first blocked tick sees them as new.
    expect(blocked.filter(({ heldBefore = [] }) => heldBefore.length === 0)).toHaveLength(1);
  });

  it('of a recovery only after requests stop failing on all members', async () => {
    const played = await play(4, TELL, [hang(3), afterAction('replace', errorsFor(120))]);

    expect(kindsOf(played)).toEqual(['notice', 'page', 'closing']);
    expect(sentAt(played, 'closing')[0]).toBeGreaterThan(120);
    await expectTranscript(played, 'errors-after-an-eviction');
  });

  it('when Auto Scaling health checks resume although nothing was evicted', async () => {
    const played = await play(7, { ...TELL, hasElbChecks: true }, [crash(1), crash(2), crash(3)]);

    expect(actionsOf(played, 'kill', 'unsuspend')).toEqual(['unsuspend blue']);
    await expectTranscript(played, 'health-checks-resume');
  });

  it('with one page when all members hang, whose last copies Auto Scaling must not replace', async () => {
    const played = await play(7, { ...TELL, hasElbChecks: true }, [hang(1), hang(2), hang(3)]);

    expect(kindsOf(played)).toEqual(['notice', 'page']);
    expect(actionsOf(played, 'kill', 'replace', 'terminate', 'unsuspend')).toEqual([]);
    expect(played.users.lostShare).toBe(0);
  });

  it('of the recovery from a network cut only when the members reach each other again', async () => {
    const played = await play(5, { ...TELL, policy: { failureBudgetMs: 600_000 } }, [
      { at: at(), what: 'link', nodes: [1, 2], lastsMs: 200_000 },
    ]);

    expect(kindsOf(played)).toEqual(['notice', 'page', 'closing']);
    expect(sentAt(played, 'closing')[0]).toBeGreaterThan(200);
    await expectTranscript(played, 'link-cut');
  });

  it('of a hung member that someone else put in Standby, and that its peers still wait for', async () => {
    const played = await play(3, TELL, [putInStandby(3), hangsFor(100)(3)]);

    expect(kindsOf(played)).toEqual(['notice', 'page', 'closing']);
    await expectTranscript(played, 'hung-in-standby');
  });

  it('of a member that never comes back, after ten minutes', async () => {
    const played = await play(30, { ...TELL, policy: SLOW_TICKS }, [{ ...FOR_GOOD, what: 'noCapacity' }, hang(3)]);

    expect(kindsOf(played)).toEqual(['notice', 'page', 'reminder']);
    expect(Math.floor(sentAt(played, 'page')[0]! / 60)).toBe(10);
    await expectTranscript(played, 'member-missing');
  });

  it('when requests fail although all members are healthy, also by a dedicated event', async () => {
    const played = await play(3, TELL, [errorsFor(100)]);

    expect(kindsOf(played)).toEqual(['notice', 'page', 'closing']);
    expect(sentAt(played, 'page')[0]).toBeLessThan(60);
    expect(played.reports.filter(({ usersFail }) => usersFail?.isNew)).toHaveLength(1);
    await expectTranscript(played, 'errors-on-all-members');
  });

  it('twice when the application fails on several members, and traffic is routed to the others', async () => {
    // Without counted copies, no remedy is tried.
    const played = await play(32, { ...TELL, policy: SLOW_TICKS, hidesEntryCounts: true }, [
      { ...errorsFor(1_800), nodes: [1, 2] },
    ]);

    expect(kindsOf(played)).toEqual(['notice', 'page', 'closing']);
    expect(sentAt(played, 'page')[0]).toBeLessThan(11 * 60);
    await expectTranscript(played, 'errors-on-two-members');
  });

  it('when a security group blocks the load balancer, which then finds no member healthy', async () => {
    const played = await play(6, TELL, [{ ...FOR_GOOD, what: 'targetsBlocked' }]);

    expect(kindsOf(played)).toEqual(['notice', 'page']);
    await expectTranscript(played, 'no-healthy-target');
  });

  it('when the load balancer is blocked soon after a health page was slow', async () => {
    const busy: Trouble = { at: at(), what: 'busy', nodes: [0], pageMs: 1_700, capacity: 1, lastsMs: 30_000 };
    const played = await play(2.5, TELL, [busy, { ...FOR_GOOD, at: at(15), what: 'targetsBlocked' }]);

    expect(kindsOf(played)).toEqual(['notice', 'page']);
  });

  it('of no blocked load balancer when checks have timed out for a minute in low-cost mode', async () => {
    const fleet = { ...TELL, ticksRarely: true, healthCheck: { ...DEFAULT_CHECK, intervalMs: 15_000 } };
    const { messages } = await play(5, fleet, [{ ...errorsFor(60), at: at(20) }]);

    expect(messages.filter(({ subject }) => subject.includes('reaches no target'))).toEqual([]);
  });

  it('when the application fails on most members, and no target health shows whether they get requests', async () => {
    const fleet = { ...TELL, policy: {}, nodes: 5, lacksTargetHealth: true, healthCheck: DEFAULT_CHECK };
    const played = await play(1.5, fleet, [{ ...errorsFor(90), nodes: [0, 1, 2, 3] }]);

    expect(sentAt(played, 'page')[0]).toBeLessThan(60);
  });
});

describe('in shadow mode, operators are notified', () => {
  const SHADOW = { ...TELL, policy: { ...SLOW_TICKS, mode: 'shadow' } } as const;

  it('of the member that would have been evicted, with a page and its reminder if it stays unhealthy', async () => {
    const played = await play(22, SHADOW, [hangsFor(1_200)(3)]);

    expect(kindsOf(played)).toEqual(['notice', 'notice', 'page', 'reminder', 'closing']);
    await expectTranscript(played, 'shadow-hang');
  });

  it('without mention of a pause, which blocks nothing that the mode allows', async () => {
    expect(kindsOf(await play(4, SHADOW, [hang(3), paused(40, 600)]))).toEqual(['notice', 'notice', 'page']);
  });

  it('of a quorum loss, and reminded of it', async () => {
    expect(kindsOf(await play(20, SHADOW, [hang(2), hang(3)]))).toEqual(['notice', 'page', 'reminder']);
  });
});

it.each([0, 720])('nothing is reported for a member that is silent for five seconds, after %i s', async (atS) => {
  const played = await play(14, TELL, [hangsFor(5)(3, atS)]);

  expect(played.users.requests.some(({ failed }) => failed > 0)).toBe(true);
  expect(played.messages).toEqual([]);
});

describe("probers that get no connection to the application's port", () => {
  const blockedFrom = (seconds: number): Trouble => ({ ...FOR_GOOD, at: at(seconds), what: 'applicationPortBlocked' });

  it('cause no message and no action while the load balancer reaches it', async () => {
    const played = await play(5, TELL, [blockedFrom(0)]);

    expect([kindsOf(played), actionsOf(played)]).toEqual([[], []]);
  });

  it('cause no page when a new member joins meanwhile', async () => {
    const played = await play(8, TELL, [blockedFrom(0), hang(3, 20)]);

    expect(kindsOf(played)).toEqual(['notice', 'closing']);
  });

  it('do not end an outage that their checks have shown', async () => {
    const played = await play(5, TELL, [{ ...FOR_GOOD, what: 'application', seenBy: 'everyone' }, blockedFrom(2)]);

    // The second notice announces a spare.
    expect(kindsOf(played)).toEqual(['notice', 'page', 'notice']);
  });
});
