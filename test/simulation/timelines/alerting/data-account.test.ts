/** The messages about data loss. The users' judge checks each statement against the ground truth. */
import { describe, expect, it } from 'vitest';
import { lossWithOnly } from '../../../../src/core/data/loss.ts';
import { INITIAL_STATE } from '../../../../src/core/model/state.ts';
import { withActiveGroup } from '../../../support/core/observations.ts';
import { command, event, FAULTS, serviceFault } from '../../stories/faults.ts';
import { actionsOf, play } from '../../stories/play.ts';
import { expectTranscript, kindsOf, sentAt } from '../../stories/transcript.ts';
import { at, type Trouble } from '../../world/faults.ts';
import { PRODUCTION } from '../../world/fleet.ts';

const { hang, crash } = FAULTS;
const AS_INIT = { failover: 'tell', policy: { restart: true } } as const;
const spotTwo = (atS = 0): Trouble => ({ at: at(atS), what: 'spot', nodes: [1, 2] });

describe('the backup count', () => {
  it('of 0 makes the loss of one member a page', async () => {
    await expectTranscript(await play(1.1, { ...AS_INIT, backupCount: 0 }, [hang(2)]), 'no-backups');
  });

  it('of 0 stops no member in a handover, because that would only lose its data earlier', async () => {
    const played = await play(0.7, { ...PRODUCTION, backupCount: 0, nodes: 4 }, [spotTwo()]);

    expect(actionsOf(played, 'stop')).toEqual([]);
    await expectTranscript(played, 'spot-without-backups');
  });

  it('of 0 is a warning in the notice of a graceful replacement', async () => {
    const { messages } = await play(0.2, { backupCount: 0 }, [command('replace')(0, 2)]);
    expect(messages[0]?.text).toContain('about 33 % of the sessions go with it');
  });

  it('of 2 lets two members crash without a page', async () => {
    const played = await play(1, { ...AS_INIT, backupCount: 2, nodes: 5 }, [crash(2), crash(3)]);
    expect(kindsOf(played)).toEqual(['notice', 'closing']);
  });

  it('is called an assumption where it is unknown', async () => {
    const { messages } = await play(1.1, { ...AS_INIT, hidesBackupCount: true }, [hang(2)]);
    expect(messages.at(-1)?.text).toContain('Sessions: no session was lost, assuming one backup.');
  });
});

describe('a handover', () => {
  it('that leaves one member, and no capacity, reports no loss and offers no failover', async () => {
    const noCapacity: Trouble = { at: at(), what: 'noCapacity', lastsMs: Infinity };
    await expectTranscript(
      await play(2.5, { ...PRODUCTION, ...AS_INIT }, [noCapacity, spotTwo()]),
      'spot-without-capacity',
    );
  });

  it('pages at once if the last new backups took longer than the notice allows', async () => {
    const fleet = { ...AS_INIT, nodes: 5, resyncMs: 130_000 };
    const played = await play(3.6, fleet, [serviceFault('restart', 0)(5), spotTwo(190)]);

    expect(sentAt(played, 'page')[0]).toBeLessThan(190 + 20);
    expect(played.messages.at(-1)?.text).toContain('too little time is left');
  });
});

describe('terminations', () => {
  const terminate = (node: number, atS: number): Trouble => ({
    at: at(atS),
    what: 'terminating',
    node,
    state: 'Terminating',
    lastsMs: 30_000,
  });

  it('page before data is lost if the new members have joined, but are still empty', async () => {
    const fleet = { ...AS_INIT, bootMs: 20_000, resyncMs: 120_000, drainMs: 30_000 };
    const played = await play(3, fleet, [terminate(0, 0), terminate(1, 45)]);

    expect(sentAt(played, 'page')[0]).toBeLessThan(65);
  });

  it('send no page while the group is scaled out', async () => {
    const scaleOut = event(2, ({ truth }) => Object.assign(truth.groups.blue, { desired: 6 }));
    expect(sentAt(await play(0.7, { ...PRODUCTION, ...AS_INIT }, [terminate(0, 0), scaleOut]), 'page')).toEqual([]);
  });
});

it('a cluster that is too large for the account still gets a forecast of its loss', () => {
  const seats = Array.from({ length: 17 }, (_, seat) => ({ seat, instanceId: `i-${seat}` }));
  const staying = seats.slice(10).map(({ instanceId }) => instanceId);

  expect(lossWithOnly(withActiveGroup(INITIAL_STATE, { seats }), staying)).toMatchObject({ percent: 33 });
});
