/** Failed members that no peer lists: their process is restarting, or has failed permanently. */
import { describe, expect, it } from 'vitest';
import type { ActionOutcome } from '../../../../src/core/model/actions.ts';
import type { CommandResult } from '../../../../src/core/model/observed/commands.ts';
import { activeGroupState, type State } from '../../../../src/core/model/state.ts';
import { recordOutcome } from '../../../../src/core/record-outcome.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { ANSWER_S, hostsThat } from '../../../support/core/hosts.ts';
import * as w from '../../../support/core/observations.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY } = w;

/** The time from joining the cluster until the member answers probes. */
const JOINING_S = 3;

interface Story {
  readonly size?: number;
  /** When each member's process ends and when its next process has joined, keyed by member number. */
  readonly away: Readonly<Record<number, readonly [fromS: number, toS: number]>>;
  /** When each member hangs while its peers still list it, keyed by member number. */
  readonly hangsAtS?: Readonly<Record<number, number>>;
  /** The interval in which the inventory omits each member, keyed by member number. */
  readonly missing?: Readonly<Record<number, readonly [fromS: number, toS: number]>>;
  /** When the inventory cannot be read. */
  readonly unread?: readonly [fromS: number, toS: number];
  /** The service state that hosts report. If this is absent, the hosts do not answer. */
  readonly service?: string | ((s: number, n: number) => string);
  readonly pausedUntilS?: number;
  /** The outcome of a deregistration. */
  readonly deregistered?: (s: number) => Partial<ActionOutcome>;
  /** The responses of the restarted process while it joins the cluster. */
  readonly joining?: ProbeResponses;
  readonly untilS: number;
  readonly policy?: typeof POLICY;
  readonly scene?: Partial<w.Scene>;
}

const PAUSE = { by: 'me', reason: 'work', atMs: T0, untilMs: null };
const THROTTLED = { ok: false, error: 'Throttling' } as const;

interface Timeline {
  readonly state: State;
  readonly acts: readonly string[];
  readonly sentence: string;
}

