/** Whether a run went as a controller promises. */
import type { ScenarioResult } from './measure/result.ts';
import { findScenario } from './scenarios/all.ts';
import { describeBreach } from './user-judge/view.ts';

/** What is wrong with a result, in words; empty when all is well. A run without Quorate promises nothing. */
export const shortcomings = (result: ScenarioResult): readonly string[] => {
  if (result.controller !== 'on') return [];
  const scenario = findScenario(result.scenario, result.tuned);
  return [
    ...(scenario?.mustSpare === true
      ? meddling(result)
      : uncured(result, scenario?.mayStay === true)),
    ...(scenario?.mustNotFail === true ? failing(result) : []),
    ...harm(result, scenario?.bringsBack === true),
    ...(result.unexpected ?? []),
    ...(result.breaches ?? [])
      .filter(({ knownCause }) => knownCause === undefined)
      .map(describeBreach),
  ];
};

/** The sentences whose condition does not hold. */
const unmet = (needs: readonly (readonly [boolean, string])[]): readonly string[] =>
  needs.filter(([holds]) => !holds).map(([, sentence]) => sentence);

/** @param mayStay no member has to be out of the cluster, or replaced */
const uncured = (result: ScenarioResult, mayStay: boolean): readonly string[] =>
  unmet([
    [mayStay || result.evictedAtMs !== null, 'the victim is still in the cluster'],
    [result.mitigatedAtMs !== null, 'requests still fail'],
    [mayStay || result.replacedAtMs !== null, 'the instance was not replaced'],
    [result.recoveredAtMs !== null, 'the fleet has not recovered'],
  ]);

const meddling = (result: ScenarioResult): readonly string[] =>
  unmet([
    [result.mitigatedAtMs !== null, 'requests still fail'],
    [result.recoveredAtMs !== null, 'the fleet has not recovered'],
    [
      result.acts.length === 0,
      `expected no action, but Quorate took: ${result.acts.map(({ kind }) => kind).join(', ')}`,
    ],
  ]);

const failing = ({ calls }: ScenarioResult): readonly string[] =>
  unmet([[calls.failed === 0, `${calls.failed} requests failed, expected none`]]);

/** @param bringsBack sessions that came back are counted, and expected */
const harm = (result: ScenarioResult, bringsBack: boolean): readonly string[] =>
  unmet([
    [result.wronglyEvicted === 0, `${result.wronglyEvicted} members were wrongly evicted`],
    [result.wronglyKilled === 0, `${result.wronglyKilled} members were wrongly killed`],
    [result.sessions.lost === 0, `${result.sessions.lost} sessions with a live copy were lost`],
    [
      bringsBack || result.sessions.resurrected === 0,
      `${result.sessions.resurrected} ended sessions came back`,
    ],
    [
      result.railsBroken.length === 0,
      `safety rules were violated: ${result.railsBroken.join(', ')}`,
    ],
  ]);
