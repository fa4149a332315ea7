/** Doubt stays doubt, messages count copies, `prefer: data` keeps last copies, and evictions are finished. */
import { describe, expect, it } from 'vitest';
import { judge, lossPagesOf } from '../search/findings.ts';
import { ordinaryStory, type Settings } from '../search/stories.ts';
import type { Played } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { DEFAULT_CHECK, FASTEST_CHECK, PRODUCTION, SET_UP } from '../world/fleet.ts';
import {
  command,
  deployment,
  FAULTS,
  inZone,
  load,
  paused,
  processFault,
  serviceFault,
  threadFault,
} from './faults.ts';
import { actionsOf, endingOf, play } from './play.ts';

const { hang, crash } = FAULTS;
const INIT = { ...PRODUCTION, heartbeatMs: 60_000, failover: 'tell', policy: { restart: true } } as const;
const BY_ZONE = { ...INIT, nodes: 6, placesByZone: true } as const;

const pause = (seconds: number) => processFault({ kind: 'pause', lastsMs: seconds * 1_000 });
const endsOf = (played: Played) => actionsOf(played, 'kill', 'fence', 'stop', 'replace', 'terminate');
const pagesOf = ({ messages }: Played) =>
  messages.flatMap(({ kind, text }) => (kind === 'page' ? text.replace(/\s+/g, ' ') : [])).join('\n');

describe('members that only the probers cannot read', () => {
  const unreadable: Trouble = { at: at(), what: 'membersUnreadable', side: 'blue', lastsMs: 150_000 };

  it.each<readonly [string, Trouble]>([
    ['one crashes', crash(2, 30)],
    ['one pauses, which fails the check on all', pause(40)(2, 30)],
    ['one is scaled in', { at: at(30), what: 'scaleIn', node: 1 }],
  ])('keep their group and their sessions if %s', async (_, second) => {
    const played = await play(4, { ...INIT, nodes: 5, failover: 'standby' }, [unreadable, second]);
    expect([actionsOf(played, 'scale', 'switch'), lossPagesOf(played)]).toEqual([[], []]);
  });

  it('fail over if they lose quorum after they could be read again', async () => {
    const played = await play(12, { ...INIT, failover: 'standby' }, [unreadable, hang(2, 240), hang(3, 240)]);
    expect(actionsOf(played, 'switch')).toHaveLength(1);
  });

  it('stay in the load balancer, even if nobody lists the other one', async () => {
    const fleet = { ...INIT, nodes: 2, heartbeatMs: 10_000, startAtMs: at(20), policy: {} };
    const played = await play(1, fleet, [pause(11.3)(2, 4), { ...unreadable, at: at(27), lastsMs: 20_000 }]);
    expect(actionsOf(played, 'deregister')).toEqual([]);
  });

  it('are not said to have lost all sessions in a rolling restart', async () => {
    const rolling: Trouble = { at: at(29), what: 'rolling', bootMs: 3_000 };
    const { script } = ordinaryStory('', { nodes: 4 }, [unreadable, rolling]);
    const { played } = await judge({ ...script, untilMs: at(140) });
    expect(played.messages.map(({ briefing }) => briefing.data?.state)).not.toContain('allLost');
  });

  it('are not said to wait for a member that has stopped', async () => {
    const stop: Trouble = { at: at(30), what: 'instanceStop', nodes: [2], lastsMs: 100_000 };
    const { messages } = await play(4, { ...INIT, nodes: 5 }, [unreadable, stop]);
    const signs = messages.flatMap(({ briefing }) => briefing.users.signs ?? []);
    expect(signs.filter(({ kind, onlyBy }) => kind === 'silent' && onlyBy === undefined)).toEqual([]);
  });
});

