/**
 * Somebody changes the load balancer during a failover. No group that may have traffic is scaled in, and the failover
 * still ends.
 */
import { expect, it } from 'vitest';
import { command, event, inPhase, once } from '../stories/faults.ts';
import { phasesOf, play, rollbackReasonsOf } from '../stories/play.ts';
import { at, type Trouble } from '../world/faults.ts';
import { ALL_CRASH, REBUILD_PHASES, switchover } from './common.ts';

it('a listener that is put back retains the old group, and retire is refused while one rule forwards to it', async () => {
  const halfSwitch: Trouble = { at: at(), what: 'listener', side: 'green', isHalf: true };
  const { truth, state } = await play(20, {}, [
    switchover(0),
    inPhase('drain', { at: at(), what: 'listener', side: 'blue' }),
    once((stage) => stage.state?.retained !== undefined && !stage.state.failover, halfSwitch, command('retire')(10)),
  ]);
  expect(truth.groups.blue.desired).toBe(3);
  expect(state).toMatchObject({ failover: null, retained: { side: 'blue' } });
  expect(state?.orders.at(-1)).toMatchObject({
    status: 'refused',
    detail: expect.stringContaining('does not route all traffic to the green group'),
  });
});

it('a rollback behind a maintenance page leaves the standby, and the fleet is rebuilt', async () => {
  const maintenancePage = event(0, ({ truth }) => truth.balancer.route({ side: null }));
  const pageRemoved = inPhase('replace', { at: at(), what: 'listener', side: 'blue' });
  const played = await play(8, {}, [...ALL_CRASH, inPhase('form', maintenancePage), pageRemoved]);
  expect(rollbackReasonsOf(played).at(-1)).toMatch(/green is left as it is: .* not route all traffic/);
  expect(played.truth.groups.green.desired).toBe(3);
  expect(phasesOf(played).slice(-3)).toEqual(REBUILD_PHASES);
});
