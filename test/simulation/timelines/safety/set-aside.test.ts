/** An instance that an operator has taken out of service is killed only by command, also with the profile `fast`. */
import { expect, it } from 'vitest';
import { command, FAULTS, putInStandby } from '../../stories/faults.ts';
import { actionsOf, play } from '../../stories/play.ts';
import { at, type Trouble } from '../../world/faults.ts';
import { SET_UP } from '../../world/fleet.ts';

it.each<[string, readonly Trouble[], readonly string[]]>([
  ['is detached', [{ at: at(), what: 'detach', node: 0 }], []],
  ['is in Standby', [putInStandby(1)], []],
  ['is in Standby, and evicted by command', [putInStandby(1), command('evict')(100, 1)], ['kill i-1']],
])('the kills of a hung member whose instance %s', async (_, troubles, kills) => {
  const played = await play(2.2, { ...SET_UP, nodes: 4, quietFromMs: at(200) }, [...troubles, FAULTS.hang(1, 80)]);

  expect(actionsOf(played, 'kill')).toEqual(kills);
});