describe('with backups by zone', () => {
  it('the loss of a zone is no loss of sessions', async () => {
    const played = await play(3, BY_ZONE, inZone(FAULTS['host-gone'], 2, 2, 60));
    expect([played.users.lostShare, lossPagesOf(played)]).toEqual([0, []]);
  });

  it('two zones have one backup, so two crashes page for lost sessions', async () => {
    const fleet = { ...SET_UP, failover: 'tell', placesByZone: true, zones: 2 } as const;
    const played = await play(3, fleet, [crash(2, 60), crash(3, 62)]);
    expect(played.users.lostShare).toBeGreaterThan(0);
    expect(pagesOf(played)).toContain(
      `${Math.round(271 * played.users.lostShare)} of 271 partitions were lost, about 44 % of the sessions.`,
    );
  });

  it('one zone has one backup', async () => {
    const played = await play(2, { ...BY_ZONE, nodes: 3, zones: 1 }, [FAULTS.stall(1, 30)]);
    expect([endsOf(played), played.users.lostShare]).toEqual([['kill i-1'], 0]);
    expect(played.statuses.map(({ text }) => text).join()).not.toContain('lacks');
  });

  it.each([{ restart: true }, {}] as const)(
    'fenced members that survive their kill are evicted (%j)',
    async (policy) => {
      const fleet = { ...BY_ZONE, policy, drainMs: 30_000, ssmMs: [6_000, 6_000], ssmReportMs: 6_000 } as const;
      const played = await play(6, fleet, inZone(processFault({ kind: 'offline', lastsMs: 15_000 }), 2, 2, 60));
      expect(endingOf(played)).toEqual({ active: 'blue', serving: 6, left: [] });
      expect([played.users.lostShare, lossPagesOf(played)]).toEqual([0, []]);
    },
  );
});

describe('no page says that sessions were lost', () => {
  it.each<readonly [string, Settings, readonly Trouble[]]>([
    [
      'after a rolling restart that leaves just enough time for new backups',
      { resyncMs: 45_000, placesByZone: false },
      [{ at: at(3), what: 'rolling', bootMs: 2_000 }],
    ],
    [
      'after a graceful deployment by halves',
      { nodes: 4, resyncMs: 45_000, placesByZone: false, stopsGracefully: true, healthCheck: DEFAULT_CHECK },
      [deployment('deregistering', { at: at(52), drainMs: 20_000, downMs: 2_000, bootMs: 40_000, isByHalves: true })],
    ],
    [
      'if a member that ran apart got no requests',
      { placesByZone: false, healthCheck: DEFAULT_CHECK },
      [{ at: at(24), what: 'cut', zone: 'b', lastsMs: 70_000 }],
    ],
  ])('%s', async (_, fleet, troubles) => {
    const { played } = await judge(ordinaryStory('', fleet, troubles).script);
    expect([played.users.lostShare, lossPagesOf(played)]).toEqual([0, []]);
  });
});

it('the only member is not drained for an overload', async () => {
  const played = await play(6, { ...INIT, nodes: 1 }, [load(0.6, 900), load(1.1, 240, 30, 6_000)]);
  expect(actionsOf(played, 'deregister')).toEqual([]);
});

it('a page says that a pause has left half a fence', async () => {
  const agent: Trouble = { at: at(), what: 'agentDown', nodes: [2], lastsMs: 25_000 };
  const played = await play(1, { ...INIT, heartbeatMs: 300_000 }, [FAULTS['host-gone'](1), agent, paused(17, 600)]);
  expect(pagesOf(played)).toContain('Only some peers have fenced the master i-1');
});

describe('with prefer: data', () => {
  const DATA = { ...INIT, hasElbChecks: true, policy: { restart: true, prefer: 'data' } } as const;
  const both = [hang(2), hang(3)];

  it.each([
    [3, 'tell', 60_000],
    [5, 'tell', 60_000],
    [5, 'tell', 600_000],
    [3, 'rebuild', 60_000],
  ] as const)(
    'two hung members of %i are left to people (%s, heartbeat %i ms)',
    async (nodes, failover, heartbeatMs) => {
      const played = await play(7, { ...DATA, nodes, failover, heartbeatMs }, both);
      expect([endsOf(played), played.truth.aws.replacements]).toEqual([[], []]);
      expect(pagesOf(played)).toMatch(/quorate (evict|failover)/);
    },
  );

  it('an automatic failover keeps the old group', async () => {
    const played = await play(6, { ...DATA, failover: 'standby' }, both);
    expect([endsOf(played), actionsOf(played, 'scale', 'switch')]).toEqual([[], ['scale green to 3', 'switch green']]);
    expect(played.state?.retained?.side).toBe('blue');
  });

  it('an instance that is gone is replaced meanwhile', async () => {
    const played = await play(3, { ...DATA, nodes: 7 }, [...both, FAULTS['ec2-ends'](5, 90)]);
    expect(endsOf(played)).toEqual(['replace i-5']);
  });

  it('the only member of a fleet is kept', async () => {
    const played = await play(4, { ...DATA, nodes: 1, failover: 'never' }, [hang(1)]);
    expect([endsOf(played), played.truth.aws.replacements]).toEqual([[], []]);
  });

  it('a member that fails just after another is kept, although backups were never confirmed', async () => {
    const fleet = { ...DATA, nodes: 5, reportsBackups: false, resyncMs: 45_000, profile: 'fast' } as const;
    const played = await play(6, fleet, [crash(3), processFault({ kind: 'zombie', goodIn10: 0 })(4, 11)]);
    expect([endsOf(played), played.truth.aws.replacements]).toEqual([[], []]);
  });

  it('a single hung member is evicted', async () => {
    expect(endsOf(await play(1, DATA, [hang(2)]))).toEqual(['kill i-2']);
  });
});

