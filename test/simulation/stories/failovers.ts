/** Failovers with an unusual setup, and failovers that are disturbed in one of their phases. */
import type { FailoverPhase } from '../../../src/core/model/stored/failover.ts';
import {
  ALL_CRASH,
  abort,
  DROPS_HUNG,
  deleted,
  FOR_GOOD,
  MUTE_STANDBY,
  switchover,
  TWO_HANG,
} from '../failover/common.ts';
import type { Script } from '../world/drive.ts';
import { at, type Trouble } from '../world/faults.ts';
import { FAULTS, failingAction, inPhase } from './faults.ts';
import { behind } from './reporting.ts';
import { type Story, story } from './story.ts';

type Part = readonly [Partial<Script>, ...Trouble[]];

const { hang, crash, stall } = FAULTS;
const SNAPSHOTS = { vault: { everyMs: 60_000, maxAgeMs: 600_000 } };
const FOR_A_WHILE = { at: at(), lastsMs: 40_000 };

const BEGINNINGS = {
  switchover: [{}, switchover(0)],
  'two hang': [DROPS_HUNG, ...TWO_HANG],
  'two hang, prefer data': [{ policy: { prefer: 'data' } }, ...TWO_HANG],
  'all crash, snapshots': [{ policy: SNAPSHOTS }, ...ALL_CRASH],
  'two stall': [{ policy: { stallFailoverMs: 30_000 } }, stall(1), stall(2)],
  rebuild: [{ failover: 'rebuild' }, ...TWO_HANG],
} satisfies Record<string, Part>;

const copied = (counts: object): Part => [{ replication: { counts } }];
const readBack = (counts: object): Part =>
  copied({ readBack: { equal: 0, different: 0, missing: 0, unanswered: 0, ...counts } });

const SETUPS = {
  'the copy differs': readBack({ equal: 20, different: 10 }),
  'the copy has conflicts': copied({ conflicts: 3 }),
  'the copy cannot be read back': readBack({ unanswered: 30 }),
  'the maps cannot be listed': copied({ moved: 0 }),
  'a map is misnamed': copied({
    moved: 0,
    maps: [
      { name: 'a', size: 0, isNamed: true },
      { name: 'b', size: 9, isNamed: false },
    ],
  }),
  'the copy lags': copied({ lagMs: 5_000 }),
  'the copy fails': [{ replication: { fails: true } }],
  'the snapshot is absent': [{ replication: { snapshot: 'absent' } }],
  'the snapshot is unreadable': [{ replication: { snapshot: 'unreadable' } }],
  'the standby joins the old cluster': [{ standby: { joinsActive: true } }],
  'the standby does not form': [{}, { ...FOR_GOOD, what: 'discovery', side: 'green' }],
  'the standby has capacity for one': [{}, { ...FOR_GOOD, at: at(-1), what: 'noCapacity', side: 'green', launches: 1 }],
  'the standby is untagged': [{}, { ...FOR_GOOD, at: at(-9), what: 'groupUntagged', side: 'green' }],
  'the standby is unreadable': [{}, { ...FOR_GOOD, at: at(-9), what: 'groupUnreadable', side: 'green' }],
  'instances are protected': [{ isProtected: true }],
  'verification gets 403': [behind({ status: 403 })],
  'verification gets 404': [behind({ status: 404 })],
  'verification gets 503': [behind({ status: 503 })],
  'verification goes to another port': [behind({ status: 302, obstacle: { cause: 'path', reason: 'another port' } })],
  'the listener takes no rule': [behind({ obstacle: { cause: 'rule', reason: 'it authenticates' } })],
  'the verification rule is refused': [{}, failingAction('preview')],
  'the verification rule has no effect': [{}, failingAction('preview', 'useless')],
  'the switch is refused': [{}, failingAction('switch')],
  'verified by members': [{ policy: { verifyBy: 'nodes' } }],
  'verified by members, which fail': [{ policy: { verifyBy: 'nodes' } }, MUTE_STANDBY],
  'no session maps': [{ policy: { sessions: false } }],
} satisfies Record<string, Part>;

const DISTURBANCES = {
  abort: [abort(0)],
  'an old member hangs': [hang(1)],
  // The failover's notice is written from probes that precede its start, so it cannot know of a crash in that second.
  'all old members crash': [crash(1, 1), crash(2, 1), crash(3, 1)],
  'a new member hangs': [hang(4)],
  'all new members crash': [crash(4), crash(5), crash(6)],
  'the routing is unreadable': [{ ...FOR_A_WHILE, what: 'routingError' }],
  'the standby is unreadable': [{ ...FOR_A_WHILE, what: 'groupUnreadable', side: 'green' }],
  'the old group is unreadable': [{ ...FOR_A_WHILE, what: 'groupUnreadable', side: 'blue' }],
  'the standby is deleted': deleted('green'),
  'the old group is deleted': deleted('blue'),
  'the listener is put back': [{ at: at(), what: 'listener', side: 'blue' }],
} satisfies Record<string, readonly Trouble[]>;

