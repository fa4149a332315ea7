/**
 * I15: an instance whose member process is gone is terminated only after a recent report from its host, or after its
 * startup grace period.
 */
import { describe, expect, it } from 'vitest';
import { play, STALLED, type Story } from '../../../support/core/cluster.ts';

const policy = { startupGraceMs: 60_000 };
const NEWER = { status: 'failed', detail: 'refused: another process', exitCode: 14 } as const;
const harms = (story: Story): readonly string[] =>
  play({ policy, ...story }).acts.filter((each) => !each.includes('register'));

describe('a member whose process is gone', () => {
  const nodes = { 3: { 1: 'down' } } as const;

  it.each([
    ['failed', '9 kill 3'],
    ['running', '61 kill 3'],
    ['starting', '61 kill 3'],
    [undefined, '61 kill 3'],
    ['inactive', undefined],
  ])('and whose host reports %s is first harmed by: %s', (word, first) => {
    expect(harms({ nodes, host: () => word, untilS: 70 })[0]).toBe(first);
  });

  it('has its grace while its host reboots', () => {
    expect(harms({ nodes: { 3: { 1: 'off', 30: 'down', 50: 'healthy' } }, untilS: 70 })).toEqual([]);
  });

  it.each([
    ['AWS reports its hardware as failed', { impairments: [{ kind: 'systemStatus', code: 'impaired', atMs: null }] }],
    ['its instance is stopped', { ec2State: 'stopped' }],
  ] as const)('has none when %s', (_, change) => {
    const instance = (s: number, n: number) => (n === 3 && s >= 1 ? change : {});
    expect(harms({ nodes: { 3: { 1: 'off' } }, instance, untilS: 15 })[0]).toBe('11 kill 3');
  });

  it('is not judged by a report from before a reboot', () => {
    const host = (s: number) => (s < 7 ? 'failed' : undefined);
    expect(harms({ nodes: { 3: { 1: 'down', 8: 'off' } }, host, untilS: 50 })).toEqual([]);
  });

  it('is not judged by a report from before a pause, in which an operator restarted it', () => {
    const host = (s: number) => (s < 100 ? 'failed' : `running age=${s - 100}`);
    const story = {
      nodes: { 3: { 1: 'down', 150: 'healthy' } },
      host,
      paused: [8, 110],
      untilS: 160,
    } as const;
    expect(harms(story)).toEqual([]);
  });

  it('is not judged by a report from before a gap in observation', () => {
    const host = (s: number) => (s < 7 ? 'failed' : 'running age=1');
    expect(harms({ nodes, host, gap: [7, 20], untilS: 50 })).toEqual([]);
  });

  it("is evicted at once by an operator's command", () => {
    expect(harms({ nodes, host: () => 'starting', orders: { 20: ['evict', 3] }, untilS: 25 })[0]).toBe('20 kill 3');
  });

  it('causes no block during its grace period', () => {
    expect(play({ nodes, policy, untilS: 50 }).steps.every(({ plan }) => plan.kind !== 'hold')).toBe(true);
  });
});

describe('a member that is restarted just as it is killed', () => {
  const restarted = {
    nodes: { 3: { 1: 'hung', 12: 'down' } },
    kill: () => NEWER,
    host: (s: number) => `running age=${s < 12 ? 9_999 : s - 12}`,
  } as const;

  it("is neither replaced nor killed again: the host's refusal is waited for, and it has its grace", () => {
    const { acts } = play({
      ...restarted,
      nodes: { 3: { 1: 'hung', 12: 'down', 50: 'healthy' } },
      policy,
      untilS: 60,
    });
    expect(acts.filter((each) => !each.includes('deregister'))).toEqual(['11 kill 3', '50 register 3']);
  });

  it('is killed when the new process does not come up within its grace', () => {
    expect(harms({ ...restarted, untilS: 75 })).toEqual(['11 kill 3', '74 kill 3']);
  });

  it('has its grace too when it is restarted during a pause that follows the kill', () => {
    const host = (s: number) => `running age=${s < 40 ? 9_999 : s - 40}`;
    expect(harms({ nodes: { 3: { 1: 'hung' } }, host, paused: [12, 45], untilS: 90 })).toEqual(['11 kill 3']);
  });
});

describe("Quorate's own kill", () => {
  it("is not taken for an operator's stop after a pause", () => {
    expect(harms({ nodes: { 3: { 1: 'hung' } }, paused: [12, 45], untilS: 60 })).toEqual(['11 kill 3', '49 replace 3']);
  });

  it("does not explain an operator's stop that follows the host's refusal", () => {
    const story = {
      nodes: { 3: { 1: STALLED, 8: 'healthy', 15: 'down' } },
      kill: () => NEWER,
      host: (s: number) => (s >= 15 ? 'inactive' : 'running age=9999'),
      untilS: 40,
    } as const;
    expect(harms(story)).toEqual(['6 kill 3']);
  });

  it('causes no block before the replacement', () => {
    const { steps, acts } = play({ nodes: { 3: { 1: 'hung' } }, untilS: 20 });
    expect(acts.at(-1)).toBe('14 replace 3');
    expect(steps.every(({ plan }) => plan.kind !== 'hold')).toBe(true);
  });
});