it('an unhealthy target that a deployment stops is left to the load balancer, which fails open', async () => {
  const fleet = { drainMs: 30_000, heartbeatMs: 300_000, restartsAlways: true, healthCheck: DEFAULT_CHECK };
  const { script } = ordinaryStory('', { ...fleet, placesByZone: false }, [
    load(0.6, 900),
    threadFault({ on: 'all', delayMs: 340, staggerMs: 2_000 })(3, 8),
    load(1.5, 180, 90),
    deployment('closingPage', { at: at(229), downMs: 2_000, bootMs: 70_000 }),
  ]);
  const { played } = await judge({ ...script, untilMs: at(420) });
  expect(actionsOf(played, 'deregister', 'register')).toEqual([]);
});

it('the only member loses its data if it is terminated while a stall holds up the migration', async () => {
  const stall = threadFault({ on: 'partition' })(1);
  const played = await play(6, { ...INIT, nodes: 1 }, [stall, { at: at(10), what: 'refresh', everyMs: 180_000 }]);
  expect(lossPagesOf(played)).toHaveLength(1);
});

describe('if the load balancer reaches no target', () => {
  const fleet = { ...INIT, nodes: 2, healthCheck: DEFAULT_CHECK };
  const blocked: Trouble = { at: at(), what: 'targetsBlocked', lastsMs: 120_000 };
  const busy = (member: number, pageMs: number): Trouble => ({
    at: at(20),
    what: 'busy',
    nodes: [member - 1],
    pageMs,
    capacity: 1,
    lastsMs: 100_000,
  });

  it("one application's timeouts do not explain that", async () => {
    expect(pagesOf(await play(2, fleet, [blocked, busy(2, 9_000)]))).toContain('timed out on every target');
  });

  it('a failing check pages, although the other one is only slow', async () => {
    const { script } = ordinaryStory('', fleet, [blocked, busy(1, 3_000), busy(2, 9_000)]);
    const { played } = await judge({ ...script, untilMs: at(120) });
    expect(pagesOf(played)).toContain('the application check has failed');
  });
});

it('a member that has run in a stalled cluster for a long time gets a new grace when its host reboots', async () => {
  const { script } = ordinaryStory('', { nodes: 5, backupCount: 2, profile: 'fast', failover: 'rebuild' }, [
    { at: at(3), what: 'patching', everyMs: 240_000 },
    threadFault({ on: 'all', isPartial: true, staggerMs: 40_000 })(4, 3.536),
  ]);
  const { played } = await judge({ ...script, untilMs: at(510) });
  expect([actionsOf(played, 'start'), actionsOf(played, 'replace')]).toEqual([['start i-3'], []]);
});

it('members that stay down together get one page', async () => {
  const zone = [1, 4, 7].map((member, index) => FAULTS['host-gone'](member, index));
  const { messages } = await play(6, { ...INIT, nodes: 9, hasElbChecks: true, policy: { prefer: 'data' } }, zone);
  expect(messages.filter(({ subject }) => subject.includes('still down')).length).toBeLessThan(2);
});

it('a member that loses packets stays while the link between its peers is cut', async () => {
  const played = await play(1.5, INIT, [
    { at: at(), what: 'packetLoss', node: 1, share: 0.3, lastsMs: Infinity },
    { at: at(7), what: 'severed', nodes: [0], lastsMs: 84_000 },
  ]);
  expect(endsOf(played).filter((each) => each.endsWith('i-2'))).toEqual([]);
});

it('a slow member does not make a refresh of root volumes stop and go', async () => {
  const slow = threadFault({ on: 'member', delayMs: 800 })(3);
  const refresh: Trouble = { at: at(100), what: 'refresh', everyMs: 180_000, replacesRootVolume: true };
  const played = await play(6, { ...INIT, nodes: 5, hasElbChecks: false, profile: 'careful' }, [slow, refresh]);
  expect(actionsOf(played, 'suspend').length).toBeLessThan(5);
});

