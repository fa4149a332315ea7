/** Actions that fail or have no effect, and launches that fail. */
import { describe, expect, it } from 'vitest';
import type { Prober } from '../../../src/controller/ports.ts';
import { RECHECK_DEADLINE_MS } from '../../../src/core/diagnosis/late-responses.ts';
import { type Action, blocksOf } from '../../../src/core/model/actions.ts';
import { event, FAULTS, failingAction, once, serviceFault } from '../stories/faults.ts';
import { actionsOf, lastBlocksOf, play, secondOf } from '../stories/play.ts';
import { expectTranscript, kindsOf, sentAt } from '../stories/transcript.ts';
import type { Played, Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { NO_LAST_COPY_WAIT } from '../world/fleet.ts';

const { hang } = FAULTS;
const TELL = { failover: 'tell' } as const;
const FIVE = { ...TELL, nodes: 5 } as const;
/** Two failed members hold no last copy, so they are evicted and not quarantined. */
const TWO_BACKUPS = { ...FIVE, backupCount: 2 } as const;

/** The seconds between the attempts of one kind of action. Calls that share a tick count as one attempt. */
const gapsOf = ({ acts }: Played, kind: Action['kind']): readonly number[] =>
  acts
    .filter(({ act }) => act.kind === kind)
    .flatMap(({ atMs }, index, all) => (index === 0 ? [] : Math.round((atMs - all[index - 1]!.atMs) / 1_000)))
    .filter((seconds) => seconds > 0);

describe('a replacement that AWS keeps throttling', () => {
  it('is retried every tick at first, then at growing intervals, and is reported', async () => {
    const played = await play(3, TELL, [failingAction('replace', 'deferred'), hang(3)]);
    const delays = [...Array<number>(9).fill(1), 2, 4, 8, 16, 30, 30, 30];

    // An attempt waits for the next tick, and for one more if it needs a new final check.
    expect(gapsOf(played, 'replace')).toEqual(delays.map((s) => expect.toBeOneOf([s, s + 1, s + 2])));
    await expectTranscript(played, 'replacement-throttled');
  });

  it('succeeds within 30 s once AWS accepts it, and the block ends', async () => {
    const played = await play(4, TELL, [failingAction('replace', 'deferred', 15), hang(3)]);

    expect(actionsOf(played, 'replace')).toHaveLength(16);
    expect(gapsOf(played, 'replace').at(-1)).toBeLessThanOrEqual(32);
    expect(kindsOf(played).at(-1)).toBe('closing');
    expect(played.state).not.toHaveProperty('attempts');
  });
});

it('backs off from a termination that AWS refuses, and reports it', async () => {
  const played = await play(3, TELL, [failingAction('replace'), failingAction('terminate'), hang(3)]);

  expect(gapsOf(played, 'terminate').at(-1)).toBeGreaterThanOrEqual(30);
  await expectTranscript(played, 'termination-refused');
});

it('backs off and pages when a ghost stays listed despite the fence', async () => {
  const ghost: readonly Trouble[] = [
    // Without capacity, no new member takes over the ghost's address, which would remove the ghost from the list.
    { at: at(), what: 'noCapacity', lastsMs: Infinity },
    FAULTS['host-gone'](3),
    { at: at(), what: 'console', node: 2 },
  ];
  const played = await play(9, { ...TELL, heartbeatMs: 3_600_000 }, [failingAction('fence', 'useless'), ...ghost]);

  expect(gapsOf(played, 'fence').length).toBeLessThan(21);
  expect(gapsOf(played, 'fence').at(-1)).toBeGreaterThanOrEqual(120);
  expect(sentAt(played, 'page')).toHaveLength(1);
  expect(lastBlocksOf(played)).toContain('I16 i-3');
  await expectTranscript(played, 'fence-does-not-help');
});

it('ends a finishing eviction whose kill the host refuses', async () => {
  // Two members hang at the same time, so the first eviction moves to `finishing` to let the second one start. Both
  // members restart before SSM delivers the kills, so their hosts refuse to kill the new processes.
  const restart = serviceFault('restart', 0, 1_000);
  const restarts = once(({ state }) => (state?.evictions.length ?? 0) > 1, restart(2), restart(4));
  const played = await play(2, { ...TWO_BACKUPS, ssmMs: [4_000, 4_000] }, [hang(2), hang(4), restarts]);

  expect(played.reports.some(({ finishing }) => finishing.length > 0)).toBe(true);
  expect(played.truth.hosts.refusals.size).toBe(2);
  expect(actionsOf(played, 'register', 'replace').toSorted()).toEqual(['register i-2', 'register i-4']);
  expect(played.reports.at(-1)).toMatchObject({ inFlight: null, finishing: [] });
});

describe('a final check that stays inconclusive', () => {
  /** In the final check of member 3, which probes fewer members than a tick does, one prober finds it healthy. */
  const adapt: Script['adapt'] = (deps) => {
    const [first, ...others] = deps.observers;
    let healthy: Awaited<ReturnType<Prober['look']>> | undefined;
    const look: Prober['look'] = async (...call) => {
      const [{ nodes, probeDeadlineMs }] = call;
      const round = await first!.look(...call);
      const isFinal = nodes.length < FIVE.nodes && probeDeadlineMs !== RECHECK_DEADLINE_MS;
      healthy ??= round;
      return isFinal && nodes[0]?.instanceId === 'i-3' ? healthy : round;
    };
    return { ...deps, observers: [{ ...first!, look }, ...others] };
  };

  it('backs off, and does not delay the eviction of another member', async () => {
    const played = await play(1.75, { ...TWO_BACKUPS, ...NO_LAST_COPY_WAIT, adapt }, [hang(3), hang(5, 85)]);
    const inconclusive = played.reports.filter(({ outcome }) => outcome?.kind === 'prevented');

    expect(inconclusive.length).toBeGreaterThanOrEqual(10);
    expect(inconclusive.length).toBeLessThan(18);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-5']);
    expect(secondOf(played, 'kill i-5')).toBeLessThan(85 + 14);
    expect(kindsOf(played)).toContain('page');
    await expectTranscript(played, 'final-check-inconclusive');
  });
});

describe('new instances of a bad release', () => {
  /** A short startup grace keeps these stories short. */
  const fleet = { ...FIVE, policy: { startupGraceMs: 30_000 } };
  const BAD_RELEASE: readonly Trouble[] = [
    { at: at(), what: 'badRelease' },
    { at: at(), what: 'scaleOut', size: 6 },
  ];

  it('do not use up the rate limit for a member that hangs later', async () => {
    const played = await play(5, fleet, [...BAD_RELEASE, hang(5, 250)]);

    expect(actionsOf(played, 'kill')).toEqual(['kill i-6', 'kill i-7', 'kill i-8', 'kill i-5']);
    expect(secondOf(played, 'quarantine i-5')).toBeLessThan(250 + 14);
  });

  it('are replaced at doubling intervals, with a block that gives the reason', async () => {
    const played = await play(9, fleet, BAD_RELEASE);

    expect(gapsOf(played, 'kill').map((s) => Math.round(s / 10) * 10)).toEqual([60, 120, 240]);
    expect(blocksOf(played.reports.at(-1)!.plan)).toMatchObject([
      { rail: 'I9', reason: expect.stringContaining('4 failed launches were replaced') },
    ]);
  });

  it('are replaced without delay again once a member has joined', async () => {
    const goodLaunch = event(250, ({ truth: { groups, nowMs } }) => {
      groups.blue.hasBadRelease = false;
      groups.blue.scale(0, 7, nowMs);
    });
    const played = await play(5, fleet, [...BAD_RELEASE, goodLaunch]);

    expect(actionsOf(played, 'kill')).toHaveLength(4);
  });
});
