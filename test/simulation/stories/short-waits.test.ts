/** The waits that the profile `fast` shortens for one sick member, and the doubts that bring the usual waits back. */
import { describe, expect, it } from 'vitest';
import type { Played, Script } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { SET_UP } from '../world/fleet.ts';
import {
  applicationBreaks,
  applicationErrors,
  deployment,
  FAULTS,
  load,
  poolFills,
  processFault,
  slowPage,
  threadFault,
} from './faults.ts';
import { actionsOf, endingOf, play, secondOf } from './play.ts';

const { waves, stall, hang } = FAULTS;
const pause = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 });
const RECOVERED = { active: 'blue', serving: 3, left: [] };
const BALANCED = { profile: 'balanced', policy: { restart: true } } as const;

const PEERS_FAIL = [applicationErrors(1, 100), applicationErrors(3, 100)];
const briefStall = threadFault({ lastsMs: 4_500 });

/** Fleets that keep the usual waits. */
const IN_DOUBT: readonly (readonly [string, Partial<Script>])[] = [
  ['the profile balanced and one backup', { ...BALANCED, backupCount: 1 }],
  ['prefer: data', { policy: { prefer: 'data' } }],
];

const playFast = async (troubles: readonly Trouble[], fleet: Partial<Script> = {}, minutes = 3): Promise<Played> =>
  await play(minutes, { ...SET_UP, calmMs: 120_000, ...fleet }, troubles);

const restartsOf = (played: Played): readonly string[] => actionsOf(played, 'start', 'replace');

describe('repeated pauses', () => {
  it('end in the second one, as a remedy that leaves the limit for hung members unused', async () => {
    const played = await playFast([waves(2)]);
    expect(actionsOf(played, 'stop', 'start', 'replace')).toEqual(['start i-2']);
    expect(secondOf(played, 'start')).toBeLessThan(25);
    expect([played.users.lostShare, endingOf(played)]).toEqual([0, RECOVERED]);
    expect([played.state?.kills, played.state?.triedRemedies?.length]).toEqual([[], 1]);
    expect(played.messages.map(({ text }) => text).join('\n')).toContain(
      'i-2: kill, start; by Quorate (keeps pausing)',
    );
  });

  it('end in the second one if it follows the first at once', async () => {
    expect(restartsOf(await playFast([pause(4.5)(2), pause(4.5)(2, 7)]))).toEqual(['start i-2']);
  });

  it.each<readonly [string, readonly Trouble[]]>([
    ['are over a minute apart', [pause(6)(2), pause(6)(2, 70)]],
    ['begin with one of under 3 s', [pause(2.9)(2), pause(6)(2, 20)]],
    ['end with one of under 3 s', [pause(6)(2), pause(2.9)(2, 20)]],
    ['are on different members', [pause(6)(1), pause(6)(2, 25)]],
    ['have a peer that has paused too', [pause(6)(2), pause(6)(1, 20), pause(6)(2, 45)]],
    ['have a peer that pauses with the second', [pause(6)(2), pause(6)(1, 20), pause(6)(2, 20)]],
    ['come during a deployment', [deployment('closingPage'), pause(6)(3, 5), pause(6)(3, 25)]],
    ['hit the only member that serves', [...PEERS_FAIL, pause(6)(2, 5), pause(6)(2, 25)]],
  ])('restart nobody if they %s', async (_, troubles) => {
    expect(restartsOf(await playFast(troubles))).toEqual([]);
  });

  it.each([...IN_DOUBT, ['failureBudget: off', { policy: { leavesDegraded: true } }] as const])(
    'restart nobody after two with %s',
    async (_, fleet) => {
      expect(restartsOf(await playFast([pause(6)(2), pause(6)(2, 20)], fleet))).toEqual([]);
    },
  );

  it('do not count the pause of an earlier process, and cost no instance after a restart', async () => {
    const played = await playFast([hang(2), pause(6)(2, 100), pause(6)(2, 125)], {}, 4);
    expect(restartsOf(played)).toEqual(['start i-2']);
  });

  it('restart no second member if they move to it', async () => {
    const played = await playFast([waves(2), pause(6)(1, 100), pause(6)(1, 125)], {}, 4);
    expect(restartsOf(played)).toEqual(['start i-2']);
  });
});

