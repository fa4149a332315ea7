/**
 * Real members, the real AWS wire protocol, the built controller: whether a sick member is cured, and no other member is hurt.
 * Two scenarios show that all parts fit together: one member is sick, and a majority is. That a member is spared which only pauses is
 * shown in test/contract/ladder.test.ts; `npm run lab -- all` plays the others.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { mustRun } from '../../lab/command.ts';
import type { ScenarioResult } from '../../lab/measure/result.ts';
import { createPackages } from '../../lab/packages.ts';
import { PATHS } from '../../lab/paths.ts';
import { type RunOptions, rehearseWithFiles } from '../../lab/rehearse.ts';
import { packageOf } from '../../lab/scenarios/all.ts';
import { describeMissing, missingTools } from '../../lab/tools.ts';
import { shortcomings } from '../../lab/verdict.ts';

const missing = missingTools();
const reason = describeMissing(missing);
if (missing.length > 0) console.warn(`lab scenarios are skipped:\n${reason}`);

const OPTIONS: Omit<RunOptions, 'build'> = {
  controller: 'on',
  profile: 'balanced',
  heartbeatS: 300,
  ssmDelayMs: 1_500,
  seed: 1,
  offCapMs: 0,
  // What waits for AWS alone is not what is asked here: `npm run lab` plays at its pace.
  pace: { launchMs: 0, resizeMs: 0 },
};

it.runIf(process.env['CI'] === 'true')('has every tool that the scenarios need', () => {
  expect(reason).toBe('');
});

describe.skipIf(missing.length > 0)('scenario with the controller on', () => {
  const packages = createPackages();
  const played = async (scenario: string): Promise<ScenarioResult> => {
    const build = await packages.for({ ...OPTIONS, ...packageOf(scenario) });
    const { result, recording, report } = await rehearseWithFiles(
      scenario,
      { ...OPTIONS, build },
      'file',
    );
    expect(shortcomings(result)).toEqual([]);
    // Both scenarios suspend members, which only the evidence from their hosts can tell.
    expect(readFileSync(report!, 'utf8')).toContain('The process was suspended');
    expect(await mustRun(process.execPath, [PATHS.cli, 'replay', recording])).toContain(
      'No difference',
    );
    return result;
  };

  it('hung-member: drained, killed and restarted on its host, and no other member is touched', async () => {
    const result = await played('hung-member');
    expect(result).toMatchObject({
      scenario: 'hung-member',
      evictedAtMs: expect.any(Number),
      mitigatedAtMs: expect.any(Number),
      replacedAtMs: null,
      restartedAtMs: expect.any(Number),
      recoveredAtMs: expect.any(Number),
      // The ground truth allows acts on the victim only.
      wronglyEvicted: 0,
      wronglyKilled: 0,
      railsBroken: [],
      realMembers: 3,
    });
    expect(result.sessions).toMatchObject({ lost: 0, unreachable: 0, resurrected: 0 });
    expect(result.sessions.kept).toBe(result.sessions.before);
    expect(result.sessions.before).toBeGreaterThan(0);
    expect(result.acts.map(({ kind, outcome }) => `${kind}: ${outcome}`)).toEqual([
      'deregister: done',
      'kill: done',
      'start: done',
      'register: done',
    ]);
    expect(new Set(result.acts.map(({ target }) => target)).size).toBe(1);
  }, 600_000);

  it('quorum-loss: a new cluster gets the sessions that have a live copy, and then all users', async () => {
    const { acts, sessions, forcedLogouts, realMembers } = await played('quorum-loss');
    expect(realMembers).toBe(6);
    expect(sessions).toMatchObject({ lost: 0, unreachable: 0, resurrected: 0 });
    expect(sessions.moved).toBeGreaterThan(0);
    // Two of three are gone, so some sessions have no copy left: all other users stay logged in.
    expect(forcedLogouts).toBe(sessions.before - sessions.moved - sessions.expired);
    expect(acts.filter(({ outcome }) => outcome === 'done').map(({ kind }) => kind)).toEqual(
      expect.arrayContaining(['scale', 'kill', 'carry', 'switch']),
    );
  }, 600_000);
});
