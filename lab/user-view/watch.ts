/** Collects what users and on-call people see of a run with Quorate, and has it judged (../user-judge). */

import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as v from 'valibot';
import { GROUP } from '../aws/world/world.ts';
import type { ScenarioResult } from '../measure/result.ts';
import { reasonOf, run as runProgram } from '../namespaces/command.ts';
import { perSecond, steadyCalls } from '../report/recording.ts';
import type { Outcome, Run } from '../run/run.ts';
import { actionsOf, wasStarted } from '../run/stage/controller-actions.ts';
import type { Stage } from '../run/stage/stage.ts';
import { ENVIRONMENT } from '../scenarios/typed.ts';
import { fleetsFileOf, PATHS } from '../setup/paths.ts';
import type { Census } from '../traffic/clients/call.ts';
import { Briefing, NOTHING_STATED } from '../user-judge/briefing.ts';
import { judgeUserView } from '../user-judge/judge.ts';
import { judgeRecord } from '../user-judge/record.ts';
import {
  type GroundTruth,
  kindOfMoment,
  type SeenMessage,
  type SeenStatus,
  type UserView,
} from '../user-judge/view.ts';
import { lossMoments } from './losses.ts';
import { readRecord } from './record.ts';
import { sampleStatuses } from './statuses.ts';

type Breaches = NonNullable<ScenarioResult['breaches']>;

/**
 * How long to wait after a run for the incident to close. Until it closes, Quorate may still send a message that
 * reports or denies session loss.
 */
const CLOSED_WITHIN_MS = 45_000;
const POLL_EVERY_MS = 250;

/**
 * Starts collecting what users and operators see of a run.
 * @param build the folder of the deployed package
 * @returns a function to call after the final read of all sessions, which saves the view among the logs and resolves
 *   with its breaches
 */
export const watchUserView = (
  stage: Stage,
  run: Run,
  build: string,
): ((outcome: Outcome, census: Census) => Promise<Breaches>) => {
  const stopSampling = sampleStatuses({
    calls: run.calls,
    messages: stage.region.mails,
    readStatus: async () => await readStatus(build),
  });
  return async (outcome, census) => {
    const statuses = await stopSampling();
    const lossesAtMs = lossMoments(census.sessions, departuresOf(stage, run, outcome), stage.truth.blackoutsAtMs());
    // After a traffic switch the incident stays open while the old group drains, by default for 300 s.
    const isDraining = stage.routing.now() !== GROUP && run.scenario.drainS === undefined;
    if (lossesAtMs.length > 0 && !isDraining) await untilClosed(stage, CLOSED_WITHIN_MS);
    const record = await readRecord(stage, build).catch(reasonOf);
    const view: UserView = {
      originMs: outcome.faultAtMs,
      requests: perSecond(steadyCalls(run.calls)),
      lossesAtMs,
      messages: messagesOf(stage),
      statuses,
      truth: truthOf(stage),
      unobservable: UNOBSERVABLE.filter(({ scenarios }) => scenarios.test(run.scenario.name)).map(
        ({ limit, forMs }) => ({
          limit,
          fromMs: outcome.faultAtMs,
          toMs: outcome.faultAtMs + forMs,
        }),
      ),
    };
    await writeFile(join(run.options.logs, 'user-view.json'), JSON.stringify({ ...view, record }, null, 2));
    if (typeof record !== 'string') return [...judgeUserView(view), ...judgeRecord(record, view)];
    return [
      ...judgeUserView(view),
      { rule: 'action-not-recorded', atS: 0, detail: `the record was not read: ${record}` },
    ];
  };
};

/** The scenarios that bring about one of the manual's limits, and for how long after the fault. */
const UNOBSERVABLE = [
  // The next invocation comes within a minute.
  { scenarios: /^(controller-|woken-by-alarm)/, limit: 'not-watching', forMs: 60_000 },
  // The inventory is read every 15 s, and the finding is confirmed for 8 s, of which the judge allows 5 s anyway.
  { scenarios: /^target-group-detached$/, limit: 'reported-late', forMs: 18_000 },
] as const;

/**
 * The ground truth that the lab has besides its users' requests and logouts. It cannot tell when a member was unhealthy
 * or what share of the data is lost, so the judge skips those checks.
 */
const truthOf = ({ region }: Stage): GroundTruth => ({
  actions: actionsOf(region.journal.find()).map(({ atMs, kind, target }) => ({
    atMs,
    kind,
    instanceId: target.startsWith('i-') ? target : null,
  })),
});

const briefingIn = (value: unknown): Briefing => v.parse(v.fallback(Briefing, NOTHING_STATED), value);

/** Runs `quorate status --json`. An error is returned as text, because an operator would see it too. */
const readStatus = async (build: string): Promise<Omit<SeenStatus, 'atMs'>> => {
  const args = [PATHS.cli, 'status', '--json', '--fleets', fleetsFileOf(build)];
  return await runProgram(process.execPath, args, { environment: ENVIRONMENT })
    .then(({ stdout }) => ({
      text: stdout,
      briefing: briefingIn(v.parse(v.looseObject({}), JSON.parse(stdout))['briefing']),
    }))
    .catch((error: unknown) => ({ text: reasonOf(error), briefing: briefingIn(null) }));
};

/**
 * Reads Quorate's notifications from the emulated email, which receives all of them, including pages. Test messages are
 * skipped.
 */
export const messagesOf = ({ region }: Stage): readonly SeenMessage[] =>
  region.mails
    .filter(({ moment }) => moment !== 'test')
    // EventBridge delivers at least once, so a call that timed out may deliver its message a second time.
    .filter(({ text }, at, all) => text !== all[at - 1]?.text)
    .map(({ atMs, moment, subject, text, briefing }) => ({
      atMs,
      kind: kindOfMoment(moment),
      subject,
      text,
      briefing: briefingIn(briefing),
    }));

export const untilClosed = async (stage: Stage, withinMs: number): Promise<void> => {
  const deadlineMs = Date.now() + withinMs;
  const isClosed = (): boolean => messagesOf(stage).findLast(({ kind }) => kind !== 'reminder')?.kind === 'closing';
  while (!isClosed() && Date.now() < deadlineMs) await sleep(POLL_EVERY_MS);
};

/**
 * Returns the times at which members left the cluster. A member that the fault itself removes counts as leaving at the
 * time of the fault, even if no peer remains to drop it from a member list.
 */
const departuresOf = ({ region, truth }: Stage, { scenario }: Run, { faults }: Outcome): readonly number[] => {
  const acts = actionsOf(region.journal.find());
  return region.instances.all().flatMap(({ id, address }) => {
    const struckAtMs = scenario.removesItself ? faults[id] : undefined;
    const goneAtMs = wasStarted(acts, id) ? truth.firstGoneAtMs(address) : truth.goneAtMs(address);
    return struckAtMs ?? goneAtMs ?? [];
  });
};
