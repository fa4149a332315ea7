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
});
