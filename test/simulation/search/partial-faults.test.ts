/** The faults under which a member answers and still fails its users, played without Quorate. */
import { describe, expect, it } from 'vitest';
import {
  cutLink,
  databaseFailover,
  databaseOutage,
  FAULTS,
  packetLoss,
  poolFills,
  proberPacketLoss,
  serviceFault,
} from '../stories/faults.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FASTEST_CHECK } from '../world/fleet.ts';
import { playTwin } from '../world/twin.ts';
import { Truth } from '../world/world.ts';
import { ordinaryStory, type Settings } from './stories.ts';

const scriptOf = (troubles: readonly Trouble[], fleet: Settings = {}) =>
  ordinaryStory('partial', { healthCheck: FASTEST_CHECK, ...fleet }, troubles).script;
const failsAtEnd = (...troubles: readonly Trouble[]) => playTwin(scriptOf(troubles)).users.requests.at(-1)!.failed > 0;
const restart = serviceFault('restart', 0);

describe('packet loss', () => {
  it('keeps an ended process in the member list', () => {
    const truth = new Truth(scriptOf([packetLoss(2, 0.3), FAULTS.crash(2, 10)]));
    truth.advance(at(27));
    expect(truth.isListed(truth.nodes[1]!)).toBe(true);
    truth.advance(at(30));
    expect(truth.isListed(truth.nodes[1]!)).toBe(false);
  });

  // The bounds for 15 % and 30 % are the best and the worst run on real members.
  it.each([
    [0.03, 0, 0],
    [0.15, 107, 551],
    [0.3, 567, 2_327],
  ])('of %d fails %d to %d of the 7,700 requests of two minutes', (share, least, most) => {
    const { users } = playTwin(scriptOf([packetLoss(2, share, 0, 120)]));
    const failed = (7_700 * users.failedMs) / 120_000;
    expect(failed).toBeGreaterThanOrEqual(least);
    expect(failed).toBeLessThanOrEqual(most);
  });

  it.each([
    [
      'of a host fails the probers independently',
      packetLoss(2, 0.3),
      ['ok ok', 'ok silent', 'silent ok', 'silent silent'],
    ],
    ['on one path fails only that prober', proberPacketLoss(2, 0.3), ['ok ok', 'ok silent']],
  ])('%s', (_, fault, expected) => {
    const truth = new Truth(scriptOf([fault]));
    const asked = { ids: ['i-2'], deadlineMs: 500, questions: { crossings: [], safety: false } };
    const answers = Array.from({ length: 60 }, (__, second) => {
      truth.advance(at(second));
      const rounds = ['probe-a', 'probe-b'].map((observer) => truth.probes.round(observer, asked));
      return rounds.map((round) => 'sights' in round && round.sights['i-2']!.health.answer).join(' ');
    });
    expect(new Set(answers)).toEqual(new Set(expected));
  });
});

it.each([packetLoss(3, 0.3), cutLink(2, 3)])(
  'the fault $what outlasts a restart, and ends with the member',
  (fault) => {
    expect(failsAtEnd(fault, restart(3, 30))).toBe(true);
    expect(failsAtEnd(fault, FAULTS.crash(3, 30))).toBe(false);
    expect(playTwin(scriptOf([fault, FAULTS['ec2-ends'](3, 30)])).truth.isSteady).toBe(true);
  },
);

it.each([
  ['a full pool', poolFills(2), [false, true, false], [false, false, false]],
  ['a database failover', databaseFailover(), [true, true, true], [true, false, true]],
])('%s ends with the process', (_, fault, before, after) => {
  const truth = new Truth(scriptOf([fault, restart(2, 30)]));
  const failingAt = (second: number) => {
    truth.advance(at(second));
    return truth.nodes.map((node) => truth.failsApplication(node, 'users'));
  };
  expect([failingAt(20), failingAt(60)]).toEqual([before, after]);
});

it.each([true, false])(
  'no process starts in a database outage; with Restart=always one does later: %s',
  (restartsAlways) => {
    const truth = new Truth(scriptOf([databaseOutage(0, 120), restart(2, 30)], { restartsAlways }));
    truth.advance(at(119));
    expect(truth.nodes[1]!.hasJoined).toBe(false);
    truth.advance(at(140));
    expect(truth.nodes[1]!.hasJoined).toBe(restartsAlways);
  },
);

describe('a stop that arrives after 2 s', () => {
  const exitSecondOf = (fault: Trouble, stopsGracefully: boolean, killAtS?: number) => {
    const truth = new Truth(scriptOf([fault], { stopsGracefully }));
    const command = { target: truth.nodes[2]!, fence: 1, notAfterMs: Infinity };
    for (let second = 0; second < 120; second += 1) {
      truth.advance(at(second));
      if (second === 0) truth.perform({ ...command, kind: 'stop', stopMs: 30_000 });
      if (second === killAtS) truth.perform({ ...command, kind: 'kill', startedBeforeMs: at() });
      if (command.target.spawnedAtMs === Infinity) return second;
    }
    return Infinity;
  };

  it.each([
    ['application errors', 2, 2, databaseFailover()],
    ['a full pool', 92, 92, poolFills(3)],
    ['a pause of 6 s', 7, 7, FAULTS.waves(3)],
    ['packet loss', 2, 25, packetLoss(3, 0.3)],
    ['a cut link', 2, 92, cutLink(2, 3)],
    ['a hang', 92, 92, FAULTS.hang(3)],
  ])('ends a JVM with %s at %d s, or at %d s with the graceful hook', (_, byDefault, gracefully, fault) => {
    expect([exitSecondOf(fault, false), exitSecondOf(fault, true)]).toEqual([byDefault, gracefully]);
  });

  it('does not delay a kill', () => {
    expect(exitSecondOf(cutLink(2, 3), true, 10)).toBe(12);
  });
});