it('a check that only the probers cannot reach restarts nobody while no listener forwards', async () => {
  const played = await play(3, { ...INIT, failover: 'standby', profile: 'fast' }, [
    { at: at(), what: 'listener', side: 'green' },
    { at: at(30), what: 'application', seenBy: 'probers', nodes: [1], lastsMs: 150_000 },
  ]);
  expect(endsOf(played)).toEqual([]);
});

it.each<readonly [string, Settings, Trouble, Trouble]>([
  ['do not report on backups', { reportsBackups: false, resyncMs: 90_000 }, hang(2, 40), FAULTS['ec2-ends'](3, 100)],
  ['are probed rarely', { ticksRarely: true, resyncMs: 45_000 }, crash(2, 50), serviceFault('stop', 40_000)(3, 80)],
])('an orderly departure after a failure pages its loss if the members %s', async (_, fleet, ...faults) => {
  const { script } = ordinaryStory('', { nodes: 4, policy: { restart: true }, ...fleet }, faults);
  const { played } = await judge({ ...script, hasTwin: false, untilMs: at(300) });
  expect(lossPagesOf(played)).not.toEqual([]);
});

it.each<readonly [string, readonly Trouble[]]>([
  ['unreadable members', [{ at: at(46), what: 'membersUnreadable', side: 'blue', lastsMs: 600_000 }]],
  ['lost sessions', [crash(2, 60), crash(3, 60)]],
])('a total outage pages, although it begins soon after a page for %s', async (_, faults) => {
  const outage: Trouble = { at: at(100), what: 'application', seenBy: 'everyone', lastsMs: 600_000 };
  const { script } = ordinaryStory('', { nodes: 5, resyncMs: 120_000, restartsAlways: true }, [...faults, outage]);
  const { played } = await judge({ ...script, hasTwin: false, untilMs: at(180) });
  const pages = played.messages.filter(({ kind }) => kind === 'page');
  expect(pages.map(({ atMs }) => atMs > outage.at)).toEqual([false, true]);
});

it('the vanished hosts of a zone do not count as a place for backups', async () => {
  const fleet = { nodes: 6, backupCount: 2, heartbeatMs: 10_000, resyncMs: 45_000, restartsAlways: true } as const;
  const { script } = ordinaryStory('', fleet, [
    deployment('deregistering', { drainMs: 120_000, downMs: 20_000, bootMs: 70_000, isByHalves: true }),
    FAULTS['host-gone'](2, 18),
    FAULTS['host-gone'](5, 18),
  ]);
  const { played } = await judge({ ...script, hasTwin: false, untilMs: at(240) });
  expect(lossPagesOf(played)).not.toEqual([]);
});

it('a held refresh waits until the new member has its data', async () => {
  const refresh: Trouble = { at: at(), what: 'refresh', everyMs: 180_000 };
  const fleet = { nodes: 4, bootMs: 520_000, graceMs: 900_000, resyncMs: 45_000, healthCheck: FASTEST_CHECK };
  expect(pagesOf(await play(10, { ...INIT, ...fleet, drainMs: 30_000 }, [refresh]))).toBe('');
});

it('a page about a pause names no member that is only leaving', async () => {
  const scaleIn: Trouble = { at: at(17), what: 'scaleOut', size: 5 };
  const played = await play(1, { ...INIT, nodes: 6 }, [paused(0, 90), FAULTS['host-gone'](1, 17), scaleIn]);
  expect(played.messages.map(({ subject }) => subject)).toContain('api needs you: action on i-1 blocked by a pause');
});

it('a member outside the group that stops together with another one counts for the loss', async () => {
  const both: Trouble = { at: at(), what: 'service', nodes: [0, 3], how: 'restart', downMs: 40_000, bootMs: 30_000 };
  expect(lossPagesOf(await play(3, { ...INIT, outsider: 'peer' }, [both]))).not.toEqual([]);
});

it('`keep` calls a replacement off although its spare has joined', async () => {
  const kept: Trouble = { at: at(60), what: 'kept', nodes: [1], lastsMs: 600_000 };
  const played = await play(4, { ...INIT, bootMs: 20_000, resyncMs: 90_000 }, [command('replace')(0, 2), kept]);
  expect(actionsOf(played, 'exitStandby', 'stop')).toEqual(['exitStandby i-2']);
});
