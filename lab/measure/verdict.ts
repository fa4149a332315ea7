/** Decides whether a run met the controller's guarantees. */

import { findScenario } from '../scenarios/all.ts';
import { DEREGISTRATION_ACTIONS } from '../scenarios/evidence.ts';
import type { Scenario } from '../scenarios/scenario.ts';
import { describeBreach } from '../user-judge/view.ts';
import type { ScenarioResult } from './result.ts';

/** Describes each problem of a result; empty if there is none. A run without Quorate has no guarantees. */
export const shortcomings = (result: ScenarioResult): readonly string[] =>
  shortcomingsAgainst(
    findScenario(result.scenario, { isTuned: result.tuned === true, isRecommended: result.recommended === true }),
    result,
  );

/** As `shortcomings`, for a scenario that cannot be looked up by its name, such as a step of a series. */
export const shortcomingsAgainst = (scenario: Scenario | undefined, result: ScenarioResult): readonly string[] => {
  if (result.controller !== 'on') return [];
  return [
    ...(scenario?.mustSpare === true
      ? meddling(result, scenario.mayDrain === true)
      : [...unremediated(result, scenario?.mayStay === true), ...unremedied(result, scenario)]),
    ...(scenario?.mustNotFail === true ? failing(result) : []),
    ...harm(result, scenario?.bringsBack === true),
    ...bulkLoss(result.bulkSessions?.lost ?? 0),
    ...(result.unexpected ?? []),
    ...(result.breaches ?? []).map(describeBreach),
  ];
};

/** Returns the message of each condition that is false. */
const unmet = (needs: readonly (readonly [boolean, string])[]): readonly string[] =>
  needs.filter(([holds]) => !holds).map(([, sentence]) => sentence);

/** @param mayStay whether the scenario allows the victim to remain in the cluster */
const unremediated = (result: ScenarioResult, mayStay: boolean): readonly string[] =>
  unmet([
    [mayStay || result.evictedAtMs !== null, 'the victim is still in the cluster'],
    [result.mitigatedAtMs !== null, 'requests still fail'],
    [result.recoveredAtMs !== null, 'the fleet has not recovered'],
  ]);

const unremedied = (result: ScenarioResult, scenario: Scenario | undefined): readonly string[] => {
  const { restart, tuned, recommended, host, restartedAtMs, replacedAtMs } = result;
  // With `Restart=always`, systemd may restart the member before Quorate acts, so no remediation is required. With
  // `--host script`, a member cannot be restarted, so its instance must be replaced.
  if ((tuned ?? recommended) && scenario?.mayStay) return [];
  return restart && scenario?.restarts && host !== 'script'
    ? unmet([[restartedAtMs !== undefined, 'the member was not restarted on its host']])
    : unmet([[scenario?.mayStay === true || replacedAtMs !== null, 'the instance was not replaced']]);
};

/**
 * The actions that are allowed on a member that may only be deregistered. `killIfSilent` is among them because the host
 * may decline it; an actual kill is detected as an eviction.
 */
const DRAINING = [...DEREGISTRATION_ACTIONS, 'killIfSilent'];

/**
 * Lists the problems of a run in which Quorate must not remove any member.
 * @param mayDrain whether Quorate may deregister the member, provided that it registers it again
 */
const meddling = (result: ScenarioResult, mayDrain: boolean): readonly string[] => {
  const kinds = result.acts.map(({ kind }) => kind).filter((kind) => !(mayDrain && DRAINING.includes(kind)));
  return unmet([
    [result.mitigatedAtMs !== null, 'requests still fail'],
    [result.recoveredAtMs !== null, 'the fleet has not recovered'],
    [!mayDrain || result.evictedAtMs === null, 'the member was evicted'],
    [kinds.length === 0, `expected no action, but Quorate took: ${kinds.join(', ')}`],
  ]);
};

const failing = ({ calls }: ScenarioResult): readonly string[] =>
  unmet([[calls.failed === 0, `${calls.failed} requests failed, expected none`]]);

const bulkLoss = (lost: number): readonly string[] =>
  unmet([[lost === 0, `${lost} loaded sessions with a live copy were lost or changed`]]);

/** @param bringsBack the scenario expects logged-out sessions to reappear, and writes to be lost; both are still counted */
const harm = (result: ScenarioResult, bringsBack: boolean): readonly string[] =>
  unmet([
    [result.wronglyEvicted === 0, `${result.wronglyEvicted} members were wrongly evicted`],
    [result.wronglyKilled === 0, `${result.wronglyKilled} members were wrongly killed`],
    [result.sessions.lost === 0, `${result.sessions.lost} sessions with a live copy were lost`],
    [bringsBack || result.sessions.resurrected === 0, `${result.sessions.resurrected} ended sessions came back`],
    [bringsBack || result.lostWrites === undefined, `${result.lostWrites} acknowledged writes were lost`],
    [result.railsBroken.length === 0, `safety rules were violated: ${result.railsBroken.join(', ')}`],
  ]);
