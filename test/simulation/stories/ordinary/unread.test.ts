/** A read that fails is not good news, and every wait for one has an end. */

import { describe, expect, it } from 'vitest';
import { wideStory } from '../../search/stories.ts';
import { type AwsRead, at, type Trouble } from '../../world/faults.ts';
import { DEFAULT_CHECK } from '../../world/fleet.ts';
import { afterAction, FAULTS, processFault } from '../faults.ts';
import { actionsOf } from '../play.ts';
import { sentAt } from '../transcript.ts';
import { playJudged, playOrdinary, subjectsOf } from './play.ts';

const ELB = { hasElbChecks: true, healthCheck: DEFAULT_CHECK } as const;
const DEPENDENCY_HANGS = { at: at(), what: 'application', seenBy: 'everyone', lastsMs: 90_000 } as const;

const unread = (read: AwsRead, fromS: number, forS: number): Trouble => ({
  at: at(fromS),
  what: 'unread',
  read,
  as: 'throttled',
  lastsMs: forS * 1_000,
});

describe('while target health cannot be read', () => {
  it('Auto Scaling stays suspended', async () => {
    const played = await playOrdinary(ELB, [DEPENDENCY_HANGS, unread('targetHealth', 130, 20)]);
    expect(played.truth.aws.replacements).toEqual([]);
    expect(played.truth.aws.suspended()).toEqual([]);
  });

  it('a restarted member stays protected', async () => {
    const fleet = { ...ELB, applicationLagMs: 45_000, policy: { restart: true } } as const;
    const played = await playOrdinary(fleet, [FAULTS.crash(2), unread('targetHealth', 70, 40)]);
    expect(played.truth.aws.replacements).toEqual([]);
  });

  it('the fleet has not recovered, until the wait has paged and ended', async () => {
    const played = await playOrdinary({}, [unread('targetHealth', 0, 600), FAULTS.hang(2, 5)]);
    expect(subjectsOf(played, 'page')).toEqual(['api needs you: cannot read target health']);
    expect(sentAt(played, 'closing')[0]).toBeGreaterThan(300);
    expect(played.messages.at(-1)?.text).toContain('Not checked: target health');
  });

  it('a healthy fleet sends no message', async () => {
    expect((await playOrdinary(ELB, [unread('targetHealth', 0, 400)])).messages).toEqual([]);
  });
});

it('a Spot notice that cannot be read does not undo the drain of a handover', async () => {
  const played = await playOrdinary({}, [
    { at: at(), what: 'spot', nodes: [0, 1] },
    afterAction('deregister', unread('impairments', 1, 10)),
  ]);
  expect(actionsOf(played, 'deregister', 'register', 'stop')).toEqual(['deregister i-1', 'stop i-1']);
  expect(played.users.lostShare).toBe(0);
});

it('a rebuild does not replace members that serve users, although no prober can read them', async () => {
  const played = await playJudged(
    wideStory('', { backupCount: 2, drainMs: 30_000, failover: 'rebuild' }, [
      { at: at(20), what: 'membersUnreadable', lastsMs: 300_000 },
      processFault({ kind: 'offline', lastsMs: 40_000 })(1, 64),
    ]),
  );
  expect(actionsOf(played, 'kill', 'replace')).toEqual([]);
});
