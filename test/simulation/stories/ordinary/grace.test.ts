/** A grace runs from the latest of the fault, the host's start and `InService`. */

import { describe, expect, it } from 'vitest';
import { ordinaryStory } from '../../search/stories.ts';
import { drive } from '../../world/drive.ts';
import { at } from '../../world/faults.ts';
import { NEVER } from '../../world/node.ts';
import { event, processFault, serviceFault } from '../faults.ts';
import { actionsOf, play, secondOf } from '../play.ts';
import { playOrdinary } from './play.ts';

const SCALE_OUT = { at: at(), what: 'scaleOut', size: 5 } as const;

describe('instances that need 520 s to boot', () => {
  it("get the group's grace period", async () => {
    const played = await playOrdinary({ bootMs: 520_000, graceMs: 900_000 }, [SCALE_OUT]);
    expect([actionsOf(played), played.messages]).toEqual([[], []]);
    expect(played.reports.at(-1)?.cluster.core).toHaveLength(5);
  });

  it('page at the second termination if the fleets file sets a shorter one', async () => {
    const fleet = { bootMs: 520_000, graceMs: 900_000, policy: { isStartupGraceSet: true } } as const;
    // The judge takes these terminations for harm, which they are.
    const played = await drive(ordinaryStory('', fleet, [SCALE_OUT]).script);
    const page = played.messages.find(({ kind }) => kind === 'page');
    expect(page?.text).toContain('policy.startupGrace');
    expect(played.acts.filter(({ act, atMs }) => act.kind === 'kill' && atMs <= page!.atMs)).toHaveLength(2);
  });
});

it('an instance that a launch hook holds gets its grace from when it is in service', async () => {
  const inService = event(400, ({ truth }) =>
    Object.assign(truth.nodes[3]!, { lifecycle: 'InService', deregisteredAtMs: NEVER }),
  );
  const played = await playOrdinary({ bootMs: 520_000 }, [
    { at: at(), what: 'badLaunch', as: 'stuckHook' },
    { ...SCALE_OUT, size: 4 },
    inService,
  ]);
  expect(actionsOf(played)).toEqual([]);
});

it('a host that is down for most of the grace gets it again when it is back', async () => {
  const played = await playOrdinary({}, [serviceFault('reboot', 280_000, 100_000)(2)]);
  expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
});

it('a member that crashes before each join gets its grace only once', async () => {
  const played = await playOrdinary({ countsRestarts: false }, [processFault({ kind: 'crashLoop', upMs: -12_000 })(2)]);
  expect(secondOf(played, 'replace')).toBeLessThan(340);
  expect(actionsOf(played, 'kill')).toEqual(['kill i-2']);
});

it("a restarted member that runs alone does not get the group's grace period", async () => {
  const played = await play(8, { graceMs: 3_600_000 }, [
    { at: at(), what: 'discovery', lastsMs: 400_000 },
    serviceFault('restart', 0)(2, 5),
    event(400, () => {}),
  ]);
  expect(secondOf(played, 'kill')).toBeLessThan(400);
});
