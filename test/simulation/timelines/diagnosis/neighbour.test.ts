/** Two members on one instance: the probed member fails, and the other may be healthy. */
import { describe, expect, it } from 'vitest';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import { readNames, readView } from '../../../../src/prober/view.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const uuidOf = (n: number): string => `0000000${n}-250e-47a9-b77a-2796a16f53a2`;

/**
 * Builds the probe responses of instance `self`. Each listed member is `[host number, port]`, and the responding member
 * is the one on port 5701.
 */
const listing = (hostOf: (n: number) => string) => {
  return (self: number, ...members: readonly (readonly [number, number])[]): ProbeResponses => {
    const told = {
      members: members.map(([n, port]) => ({
        address: `[${hostOf(n)}]:${port}`,
        uuid: uuidOf(port === 5701 ? n : 9),
        localMember: n === self && port === 5701,
      })),
    };
    const names = readNames(told, { address: w.addressOf(self), port: 5701 });
    const view = { ...readView(told), tookMs: 2 };
    return { ...w.works(), view, ...(names !== null && { names }) };
  };
};

const ONE_EACH = [
  [1, 5701],
  [2, 5701],
  [3, 5701],
] as const;
const SECOND = [3, 5702] as const;

describe.each([
  ['addresses', listing(w.addressOf)],
  ['public addresses', listing((n) => `54.0.0.${n}`)],
  ['host names', listing((n) => `node${n}.internal`)],
])('two members on one instance, by %s', (_name, tells) => {
  const scene = (third: ProbeResponses | null, ...members: readonly (readonly [number, number])[]) => ({
    sights: {
      1: tells(1, ...members),
      2: tells(2, ...members),
      3: third ?? tells(3, ...members),
    },
  });
  const both = [...ONE_EACH, SECOND];
  const at = (s: number, of: w.Scene) => ({ fromMs: T0 + s * 1_000, scene: of });
  const actsIn = (steps: ReturnType<typeof w.play>) => steps.flatMap(({ plan }) => w.actionKindsOf(plan));

  it('are left alone when one hangs, also once it is unlisted, and operators are told what to do', () => {
    const steps = w.play(
      [
        at(-60, scene(null, ...both)),
        at(1, scene(w.hung, ...both)),
        at(60, scene(w.hung, [1, 5701], [2, 5701], SECOND)),
      ],
      T0 + 400_000,
    );
    expect(actsIn(steps)).toEqual([]);
    const { nodes, plan } = steps.at(-1)!;
    expect(nodes[2]).toMatchObject({ condition: 'Unknown', isLeftToPeople: true });
    expect(plan).toMatchObject({ kind: 'hold', holds: [{ rail: 'I5', instanceId: 'i-3' }] });
    expect(JSON.stringify(plan)).toMatch(/run one member an instance/);
  });

  it('are reported while the cluster is healthy', () => {
    const { nodes } = w.play([at(-60, scene(null, ...both))], T0).at(-1)!;
    expect(nodes.map(({ condition }) => condition)).toEqual(['Healthy', 'Healthy', 'Healthy']);
    expect(nodes[2]?.because).toMatch(/run one member an instance/);
    expect(nodes[1]?.because).not.toMatch(/run one member/);
  });

  it('are not assumed when a restarted member is listed beside its previous process for some seconds', () => {
    const steps = w.play(
      [at(-60, scene(null, ...ONE_EACH)), at(1, scene(w.hung, ...both)), at(8, scene(w.hung, ...ONE_EACH))],
      T0 + 30_000,
    );
    const act = steps.find(({ plan }) => plan.kind === 'act');
    expect(act?.nowMs).toBe(T0 + 11_000);
    expect(act?.nodes[2]).toMatchObject({ condition: 'Zombie' });
  });
});
