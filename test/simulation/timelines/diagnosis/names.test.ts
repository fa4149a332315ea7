/**
 * When member lists contain addresses that EC2 does not report, members are matched to instances by the names that they
 * report for themselves.
 */
import { describe, expect, it } from 'vitest';
import { HOST_NAMES } from '../../../../src/prober/evaluate/probe-kinds.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const nameOf = (n: number): string => `0000000${n}-250e-47a9-b77a-2796a16f53a2`;

/** The member is `[nodeN.internal]:5701` in every list, including its own. */
const byName = (self: number, ...members: number[]): ProbeResponses => ({
  ...w.works(),
  view: { answer: 'wrong', cause: 'garbage', detail: 'lists no IPv4 address', tookMs: 2 },
  names: { self: nameOf(self), members: members.map(nameOf) },
});

/** The member has a public address in every list. */
const byPublicAddress = (self: number, ...members: number[]): ProbeResponses => ({
  ...byName(self, ...members),
  view: {
    answer: 'ok',
    value: { members: members.map((n) => ({ address: `54.0.0.${n}`, uuid: nameOf(n) })) },
    tookMs: 2,
  },
});

describe.each([
  ['host names', byName],
  ['public addresses', byPublicAddress],
])('members that list %s', (_name, sight) => {
  const whole: w.Scene = {
    sights: { 1: sight(1, 1, 2, 3), 2: sight(2, 1, 2, 3), 3: sight(3, 1, 2, 3) },
  };
  const healthy = w.play([{ fromMs: T0 - 20_000, scene: whole }], T0).at(-1)!;

  it('are a cluster', () => {
    expect(healthy.cluster).toMatchObject({ condition: 'Quorate', core: ['i-1', 'i-2', 'i-3'] });
  });

  it('have a hung member evicted that they still list', () => {
    const scene = { sights: { ...whole.sights, 3: w.hung } };
    const { state } = healthy;
    const act = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 30_000, { state }).find(({ plan }) => plan.kind === 'act');
    expect(act?.nodes[2]).toMatchObject({ instanceId: 'i-3', condition: 'Zombie' });
    expect(act?.nowMs).toBe(T0 + 11_000);
  });

  it("trust no member that claims another's name, and assign the name to neither", () => {
    const scene = { sights: { ...whole.sights, 3: sight(2, 1, 2, 3) } };
    const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 400_000, { state: healthy.state });
    expect(steps.filter(({ plan }) => plan.kind === 'act')).toEqual([]);
    const [, second, third] = steps.at(-1)!.nodes;
    expect(second).toMatchObject({ condition: 'Unknown' });
    expect(second?.because).toMatch(/same uuid as i-3/);
    expect(third?.because).toMatch(/same uuid as i-2/);
  });
});

describe('a cluster in which one member alone has a public address', () => {
  /** The list that all members report. A member that sees only plain addresses reports no names. */
  const view = w.viewOf(1, 2, 3);
  const members = [1, 2, 3].map((n) => ({
    address: n === 3 ? '54.0.0.3' : w.addressOf(n),
    uuid: nameOf(n),
  }));
  const plain = { ...w.works(), view: { ...view, value: { members } } } as ProbeResponses;
  const foreign = { ...plain, names: { self: nameOf(3), members: [1, 2, 3].map(nameOf) } };

  it('has that member evicted when it hangs', () => {
    const story = [
      { fromMs: T0 - 20_000, scene: { sights: { 1: plain, 2: plain, 3: foreign } } },
      { fromMs: T0 + 1_000, scene: { sights: { 1: plain, 2: plain, 3: w.hung } } },
    ];
    const act = w.play(story, T0 + 30_000).find(({ plan }) => plan.kind === 'act');
    expect(act?.nodes[2]).toMatchObject({ instanceId: 'i-3', condition: 'Zombie' });
    expect(act?.nowMs).toBe(T0 + 11_000);
    expect(w.actionKindsOf(act?.plan)).toEqual(['deregister', 'kill']);
  });
});

describe('a list on which no member identifies itself', () => {
  const strange: ProbeResponses = {
    ...w.works(),
    view: {
      answer: 'ok',
      value: { members: [1, 2, 3].map((n) => ({ address: `54.0.0.${n}`, uuid: nameOf(n) })) },
      tookMs: 2,
    },
  };
  const playOn = (scene: w.Scene) => w.play([{ fromMs: T0 + 1_000, scene }], T0 + 400_000, { state: w.quorate() });

  it.each([
    ['of one member', w.withVictim(strange)],
    ['of all', { sights: { 1: strange, 2: strange, 3: strange } }],
  ])('%s causes no action, and its remedy is reported', (_name, scene) => {
    const steps = playOn(scene);
    expect(steps.filter(({ plan }) => plan.kind === 'act')).toEqual([]);
    expect(steps.at(-1)?.nodes[2]).toMatchObject({
      condition: 'Unknown',
      because:
        'responds, but is not on its own list of members (54.0.0.1, 54.0.0.2, 54.0.0.3): set hazelcast.network.public-address to 10.0.0.3',
    });
  });
});

it('host names without uuids (2.x) cause no action and report their remedy, also if the member listed addresses before', () => {
  const view = { answer: 'wrong', cause: 'garbage', detail: HOST_NAMES, tookMs: 2 } as const;
  const named = { ...w.works(), view };
  const scene = { sights: { 1: named, 2: named, 3: named } };
  const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 400_000, { state: w.quorate() });
  expect(steps.filter(({ plan }) => plan.kind === 'act')).toEqual([]);
  expect(steps.at(-1)?.nodes[2]).toMatchObject({
    condition: 'Unknown',
    because: expect.stringMatching(/it has host names: set hazelcast\.network\.public-address/),
  });
});
