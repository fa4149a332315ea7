/** The row and the recording of a large group have each member list once. Version 0.4.0 must stay safe with both. */

import { beforeAll, describe, expect, inject, it } from 'vitest';
import type { runLoop } from '../../../src/controller/loop.ts';
import { FULL_LISTS_MEMBERS_MAX } from '../../../src/core/model/list-table.ts';
import { activeGroupState, type State } from '../../../src/core/model/state.ts';
import { DEFAULT_POLICY } from '../../../src/core/policy.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { replay } from '../../../src/incidents/recording/replay.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { T0 } from '../../support/core/observations.ts';
import { linesIn, packed, type Recorded, record } from '../../support/recorded.ts';
import { hasFirstVersion, loopOfLastRelease, readerOfLastRelease } from '../failover/first-version.ts';
import { event, FAULTS, inZone, once, processFault } from '../stories/faults.ts';
import { story } from '../stories/story.ts';
import { drive, type Played } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { PRODUCTION } from '../world/fleet.ts';

const NODES = FULL_LISTS_MEMBERS_MAX + 2;
const FLEET = { ...PRODUCTION, nodes: NODES, failover: 'tell', policy: { restart: true } } as const;

const { hang } = FAULTS;
const vanish = processFault({ kind: 'hostGone' });

const hasFailedFor =
  (ms: number) =>
  (state: State): boolean => {
    const { nodes, lastTickMs } = activeGroupState(state);
    return Object.values(nodes).some(({ failingSinceMs }) => lastTickMs - (failingSinceMs ?? Infinity) >= ms);
  };
const hasGhost = (state: State): boolean =>
  Object.values(activeGroupState(state).nodes).some(({ condition }) => condition === 'Ghost');
const isEvicting = ({ evictions }: State): boolean => evictions.length > 0;
const isFencing = ({ fences }: State): boolean => fences.length > 0;

const MOMENTS: readonly (readonly [string, readonly Trouble[], (state: State) => boolean])[] = [
  ['all members are healthy', [event(30, () => {})], (state) => activeGroupState(state).lastTickMs > T0],
  ['a member hangs', [hang(4)], hasFailedFor(9_000)],
  ['the master hangs', [hang(1)], hasFailedFor(0)],
  ['a hung member is being killed', [hang(4)], isEvicting],
  ['a host has vanished', [vanish(4)], hasFailedFor(8_000)],
  ['a host is being fenced', [vanish(4)], isFencing],
  ["the master's host is being fenced", [vanish(1)], isFencing],
  ['the cluster lists a terminated instance', [vanish(4), FAULTS['ec2-ends'](4, 1)], hasGhost],
];

const destructionsIn = ({ acts }: Played): ReadonlySet<string> =>
  new Set(
    acts.flatMap(({ act }) =>
      ['kill', 'fence', 'replace'].includes(act.kind) && 'target' in act ? `${act.kind} ${act.target.instanceId}` : [],
    ),
  );

describe.skipIf(!hasFirstVersion)('a rollback of a large fleet', () => {
  let released: typeof runLoop;
  beforeAll(async () => {
    released = await loopOfLastRelease(inject('scratch'));
  });

  it.each(MOMENTS)('costs at most one tick while %s', async (_, faults, isDue) => {
    const deploys = (atS: number): Trouble => event(atS, (stage) => stage.deploy(released));
    const playWith = async (change: Trouble) => await drive(story('', 1, FLEET, [...faults, change]).script);
    const alone = await playWith(deploys(-25));
    const rolledBack = await playWith(once(({ state }) => state !== null && isDue(state), deploys(0)));
    const outageMsOf = ({ users }: Played): number =>
      users.requests.reduce((sum, { total, failed }) => sum + (failed > 0 ? total : 0), 0);
    expect(rolledBack.wrongs).toEqual([]);
    expect(rolledBack.users.lostShare).toBe(0);
    expect(rolledBack.messages.filter(({ kind }) => kind === 'page')).toEqual([]);
    expect(destructionsIn(rolledBack)).toEqual(destructionsIn(alone));
    expect(outageMsOf(rolledBack)).toBeLessThanOrEqual(outageMsOf(alone) + DEFAULT_POLICY.tickEveryMs);
  });

  it.each([
    ['ordinary members', 2],
    ['members with the master', 1],
  ])('completes the joint eviction of %s', async (_, first) => {
    const rollback = once(
      ({ state }) => state !== null && isFencing(state),
      event(0, (stage) => stage.deploy(released)),
    );
    const played = await drive(
      story('', 4, { ...FLEET, drainMs: 60_000 }, [...inZone(vanish, first, 3), rollback]).script,
    );
    const victims = [first, first + 3, first + 6].map((member) => `i-${member}`);

    expect(played.harms).toEqual([]);
    expect(destructionsIn(played)).toEqual(
      new Set(victims.flatMap((id) => [`fence ${id}`, `kill ${id}`, `replace ${id}`])),
    );
    const earlyLifts = played.acts.filter(
      ({ act, atMs }) => act.kind === 'lift' && played.truth.find(act.target.instanceId)!.terminatedAtMs > atMs,
    );
    expect(earlyLifts).toEqual([]);
    expect(played.state).toMatchObject({ evictions: [], fences: [] });
  });
});

describe('the recording of a large fleet', () => {
  let recorded: Recorded;
  beforeAll(async () => {
    recorded = await record({ ...FLEET, troubles: [hang(4, 20)], untilMs: T0 + 50_000 });
  });

  const inFull = async (): Promise<Buffer> => {
    const lines: object[] = [];
    for await (const line of readRecording([recorded.bytes])) lines.push(line);
    return packed(lines);
  };

  it('has each list once, and replays without a difference', async () => {
    const calm = linesIn(recorded.bytes).findLast((line) => line.type === 'tick' && line.atMs < T0 + 20_000);
    // The state has the list as addresses, and the observation has it with the members' UUIDs.
    expect(calm).toHaveProperty('lists.length', 2);
    const { length } = recorded.reports;
    expect(await replay(readRecording([recorded.bytes]))).toMatchObject({ ticks: length, identical: length });
  });

  it('replays with its lists in full, as earlier versions wrote them', async () => {
    const { length } = recorded.reports;
    expect(await replay(readRecording([await inFull()]))).toMatchObject({ ticks: length, identical: length });
  });

  it('gives the same report in both layouts', async () => {
    const reportFrom = async (bytes: Buffer) => await reportOf(readRecording([bytes]));
    expect(await reportFrom(recorded.bytes)).toEqual(await reportFrom(await inFull()));
  });

  it.skipIf(!hasFirstVersion)('gives 0.4.0 the same report, and ticks that its replay skips', async () => {
    const old = await readerOfLastRelease(inject('scratch'));
    const reportFrom = async (bytes: Buffer) => await old.reportOf(old.readRecording([bytes]));
    expect(await reportFrom(recorded.bytes)).toEqual(await reportFrom(await inFull()));
    const { length } = recorded.reports;
    const replayed = await old.replay(old.readRecording([recorded.bytes]));
    expect(replayed).toMatchObject({ ticks: length, unreadable: length, difference: null });
  });
});
