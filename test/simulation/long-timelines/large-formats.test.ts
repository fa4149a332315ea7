/** The row and the recording of a large group have each member list once. The previous release reads both. */

import { beforeAll, describe, expect, inject, it } from 'vitest';
import type { runLoop } from '../../../src/controller/loop.ts';
import type { State } from '../../../src/core/model/state.ts';
import { readRecording } from '../../../src/incidents/recording/read.ts';
import { replay } from '../../../src/incidents/recording/replay.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { T0 } from '../../support/core/observations.ts';
import { hasPreviousRelease } from '../../support/package/releases.ts';
import { linesIn, packed, type Recorded, record } from '../../support/recorded.ts';
import { buildPreviousRelease, loopOfPreviousRelease } from '../failover/previous-release.ts';
import { event, FAULTS, inZone, once, processFault } from '../stories/faults.ts';
import { story } from '../stories/story.ts';
import { drive, type Played } from '../world/drive.ts';
import { PRODUCTION } from '../world/fleet.ts';

const NODES = 22;
const FLEET = { ...PRODUCTION, nodes: NODES, failover: 'tell', policy: { restart: true } } as const;

const { hang } = FAULTS;
const vanish = processFault({ kind: 'hostGone' });

const isFencing = ({ fences }: State): boolean => fences.length > 0;

const destructionsIn = ({ acts }: Played): ReadonlySet<string> =>
  new Set(
    acts.flatMap(({ act }) =>
      ['kill', 'fence', 'replace'].includes(act.kind) && 'target' in act ? `${act.kind} ${act.target.instanceId}` : [],
    ),
  );

describe.skipIf(!hasPreviousRelease)('a rollback of a large fleet', () => {
  let released: typeof runLoop;
  beforeAll(async () => {
    released = await loopOfPreviousRelease(inject('scratch'));
  });

  it.each([
    ['ordinary members', 2],
    ['members with the master', 1],
  ])('completes the joint eviction of %s', async (_, first) => {
    const rollback = once(
      ({ state }) => state !== null && isFencing(state),
      event(0, (stage) => stage.deploy(released)),
    );
    // The other zones have a copy of everything, so the members are evicted and not quarantined.
    const played = await drive(
      story('', 4, { ...FLEET, drainMs: 60_000, placesByZone: true }, [...inZone(vanish, first, 3), rollback]).script,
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

  it.skipIf(!hasPreviousRelease)('is read whole by the previous release', async () => {
    const previous = await buildPreviousRelease(inject('scratch'));
    const replayed = await previous.replay(previous.readRecording([recorded.bytes]));
    expect(replayed).toMatchObject({ ticks: recorded.reports.length, unreadable: 0, gaps: 0 });
  });
});
