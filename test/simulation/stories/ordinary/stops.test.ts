/** A stop is remembered, and not presumed. A member that stays down beyond its grace pages. */

import { describe, expect, it } from 'vitest';
import { T0 } from '../../../support/core/observations.ts';
import type { Script } from '../../world/drive.ts';
import { at, type Trouble } from '../../world/faults.ts';
import { NEVER } from '../../world/node.ts';
import { event, FAULTS, paused, processFault, serviceFault } from '../faults.ts';
import { actionsOf, secondOf } from '../play.ts';
import { story } from '../story.ts';
import { sentAt } from '../transcript.ts';
import { playJudged, playOrdinary, subjectsOf } from './play.ts';

const NOT_ENABLED = { isUnitDisabled: true, hasElbChecks: true } as const;
const reboot = serviceFault('reboot', 45_000);
const stop = serviceFault('stop', 3_600_000);
const STARTS_OR_DESTROYS = ['start', 'kill', 'replace', 'terminate'] as const;

/** The story is not compared with its twin, because an operator's decision is what keeps the member down. */
const playStopped = async (fleet: Partial<Script>, troubles: readonly Trouble[]) =>
  await playJudged(story('', 10, { failover: 'tell', skipsCalmTicks: true, ...fleet }, troubles));

describe('a unit that is not enabled', () => {
  it('is started after each reboot of a patch window, and no session is lost', async () => {
    const played = await playOrdinary(NOT_ENABLED, [{ at: at(), what: 'patching', everyMs: 420_000 }]);
    expect(actionsOf(played, ...STARTS_OR_DESTROYS)).toEqual(['start i-1', 'start i-2', 'start i-3']);
    expect([played.users.lostShare, sentAt(played, 'page')]).toEqual([0, []]);
    expect(played.messages[0]?.text).toContain('rebooted and did not start its service: enable the unit');
  });

  it('is started after a second reboot, and still gets its restart after a crash', async () => {
    const fleet = { ...NOT_ENABLED, policy: { restart: true } } as const;
    const played = await playOrdinary(fleet, [reboot(2), reboot(2, 150), FAULTS.crash(2, 300)]);
    expect(actionsOf(played, ...STARTS_OR_DESTROYS)).toEqual(['start i-2', 'start i-2', 'start i-2']);
  });

  it.each<readonly [string, readonly Trouble[]]>([
    ['', []],
    [', also during a pause', [paused(0, 240)]],
  ])('stays down if it was stopped before the reboot%s', async (_, decisions) => {
    const rebootWhileStopped = event(160, ({ truth }) =>
      Object.assign(truth.nodes[1]!, {
        hostUpAtMs: truth.nowMs + 45_000,
        stoppedAtMs: NEVER,
        returnsFromMs: NEVER,
        spawnedAtMs: NEVER,
        bootedAtMs: NEVER,
      }),
    );
    // During a pause, nothing would keep Auto Scaling from replacing the instance.
    const played = await playStopped({ ...NOT_ENABLED, hasElbChecks: decisions.length === 0 }, [
      ...decisions,
      stop(2, 10),
      rebootWhileStopped,
      event(570, () => {}),
    ]);
    expect(actionsOf(played, ...STARTS_OR_DESTROYS)).toEqual([]);
    expect(subjectsOf(played, 'page')).toEqual(['api needs you: i-2 is still down']);
  });

  it.each<readonly [string, Trouble]>([
    ['a pause', paused(0, 150)],
    ['keep', { at: at(), what: 'kept', nodes: [1], lastsMs: 150_000 }],
    ['what may be a deployment', { at: at(), what: 'unread', read: 'refreshes', as: 'throttled', lastsMs: 150_000 }],
  ])('is not started during %s', async (_, decision) => {
    const played = await playStopped({ isUnitDisabled: true }, [decision, reboot(2, 20)]);
    expect(secondOf(played, 'start')).toBeGreaterThan(150);
  });
});

it('a new instance whose unit never ran is not started, but replaced after its grace', async () => {
  const played = await playOrdinary({ policy: { restart: true } }, [
    { at: at(), what: 'badLaunch', as: 'userDataFails' },
    { at: at(1), what: 'console', node: 1 },
    event(200, () => {}),
  ]);
  const failed = played.truth.nodes[3]!;
  expect(actionsOf(played, 'start', 'replace')).toEqual(['replace i-4']);
  expect(T0 + 1_000 * secondOf(played, 'replace')! - failed.launchedAtMs).toBeGreaterThan(300_000);
});

describe('a JVM that exits with 0', () => {
  const exit = processFault({ kind: 'exit' });

  it.each([false, true])('stays down, and pages after the grace (ELB checks: %s)', async (hasElbChecks) => {
    const played = await playStopped({ hasElbChecks, policy: { restart: true } }, [exit(2)]);
    expect(actionsOf(played, ...STARTS_OR_DESTROYS)).toEqual([]);
    expect(subjectsOf(played, 'page')).toEqual(['api needs you: i-2 is still down']);
    expect(sentAt(played, 'page')[0]).toSatisfy((s: number) => s > 300 && s < 330);
    expect(played.messages.at(-1)?.text).toContain('ended without an error');
  });

  it('pages nobody if its instance is kept', async () => {
    const played = await playStopped({ hasElbChecks: true }, [
      { at: at(), what: 'kept', nodes: [1], lastsMs: NEVER },
      exit(2),
    ]);
    expect(sentAt(played, 'page')).toEqual([]);
  });
});

it('instances that are stopped while Launch and Terminate are suspended cause a page, and no failover', async () => {
  const played = await playStopped({ failover: 'standby' }, [
    { at: at(), what: 'scalingSuspended', side: 'blue', lastsMs: NEVER },
    { at: at(20), what: 'instanceStop', nodes: [0, 1, 2], lastsMs: 3_600_000 },
  ]);
  expect(actionsOf(played)).toEqual([]);
  expect(played.messages.find(({ kind }) => kind === 'page')?.text).toContain('may be down on purpose');
});

it('a oneshot unit that has lost its JVM is not started, but replaced after its grace', async () => {
  const played = await playStopped({ isUnitOneshot: true }, [FAULTS.crash(2)]);
  expect(actionsOf(played, 'start', 'replace')).toEqual(['replace i-2']);
  expect(secondOf(played, 'replace')).toBeGreaterThan(300);
});

it('a member that is left down pages although an earlier outage has paged', async () => {
  const played = await playStopped({}, [stop(2), { at: at(20), what: 'targetGroupDetached', lastsMs: 60_000 }]);
  expect(subjectsOf(played, 'page').at(-1)).toBe('api needs you: i-2 is still down');
  expect(sentAt(played, 'page')).toHaveLength(2);
});
