/** Restarts on untidy hosts: slow kills, late applications, operators at work, and members that miss their cluster. */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../../support/core/observations.ts';
import { afterAction, event, FAULTS, serviceFault } from '../../stories/faults.ts';
import { FIRST_STEPS } from '../../stories/first-steps.ts';
import { actionsOf, play, secondOf } from '../../stories/play.ts';
import type { Played } from '../../world/drive.ts';
import { at } from '../../world/faults.ts';
import { FASTEST_CHECK } from '../../world/fleet.ts';

const { hang, crash, gc } = FAULTS;
const RESTARTING = { failover: 'tell', resyncMs: 2_000, policy: { restart: true } } as const;
const ELB = { ...RESTARTING, hasElbChecks: true, healthCheck: FASTEST_CHECK };

const secondOfMessage = ({ messages }: Played, subject: RegExp): number =>
  ((messages.find((each) => subject.test(each.subject))?.atMs ?? Number.NaN) - T0) / 1_000;

describe('a slow kill', () => {
  it.each([
    ['SSM takes 5 s', 2, { ssmMs: [5_000, 5_000] }],
    ['SSM delivers the first kill too late', 2, { ssmMs: [8_000, 8_000] }],
    ['the JVM needs 3 s to die', 2, { dyingMs: 3_000, hidesBackupCount: true }],
    ['the member is the master', 1, { ssmMs: [5_000, 5_000] }],
  ] as const)('ends in a restart after the fence is lifted, if %s', async (_, member, hosts) => {
    const played = await play(2, { ...RESTARTING, ...hosts }, [hang(member)]);
    const steps = new Set(actionsOf(played, 'fence', 'lift', 'start', 'replace').map((each) => each.split(' ')[0]));

    expect([...steps]).toEqual(['fence', 'lift', 'start']);
    expect(played.state?.restarts).toMatchObject([{ phase: 'rejoined' }]);
  });

  it('needs no fence after a quarantine', async () => {
    const played = await play(0.6, { ...RESTARTING, dyingMs: 3_000 }, [hang(2)]);

    expect(actionsOf(played, 'fence', 'start', 'replace')).toEqual(['start i-2']);
  });

  it('ends in a replacement if a peer does not confirm the lift', async () => {
    const agentDown = { at: at(7.5), what: 'agentDown', nodes: [0], lastsMs: Infinity } as const;
    const played = await play(2.5, { ...RESTARTING, dyingMs: 3_000, hidesBackupCount: true }, [
      hang(2),
      afterAction('kill', agentDown),
    ]);

    expect(actionsOf(played, 'start', 'replace')).toEqual(['replace i-2']);
    expect(played.state?.restarts).toMatchObject([{ detail: expect.stringContaining('did not lift their fence') }]);
  });
});

describe('a member that has rejoined', () => {
  it('keeps Auto Scaling suspended, and is not reported as recovered, until its application serves', async () => {
    const played = await play(3, { ...ELB, applicationLagMs: 40_000 }, [crash(2)]);
    const servesAtS = secondOf(played, 'register')! + 40;

    expect(secondOf(played, 'unsuspend')).toBeGreaterThan(servesAtS);
    expect(secondOfMessage(played, /recovered/)).toBeGreaterThan(servesAtS);
  });

  it('is given up at the end of its startup grace', async () => {
    const policy = { restart: true, startupGraceMs: 60_000 } as const;
    const played = await play(1.5, { ...RESTARTING, policy, applicationLagMs: 900_000 }, [crash(2)]);

    expect(played.state?.restarts).toMatchObject([
      { phase: 'failed', detail: expect.stringContaining('did not serve') },
    ]);
  });

  it('is not awaited where no load balancer checks it', async () => {
    const played = await play(1.5, { ...RESTARTING, lacksTargetHealth: true }, [crash(2)]);

    expect(secondOfMessage(played, /recovered/)).toBeLessThan(secondOf(played, 'register')! + 30);
  });
});

describe('a stopped service', () => {
  it('is left alone although Quorate has just started it', async () => {
    const stop = afterAction('start', serviceFault('stop', 600_000)(2, 8));
    const played = await play(1.5, RESTARTING, [crash(2), stop]);

    expect(actionsOf(played, 'start', 'kill', 'replace')).toEqual(['start i-2']);
  });

  it.each(FIRST_STEPS)(
    "is left down, with a page, if its host has no record of Quorate's kill (first step: %s)",
    async (_, fleet) => {
      // The host kills after 2 s, and none of its later answers knows of that.
      const forgets = afterAction(
        'kill',
        event(2.3, ({ truth }) => Object.assign(truth.nodes[1]!, { stoppedAtMs: truth.nowMs })),
      );
      const played = await play(1.5, { ...RESTARTING, ...fleet }, [hang(2), forgets]);

      expect(actionsOf(played, 'replace')).toEqual([]);
      expect(played.messages.at(-1)).toMatchObject({
        kind: 'page',
        text: expect.stringContaining('cannot tell whether'),
      });
    },
  );

  it('is left down, with a page, if its host cannot tell the stop from a crash', async () => {
    const played = await play(0.5, RESTARTING, [serviceFault('unclearStop', 600_000)(2)]);

    expect(actionsOf(played)).toEqual(['deregister i-2']);
    expect(played.messages).toMatchObject([{ kind: 'page', text: expect.stringContaining('cannot tell whether') }]);
  });
});

describe('a member that forms its own cluster', () => {
  const undiscovered = { at: at(), what: 'discovery', lastsMs: 60_000 } as const;

  it('is deregistered within 30 s, reported, and registered again when it joins', async () => {
    const played = await play(2, { failover: 'tell' }, [undiscovered, serviceFault('restart', 0, 2_000)(2)]);

    expect(actionsOf(played)).toEqual(['deregister i-2', 'register i-2']);
    expect(secondOf(played, 'deregister')).toBeLessThan(2 + 30);
    expect(played.messages).toContainEqual(expect.objectContaining({ text: expect.stringContaining('discovery') }));
  });

  it.each([
    ['in a cluster of one', { nodes: 1 }, serviceFault('restart', 0, 2_000)(1)],
    ['while the cluster is forming', { nodes: 0 }, { at: at(1), what: 'scaleOut', size: 3 }],
  ] as const)('keeps its users %s', async (_, fleet, fault) => {
    const played = await play(0.9, { failover: 'tell', calmMs: Infinity, ...fleet }, [undiscovered, fault]);

    expect(played.state?.sides.blue.core).toHaveLength(1);
    expect(actionsOf(played, 'deregister')).toEqual([]);
  });
});

it.each([
  [3, []],
  [6, ['deregister i-2', 'register i-2']],
])('without cross-zone load balancing, a pause of one of %i members leads to %j', async (nodes, actions) => {
  expect(actionsOf(await play(1, { nodes, isZonal: true }, [gc(2)]))).toEqual(actions);
});
