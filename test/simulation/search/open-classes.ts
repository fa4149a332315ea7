/**
 * The failures that the search finds in today's decisions, and that are yet to be fixed. The list is temporary: it only
 * shrinks, and no class is widened. A class is one rule of the judge and one cause. When a fix makes a class's story
 * pass, delete the class, and move the story to test/simulation/stories/found.ts.
 */
import { FAULTS, processFault, serviceFault } from '../stories/faults.ts';
import type { Story } from '../stories/story.ts';
import { at } from '../world/faults.ts';
import { DEFAULT_CHECK, FASTEST_CHECK } from '../world/fleet.ts';
import type { Rule } from './findings.ts';
import * as cause from './open-causes.ts';
import { ordinaryStory, wideStory } from './stories.ts';

export interface OpenClass {
  readonly rule: Rule;
  readonly holds: cause.Cause;
  /** The number of the issue that ends the class. */
  readonly issue: number;
  /** A shrunk story of the class. Its name is that of the cause. */
  readonly story: Story;
}

const SLOW_BOOT = { bootMs: 520_000, graceMs: 900_000 };

const UNREADABLE_MEMBERS = wideStory('unreadable-members', { backupCount: 2, drainMs: 30_000, failover: 'rebuild' }, [
  { at: at(20), what: 'membersUnreadable', lastsMs: 300_000 },
  processFault({ kind: 'offline', lastsMs: 40_000 })(1, 64),
]);

export const OPEN_CLASSES: readonly OpenClass[] = [
  {
    rule: 'worse',
    holds: cause.unitNotStarted,
    issue: 78,
    story: ordinaryStory('unit-not-started', { hasElbChecks: true, isUnitDisabled: true }, [
      { at: at(8), what: 'patching', everyMs: 120_000 },
    ]),
  },
  {
    rule: 'worse',
    holds: cause.uselessKill,
    issue: 78,
    story: ordinaryStory('useless-kill', { profile: 'fast' }, [FAULTS.poison(1, 13)]),
  },
  {
    rule: 'worse',
    holds: cause.crashLoop,
    issue: 78,
    story: ordinaryStory('crash-loop', { hasElbChecks: true, healthCheck: FASTEST_CHECK }, [
      processFault({ kind: 'crashLoop', upMs: 40_000 })(2, 56),
    ]),
  },
  {
    rule: 'booting-instance',
    holds: cause.slowBoot,
    issue: 78,
    story: ordinaryStory('slow-boot', SLOW_BOOT, [FAULTS.hang(1, 20)]),
  },
  {
    rule: 'not-recovered',
    holds: cause.slowBoot,
    issue: 78,
    story: wideStory('slow-boot', { ...SLOW_BOOT, repairsAfterMs: 30_000 }, [FAULTS.hang(1, 20)]),
  },
  {
    rule: 'restart-grace',
    holds: cause.graceFromLaunch,
    issue: 78,
    story: wideStory('grace-from-launch', { ...SLOW_BOOT, repairsAfterMs: 30_000 }, [
      { at: at(20), what: 'badLaunch', as: 'userDataFails' },
      { at: at(197), what: 'severed', nodes: [1], lastsMs: 20_000 },
    ]),
  },
  {
    rule: 'quorum',
    holds: cause.cutLinks,
    issue: 78,
    story: wideStory('cut-links', {}, [
      { at: at(20), what: 'severed', nodes: [2], lastsMs: 20_000 },
      { at: at(22), what: 'cut', zone: 'c', lastsMs: 48_000 },
    ]),
  },
  {
    rule: 'last-copy',
    holds: cause.backupOnLeavingInstance,
    issue: 78,
    story: wideStory('backup-on-leaving-instance', { nodes: 6, bootMs: 5_000 }, [
      { at: at(20), what: 'command', kind: 'replace', node: 5 },
      { at: at(30), what: 'kept', nodes: [5], lastsMs: 90_000 },
      FAULTS.slow(6, 49),
    ]),
  },
  { rule: 'healthy-member', holds: cause.unreadableMembers, issue: 78, story: UNREADABLE_MEMBERS },
  { rule: 'last-copy', holds: cause.unreadableMembers, issue: 78, story: UNREADABLE_MEMBERS },
  {
    rule: 'backup-sync',
    holds: cause.lastOfTwo,
    issue: 78,
    story: wideStory('last-of-two', { nodes: 2, policy: { prefer: 'data' }, profile: 'fast' }, [
      processFault({ kind: 'pause', lastsMs: 12_000 })(2, 228),
      processFault({ kind: 'zombie', goodIn10: 3 })(1, 238),
    ]),
  },
  {
    rule: 'not-recovered',
    holds: cause.fencedWhileStopped,
    issue: 78,
    story: wideStory('fenced-while-stopped', { nodes: 5, profile: 'fast' }, [
      FAULTS['host-gone'](1, 20),
      { at: at(146), what: 'scalingSuspended', lastsMs: 360_000 },
      { at: at(175), what: 'instanceStop', nodes: [0, 1, 2], lastsMs: 20_000 },
    ]),
  },
  {
    rule: 'loss-not-paged',
    holds: cause.over16Members,
    issue: 80,
    story: wideStory('over-16-members', { nodes: 17, bootMs: 5_000 }, [FAULTS.crash(4, 20), FAULTS.crash(5, 20)]),
  },
  {
    rule: 'loss-denied',
    holds: cause.abruptStop,
    issue: 81,
    story: wideStory(
      'abrupt-stop',
      { nodes: 5, resyncMs: 2_000 },
      [2, 3, 5].map((member) => serviceFault('reboot', 10_000, 100_000)(member, 20)),
    ),
  },
  {
    rule: 'loss-denied',
    holds: cause.outsideMember,
    issue: 81,
    story: wideStory('outside-member', { backupCount: 2, outsider: 'peer' }, [
      FAULTS.crash(4, 20),
      FAULTS.crash(1, 21),
      FAULTS.crash(2, 22),
    ]),
  },
  {
    rule: 'loss-denied',
    holds: cause.droppedHolder,
    issue: 81,
    story: wideStory('dropped-holder', { nodes: 5, hasElbChecks: true, backupCount: 2, healthCheck: DEFAULT_CHECK }, [
      FAULTS.hang(3, 20),
      FAULTS.hang(4, 21),
      FAULTS.hang(5, 22),
    ]),
  },
];
