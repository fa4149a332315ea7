/** The first three lines of `quorate status`, which an operator reads right after being paged. */
import { describe, expect, it } from 'vitest';
import { statusLines } from '../../../src/cli/inspect/status-lines.ts';
import { INITIAL_STATE } from '../../../src/core/model/state.ts';
import type { Policy } from '../../../src/core/policy.ts';
import { statusOf } from '../../../src/views/status.ts';
import {
  HEALTHY_THREE,
  hung,
  instance,
  POLICY,
  play,
  quorate,
  type Scene,
  T0,
  withVictim,
  works,
} from '../../support/core/observations.ts';

const TERMINAL = { out: () => {}, error: () => {}, colours: false, nowMs: () => 0, ask: null };
const SHADOW: Policy = { ...POLICY, mode: 'shadow' };
const PAUSE = { by: 'kim@desk', reason: 'replacing the database', atMs: T0, untilMs: null };

/** Two of three members hang, and the load balancer confirms it. */
const LOST: Scene = {
  sights: { 1: works(1, 2, 3), 2: hung, 3: hung },
  instances: [1, 2, 3].map((n) => instance(n, { target: n === 1 ? 'healthy' : 'unhealthy' })),
};
/** The third member hangs, and an operator has protected its instance with `keep`. */
const KEPT: Scene = {
  ...withVictim(hung),
  instances: [1, 2, 3].map((n) =>
    instance(n, n === 3 ? { kept: { reason: 'kim@desk: heap dump', untilMs: T0 + 72_000 } } : {}),
  ),
};
const BLIND = [{ observer: 'probe-a', failed: 'throttled' }];

/** The status lines one second after the last tick, which ran `ms` after the scene began. */
const linesOf = (scene: Scene, ms: number, policy = POLICY, before = quorate()): readonly string[] => {
  const { state } = play([{ fromMs: T0 + 1_000, scene }], T0 + ms, {
    state: before,
    policy,
  }).at(-1)!;
  const pause = scene.more?.pause ?? null;
  const row = { version: 7, state, lease: null, watcher: null, pause, orders: [] };
  return statusLines(statusOf('api', row, T0 + ms + 1_000), '--fleet api', TERMINAL);
};

it('advises waiting when Quorate has only just started', () => {
  const [, now, you] = linesOf(HEALTHY_THREE, 5_000, POLICY, INITIAL_STATE);
  expect([now, you]).toEqual(['now        just started monitoring: try again in a minute', 'you        nothing to do']);
});

describe('the first three lines show the state, what Quorate is doing, and what the operator should do', () => {
  const cases: Readonly<Record<string, readonly [Scene, number, Policy, readonly string[]]>> = {
    'all is well': [HEALTHY_THREE, 5_000, POLICY, ['api  Quorate for 15s, mode act', 'monitoring', 'nothing to do']],
    'a member has been silent for 4 s': [
      withVictim(hung),
      5_000,
      POLICY,
      ['api  Quorate for 15s, mode act', 'giving i-3 5 s to recover', 'nothing to do'],
    ],
    'an eviction is under way': [
      withVictim(hung),
      12_000,
      POLICY,
      ['api  Degraded for 2s, mode act', 'evicting i-3', 'nothing to do'],
    ],
    'Auto Scaling has yet to launch another instance': [
      { sights: { 1: works(1, 2), 2: works(1, 2) }, inventory: { desired: 3, departed: ['i-3'] } },
      30_000,
      POLICY,
      ['api  Degraded for 30s, mode act', 'waiting for a new instance', 'nothing to do'],
    ],
    'the fleet is in shadow mode': [
      withVictim(hung),
      12_000,
      SHADOW,
      [
        'api  Degraded for 2s, mode shadow',
        'only monitoring (shadow mode): i-3 is unhealthy',
        'npx --no-install quorate plan --fleet api (shadow mode: manual action required)',
      ],
    ],
    'it is paused': [
      { ...withVictim(hung), more: { pause: PAUSE } },
      12_000,
      POLICY,
      [
        'api  Degraded for 2s, mode act',
        'paused by kim@desk',
        'npx --no-install quorate resume --fleet api (when the maintenance is done)',
      ],
    ],
    'the majority is lost, and a person decides': [
      LOST,
      40_000,
      { ...POLICY, failover: 'tell' },
      [
        'api  QuorumLost for 30s, mode act',
        'waiting for your decision',
        'npx --no-install quorate failover --fleet api --reason "..." (asks you first)',
      ],
    ],
    'a rail holds': [
      { ...withVictim(hung), inventory: { groupTagged: false } },
      12_000,
      POLICY,
      [
        'api  Degraded for 2s, mode act',
        'blocked: opt-in tag (I11)',
        'npx --no-install quorate plan --fleet api (and see I11 in docs/runbook.md)',
      ],
    ],
    'its sick member is kept': [
      KEPT,
      12_000,
      POLICY,
      [
        'api  Degraded for 2s, mode act',
        'leaving i-3 alone: it is kept',
        'npx --no-install quorate keep --fleet api i-3 --end (lets Quorate remediate it)',
      ],
    ],
    'no observer sees it': [
      { ...HEALTHY_THREE, more: { rounds: BLIND } },
      5_000,
      POLICY,
      [
        'api  Blind for 5s, mode act',
        'cannot see the cluster',
        'npx --no-install quorate probe --fleet api (shows what each prober sees)',
      ],
    ],
  };

  it.each(Object.entries(cases))('%s', (_, [scene, ms, policy, [how, now, you]]) => {
    const lines = linesOf(scene, ms, policy);

    // The suggested command must fit on the third line, but its explanation may wrap onto further lines.
    const unwrapped = lines
      .join('\n')
      .replaceAll(/\n {11}/g, ' ')
      .split('\n');
    expect(unwrapped.slice(0, 3)).toEqual([how, `now        ${now}`, `you        ${you}`]);
    expect(lines[2]).toContain(you?.split(' (')[0]);
    expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(80);
  });

  it('and the blocks are listed in full below', () => {
    const text = linesOf(LOST, 40_000, { ...POLICY, failover: 'tell' }).join(' ');

    expect(text.replaceAll(/ +/g, ' ')).toContain(
      'held only by the 2 failed members): npx --no-install quorate failover',
    );
  });

  it('and a member within its tolerance is Healthy, and suspected', () => {
    expect(linesOf(withVictim(hung), 5_000)).toContain(
      'i-3                  10.0.0.3         Healthy, suspected: silent for 4 s of 10 s',
    );
  });
});
