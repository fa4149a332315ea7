/**
 * I15: an instance whose member process is gone is terminated only after a recent report from its host, or after its
 * startup grace period.
 */
import { describe, expect, it } from 'vitest';
import {
  afterAction,
  command,
  event,
  FAULTS,
  failingAction,
  once,
  paused,
  serviceFault,
} from '../../stories/faults.ts';
import { FIRST_STEPS } from '../../stories/first-steps.ts';
import { actionsOf, play, secondOf } from '../../stories/play.ts';
import type { Played } from '../../world/drive.ts';
import { at, type Trouble } from '../../world/faults.ts';
import { runningAs } from './support.ts';

const { hang, crash, stall } = FAULTS;
const GRACE_S = 60;
const FLEET = { policy: { startupGraceMs: GRACE_S * 1_000 } };
const harmsOf = (played: Played) => actionsOf(played, 'quarantine', 'kill', 'fence', 'replace', 'terminate');
const restart = (bootS: number) => serviceFault('restart', 0, bootS * 1_000);
const stop = serviceFault('stop', 600_000);

describe('a member whose process is gone', () => {
  it('is killed early if its host reports a failed service', async () => {
    expect(secondOf(await play(0.3, FLEET, [crash(3)]), 'kill i-3')).toBeLessThan(15);
  });

  it.each([
    ['a running service', {}, [restart(600)(3)]],
    ['a starting service', { adapt: runningAs('starting') }, [restart(600)(3)]],
    ['nothing', {}, [crash(3), { at: at(), what: 'agentDown', nodes: [2], lastsMs: Infinity }]],
  ] as const)('is killed after its grace if its host reports %s', async (_, hosts, troubles) => {
    expect(secondOf(await play(1.2, { ...FLEET, ...hosts }, troubles), 'kill i-3')).toBeGreaterThan(GRACE_S);
  });

  it('is left alone if its host reports a stopped service', async () => {
    expect(actionsOf(await play(1.2, FLEET, [stop(3)]))).toEqual(['deregister i-3']);
  });

  it.each<[string, readonly Trouble[]]>([
    ['a reboot', [serviceFault('reboot', 30_000)(3, 2.1)]],
    ['a pause, in which an operator restarted it', [paused(1, 100), restart(45)(3, 90)]],
    [
      'a gap in observation',
      [
        { at: at(1), what: 'blind', observer: 'probe-a', lastsMs: 15_000 },
        { at: at(1), what: 'blind', observer: 'probe-b', lastsMs: 15_000 },
        restart(40)(3, 10),
      ],
    ],
  ])('is not judged by a report from before %s', async (_, troubles) => {
    const whenAsked = once(({ state }) => state?.asked?.[0]?.commandId != null, ...troubles);
    const played = await play(3, FLEET, [crash(3), whenAsked]);
    expect(harmsOf(played)).toEqual([]);
  });

  it("is evicted at once by an operator's command", async () => {
    const played = await play(0.4, FLEET, [restart(600)(3), command('evict')(20, 3)]);
    expect(secondOf(played, 'kill i-3')).toBeGreaterThan(20);
  });
});

describe.each(FIRST_STEPS)('a member that is restarted just as its %s is sent', (first, more) => {
  const fleet = { ...FLEET, ...more };

  it("is neither replaced nor killed again: the host's refusal is waited for, and it has its grace", async () => {
    // The host takes no queries, so only its refusal shows the new process.
    const played = await play(1.2, fleet, [failingAction('ask'), hang(3), afterAction(first, restart(40)(3))]);
    expect(actionsOf(played, 'quarantine', 'kill', 'replace', 'register')).toEqual([`${first} i-3`, 'register i-3']);
  });

  it('is killed when the new process does not come up within its grace', async () => {
    const played = await play(1.5, fleet, [hang(3), afterAction(first, restart(600)(3))]);
    expect(harmsOf(played)).toEqual([`${first} i-3`, 'kill i-3', 'replace i-3']);
    expect(secondOf(played, 'replace')).toBeGreaterThan(secondOf(played, first)! + GRACE_S);
  });
});

describe('a member that is restarted after its quarantine', () => {
  it('has its grace when the host refuses the kill', async () => {
    const played = await play(1.8, FLEET, [hang(3), afterAction('kill', restart(600)(3))]);
    expect(harmsOf(played)).toEqual(['quarantine i-3', 'kill i-3', 'kill i-3', 'replace i-3']);
    expect(secondOf(played, 'replace')).toBeGreaterThan(secondOf(played, 'kill')! + GRACE_S);
  });
});

describe.each(FIRST_STEPS)("Quorate's own %s", (first, more) => {
  const fleet = { ...FLEET, ...more };
  const killed = [...new Set([`${first} i-3`, 'kill i-3'])];

  it('leaves its grace to a member that is restarted during a pause that follows the kill', async () => {
    const unmask = event(27, ({ truth }) => Object.assign(truth.find('i-3')!, { isMasked: false }));
    // The story ends within that grace.
    const minutes = first === 'kill' ? 1.5 : 1.8;
    const played = await play(minutes, fleet, [
      hang(3),
      afterAction('kill', paused(0, 33), unmask, restart(600)(3, 28)),
    ]);
    expect(harmsOf(played)).toEqual(killed);
  });

  it.each([...new Set([first, 'kill'] as const)])(
    "is not taken for an operator's stop after a pause that follows the %s",
    async (step) => {
      const played = await play(1.3, fleet, [hang(3), afterAction(step, paused(0, 33))]);
      expect(harmsOf(played)).toEqual([...killed, 'replace i-3']);
      expect(secondOf(played, 'replace')).toBeGreaterThan(secondOf(played, step)! + 33);
    },
  );

  it("does not explain an operator's stop that follows the host's refusal", async () => {
    const played = await play(1, fleet, [stall(3), afterAction(first, restart(2)(3), stop(3, 9))]);
    expect(harmsOf(played)).toEqual([`${first} i-3`]);
  });

  it('causes no block before the replacement', async () => {
    const played = await play(0.7, fleet, [hang(3)]);
    expect(harmsOf(played)).toEqual([...killed, 'replace i-3']);
    expect(played.reports.filter(({ plan }) => plan.kind === 'hold')).toEqual([]);
  });
});
