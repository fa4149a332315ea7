/** A graceful replacement that fails is rolled back: the member returns to service, and the group to its size. */
import { describe, expect, it } from 'vitest';
import { POLICY } from '../../../support/core/observations.ts';
import { command, event, failingAction, once, serviceFault } from '../../stories/faults.ts';
import { actionsOf, play, secondOf } from '../../stories/play.ts';
import { reporting } from '../../stories/reporting.ts';
import type { Script } from '../../world/drive.ts';
import { at, type Trouble } from '../../world/faults.ts';

const BAD_RELEASE: Trouble = { at: at(), what: 'badRelease' };
const NO_CAPACITY: Trouble = { at: at(), what: 'noCapacity', lastsMs: Infinity };

/** Replaces member 3 on command. The spare has 20 s to join, and then the replacement is abandoned. */
const replace = async (fleet: Partial<Script>, ...troubles: readonly Trouble[]) =>
  await play(1, { policy: { spareDeadlineMs: 20_000 }, calmMs: 40_000, ...fleet }, [
    ...troubles,
    command('replace')(0, 3),
  ]);

describe('a graceful replacement that fails', () => {
  it.each([
    ['arrives', []],
    ['is lost', (['enterStandby', 'exitStandby', 'replace'] as const).map((kind) => failingAction(kind, 'lost'))],
  ])('returns the member to service, and terminates the failed spare by id, when each reply %s', async (_, answers) => {
    const played = await replace({}, BAD_RELEASE, ...answers);
    expect(actionsOf(played)).toEqual(['enterStandby i-3', 'exitStandby i-3', 'replace i-4']);
    expect([played.truth.groups.blue.desired, played.state?.retirement]).toEqual([3, null]);
    expect(played.state?.retireAfterMs).toBeGreaterThan(at(20) + POLICY.retireBackoffMs);
  });

  it("sets the size back when there was no spare to take out, and answers the operator's command", async () => {
    const played = await replace({}, NO_CAPACITY);
    expect(actionsOf(played)).toEqual(['enterStandby i-3', 'exitStandby i-3', 'resize i-3']);
    expect([played.truth.groups.blue.desired, played.state?.retirement]).toEqual([3, null]);
    expect(played.state?.orders).toMatchObject([
      { status: 'refused', detail: expect.stringContaining('no spare took its place') },
    ]);
  });

  it('waits until Auto Scaling has drained the instance, because only then can it exit Standby', async () => {
    const draining = reporting({
      instance: ({ lifecycle }, s) => lifecycle === 'Standby' && s < 35 && { lifecycle: 'EnteringStandby' },
    });
    expect(secondOf(await replace(draining, NO_CAPACITY), 'exitStandby')).toBeGreaterThan(35);
  });

  it("restores the group's size from just before the rollback, which an operator may have set", async () => {
    const played = await replace({}, NO_CAPACITY, { at: at(10), what: 'scaleOut', size: 5 });
    expect([actionsOf(played).at(-1), played.truth.groups.blue.desired]).toEqual(['resize i-3', 5]);
  });

  it('continues when the spare works after all and the rollback is refused for lack of capacity', async () => {
    const played = await replace({ bootMs: 15_000 }, failingAction('exitStandby'));
    expect([...new Set(actionsOf(played))]).toEqual(['enterStandby i-3', 'exitStandby i-3', 'stop i-3', 'replace i-3']);
  });

  it('does not continue once the rollback may have been accepted, although the reply was lost', async () => {
    const lagging = reporting({
      instance: ({ instanceId }, s) => instanceId === 'i-3' && s > 5 && s < 38 && { lifecycle: 'Standby' },
    });
    const played = await replace({ bootMs: 15_000, ...lagging }, failingAction('exitStandby', 'lost'));
    expect([...new Set(actionsOf(played))]).toEqual(['enterStandby i-3', 'exitStandby i-3', 'replace i-4']);
    expect(played.state?.retirement).toBeNull();
  });

  it('leaves the group as it is when an operator has returned the member to service', async () => {
    const takeBack = event(0, ({ truth }) => {
      truth.perform({ kind: 'exitStandby', target: truth.find('i-3')! });
    });
    const played = await replace(
      { policy: {} },
      once(({ state }) => state?.retirement?.phase === 'safe', takeBack),
    );
    expect([actionsOf(played), played.state?.retirement]).toEqual([['enterStandby i-3'], null]);
  });

  it('removes an instance that EC2 stopped from the group, which already has its replacement', async () => {
    const stopped = reporting({
      instance: ({ instanceId, ec2State }, s) =>
        instanceId === 'i-3' && s > 10 && ec2State === 'running' && { ec2State: 'stopped' },
    });
    const played = await replace(stopped, serviceFault('reboot', Infinity)(3, 10));
    expect(actionsOf(played, 'exitStandby', 'replace')).toEqual(['replace i-3']);
    expect(played.truth.groups.blue.desired).toBe(3);
  });
});
