/** Tests members that fail together, or that fail while the instance of an evicted member is still draining. */

import { describe, expect, it } from 'vitest';
import type { ActionOutcome } from '../../../../src/core/model/actions.ts';
import { finishingOf, inFlightOf } from '../../../../src/core/model/evictions.ts';
import type { CommandResult } from '../../../../src/core/model/observed/commands.ts';
import type { State } from '../../../../src/core/model/state.ts';
import { recordOutcome } from '../../../../src/core/record-outcome.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { hostsThat } from '../../../support/core/hosts.ts';
import * as w from '../../../support/core/observations.ts';
import { step } from '../../../support/members/evaluated.ts';

const { T0, POLICY } = w;

/** AWS's default deregistration delay. Auto Scaling terminates an instance only after it has drained. */
const DRAIN_S = 300;
const BOOT_S = 10;

interface Story {
  readonly size: number;
  /** The second at which each member fails, keyed by member number. */
  readonly sickAtS: Readonly<Record<number, number>>;
  readonly sick?: ProbeResponses;
  readonly untilS: number;
  /** AWS defers replacements until this second. */
  readonly busyUntilS?: number;
  /**
   * During this interval, Auto Scaling omits the third instance from its list although the instance is still running.
   */
  readonly missing?: readonly [fromS: number, toS: number];
  readonly policy?: typeof POLICY;
  /** SSM never reports the result of a command. */
  readonly isMute?: true;
  /** Members that only the probers find unhealthy. */
  readonly unconfirmed?: readonly number[];
}

interface Timeline {
  readonly state: State;
  readonly kills: readonly string[];
  readonly acts: readonly string[];
}

/**
 * Plays a fleet in which every action succeeds. A killed member leaves all member lists a second later, and its
 * instance drains before it is terminated.
 */
const play = ({ size, sickAtS, sick = w.hung, untilS, ...more }: Story): Timeline => {
  const { policy = POLICY, unconfirmed = [], busyUntilS = 0, missing = [0, 0] } = more;
  const killedAtS = new Map<number, number>();
  const leavingSinceS = new Map<number, number>();
  const results: CommandResult[] = [];
  const acts: string[] = [];
  const hosts = hostsThat((_, n) => (killedAtS.has(n) && more.isMute !== true ? 'inactive' : undefined));
  const nodesAt = (s: number): readonly number[] => [
    ...Array.from({ length: size }, (_, n) => n + 1),
    ...[...leavingSinceS.values()].flatMap((atS, n) => (s >= atS + BOOT_S ? [size + 1 + n] : [])),
  ];
  const isOut = (n: number, s: number): boolean => s > (killedAtS.get(n) ?? Infinity);
  const isSick = (n: number, s: number): boolean => s >= (sickAtS[n] ?? Infinity);
  const sceneAt = (s: number): w.Scene => {
    const there = nodesAt(s);
    const lists = there.filter((n) => !isOut(n, s));
    const sightOf = (n: number): ProbeResponses => (isOut(n, s) ? w.killed : isSick(n, s) ? sick : w.works(...lists));
    const isGone = (n: number): boolean => s >= (leavingSinceS.get(n) ?? Infinity) + DRAIN_S;
    const isMissing = s >= missing[0] && s < missing[1];
    const listed = there.filter((n) => n !== 3 || !isMissing);
    const sights = Object.fromEntries(there.filter((n) => !isGone(n)).map((n) => [n, sightOf(n)] as const));
    const sound = lists.filter((n) => !isSick(n, s));
    const crossings = lists
      .filter((n) => isSick(n, s) && !unconfirmed.includes(n))
      .flatMap((n) => sound.slice(0, 2).map((via) => w.crossing(via, n, 'silent')));
    const rounds = ['probe-a', 'probe-b'].map((name) => ({ ...w.round(name, sights), crossings }));
    return {
      sights,
      instances: listed.map((n) =>
        w.instance(n, {
          ...(isGone(n) && { ec2State: 'terminated' }),
          ...(s >= (leavingSinceS.get(n) ?? Infinity) && { lifecycle: 'Terminating' }),
          target: isSick(n, s) && !unconfirmed.includes(n) ? 'unhealthy' : 'healthy',
          launchedAtMs: n > size ? T0 + s * 1_000 - 20_000 : T0 - 3_600_000,
        }),
      ),
      inventory: { desired: size, ...(isMissing && { outside: ['i-3'] }) },
      more: { commands: [...results, ...hosts.answersAt(s)], rounds },
    };
  };
  let state = w.play([{ fromMs: T0 - 20_000, scene: sceneAt(-20) }], T0, { policy }).at(-1)!.state;
  for (let s = 1; s <= untilS; s += 1) {
    const nowMs = T0 + s * 1_000;
    const decision = step(policy, state, w.observationAt(nowMs, sceneAt(s)));
    const { plan } = decision;
    state = hosts.asked(decision, s);
    if (plan.kind !== 'act') continue;
    const outcomes = plan.acts.map((act): ActionOutcome => {
      const instanceId = w.instanceOf(act);
      const n = Number(instanceId?.slice(2));
      acts.push(`${s} ${act.kind} ${n}`);
      const commandId = act.kind === 'kill' ? `c-${s}-${n}` : null;
      const isBusy = act.kind === 'replace' && s < busyUntilS;
      if (act.kind === 'replace' && !isBusy) leavingSinceS.set(n, s);
      if (commandId !== null) {
        killedAtS.set(n, s);
        if (more.isMute !== true) results.push(w.result(n, commandId, { status: 'succeeded', detail: 'killed' }));
      }
      const times = { startedAtMs: nowMs, finishedAtMs: nowMs, detail: '' };
      const fence = 'fence' in act ? act.fence : null;
      return {
        ...times,
        kind: act.kind,
        outcome: isBusy ? 'deferred' : 'done',
        commandId,
        instanceId,
        fence,
        hosts: [],
      };
    });
    state = recordOutcome(policy, state, { kind: 'acted', confirmed: plan.lastLook, outcomes }, nowMs);
  }
  return { state, acts, kills: acts.filter((each) => each.includes('kill')) };
};

