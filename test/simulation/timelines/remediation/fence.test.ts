/** Eviction step 3: peers fence a victim whose own host does not respond. */

import { describe, expect, it } from 'vitest';
import { inFlightOf } from '../../../../src/core/model/evictions.ts';
import type { FencedHost } from '../../../../src/core/model/stored/eviction.ts';
import { commandBatchesOf, FENCE_EFFECT_DUE_MS } from '../../../../src/core/remediation/operations/fence.ts';
import * as w from '../../../support/core/observations.ts';
import { settle } from '../../../support/core/settle.ts';
import { afterAction, command, FAULTS, failingAction, paused, processFault } from '../../stories/faults.ts';
import { actionsOf, play, secondOf } from '../../stories/play.ts';
import { reporting } from '../../stories/reporting.ts';
import { story } from '../../stories/story.ts';
import { drive, failuresOf, type Played } from '../../world/drive.ts';
import { at, type Trouble } from '../../world/faults.ts';

const { T0 } = w;
const { hang, 'host-gone': hostGone } = FAULTS;
const SHORT_FENCE = { fenceMs: 60_000 };

/** The fences and lifts in order, each with the hosts that it was sent to. */
const commandsOf = ({ acts }: Played): readonly string[] =>
  acts.flatMap(({ act }) => ('hosts' in act ? [act.kind, ...act.hosts].join(' ') : []));

/** Why the fence step ended, as the eviction records it. */
const fenceStepOf = ({ reports }: Played) =>
  reports.flatMap(({ inFlight }) => inFlight?.rungs ?? []).findLast(({ rung }) => rung === 'fence');

const agentsDown = (members: readonly number[], forS = Infinity) =>
  ({ at: at(), what: 'agentDown', nodes: members.map((n) => n - 1), lastsMs: forS * 1_000 }) satisfies Trouble;

/** These hosts report that they have refused each fence. With `agentsDown`, they also apply none. */
const refusing = (hosts: readonly string[], untilS = Infinity) =>
  reporting({
    command: ({ kind }, { instanceId }, s) =>
      kind === 'fence' &&
      hosts.includes(instanceId) &&
      s < untilS && { status: 'failed', detail: 'refused: late by 3 s' },
  });

