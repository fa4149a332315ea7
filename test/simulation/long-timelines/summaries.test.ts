/** What `history`, reports and messages say around the list of actions. */
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { renderMarkdown } from '../../../src/incidents/report/markdown.ts';
import { clockTime } from '../../../src/incidents/report/units.ts';
import { afterAction, command, event, FAULTS, paused, poolFills, threadFault } from '../stories/faults.ts';
import { story } from '../stories/story.ts';
import { drive, type Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { PRODUCTION, SET_UP } from '../world/fleet.ts';

const FLEET = {
  ...PRODUCTION,
  bootMs: 40_000,
  drainMs: 20_000,
  failover: 'tell',
  stopsGracefully: true,
  policy: { restart: true },
} as const;

const by = (trouble: Trouble, name: string, reason: string): Trouble =>
  trouble.what === 'command' ? { ...trouble, more: { by: name, reason } } : trouble;

const play = async (fleet: Partial<Script>, troubles: readonly Trouble[]) => {
  const played = await drive(story('', 5, fleet, troubles).script);
  expect(played.breaches).toEqual([]);
  const { history, report } = played.accounts[0]!;
  const [draft] = renderMarkdown(report).replaceAll('\\', '').split('\n## Timeline');
  return { ...played, history: history.replaceAll(/\s+/g, ' '), summary: report.summary, draft };
};

beforeEach(() => {
  vi.stubEnv('TZ', 'UTC');
});

it.each([{ mode: 'shadow' }, { restart: true, fleetKillsMax: 0 }] as const)(
  'a member whose application fails is named although Quorate may not act (%j)',
  async (policy) => {
    const { history, summary } = await play({ ...FLEET, policy }, [{ ...poolFills(2), lastsMs: 200_000 } as Trouble]);

    expect(history).toContain('Reported i-2: keeps failing its application check');
    expect(summary.title).toMatch(/^Quorate reported that i-2 keeps failing its application check/);
    expect(summary.happened[0]).toContain('Quorate reported i-2');
  },
);

describe("an operator's request", () => {
  it('to evict a healthy member causes no failure', async () => {
    const { summary, draft } = await play(FLEET, [by(command('evict')(0, 2), 'bob@laptop', 'heap dump taken')]);

    expect(summary.failures).toMatchObject([{ instanceIds: ['i-2'], condition: 'Healthy', fate: 'evicted' }]);
    expect(summary.causes).toMatchObject([{ kind: 'operator' }]);
    expect(draft).toContain('as requested by bob@laptop: heap dump taken');
  });

  it('stays on record if a failure overtakes it', async () => {
    const replace = by(command('replace')(0, 2), 'ana@desk', 'disk is failing');
    const { history, summary } = await play(FLEET, [replace, FAULTS.hang(2, 10)]);

    expect(history).toContain('replacement requested request ana@desk accepted requested by ana@desk: disk is failing');
    expect(summary.happened).toEqual([
      expect.stringMatching(/ana@desk requested the replacement of i-2: disk is failing/),
      expect.stringMatching(
        /^i-2 became Zombie .*: does not answer.* Quorate quarantined it at [^,]*, and then evicted it at [^,]*$/,
      ),
    ]);
    expect(summary.failures[0]?.beganAtMs).toBeGreaterThanOrEqual(at(10));
  });

  it('stays on record if it is refused', async () => {
    const { state } = await drive(story('', 1, FLEET, [command('abort')(0)]).script);

    expect(state?.actionLog?.entries).toMatchObject([{ action: 'request', result: 'refused' }]);
  });
});

describe('a switchover that is aborted', () => {
  it('after its switch has moved the traffic and back', async () => {
    const { history, summary, acts } = await play({}, [command('move')(0), command('abort')(32)]);
    const [there, back] = acts.filter(({ act }) => act.kind === 'switch').map(({ atMs }) => clockTime(atMs));

    expect(summary.title).toBe('A switchover was requested; traffic moved to the standby group and back');
    expect(summary.happened.join(' ')).toMatch(`group green switched traffic at ${there}`);
    expect(summary.happened.join(' ')).toMatch(`returned to group blue at ${back}`);
    expect(history).toContain('traffic moved, and returned to blue');
  });

  it('before its switch is no failover', async () => {
    const { history, summary } = await play({ bootMs: 30_000 }, [command('move')(0), command('abort')(15)]);

    expect(history).toMatch(/the failover to green \(.*\) was rolled back/);
    expect(summary.title).toMatch(/the failover was rolled back$/);
  });
});

it('members that only the probers cannot read are not said to have failed', async () => {
  const { summary } = await play(FLEET, [{ at: at(), what: 'membersUnreadable', lastsMs: 60_000 }]);

  expect(summary.title).toBe('3 members failed the probes, but nothing else confirmed a failure');
  expect(summary.failures).toMatchObject([{ isUnconfirmed: true }]);
});

it('a planned restart that leaves its member down is no failure of that member', async () => {
  const { summary } = await play({ ...SET_UP, ...FLEET }, [
    command('restart')(0, 2),
    afterAction('stop', paused(0, 120)),
  ]);

  expect(summary.title).toMatch(/^A planned restart was interrupted/);
});

describe('the step for people', () => {
  it('does not call an eviction useless that has just begun', async () => {
    const fleet = { ...SET_UP, heartbeatMs: 300_000, failover: 'tell', policy: { restart: true } } as const;
    const outage = { ...poolFills(1), nodes: [0, 1, 2], lastsMs: 50_000 } as Trouble;
    const { messages, acts } = await play(fleet, [outage, paused(40, 50), FAULTS.hang(3, 45)]);
    const kill = acts.find(({ act }) => act.kind === 'kill')!;
    const announcement = messages.find(({ atMs }) => atMs >= kill.atMs);

    expect(announcement?.text).toContain('You: let the eviction finish');
  });

  it('offers no failover for a stall that moves on while the killed member starts', async () => {
    const slowStarts = event(0, ({ truth: { groups } }) => {
      const restart = groups.blue.restart.bind(groups.blue);
      groups.blue.restart = (node, how, nowMs) => restart(node, { ...how, bootMs: 60_000 }, nowMs);
    });
    const stall = threadFault({ on: 'partition', isPartial: true })(1);
    const { messages } = await play({ ...PRODUCTION, failover: 'tell' }, [slowStarts, stall]);
    const page = messages.find(({ kind }) => kind === 'page');

    expect(page?.subject).toContain('quorum lost');
    expect(page?.text).toMatch(/Why: i-2 .* partition \d+ .* follows the data/);
    expect(page?.briefing.step?.command).toBe('explain');
  });
});