describe('a full stall', () => {
  it('gets its kill sooner, and the member is drained before that', async () => {
    const [fast, usual] = [await playFast([stall(2)]), await playFast([stall(2)], { policy: { prefer: 'data' } })];
    expect(secondOf(usual, 'kill')! - secondOf(fast, 'kill')!).toBeGreaterThan(1);
    expect(secondOf(fast, 'deregister')).toBeLessThan(secondOf(fast, 'kill')! - 1);
    expect([fast.users.lostShare, endingOf(fast)]).toEqual([0, RECOVERED]);
  });

  it.each<readonly [string, readonly Trouble[]]>([
    ['lasts under 3 s', [threadFault({ lastsMs: 2_900 })(2)]],
    ['lasts 4.5 s in an overload', [load(1.3, 120), briefStall(2, 30)]],
    ['lasts 4.5 s on the only member that serves', [...PEERS_FAIL, briefStall(2, 40)]],
    ['reaches one member after another', [FAULTS['shared-stall'](1)]],
    ['covers only some partitions for 20 s', [threadFault({ isPartial: true, lastsMs: 20_000 })(2)]],
  ])('restarts nobody if it %s', async (_, troubles) => {
    const played = await playFast(troubles);
    expect([actionsOf(played, 'kill', 'stop'), endingOf(played)]).toEqual([[], RECOVERED]);
  });

  it('that reaches the next member only after 4 s costs the first one, but no session', async () => {
    const played = await playFast([threadFault({ on: 'all', staggerMs: 4_000, lastsMs: 60_000 })(1)]);
    expect([actionsOf(played, 'kill').length, played.users.lostShare, endingOf(played)]).toEqual([1, 0, RECOVERED]);
  });

  it("follows an operator's longer tolerance", async () => {
    const played = await playFast([stall(2)], { policy: { faultToleranceMs: 20_000 } });
    expect(secondOf(played, 'kill')).toBeGreaterThan(18);
  });
});

describe('a silent application', () => {
  it('is stopped after a short drain, and killed as soon as it has handed its data over', async () => {
    const played = await playFast([poolFills(2)]);
    expect(actionsOf(played, 'stop', 'kill', 'start')).toEqual(['stop i-2', 'kill i-2', 'start i-2']);
    expect(secondOf(played, 'kill')).toBeLessThan(26);
    expect([played.users.lostShare, endingOf(played)]).toEqual([0, RECOVERED]);
  });

  it('is restarted as quickly on each of three members, a minute apart', async () => {
    const played = await playFast([poolFills(1), poolFills(2, 60), poolFills(3, 120)], {}, 5);
    expect(secondOf(played, 'kill i-3')).toBeLessThan(146);
  });

  it.each(IN_DOUBT)('keeps its times with %s', async (_, fleet) => {
    const played = await playFast([poolFills(2)], fleet);
    expect(secondOf(played, 'stop')).toBeGreaterThan(30);
    expect(secondOf(played, 'kill')! - secondOf(played, 'stop')!).toBeGreaterThan(12);
  });

  it.each<readonly [string, readonly Trouble[]]>([
    ['answers with an error', [applicationBreaks(2)]],
    ['answers late', [slowPage(2, 8_000, 120)]],
    ['is not the only one', [poolFills(1), poolFills(2), poolFills(3)]],
  ])('gets no early stop if it %s', async (_, troubles) => {
    expect(secondOf(await playFast(troubles), 'stop') ?? Infinity).toBeGreaterThan(100);
  });
});