describe('a member that hangs while an earlier victim drains', () => {
  it('is evicted as fast as the first one', () => {
    const { kills } = play({ size: 3, sickAtS: { 3: 1, 2: 60 }, untilS: 90 });
    expect(kills).toEqual(['11 kill 3', '70 kill 2']);
  });

  it('is evicted as fast when SSM never reports the first kill', () => {
    const { kills } = play({ size: 3, sickAtS: { 3: 1, 2: 60 }, untilS: 90, isMute: true });
    expect(kills).toEqual(['11 kill 3', '70 kill 2']);
  });

  it('does not disturb the first replacement, and both evictions end with their instances', () => {
    const { state, acts } = play({ size: 3, sickAtS: { 3: 1, 2: 60 }, untilS: 400 });
    expect(acts.filter((each) => each.includes('replace'))).toEqual(['13 replace 3', '72 replace 2']);
    expect([inFlightOf(state), finishingOf(state), state.fences]).toEqual([null, [], []]);
  });
});

describe('a member that fails just after another one was killed', () => {
  const sickAtS = { 2: 1, 4: 13 };

  it('is evicted as fast as the first one', () => {
    const { kills } = play({ size: 5, sickAtS, untilS: 60 });
    expect(kills).toEqual(['11 kill 2', '23 kill 4']);
  });

  it('is not waited for when it does not answer its peers, because it cannot hand over its data (I4)', () => {
    const { kills } = play({ size: 5, sickAtS, sick: w.zombie, untilS: 60 });
    expect(kills).toEqual(['6 kill 2', '18 kill 4']);
  });

  it('waits for the cooldown when only the probers find it unhealthy (I9)', () => {
    const { kills } = play({ size: 5, sickAtS, unconfirmed: [4], untilS: 60 });
    expect(kills).toEqual(['11 kill 2', '41 kill 4']);
  });

  it('is left alone when it is the fourth in a row: kills do not fix that (I9)', () => {
    const one = { 2: 1, 4: 13, 5: 25, 6: 37 };
    const { kills } = play({ size: 11, sickAtS: one, untilS: 90 });
    expect(kills).toEqual(['11 kill 2', '23 kill 4', '35 kill 5']);
  });
});

it('retries a replacement that AWS deferred', () => {
  const { acts } = play({ size: 3, sickAtS: { 3: 1 }, busyUntilS: 30, untilS: 40 });
  expect(acts.findLast((each) => each.includes('replace'))).toBe('31 replace 3');
});

it('goes on when the inventory has left the victim out for a while', () => {
  const { acts } = play({ size: 3, sickAtS: { 3: 1 }, missing: [12, 70], untilS: 80 });
  expect(acts).toEqual(['11 deregister 3', '11 kill 3', '79 replace 3']);
});

describe('members that hang at the same time', () => {
  it('are evicted one tick after the other', () => {
    const { kills } = play({ size: 5, sickAtS: { 2: 1, 4: 1 }, untilS: 40 });
    expect(kills).toEqual(['11 kill 2', '12 kill 4']);
  });

  it('are evicted as fast when their hosts are gone', () => {
    const { kills } = play({ size: 5, sickAtS: { 2: 1, 4: 1 }, sick: w.vanished, untilS: 40 });
    expect(kills).toEqual(['11 kill 2', '12 kill 4']);
  });

  it('never cost the remaining members their quorum (I3)', () => {
    const { kills } = play({ size: 5, sickAtS: { 2: 1, 3: 1, 4: 1 }, untilS: 40 });
    expect(kills).toEqual([]);
  });

  it('wait for each other when only the probers find the second one unhealthy', () => {
    const { kills } = play({ size: 5, sickAtS: { 2: 1, 4: 1 }, unconfirmed: [4], untilS: 40 });
    expect(kills).toEqual(['11 kill 2', '14 kill 4']);
  });

  it('count as one incident against the budget, and later ones do not (I9)', () => {
    const sickAtS = { 2: 1, 4: 1, 5: 1, 6: 30, 7: 31 };
    const { kills } = play({ size: 11, sickAtS, untilS: 60 });
    expect(kills).toEqual(['11 kill 2', '12 kill 4', '13 kill 5', '40 kill 6', '41 kill 7']);
  });
});
