/** How a failing member is diagnosed when its instance is going away, or when it was slow before. */
import { describe, expect, it } from 'vitest';
import * as w from '../../../support/core/observations.ts';
import { decide, takes } from '../../../support/core/timeline.ts';

const { T0 } = w;

it('no command is expected to run on a host that EC2 is stopping, even while its SSM agent counts as online', () => {
  const isHostSilentIn = (ec2State: string) =>
    decide({ nodes: { 3: { 1: 'down' } }, instance: (s, n) => (n === 3 && s >= 1 ? { ec2State } : {}), untilS: 2 }).last
      .nodes[2]?.hostSilent;

  expect(isHostSilentIn('stopping')).toBe(true);
  expect(isHostSilentIn('running')).toBe(false);
});

it('a very slow member that stops answering gets the tolerance for a GC pause', () => {
  const suspicionAt = (untilS: number) =>
    decide({ nodes: { 3: { 1: takes(2_500), 65: 'hung' } }, policy: { fleetKillsMax: 0 }, untilS }).last.nodes[2]
      ?.suspicion;

  expect(suspicionAt(64)).toBeNull();
  expect(suspicionAt(66)).toMatchObject({ evidence: 'silence', ripeAtMs: T0 + 65_000 + w.POLICY.silenceToleranceMs });
});

describe('a draining member that its peers reach, and the probers do not', () => {
  const diagnosisOf = (drained: number) => {
    const all = [...new Set([1, 2, 3, drained])];
    const sights = Object.fromEntries(all.map((n) => [n, n === drained ? w.vanished : w.works(...all)]));
    const crossings = [1, 2].map((via) => w.crossing(via, drained, 'ok'));
    const rounds = ['probe-a', 'probe-b'].map((name) => ({ ...w.round(name, sights), crossings }));
    const instances = all.map((n) => w.instance(n, n === drained ? { lifecycle: 'Terminating' } : {}));
    const scene = { sights, instances, more: { rounds } };
    const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 20_000, { state: w.quorate() });
    return steps.at(-1)?.nodes.find(({ instanceId }) => instanceId === w.idOf(drained));
  };

  it('is left to Auto Scaling if it has never answered a probe', () => {
    expect(diagnosisOf(4)).toMatchObject({ condition: 'Unknown', because: expect.stringContaining('is leaving') });
  });

  it('is reported as unreachable if it was healthy before', () => {
    expect(diagnosisOf(3)).toMatchObject({ condition: 'Unreachable' });
  });
});
