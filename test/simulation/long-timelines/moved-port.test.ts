/** Tests members that listen on the next higher port, because their usual port was still in use when they started. */
import { describe, expect, it } from 'vitest';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import * as w from '../../support/core/observations.ts';

const { T0 } = w;
const SERVES = { answer: 'ok', value: null, tookMs: 2 } as const;
const uuidOf = (n: number): string => `0000000${n}-250e-47a9-b77a-2796a16f53a2`;

/**
 * Builds the probe responses of member `self`. `hostOf` returns the address of each member in its member list, and
 * `third` selects the UUID of the third member's process.
 */
const listing =
  (hostOf: (n: number) => string) =>
  (self: number, third: number): ProbeResponses => {
    const uuids = [1, 2, third].map(uuidOf);
    const members = uuids.map((uuid, at) => ({ address: hostOf(at + 1), uuid }));
    const view = { answer: 'ok', value: { members }, tookMs: 3 } as const;
    const names = { self: uuids[self - 1] ?? '', members: uuids, host: hostOf(self) };
    return { ...w.works(), view, ...(hostOf !== w.addressOf && { names }) };
  };

describe.each([
  ['addresses', listing(w.addressOf), {}],
  ['others', listing((n) => `54.0.0.${n}`), { uuid: uuidOf(4) }],
])('a member that its peers list on a port that probers cannot reach, by %s', (_name, responsesOf, portDetails) => {
  const healthy = { sights: { 1: responsesOf(1, 3), 2: responsesOf(2, 3), 3: responsesOf(3, 3) } };
  const { state } = w.play([{ fromMs: T0 - 20_000, scene: healthy }], T0).at(-1)!;

  it.each([
    ['refuses', { ...w.killed, application: SERVES }],
    ['is filtered', { ...w.vanished, application: SERVES }],
    ['is held by a program that hangs', { ...w.hung, application: SERVES }],
    ['refuses, and its application fails', w.killed],
  ])('is left alone, and operators are notified which port to open, when its usual port %s', (_how, responses) => {
    const moved = { ...responses, shut: { port: 5702, by: 'peers', ...portDetails } } as const;
    const scene = { sights: { 1: responsesOf(1, 4), 2: responsesOf(2, 4), 3: moved } };
    const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 400_000, { state });
    expect(steps.flatMap(({ plan }) => w.actionKindsOf(plan))).toEqual([]);
    expect(steps.at(-1)?.nodes[2]).toMatchObject({
      condition: 'Unknown',
      because: expect.stringContaining('let the probers in on port 5702'),
    });
  });
});
