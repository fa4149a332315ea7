/**
 * The failures that the search finds in today's decisions, and that are yet to be fixed. The list is temporary: it only
 * shrinks, and no class is widened. A class is one rule of the judge and one cause. When a fix makes a class's story
 * pass, delete the class, and move the story to test/simulation/stories/found.ts.
 */
import { FAULTS, serviceFault } from '../stories/faults.ts';
import type { Story } from '../stories/story.ts';
import { DEFAULT_CHECK } from '../world/fleet.ts';
import type { Rule } from './findings.ts';
import * as cause from './open-causes.ts';
import { wideStory } from './stories.ts';

export interface OpenClass {
  readonly rule: Rule;
  readonly holds: cause.Cause;
  /** The number of the issue that ends the class. */
  readonly issue: number;
  /** A shrunk story of the class. Its name is that of the cause. */
  readonly story: Story;
}

export const OPEN_CLASSES: readonly OpenClass[] = [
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