/** Shorter deadlines than the defaults, so that a failover that cannot succeed ends within its story. */
const DEADLINES = { launchDeadlineMs: 60_000, levelDeadlineMs: 40_000, verifyDeadlineMs: 40_000 };

const storyOf = (name: string, [first, ...troubles]: Part, [second, ...more]: Part): Story =>
  story(name, 4, { ...first, ...second, policy: { ...DEADLINES, ...first.policy, ...second.policy } }, [
    ...troubles,
    ...more,
  ]);

const withSetup = (beginning: keyof typeof BEGINNINGS, setup: keyof typeof SETUPS): Story =>
  storyOf(`${beginning}: ${setup}`, BEGINNINGS[beginning], SETUPS[setup]);

const disturbed = (beginning: keyof typeof BEGINNINGS, phase: FailoverPhase, by: keyof typeof DISTURBANCES): Story =>
  storyOf(`${beginning}, in ${phase}: ${by}`, BEGINNINGS[beginning], [{}, inPhase(phase, ...DISTURBANCES[by])]);

/** Each of these reaches a decision that no other pinned story reaches. */
export const FAILOVERS: readonly Story[] = [
  withSetup('all crash, snapshots', 'the snapshot is absent'),
  withSetup('all crash, snapshots', 'the snapshot is unreadable'),
  withSetup('switchover', 'a map is misnamed'),
  withSetup('switchover', 'instances are protected'),
  withSetup('switchover', 'no session maps'),
  withSetup('switchover', 'the copy cannot be read back'),
  withSetup('switchover', 'the copy differs'),
  withSetup('switchover', 'the copy has conflicts'),
  withSetup('switchover', 'the copy lags'),
  withSetup('switchover', 'the listener takes no rule'),
  withSetup('switchover', 'the maps cannot be listed'),
  withSetup('switchover', 'the standby does not form'),
  withSetup('switchover', 'the standby has capacity for one'),
  withSetup('switchover', 'the standby is unreadable'),
  withSetup('switchover', 'the standby is untagged'),
  withSetup('switchover', 'the standby joins the old cluster'),
  withSetup('switchover', 'the verification rule has no effect'),
  withSetup('switchover', 'the verification rule is refused'),
  withSetup('switchover', 'verification gets 403'),
  withSetup('switchover', 'verification gets 503'),
  withSetup('switchover', 'verification goes to another port'),
  withSetup('switchover', 'verified by members'),
  withSetup('switchover', 'verified by members, which fail'),
  withSetup('two hang', 'the copy fails'),
  withSetup('two hang', 'the copy lags'),
  withSetup('two hang', 'the switch is refused'),
  withSetup('two hang', 'the verification rule is refused'),
  withSetup('two hang', 'verification gets 404'),
  withSetup('two hang', 'verification gets 503'),
  disturbed('all crash, snapshots', 'drain', 'abort'),
  disturbed('all crash, snapshots', 'drain', 'all new members crash'),
  disturbed('all crash, snapshots', 'drain', 'the old group is deleted'),
  disturbed('all crash, snapshots', 'drain', 'the old group is unreadable'),
  disturbed('all crash, snapshots', 'restore', 'the standby is deleted'),
  disturbed('rebuild', 'form', 'abort'),
  disturbed('rebuild', 'replace', 'the old group is unreadable'),
  disturbed('switchover', 'copy', 'a new member hangs'),
  disturbed('switchover', 'drain', 'all new members crash'),
  disturbed('switchover', 'drain', 'the routing is unreadable'),
  disturbed('switchover', 'form', 'the standby is unreadable'),
  disturbed('switchover', 'launch', 'all old members crash'),
  disturbed('switchover', 'launch', 'the standby is deleted'),
  disturbed('switchover', 'launch', 'the standby is unreadable'),
  disturbed('switchover', 'retire', 'abort'),
  disturbed('switchover', 'retire', 'the listener is put back'),
  disturbed('switchover', 'retire', 'the standby is unreadable'),
  disturbed('switchover', 'switch', 'an old member hangs'),
  disturbed('switchover', 'switch', 'the old group is unreadable'),
  disturbed('switchover', 'switch', 'the routing is unreadable'),
  disturbed('switchover', 'switch', 'the standby is unreadable'),
  disturbed('two hang', 'drain', 'abort'),
  disturbed('two hang', 'drain', 'all new members crash'),
  disturbed('two hang', 'form', 'the routing is unreadable'),
  disturbed('two hang, prefer data', 'form', 'an old member hangs'),
  disturbed('two stall', 'settle', 'abort'),
  disturbed('two stall', 'settle', 'the old group is deleted'),
  disturbed('two stall', 'settle', 'the standby is unreadable'),
];
