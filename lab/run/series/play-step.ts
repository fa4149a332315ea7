/** Plays one fault of a series, and judges it as if it were a scenario of its own. */
import { judge } from '../../measure/evaluate-run.ts';
import type { ScenarioResult } from '../../measure/result.ts';
import { shortcomingsAgainst } from '../../measure/verdict.ts';
import { seconds } from '../../report/text.ts';
import { DEFAULT_SIZE } from '../../scenarios/scenario.ts';
import type { Census } from '../../traffic/clients/call.ts';
import { playFault, REMEDIATION_CAP_MS } from '../play-fault.ts';
import type { Outcome, Run } from '../run.ts';
import type { Stage } from '../stage/stage.ts';
import { fromNow } from './from-now.ts';
import { untilClean } from './remains.ts';

/** A replaced instance drains for 60 s, and a member that cannot stop delays its shutdown by 90 s. */
const CLEAN_WITHIN_MS = 180_000;
/** Half of the recommended heartbeat timeout, so that a hang which only Hazelcast has ended fails the step. */
const OUTAGE_MAX_MS = 30_000;
/** A census ends the users' requests, so a step has none. `loggedOut` checks its sessions instead. */
const NO_CENSUS: Census = { atMs: 0, sessions: [], unreachable: [], servedBy: {} };

export interface Step {
  readonly outcome: Outcome;
  readonly problems: readonly string[];
  /** Whether the fleet is ready for another fault. */
  readonly isClean: boolean;
  /** The step's measurements, in one sentence. */
  readonly summary: string;
}

/** Each user sends a request every second, so a lost session shows at once. */
const loggedOut = ({ calls, startedAtMs }: Run): readonly string[] => {
  const { length } = calls.filter(
    ({ startMs, kind, result }) => startMs >= startedAtMs && result === 401 && kind !== 'readAfterLogout',
  );
  return length === 0 ? [] : [`${length} requests found their session lost`];
};

const longOutage = ({ impact }: ScenarioResult): readonly string[] => {
  const outageMs = impact?.outageMs ?? 0;
  return outageMs <= OUTAGE_MAX_MS ? [] : [`requests failed for ${seconds(outageMs)}, over ${seconds(OUTAGE_MAX_MS)}`];
};

const summaryOf = ({ faultAtMs, recoveredAtMs, endedAtMs }: Outcome, { impact, acts }: ScenarioResult): string => {
  const kinds = [...new Set(acts.map(({ kind }) => kind))].join(', ') || 'none';
  const recovery = recoveredAtMs === null ? 'no recovery' : `recovered after ${seconds(recoveredAtMs - faultAtMs)}`;
  return `${impact?.failed} failed requests, ${recovery}, ended after ${seconds(endedAtMs - faultAtMs)}. Actions: ${kinds}.`;
};

/**
 * The step lasts until the fleet is clean, and the next begins at once, so that every action belongs to a step.
 * @param series the run, with the step's fault as its scenario
 */
export const playStep = async (whole: Stage, series: Run): Promise<Step> => {
  const stage = fromNow(whole);
  const run = { ...series, startedAtMs: Date.now(), options: { ...series.options, offCapMs: REMEDIATION_CAP_MS } };
  const played = await playFault(stage, run);
  const hasRecovered = played.recoveredAtMs !== null;
  const remains = await untilClean(stage, DEFAULT_SIZE, hasRecovered ? CLEAN_WITHIN_MS : 0);
  const outcome = { ...played, endedAtMs: Date.now() };
  const result = await judge(stage, run, { ...outcome, census: NO_CENSUS });
  return {
    outcome: { ...outcome, wronglyEvicted: result.wronglyEvicted },
    problems: [...shortcomingsAgainst(run.scenario, result), ...longOutage(result), ...loggedOut(run), ...remains],
    isClean: hasRecovered && remains.length === 0,
    summary: summaryOf(outcome, result),
  };
};
