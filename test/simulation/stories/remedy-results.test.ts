/** What the result of one remedy teaches about the next, and what messages say about it. */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { drive, type Played, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { PRODUCTION, SET_UP } from '../world/fleet.ts';
import type { Node } from '../world/node.ts';
import type { Truth } from '../world/world.ts';
import { FAULTS } from './faults.ts';
import { actionsOf, lastBlocksOf, secondOf } from './play.ts';
import { story } from './story.ts';

const RECOMMENDED = { ...SET_UP, stopsGracefully: true };

/** Plays a story to its end, in a world with a fault that the simulator lacks. */
const playIn = async (
  change: (truth: Truth) => void,
  minutes: number,
  fleet: Partial<Script>,
  troubles: readonly Trouble[] = [],
): Promise<Played> => {
  const adapt: Script['adapt'] = (deps, { truth }) => {
    change(truth);
    return deps;
  };
  const script = { failover: 'tell', ...fleet, adapt, quietFromMs: T0 + minutes * 60_000 } as const;
  return await drive(story('results', minutes, script, troubles).script);
};

const failsWhere =
  (fails: (node: Node, second: number) => boolean, answersErrors = false) =>
  (truth: Truth): void => {
    truth.failsApplication = (node) => truth.nowMs >= T0 && fails(node, (truth.nowMs - T0) / 1_000);
    truth.answersErrors = () => answersErrors;
  };

const textOf = ({ messages }: Played): string => messages.map(({ text }) => text).join('\n');

describe('a successor', () => {
  const fleet = { ...PRODUCTION, drainMs: 60_000, hasElbChecks: true, policy: {} };

  it('that fails like its predecessor ends the replacements', async () => {
    const fillsItsPool = failsWhere((node, second) => second > (node.bootedAtMs - T0) / 1_000 + 30);
    const played = await playIn(fillsItsPool, 19, fleet);

    expect(actionsOf(played, 'enterStandby', 'replace')).toEqual(['enterStandby i-3', 'replace i-3']);
    expect(lastBlocksOf(played)).toContain('I14 i-2');
    expect(textOf(played)).toContain('after i-3 was replaced, the application of the new i-4 failed too');
    expect(played.users.lostShare).toBe(0);
  });

  it('that a restart does not cure gets no spare either', async () => {
    const failsToo = failsWhere(({ n }, second) => n === 2 || (n === 4 && second >= 500));
    const played = await playIn(failsToo, 13, { ...fleet, hasElbChecks: false, policy: { restart: true } });

    expect(actionsOf(played, 'start', 'enterStandby')).toEqual(['start i-2', 'enterStandby i-2', 'start i-4']);
    expect(lastBlocksOf(played)).toContain('I14 i-4');
  });

  it('is not confused with an instance that a scale-out has added', async () => {
    const failsLater = failsWhere(({ n }, second) => n === 2 || (n === 5 && second >= 800));
    const grows: Trouble = { what: 'scaleOut', size: 4, at: at(500) };
    const played = await playIn(failsLater, 17, { ...fleet, hasElbChecks: false }, [grows]);

    expect(actionsOf(played, 'replace')).toEqual(['replace i-2', 'replace i-5']);
  });

  it('that fails later counts as an incident of its own', async () => {
    const wearsOut = failsWhere((node, second) => second > (node.bootedAtMs - T0) / 1_000 + 620);
    const played = await playIn(wearsOut, 28, { ...fleet, nodes: 5 });

    expect(actionsOf(played, 'replace')).toHaveLength(5 + 2);
    expect(lastBlocksOf(played).join()).toContain('I9');
  });

  it('that serves lets every other member get one too', async () => {
    const isOld = failsWhere((node) => node.launchedAtMs < T0);
    const played = await playIn(isOld, 19, { ...fleet, nodes: 4 });

    expect(actionsOf(played, 'replace')).toHaveLength(4);
  });
});

describe('once only a new instance has cured a member', () => {
  const expireEvery = (seconds: number) =>
    failsWhere((node, second) => node.launchedAtMs < T0 && second >= (node.n - 1) * seconds, true);

  it('the others get theirs without a restart', async () => {
    const played = await playIn(expireEvery(150), 14, RECOMMENDED);

    expect(new Set(actionsOf(played, 'start'))).toEqual(new Set(['start i-1']));
    expect(actionsOf(played, 'replace')).toEqual(['replace i-1', 'replace i-2', 'replace i-3']);
    expect(played.users.lostShare).toBe(0);
  });

  it('a much later failure still begins with a restart', async () => {
    const played = await playIn(expireEvery(1_200), 27, RECOMMENDED);

    expect(secondOf(played, 'replace i-1')).toBeLessThan(1_200);
    expect(actionsOf(played, 'start', 'enterStandby').find((each) => each.endsWith('i-2'))).toBe('start i-2');
  });
});

describe('a database that returns while a spare boots', () => {
  const startedBefore = (node: Node, second: number): boolean => node.bootedAtMs < T0 + second * 1_000;

  it('costs one instance, and the other members are restarted', async () => {
    const isAway = failsWhere((node) => startedBefore(node, 310), true);
    const played = await playIn(isAway, 11, { ...RECOMMENDED, nodes: 5 });

    expect(actionsOf(played, 'enterStandby')).toHaveLength(1);
    expect(new Set(actionsOf(played, 'start')).size).toBe(5);
  });

  it('is cured by restarts, although a bad host has just needed a new instance', async () => {
    const fails = failsWhere((node, second) => node.n === 2 || (second >= 600 && startedBefore(node, 850)), true);
    const played = await playIn(fails, 18, RECOMMENDED);

    expect(actionsOf(played, 'enterStandby')).toEqual(['enterStandby i-2']);
    expect(actionsOf(played, 'start')).toEqual(expect.arrayContaining(['start i-1', 'start i-3']));
  });
});

describe('a kill that takes effect at its deadline', () => {
  it('ends in a restart, also where two members allow no fence', async () => {
    const fleet = { ...PRODUCTION, nodes: 2, policy: { restart: true }, ssmMs: [5_400, 5_400] } as const;
    const played = await playIn(() => {}, 1.2, fleet, [FAULTS.hang(2, 0)]);

    expect(actionsOf(played, 'kill', 'start', 'replace')).toEqual(['kill i-2', 'start i-2']);
  });
});

describe('a host whose clock is ten minutes ahead', () => {
  const refusesAsLate = ({ hosts }: Truth): void => {
    const send = hosts.send.bind(hosts);
    hosts.send = (id, node, act, ...more) => {
      const isAhead = node?.n === 2 && 'notAfterMs' in act;
      return send(id, node, isAhead ? { ...act, notAfterMs: act.notAfterMs - 600_000 } : act, ...more);
    };
  };
  const fault = { what: 'application', seenBy: 'everyone', endsWithProcess: true, lastsMs: Infinity } as const;

  it.each<[string, Trouble]>([
    ['application fails', { ...fault, answersErrors: true, at: at(), nodes: [1] }],
    ['member keeps pausing', FAULTS.waves(2, 0)],
  ])('and whose %s is said to refuse its stop', async (_what, trouble) => {
    const played = await playIn(refusesAsLate, 10, RECOMMENDED, [trouble]);

    expect(actionsOf(played, 'replace')).toEqual(['replace i-2']);
    expect(textOf(played)).not.toMatch(/after a restart|did not stop gracefully in time/);
    expect(textOf(played)).toMatch(/could not be stopped: .*check the host's clock/);
  });

  it('teaches nothing about restarts of the other members', async () => {
    const breaks = (node: number, second: number): Trouble => ({
      ...fault,
      answersErrors: true,
      at: at(second),
      nodes: [node],
    });
    const played = await playIn(refusesAsLate, 12, RECOMMENDED, [breaks(1, 0), breaks(0, 500), breaks(2, 500)]);

    expect(actionsOf(played, 'start', 'replace')).toEqual(['replace i-2', 'start i-3', 'start i-1']);
  });
});
