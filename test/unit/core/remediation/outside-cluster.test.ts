/** Which members count as outside the cluster, and so are deregistered, and which waits for them are routine. */
import { describe, expect, it } from 'vitest';
import { withFacts } from '../../../../src/core/derived/assess.ts';
import type { Assessment, Member, PlanContext } from '../../../../src/core/model/actions.ts';
import type { HostReport } from '../../../../src/core/model/stored/host-record.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import {
  isInStartupGrace,
  isOutForRestart,
  isOutsideCluster,
  trackRestarts,
} from '../../../../src/core/remediation/deregistered.ts';
import { newRestart } from '../../../../src/core/remediation/operations/restart-begin.ts';
import {
  all,
  type Change,
  core,
  evicting,
  host,
  memory,
  node,
  observed,
  state,
  thirdInstance,
} from '../../../support/core/changes.ts';
import { T0, withActiveGroup } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

const DOWN = decide({ nodes: { 3: { 1: 'down' } }, untilS: 8 }).situation;
const NO_QUORUM = decide({ nodes: { 2: { 1: 'down' }, 3: { 1: 'down' } }, untilS: 8 }).situation;

const PAUSED = observed({ pause: { by: 'ana', reason: 'work', atMs: T0, untilMs: null } });
const ofThird = (rule: (tick: PlanContext, member: Member) => boolean, situation: Assessment): boolean => {
  const tick = tickOf(withFacts(situation));
  return rule(tick, tick.nodes[2]!);
};
const reports = (service: string, more: Partial<HostReport> = {}): Change =>
  host({ report: { askedAtMs: T0 + 8_000, service, startedAtMs: null, ...more } });

it.each<[string, boolean, Change]>([
  ['has served before', true, all()],
  ['never started, and is replaced instead', false, memory(3, { hasWorked: false })],
  ['is being terminated', false, thirdInstance({ lifecycle: 'Terminating' })],
])('a member whose service has failed, and that %s, is deregistered: %s', (_, expected, change) => {
  expect(ofThird(isOutsideCluster, all(reports('failed'), change)(DOWN))).toBe(expected);
});

describe('a member that is split from the cluster', () => {
  const island = decide({
    nodes: { 3: { 1: 'island' } },
    backups: () => false,
    untilS: 12,
    policy: { fleetKillsMax: 0 },
  }).situation;

  it.each<[string, boolean, Change]>([
    ['may hold the last copy', true, all()],
    ['may be the real cluster', false, core(1)],
    ['is evicted on command', false, evicting(3, { begunBy: 'order' })],
  ])('and %s is only deregistered: %s', (_, expected, change) => {
    expect(ofThird(isOutsideCluster, change(island))).toBe(expected);
  });
});

it.each<[string, string[], Change]>([
  ['nothing forbids it', ['i-3'], all()],
  ['Quorate is paused', [], PAUSED],
  ["its instance lacks the fleet's tag", [], thirdInstance({ tagged: false })],
])('when a member is restarted within its tolerance and %s, %j are to be deregistered', (_, expected, change) => {
  const restart = newRestart(DOWN, DOWN.nodes[2]!, { fence: 1, cause: 'crashed', phase: 'start', orderId: null });
  const suspicion = { ...DOWN.nodes[2]!.suspicion!, ripeAtMs: T0 + 60_000 };
  const restarting = all(
    state({ restarts: [restart], aside: [] }),
    node(3, { condition: 'Healthy', suspicion }),
    change,
  );

  expect(trackRestarts(tickOf(withFacts(restarting(DOWN)))).state.aside.map(({ instanceId }) => instanceId)).toEqual(
    expected,
  );
});

describe('a new process that has formed a cluster of its own', () => {
  const expecting =
    (...ids: (string | null)[]): Change =>
    (each) =>
      state(withActiveGroup(each.state, { seats: ids.map((instanceId, seat) => ({ seat, instanceId })) }))(each);

  it.each<[string, boolean, Change]>([
    ['the others have quorum', true, all()],
    ['the others have no quorum', false, () => NO_QUORUM],
    ['no two members have been in one cluster yet', false, all(expecting('i-1'), core(1))],
    ['the serving members are all new', false, all(expecting('i-3', null), core(1))],
  ])('when %s is deregistered at once: %s', (_, expected, change) => {
    const alone = node(3, { condition: 'Starting', isAlone: true });
    expect(ofThird(isOutsideCluster, all(change, alone)(DOWN))).toBe(expected);
  });
});

it('without quorum, only a member of a restarted majority is deregistered, and only while a survivor serves', () => {
  const restart = newRestart(NO_QUORUM, NO_QUORUM.nodes[2]!, {
    fence: 1,
    cause: 'killed',
    phase: 'start',
    orderId: null,
  });
  const restarting = state({ restarts: [{ ...restart, isOfMajority: true }] })(NO_QUORUM);

  expect(ofThird(isOutForRestart, restarting)).toBe(true);
  expect(ofThird(isOutForRestart, state({ restarts: [restart] })(NO_QUORUM))).toBe(false);
  expect(ofThird(isOutForRestart, core()(restarting))).toBe(false);
});

it.each<[string, boolean, Assessment, Change]>([
  ['was stopped on its host', true, DOWN, reports('inactive')],
  ['was stopped, while Quorate is paused', false, DOWN, all(reports('inactive'), PAUSED)],
  ['was stopped an hour ago', false, DOWN, all(reports('inactive'), host({}, { graceFromMs: T0 - 3_600_000 }))],
  ['was either stopped or has crashed', false, DOWN, reports('inactive', { isUnsure: true })],
  ['was stopped, and quorum is lost', false, NO_QUORUM, reports('inactive')],
  ['may be restarting, and quorum is lost', true, NO_QUORUM, all()],
])('the wait for a member that %s is routine: %s', (_, expected, situation, change) => {
  expect(ofThird(isInStartupGrace, change(situation))).toBe(expected);
});
