/** A group that is deleted or no longer managed does not keep the other group's processes from being resumed. */
import { expect, it } from 'vitest';
import { inPhase } from '../stories/faults.ts';
import { endingOf, play } from '../stories/play.ts';
import { abort, deleted, FOR_GOOD, ON_GREEN, switchover } from './common.ts';

it("resumes the new group's processes although the old group is deleted before it is retired", async () => {
  const played = await play(4, {}, [switchover(0), inPhase('drain', ...deleted('blue'))]);
  expect(endingOf(played)).toEqual(ON_GREEN);
});

it("resumes the active group's processes although the standby is no longer managed", async () => {
  const untagged = { ...FOR_GOOD, what: 'groupUntagged', side: 'green' } as const;
  const { truth } = await play(2, {}, [switchover(0), inPhase('copy', untagged, abort(0))]);
  expect(truth.groups.blue.suspended).toEqual([]);
  expect(truth.balancer.routing.preview).toBeNull();
  expect(truth.sessions.report()?.phase).toBe('ended');
});