const play = ({ size = 3, away, hangsAtS = {}, missing = {}, service, untilS, ...more }: Story): Timeline => {
  const { policy = POLICY, scene = {}, joining = w.zombie, unread = [0, 0] } = more;
  const all = Array.from({ length: size }, (_, n) => n + 1);
  const goneAtS = new Map<number, number>();
  const results: (CommandResult & { readonly atS: number })[] = [];
  const acts: string[] = [];
  const hosts = hostsThat((s, n) => (typeof service === 'function' ? service(s, n) : service));
  const isAway = (n: number, s: number): boolean => {
    const [fromS, toS] = away[n] ?? [Infinity, Infinity];
    return s >= fromS && s < toS;
  };
  const isGone = (n: number, s: number): boolean => s > (goneAtS.get(n) ?? Infinity);
  const sceneAt = (s: number): w.Scene => {
    const lists = all.filter((n) => !isAway(n, s) && !isGone(n, s));
    const members = lists.map((n) => {
      const isNew = s >= (away[n]?.[1] ?? Infinity);
      return { address: w.addressOf(n), uuid: `uuid-${n}${isNew ? '-new' : ''}` };
    });
    const view = { answer: 'ok', value: { members }, tookMs: 3 } as const;
    const sightOf = (n: number): ProbeResponses => {
      if (isAway(n, s) || isGone(n, s)) return w.killed;
      if (s >= (hangsAtS[n] ?? Infinity)) return w.hung;
      const backAtS = away[n]?.[1] ?? -Infinity;
      return s >= backAtS && s < backAtS + JOINING_S ? joining : { ...w.works(...lists), view };
    };
    return {
      sights: Object.fromEntries(all.map((n) => [n, sightOf(n)])),
      instances: all
        .filter((n) => s < (missing[n]?.[0] ?? Infinity) || s >= (missing[n]?.[1] ?? Infinity))
        .map((n) => w.instance(n, goneAtS.has(n) && isGone(n, s) ? { lifecycle: 'Terminating' } : {})),
      ...scene,
      more: {
        ...(s >= 0 && s < (more.pausedUntilS ?? 0) && { pause: PAUSE }),
        commands: [...results.filter(({ atS }) => s >= atS + ANSWER_S), ...hosts.answersAt(s)],
        ...(s >= unread[0] && s < unread[1] && { inventory: THROTTLED }),
      },
    };
  };
  let state = w.play([{ fromMs: T0 - 20_000, scene: sceneAt(-20) }], T0, { policy }).at(-1)!.state;
  let sentence = '';
  for (let s = 1; s <= untilS; s += 1) {
    const nowMs = T0 + s * 1_000;
    const decision = step(policy, state, w.observationAt(nowMs, sceneAt(s)));
    const { plan } = decision;
    state = hosts.asked(decision, s);
    sentence = JSON.stringify(plan.kind === 'hold' ? plan.holds : plan.kind);
    if (plan.kind !== 'act') continue;
    const outcomes = plan.acts.map((act): ActionOutcome => {
      const instanceId = w.instanceOf(act);
      const n = Number(instanceId?.slice(2));
      acts.push(`${s} ${act.kind} ${n || 'checks'}`);
      const commandId = act.kind === 'kill' ? `c-${s}-${n}` : null;
      if (commandId !== null)
        results.push({
          ...w.result(n, commandId, { status: 'succeeded', detail: 'killed' }),
          atS: s,
        });
      if (act.kind === 'kill') goneAtS.set(n, s);
      const times = { startedAtMs: nowMs, finishedAtMs: nowMs, detail: '' };
      return {
        ...times,
        kind: act.kind,
        outcome: 'done',
        commandId,
        instanceId,
        fence: null,
        hosts: [],
        ...(act.kind === 'deregister' && more.deregistered?.(s)),
      };
    });
    state = recordOutcome(policy, state, { kind: 'acted', confirmed: plan.lastLook, outcomes }, nowMs);
  }
  return { state, acts, sentence };
};

const OUT_AND_BACK = ['6 deregister 3', '34 register 3'];

describe('a member whose process restarts', () => {
  it.each([['running'], ['starting'], ['unknown'], [undefined]])(
    'is deregistered at its tolerance and registered again when it works, while its host reports %s',
    (service) => {
      const { acts, state } = play({
        away: { 3: [1, 31] },
        untilS: 60,
        ...(service !== undefined && { service }),
      });
      expect(acts).toEqual(OUT_AND_BACK);
      expect([activeGroupState(state).cluster, state.aside]).toEqual(['Quorate', []]);
    },
  );

  it('may join before it answers', () => {
    const { acts } = play({ away: { 3: [1, 31] }, joining: w.hung, untilS: 60 });
    expect(acts).toEqual(OUT_AND_BACK);
  });

  it('is not harmed in a rolling restart', () => {
    const away = Object.fromEntries([1, 2, 3, 4, 5].map((n) => [n, [n * 50, n * 50 + 30] as const]));
    const { acts, state } = play({ size: 5, away, service: 'running', untilS: 310 });
    expect(acts.filter((each) => !each.includes('register'))).toEqual([]);
    expect(acts).toHaveLength(10);
    expect(activeGroupState(state).cluster).toBe('Quorate');
  });

  it('is not killed when it was never observed before', () => {
    const scene = w.withVictim(w.killed, [1, 2]);
    const steps = w.play([{ fromMs: T0, scene }], T0 + 60_000);
    expect(steps.flatMap(({ plan }) => w.actionKindsOf(plan))).not.toContain('kill');
  });

  it('is registered again in a fleet of two', () => {
    const { acts, state } = play({ size: 2, away: { 2: [1, 10] }, service: 'running', untilS: 40 });
    expect(acts).toEqual(['6 deregister 2', '13 register 2']);
    expect(activeGroupState(state).cluster).toBe('Quorate');
  });

  it('is not killed when the inventory was unreadable meanwhile', () => {
    const { acts } = play({ away: { 3: [1, 20] }, unread: [1, 7], untilS: 30 });
    expect(acts.filter((each) => each.includes('kill'))).toEqual([]);
  });

  it('stays in the load balancer when the only other one was taken out of the group', () => {
    const scene = { instances: [w.instance(1, { lifecycle: 'Detached' }), w.instance(2)] };
    const { acts } = play({ size: 2, away: { 2: [1, 10] }, scene, untilS: 12 });
    expect(acts).toEqual([]);
  });

  it('is registered again when the inventory has omitted it meanwhile', () => {
    const { acts } = play({ size: 2, away: { 2: [0, 40] }, missing: { 2: [15, 60] }, untilS: 80 });
    expect(acts.at(-1)).toMatch(/^\d+ register 2$/);
  });

  it('does not delay the eviction of a member that affects the others', () => {
    const story = { size: 5, away: { 3: [1, 90] }, hangsAtS: { 4: 20 }, untilS: 50 } as const;
    const { acts } = play({ ...story, service: 'starting' });
    expect(acts.slice(0, 3)).toEqual(['6 deregister 3', '30 deregister 4', '30 kill 4']);
    expect(acts.filter((each) => each.endsWith(' 3'))).toEqual(['6 deregister 3']);
  });
});

