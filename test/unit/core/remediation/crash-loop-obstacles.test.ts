/** When repeated crashes count as a loop, and when a new instance is expected to end it. */
import { expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment } from '../../../../src/core/model/actions.ts';
import type { Exit } from '../../../../src/core/model/stored/host-record.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { crashLoopingMember, crashLoopsOf } from '../../../../src/core/remediation/triggers/crash-loop.ts';
import { all, type Change, core, host, state, thirdInstance } from '../../../support/core/changes.ts';
import { idOf, T0 } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const NOW_MS = T0 + 2_000;
const agoMs = (seconds: number): number => NOW_MS - 1_000 * seconds;
const exits = (n: number, ...agesS: number[]): Exit[] => agesS.map((s) => ({ instanceId: idOf(n), atMs: agoMs(s) }));
const crashes = (n: number, ...agesS: number[]): Exit[] =>
  exits(n, ...agesS).map((each) => ({ ...each, isConfirmed: true }));

const LOOPING = state({ exits: crashes(3, 200, 100, 1) })(decide({ nodes: { 3: { 1: 'down' } }, untilS: 2 }).situation);

const killed = (ageS: number): Change => state({ kills: [{ instanceId: 'i-2', seat: 1, atMs: agoMs(ageS) }] });
const replaced = (ageS: number): Change => state({ crashLoopReplacement: { instanceId: 'i-9', atMs: agoMs(ageS) } });
const knownAsSuccessor = (each: Assessment): Assessment => {
  const crashLoops = [{ instanceId: 'i-3', sinceMs: T0, obstacle: 'successor' }];
  return state({ summary: { ...each.state.summary!, crashLoops } })(each);
};

it.each<[string, (string | undefined)[], Change]>([
  ['its host has confirmed three crashes', [undefined], all()],
  [
    'only the last of three quick exits is confirmed',
    ['unconfirmed'],
    state({ exits: [...exits(3, 30, 20), ...crashes(3, 1)] }),
  ],
  [
    'the confirmed crashes are those of a peer',
    ['unconfirmed'],
    state({ exits: [...crashes(2, 300, 250), ...exits(3, 200, 100), ...crashes(3, 1)] }),
  ],
  ['its last exit is too recent to be confirmed', [], state({ exits: exits(3, 200, 100, 44) })],
  ['its host has confirmed none of them in time', ['unconfirmed'], state({ exits: exits(3, 200, 100, 45) })],
  ['a peer was killed a minute ago', ['peer'], killed(60)],
  ['a peer was killed 20 minutes ago', [undefined], killed(1_200)],
  ['another loop was replaced 20 minutes ago', ['successor'], replaced(1_200)],
  ['that was over an hour ago, and this loop has gone on since', ['successor'], all(replaced(4_000), knownAsSuccessor)],
  ['its instance is gone', [], state({ exits: crashes(9, 200, 100, 1) })],
  ['its instance is terminating', [], thirdInstance({ lifecycle: 'Terminating' })],
  ['its instance is protected', [], thirdInstance({ kept: { reason: 'debugging', untilMs: null } })],
])('a member keeps exiting, and %s: loops with the obstacles %j', (_, expected, change) => {
  expect(crashLoopsOf(change(LOOPING)).map(({ obstacle }) => obstacle)).toEqual(expected);
});

it.each<[string, string | undefined, Change]>([
  ['is down', 'i-3', all()],
  [
    'was stopped on its host',
    undefined,
    host({ report: { askedAtMs: NOW_MS, service: 'inactive', startedAtMs: null } }),
  ],
  ['has an unhealthy peer', undefined, core(1)],
])('a member in a crash loop that %s leads to the replacement of %s', (_, expected, change) => {
  expect(crashLoopingMember(tickOf(withFacts(change(LOOPING))))?.node.instanceId).toBe(expected);
});
