/** Failovers behind a load balancer that refuses Quorate's verification request or its routing changes. */
import { describe, expect, it } from 'vitest';
import { blocksOf } from '../../../src/core/model/actions.ts';
import { afterAction, command, event, FAULTS, inPhase, processFault } from '../stories/faults.ts';
import { actionsOf, endingOf, phasesOf, play, rollbackReasonsOf, secondOf } from '../stories/play.ts';
import { behind, type Listener } from '../stories/reporting.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FULL_COPIES } from './common.ts';

const TWO_HANG = [FAULTS.hang(2), FAULTS.hang(3)];
const SWITCHOVER = [command('move')(0)];
const MOVED = { active: 'green', serving: 3, left: [] };
const STAYED = { active: 'blue', serving: 3, left: [] };

const NO_RULE = { obstacle: { cause: 'rule', reason: 'it authenticates' } } as const;
const INTERCEPTED = { obstacle: { cause: 'request', reason: 'a rule matches first' } } as const;
const OTHER_PORT = { obstacle: { cause: 'path', reason: 'it is another port' } } as const;

const playBehind = async (listener: Listener, troubles: readonly Trouble[], minutes = 20): Promise<Played> =>
  await play(minutes, { ...FULL_COPIES, ...behind(listener) }, troubles);

const standbyBlocked = (lastsMs = Infinity): Trouble => ({ at: at(), what: 'targetsBlocked', side: 'green', lastsMs });

const becauseOf = ({ reports }: Played): string =>
  reports.findLast(({ failover }) => failover !== null)?.failover?.because ?? '';

describe('direct verification', () => {
  it.each<[string, Listener, string, number]>([
    ['no rule is allowed', NO_RULE, 'it authenticates', 0],
    ['an earlier rule may match', INTERCEPTED, 'a rule', 1],
    ['the request gets 403', { status: 403 }, 'the verification request is refused (HTTP 403)', 1],
    ['a management path gets 302', { ...OTHER_PORT, status: 302 }, 'it is another port', 1],
  ])('lets a failover and a switchover succeed if %s', async (_, listener, reason, rules) => {
    for (const troubles of [TWO_HANG, SWITCHOVER]) {
      const played = await playBehind(listener, troubles);
      expect(endingOf(played)).toEqual(MOVED);
      expect(becauseOf(played)).toContain(`; nodes verified directly, because ${reason}`);
      expect(actionsOf(played, 'preview')).toHaveLength(rules);
    }
  });

  it('lets a failover succeed if an earlier rule sends the request to the failed group', async () => {
    expect(endingOf(await playBehind({ ...INTERCEPTED, status: 504 }, TWO_HANG))).toEqual(MOVED);
  });

  it('pages nobody', async () => {
    expect((await playBehind(NO_RULE, SWITCHOVER)).messages.map(({ kind }) => kind)).toEqual(['notice', 'closing']);
  });

  it('is not used if the request passes', async () => {
    const played = await playBehind(OTHER_PORT, SWITCHOVER);
    expect(endingOf(played)).toEqual(MOVED);
    expect(becauseOf(played)).not.toContain('directly');
  });

  it.each<[string, Listener, Trouble[], RegExp]>([
    ['a 503', { status: 503 }, [], /through the load balancer: HTTP 503$/],
    ['a 502 for a management path', { ...OTHER_PORT, status: 502 }, [], /HTTP 502$/],
    ['a 500 behind an earlier rule', { ...INTERCEPTED, status: 500 }, [], /HTTP 500$/],
    ['a 404', { status: 404 }, [], /HTTP 404: check path, host and status in routing.verify/],
    [
      'unhealthy targets behind a 403',
      { status: 403 },
      [standbyBlocked()],
      /too few targets .* healthy \(unhealthy, unhealthy, unhealthy; quorum: 2\)/,
    ],
    [
      'nodes that fail',
      NO_RULE,
      [{ at: at(), what: 'application', seenBy: 'everyone', side: 'green', lastsMs: Infinity }],
      /only 0 of 3 nodes .* pass the application/,
    ],
  ])('does not excuse %s, and the rollback names it', async (_, listener, troubles, reason) => {
    const played = await playBehind(listener, [...troubles, ...SWITCHOVER]);
    expect(rollbackReasonsOf(played)).toEqual([expect.stringMatching(reason)]);
    expect(actionsOf(played, 'switch')).toEqual([]);
    expect(endingOf(played)).toEqual(STAYED);
  });
});