describe('the fence by peers', () => {
  it('begins beside the kill when nothing can be run on the host: the master alone, the others after it', async () => {
    const played = await play(0.4, {}, [hostGone(3)]);
    expect(commandsOf(played)).toEqual(['fence i-1', 'fence i-2']);
    const [first, second] = played.acts.filter(({ act }) => act.kind === 'fence');
    expect(secondOf(played, 'fence')! - secondOf(played, 'kill')!).toBeLessThan(1);
    expect(second!.atMs - first!.atMs).toBeGreaterThan(2_000);
  });

  it('includes the partition of a split that waits for the victim before it drops the master', () => {
    const split: w.Scene = {
      sights: { 1: w.works(1, 3), 2: w.works(1, 2, 3), 3: w.vanished },
      instances: [w.instance(1), w.instance(2), w.instance(3, { target: 'unhealthy', agentOnline: false })],
    };
    const first = w.firstActionStep(split)!;
    const commands = [w.result(1, 'fence', { status: 'succeeded', detail: 'done' })];
    const { plan } = w.stepAt(settle(first), first.nowMs + 3_000, { ...split, more: { commands } });
    expect(plan).toMatchObject({ acts: [{ kind: 'fence', hosts: ['i-2'] }] });
  });

  it('asks all others at once when the victim is the master', async () => {
    const { reports } = await play(0.3, {}, [hostGone(1)]);
    const { plan } = reports.find((each) => w.actionKindsOf(each.plan).includes('fence'))!;
    expect(plan).toMatchObject({ acts: [{}, { kind: 'kill' }, { hosts: ['i-2'] }, { hosts: ['i-3'] }] });
  });

  it('is completed, not undone, once a peer has dropped the master', async () => {
    const patient = { drainMs: 300_000, policy: { replaceUnprovenDeadlineMs: 60_000 } };
    const played = await play(0.7, { ...patient, ...refusing(['i-3'], 25) }, [agentsDown([3], 25), hostGone(1)]);
    expect(commandsOf(played).slice(0, 5)).toEqual(['fence i-2', ...Array(4).fill('fence i-3')]);
    // The eviction continues while the fence is being retried.
    expect(secondOf(played, 'replace')).toBeLessThan(25);
    expect(fenceStepOf(played)?.detail).toMatch(/^i-3: refused.*; existing fences stay/);
    expect(played.state?.evictions[0]?.evictedAtMs).toBeGreaterThan(T0 + 25_000);
    expect(actionsOf(played, 'lift')).toEqual([]);
  });

  it('is undone everywhere when every peer refuses it', async () => {
    const played = await play(0.4, refusing(['i-2', 'i-3']), [agentsDown([2, 3]), hostGone(1)]);
    expect(commandsOf(played)).toEqual(expect.arrayContaining(['lift i-2', 'lift i-3']));
    expect(actionsOf(played, 'replace')).toHaveLength(1);
  });

  it('stays although it does not help, until the instance is gone', async () => {
    const played = await play(1.2, { drainMs: 20_000 }, [failingAction('fence', 'useless'), hostGone(3)]);
    expect(actionsOf(played, 'replace')).toHaveLength(1);
    expect(secondOf(played, 'lift')).toBeGreaterThan(secondOf(played, 'replace')! + 5);
    expect(commandsOf(played)).toEqual(expect.arrayContaining(['lift i-1', 'lift i-2']));
  });

  it.each([
    ['the master', 'pending', 1],
    ['the master', 'unknown', 1],
    ['a member', 'pending', 3],
    ['a member', 'unknown', 3],
  ] as const)('of %s stays until the instance is gone, while its result is %s', async (_, status, victim) => {
    const unanswered = reporting({ command: ({ kind }) => kind === 'fence' && { status, detail: '' } });
    // The deadline is noticed only after the command has expired, as it is after a slow tick.
    const settings = { drainMs: 20_000, policy: { fenceDeadlineMs: FENCE_EFFECT_DUE_MS }, ...unanswered };
    const played = await play(1.5, settings, [failingAction('fence', 'useless'), hostGone(victim)]);
    expect(secondOf(played, 'lift')).toBeGreaterThan(secondOf(played, 'terminate')!);
  });

  it('stays on its way while the hosts are silent, and is lifted when the instance is gone', async () => {
    const played = await play(1, {}, [agentsDown([2, 3]), hostGone(1)]);
    expect(secondOf(played, 'replace')).toBeLessThan(20);
    expect(secondOf(played, 'lift')).toBeGreaterThan(secondOf(played, 'replace')! + 8);
    expect(commandsOf(played)).toEqual(expect.arrayContaining(['lift i-2', 'lift i-3']));
  });

  it('is not begun when it could only be half applied', async () => {
    const played = await play(0.3, {}, [{ ...agentsDown([1, 3]), isReported: true }, hostGone(1)]);
    expect(actionsOf(played, 'kill', 'fence')).toEqual(['kill i-1']);
    expect(fenceStepOf(played)).toMatchObject({ outcome: 'skipped', detail: expect.stringContaining('i-3') });
  });

  it('is not begun for a master that another member would go on following', async () => {
    const played = await play(0.25, { nodes: 5, backupCount: 2 }, [hostGone(1), hang(5, 5)]);
    expect(actionsOf(played, 'kill', 'fence')).toEqual(['kill i-1']);
    expect(inFlightOf(played.state!)?.rungs.at(-1)?.detail).toContain('10.0.0.5 would go on following it');
  });

  it('stays while the victim may be alive, is renewed, and is lifted when its instance is gone', async () => {
    const played = await play(1.7, { drainMs: 70_000, policy: SHORT_FENCE }, [hostGone(3)]);
    expect(commandsOf(played).slice(-4)).toEqual(['fence i-1 i-2 i-4', 'lift i-1', 'lift i-2', 'lift i-4']);
    expect(secondOf(played, 'lift')).toBeGreaterThan(secondOf(played, 'replace')! + 70);
    expect(played.state).toMatchObject({ fences: [], evictions: [] });
  });

  it('is lifted although the fleet is paused', async () => {
    const played = await play(0.7, {}, [hostGone(3), afterAction('replace', paused(1, 60))]);
    expect(actionsOf(played).slice(-2)).toEqual(['lift i-3', 'lift i-3']);
    expect(played.truth.fenced()).toEqual([]);
  });

  it('is lifted also on a host that the inventory leaves out for a moment', async () => {
    const leftOut = afterAction('replace', { at: at(6), what: 'leftOut', node: 1, lastsMs: 8_000 });
    const played = await play(0.8, {}, [hostGone(3), leftOut]);
    expect(commandsOf(played).slice(-3)).toEqual(['lift i-1', 'lift i-4', 'lift i-2']);
    expect(played.truth.fenced()).toEqual([]);
  });

  it('is forgotten once it has expired on hosts that never confirm the lift', async () => {
    const played = await play(2, { policy: SHORT_FENCE, calmMs: 60_000 }, [
      hostGone(3),
      afterAction('replace', { ...agentsDown([1, 2]), at: at(5) }),
    ]);
    expect(actionsOf(played, 'lift').length).toBeGreaterThan(2);
    expect(played.state?.fences).toEqual([]);
    expect(played.reports.at(-1)?.plan.kind).toBe('watch');
  });
});