describe('a member that does not come back', () => {
  it('is replaced as soon as its host reports that its service has failed', () => {
    const { acts } = play({ away: { 3: [1, 999] }, service: 'failed', untilS: 20 });
    expect(acts).toEqual(['6 deregister 3', '9 deregister 3', '9 kill 3', '12 replace 3']);
  });

  it("is replaced when this fleet's startup grace has ended", () => {
    const policy = { ...POLICY, startupGraceMs: 60_000 };
    const { acts } = play({ away: { 3: [1, 999] }, service: 'starting', untilS: 70, policy });
    expect(acts).toEqual(['6 deregister 3', '61 deregister 3', '61 kill 3', '64 replace 3']);
  });

  it('is left alone and reported when an operator has stopped its service', () => {
    const policy = { ...POLICY, startupGraceMs: 60_000 };
    const { acts, sentence } = play({
      away: { 3: [1, 999] },
      service: 'inactive',
      untilS: 100,
      policy,
    });
    expect(acts).toEqual(['6 deregister 3']);
    expect(sentence).toContain('its service was stopped on its host');
  });

  it('is left alone while the group is changed from outside', () => {
    const policy = { ...POLICY, startupGraceMs: 60_000 };
    const otherActors = [{ kind: 'deployment', detail: 'a tag' }] as const;
    const { acts } = play({
      away: { 3: [1, 999] },
      untilS: 100,
      policy,
      scene: { inventory: { otherActors } },
    });
    expect(acts).toEqual(['6 deregister 3']);
  });
});

const startedAt = (atS: number) => (s: number) => (s < atS ? 'inactive' : `running age=${s - atS}`);