describe('new targets that are unhealthy after the switch', () => {
  it.each([15_000, 60_000])('keep the old group when the new one pauses for %i ms', async (lastsMs) => {
    const pause = processFault({ kind: 'pause', lastsMs });
    const troubles = [standbyBlocked(), ...TWO_HANG, afterAction('switch', pause(5, 90), pause(6, 90))];
    expect(actionsOf(await playBehind(NO_RULE, troubles, 4), 'scale')).toEqual(['scale green to 3']);
  });

  it('keep the old group running and page, until they are healthy', async () => {
    const played = await playBehind(NO_RULE, [standbyBlocked(180_000), ...SWITCHOVER]);
    expect(secondOf(played, 'scale blue')).toBeGreaterThanOrEqual(180);
    const [block] = played.reports.flatMap(({ plan }) => blocksOf(plan));
    expect(block).toMatchObject({ rail: 'I10', override: { name: 'abort' } });
    const page = played.messages.find(({ kind }) => kind === 'page');
    expect(page?.text).toContain('too few targets of the new group are healthy');
    expect(page?.atMs).toBeLessThan(at(secondOf(played, 'switch')! + 60));
    expect(endingOf(played)).toEqual(MOVED);
  });

  it('still allow a failback', async () => {
    const played = await playBehind(NO_RULE, [standbyBlocked(), ...SWITCHOVER, command('abort')(180)]);
    expect(actionsOf(played, 'switch')).toEqual(['switch green', 'switch blue']);
    expect(endingOf(played)).toEqual(STAYED);
  });
});

describe('a change that AWS refuses', () => {
  const detail = 'AWS denied the change (AccessDenied)';
  const refused = (act: 'preview' | 'switch'): Trouble => ({
    at: at(),
    what: 'answer',
    act,
    as: 'failed',
    times: Infinity,
    detail,
  });

  it.each([
    ['preview', 'the verification rule cannot be created'],
    ['switch', 'the traffic switch was refused'],
  ] as const)('%s is tried once, and ends a switchover at once', async (kind, what) => {
    const played = await play(4, {}, [refused(kind), ...SWITCHOVER]);
    expect(actionsOf(played, kind)).toHaveLength(1);
    expect(rollbackReasonsOf(played)).toEqual([`${what}: ${detail}`]);
    const undone = played.reports.find(({ failover }) => failover?.phase === 'undo');
    expect(undone?.atMs).toBeLessThan(at(secondOf(played, kind)! + 5));
    expect(endingOf(played)).toEqual(STAYED);
  });

  it('does not stop an emergency failover if it is only the verification rule', async () => {
    const played = await play(4, FULL_COPIES, [refused('preview'), ...TWO_HANG]);
    expect(actionsOf(played, 'preview')).toHaveLength(1);
    expect(becauseOf(played)).toContain('directly, because the verification rule cannot be created');
    expect(endingOf(played)).toEqual(MOVED);
  });
});

describe('the members that a failover kills', () => {
  /** An operator starts the member's service, which Quorate's kill has masked. */
  const started = (instanceId: string, atS: number): Trouble =>
    event(atS, ({ truth }) => truth.groups.blue.start(truth.find(instanceId)!, truth.nowMs));

  it('are registered again when they restart before the switch', async () => {
    const restarts = afterAction('kill', started('i-2', 10), started('i-3', 50));
    const played = await play(6, { ...FULL_COPIES, bootMs: 120_000 }, [...TWO_HANG, restarts]);
    expect(actionsOf(played, 'register')).toEqual(['register i-2', 'register i-3']);
    expect(endingOf(played)).toEqual(STAYED);
  });

  it('are registered again for a failback', async () => {
    const restarts = inPhase('drain', started('i-2', 0), started('i-3', 0), command('abort')(45));
    const played = await play(6, { ...FULL_COPIES, policy: { drainMs: 60_000 } }, [...TWO_HANG, restarts]);
    expect(played.acts.map(({ act }) => act).filter(({ kind }) => kind === 'register')).toMatchObject(
      ['i-2', 'i-3'].map((instanceId) => ({ side: 'blue', target: { instanceId } })),
    );
    expect(endingOf(played)).toEqual(STAYED);
  });

  it('still confirm the loss of quorum after a rollback', async () => {
    const played = await playBehind({ status: 503 }, TWO_HANG);
    expect(phasesOf(played)).toContain('undo');
    expect(actionsOf(played, 'replace').toSorted()).toEqual(['replace i-2', 'replace i-3']);
    expect(endingOf(played)).toEqual(STAYED);
  });
});
