/** The final check before an eviction: only a member that still fails in the way it was diagnosed is evicted. */
import { expect, it } from 'vitest';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import type { Eviction } from '../../../../src/core/model/stored/eviction.ts';
import type { GroupState } from '../../../../src/core/model/stored/group.ts';
import type { ProbeResponses } from '../../../../src/prober/evaluate/responses.ts';
import * as w from '../../../support/core/observations.ts';
import { lastLook } from '../../../support/members/evaluated.ts';

const QUORATE = w.quorate();
const groupAfter = (scene: w.Scene): GroupState =>
  activeGroupState(w.play([{ fromMs: w.T0 + 1_000, scene }], w.T0 + 2_000, { state: QUORATE }).at(-1)!.state);
const LISTED = activeGroupState(QUORATE);
const SPLIT = groupAfter(w.withVictim(w.works(3), [1, 2]));
const HUNG = groupAfter(w.withVictim(w.hung));
const BACK = w.works(1, 2, 3);
const NOT_SERVING = { ...BACK, application: w.CLOSED };

/** Each row ends with the stored state and the responses to each prober. No peer reaches the member. */
it.each<[Eviction['condition'], string, string, readonly [GroupState, ...ProbeResponses[]]]>([
  ['Island', 'lists only itself', 'fails', [SPLIT, w.works(3)]],
  ['Island', 'lists the cluster again', 'works', [SPLIT, BACK]],
  ['Island', 'lists it for the only prober that reaches it', 'works', [SPLIT, w.vanished, BACK]],
  ['Island', 'lists it, but is not listed and does not serve', 'fails', [SPLIT, NOT_SERVING]],
  ['Island', 'is listed again, and does not serve yet', 'works', [LISTED, NOT_SERVING]],
  ['Island', 'was not probed', 'unclear', [SPLIT]],
  ['Zombie', 'has always answered the probers', 'fails', [LISTED, BACK]],
  ['Zombie', 'was cut off, and was not probed', 'unclear', [LISTED]],
  ['Zombie', 'had hung, and answers again', 'works', [HUNG, BACK]],
  ['Zombie', 'hangs for both probers', 'fails', [HUNG, w.hung, w.hung]],
  ['Zombie', 'hangs for only one prober', 'unclear', [HUNG, w.hung, BACK]],
  ['Stuck', 'answers again', 'works', [LISTED, BACK]],
])('a member diagnosed as %s that %s: %s', (condition, _, verdict, [group, ...sights]) => {
  const crossings = [1, 2].map((via) => w.crossing(via, 3, 'silent'));
  const rounds = sights.map((sight, at) => w.round(`probe-${at}`, { 3: sight }));

  expect(lastLook(group, { instanceId: 'i-3', condition }, [...rounds, { ...w.round('peers', {}), crossings }])).toBe(
    verdict,
  );
});
