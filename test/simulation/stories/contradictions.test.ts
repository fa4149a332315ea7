/** What Quorate says about an operation must fit what it does. */
import { describe, expect, it } from 'vitest';
import { command, FAULTS, serviceFault } from './faults.ts';
import { play } from './play.ts';

describe('Quorate', () => {
  it('ends a replace command that a failover overtakes', async () => {
    const faults = [command('replace')(0, 2), FAULTS.hang(1, 10), FAULTS.hang(3, 10), command('failover')(30)];
    const { state } = await play(6, { bootMs: 60_000 }, faults);

    expect(state?.orders).toMatchObject([
      { status: 'refused', detail: 'a failover took over' },
      { kind: 'failover', status: 'done' },
    ]);
  });

  it('finishes a replace command once the members that hang meanwhile are quarantined', async () => {
    const faults = [command('replace')(0, 2), FAULTS.hang(1, 10), FAULTS.hang(3, 10)];
    const { state, users } = await play(4, { bootMs: 60_000 }, faults);

    expect(state?.orders).toMatchObject([{ status: 'done' }]);
    expect(state?.quarantines).toMatchObject([{ instanceId: 'i-1' }, { instanceId: 'i-3' }]);
    expect(users.lostShare).toBe(0);
  });

  it('announces no recovery while crashed members restart', async () => {
    const restart = serviceFault('restart', 1_000, 40_000);
    const { reports } = await play(1, {}, [restart(1), restart(2)]);
    const sentences = reports.map(({ sentence }) => sentence).join('\n');

    expect(sentences).toContain('quorum lost, but 2 members may be restarting');
    expect(sentences).not.toContain('is needed');
  });
});