it('is sent to no more hosts at once than SSM accepts', () => {
  const hosts = Array.from(
    { length: 120 },
    (_, n): FencedHost => ({
      instanceId: `i-${n}`,
      wanted: 'fence',
      status: 'asked',
      askedAtMs: T0,
      commandId: null,
      detail: '',
    }),
  );
  const fence = { fence: 1, instanceId: 'i-x', address: '10.0.0.9', untilMs: T0, hosts };
  const sizes = (isMaster: boolean) => commandBatchesOf({ ...fence, isMaster }).map(({ length }) => length);
  expect(sizes(true)).toEqual([50, 50, 20]);
  expect(sizes(false)).toEqual([1, 50, 50, 19]);
  const ofMaster = (count: number, areAgentsOnline: boolean) =>
    commandBatchesOf({ ...fence, hosts: hosts.slice(0, count), isMaster: true }, areAgentsOnline);
  expect(ofMaster(4, true).map(({ length }) => length)).toEqual([1, 1, 1, 1]);
  expect(ofMaster(4, false)).toHaveLength(1);
  expect(ofMaster(20, true)).toHaveLength(1);
});

it('covers every address that EC2 gives the victim, as long as no other instance has it', async () => {
  // A public address moves to another instance between the two commands.
  const addresses = reporting({
    instance: ({ instanceId }, s) =>
      instanceId === 'i-3'
        ? { otherAddresses: ['54.0.0.3', '54.0.0.4'] }
        : instanceId === 'i-2' && s > 14 && { otherAddresses: ['54.0.0.4'] },
  });
  const { acts } = await play(0.4, addresses, [hostGone(3)]);
  const fenced = acts.flatMap(({ act }) => (act.kind === 'fence' ? [act.otherAddresses] : []));
  expect(fenced).toEqual([['54.0.0.3', '54.0.0.4'], ['54.0.0.3']]);
});

describe('a victim without an agent that an operator detaches after the kill', () => {
  const detached = [
    { ...agentsDown([3]), isReported: true } as const,
    afterAction('kill', { at: at(), what: 'detach', node: 2 }),
  ];
  const pause = (forS: number) => processFault({ kind: 'pause', lastsMs: forS * 1_000 })(3);

  it('stays fenced when it wakes up as its peers drop it', async () => {
    const played = await play(0.7, {}, [...detached, pause(15)]);
    expect(actionsOf(played, 'lift', 'replace')).toEqual([]);
    expect(played.truth.fenced()).toContain('i-1 10.0.0.3');
  });

  it('is left alone when it recovers after a fence that failed', async () => {
    const played = await play(1, refusing(['i-1', 'i-2']), [...detached, agentsDown([1, 2]), pause(17)]);
    expect(actionsOf(played, 'kill', 'replace')).toEqual(['kill i-3']);
    expect(played.state?.evictions).toEqual([]);
  });

  it('is terminated only when an operator requests it', async () => {
    const faults = [...detached, failingAction('fence'), hang(3), command('evict')(40, 3)];
    const played = await drive(story('evict a detached member', 0.8, {}, faults).script);
    expect(secondOf(played, 'replace i-3')).toBeGreaterThan(40);
    // The harm check rejects every action on a detached instance, even one that an operator has asked for.
    expect(failuresOf(played)).toMatchObject([{ detail: expect.stringContaining('replace i-3: is no member') }]);
  });
});

it('an unanswered fence is not sent again once the master has recovered', async () => {
  const policy = { fenceDeadlineMs: FENCE_EFFECT_DUE_MS, replaceUnprovenDeadlineMs: 120_000 };
  const played = await play(1.2, { drainMs: 300_000, policy }, [
    { ...agentsDown([1]), isReported: true },
    agentsDown([2, 3], 55),
    processFault({ kind: 'pause', lastsMs: 30_000 })(1),
  ]);
  const fences = played.acts.filter(({ act }) => act.kind === 'fence');
  expect(fences.at(-1)?.atMs).toBeLessThan(T0 + 35_000);
  expect(played.truth.fenced()).toEqual([]);
});

it.each([
  ['confirmed', []],
  ['unanswered', [{ ...agentsDown([2, 3]), at: at(30) }]],
])('an applied fence of a master that has recovered stays when its renewal is %s', async (_, faults) => {
  const policy = { ...SHORT_FENCE, fenceDeadlineMs: FENCE_EFFECT_DUE_MS, replaceUnprovenDeadlineMs: 120_000 };
  const played = await play(1.1, { drainMs: 300_000, policy }, [
    { ...agentsDown([1]), isReported: true },
    failingAction('fence', 'useless'),
    processFault({ kind: 'pause', lastsMs: 30_000 })(1),
    ...faults,
  ]);
  const renewals = Array(1 + faults.length).fill('fence i-2 i-3');
  expect(commandsOf(played)).toEqual(['fence i-2', 'fence i-3', ...renewals]);
});