describe('a member that an operator has stopped', () => {
  const kills = (story: Story) => play(story).acts.filter((each) => each.includes('kill'));

  it.each([280, 600])('has the whole grace from its start at %i s', (atS) => {
    const story = { away: { 3: [1, 9_999] }, service: startedAt(atS), untilS: atS + 310 } as const;
    expect(kills(story)).toEqual([`${atS + 300 + ANSWER_S} kill 3`]);
  });

  it('stays when its host fails to report once', () => {
    const service = (s: number) => (s > 300 ? 'unknown' : 'inactive');
    expect(kills({ away: { 3: [1, 999] }, service, untilS: 400 })).toEqual([]);
  });

  it.each([
    ['is still stopped', 'inactive', []],
    ['is starting', startedAt(390), []],
    ['has failed', 'failed', ['403 kill 3']],
    ['cannot be asked', undefined, []],
  ])('is judged by its host after a long pause: it %s', (_, service, expected) => {
    const story = { away: { 3: [1, 999] }, pausedUntilS: 400, untilS: 480 } as const;
    expect(kills({ ...story, ...(service && { service }) })).toEqual(expected);
  });

  it('is not registered again when the operator has deregistered it', () => {
    const deregistered = () => ({ wasUnregistered: true as const });
    const { acts, state } = play({ away: { 3: [1, 31] }, deregistered, untilS: 60 });
    expect([acts, state.aside]).toEqual([['6 deregister 3'], []]);
  });

  it("is registered again when Quorate's own call may have deregistered it", () => {
    const deregistered = (s: number) =>
      s === 6 ? { outcome: 'unknown' as const } : { wasUnregistered: true as const };
    expect(play({ away: { 3: [1, 31] }, deregistered, untilS: 60 }).acts.at(-1)).toBe('34 register 3');
  });

  it('is kept from health checks of type ELB until it is back, also beyond its grace', () => {
    const scene = { inventory: { isCheckedByBalancer: true } } as const;
    const checks = (backAtS: number) =>
      play({ away: { 3: [1, backAtS] }, service: 'inactive', scene, untilS: 400 }).acts.filter((each) =>
        each.endsWith('checks'),
      );
    expect([checks(31)[0], checks(31).at(-1)]).toEqual(['2 suspend checks', '44 unsuspend checks']);
    expect(checks(999).filter((each) => each.includes('unsuspend'))).toEqual([]);
  });
});

describe('two of three members that are down at once', () => {
  const away = { 2: [1, 31], 3: [1, 31] } as const;

  it('are waited for while the third one serves and their hosts report that they are starting', () => {
    const { acts, state } = play({ away, service: 'running', untilS: 60 });
    expect(acts.filter((each) => !each.includes('register'))).toEqual([]);
    expect(activeGroupState(state).cluster).toBe('Quorate');
  });

  it('get their startup grace when their hosts do not answer', () => {
    const { acts } = play({ away: { 2: [1, 999], 3: [1, 999] }, untilS: 310 });
    expect(acts.find((each) => each.includes('kill'))).toBe('301 kill 2');
  });
});

describe('a cluster that operators have stopped entirely', () => {
  const away = { 1: [1, 999], 2: [1, 999], 3: [1, 999] } as const;
  const policy = { ...POLICY, failover: 'act' } as const;
  // The load balancer also reports all three members as unhealthy.
  const instances = [1, 2, 3].map((n) => w.instance(n, { target: 'unhealthy' }));
  const told = (service: string) => play({ away, service, untilS: 60, policy, scene: { instances } });

  it('is not rebuilt, and that is reported', () => {
    const { acts, state, sentence } = told('inactive');
    expect([acts, state.failover]).toEqual([[], null]);
    expect(sentence).toContain('the services of 3 members were stopped on their hosts');
  });

  it.each(['starting', 'running classes=900 heap=100 collections=1 age=2'])(
    'is waited for while it restarts and hosts report %s',
    (service) => {
      const { acts, state, sentence } = told(service);
      expect([acts, state.failover]).toEqual([[], null]);
      expect(sentence).toContain('3 members may be restarting');
    },
  );

  it.each([
    ['are still stopped', 'inactive', false],
    ['are starting', startedAt(390), false],
    ['are stopped, starting and failed', (_: number, n: number) => ['inactive', 'starting', 'failed'][n - 1]!, false],
    ['have failed', 'failed', true],
  ])('is judged by its hosts after a long pause: its members %s', (_, service, isRebuilt) => {
    const story = { away, service, policy, scene: { instances }, pausedUntilS: 400, untilS: 430 };
    expect(play(story).state.failover !== null).toBe(isRebuilt);
  });

  it.each(['failed', 'running age=90000', 'running'])('is rebuilt when hosts report %s', (service) => {
    expect(told(service).state.failover).not.toBeNull();
  });
});
