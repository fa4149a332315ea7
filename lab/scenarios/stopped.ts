/** An operator pauses Quorate in the middle of an eviction, using only the AWS CLI. */
import { setTimeout as sleep } from 'node:timers/promises';
import { printedCommand, updateItemByHand } from '../aws/cli-commands.ts';
import type { JournalEntry } from '../aws/gateway/journal.ts';
import { FLEET } from '../aws/world/world-balancing.ts';
import type { Stage } from '../run/stage/stage.ts';
import { holdTakeOuts } from './commands.ts';
import { controllerOf, functionOf, once, soon, TAKE_OUT, takeOuts } from './evidence.ts';
import type { Played, Scenario } from './scenario.ts';
import { hang } from './single-node.ts';

/**
 * The pause outlasts the eviction's wait for the host (6 s) and for the fence after it. Without the pause, the eviction
 * would go on to fence the member and replace its instance within this time.
 */
const STOPPED_MS = 20_000;
const POLL_EVERY_MS = 50;

const isHostAsked = (stage: Stage): boolean =>
  stage.region.journal.find({ who: controllerOf(stage), ...TAKE_OUT }).length > 0;

const stopAndResume = async (stage: Stage): Promise<void> => {
  while (!isHostAsked(stage)) await sleep(POLL_EVERY_MS);
  await updateItemByHand(printedCommand('docs/runbook.md', 'SET pause'), stage.region.clients.dynamodb);
  await sleep(STOPPED_MS);
  const resume = { kind: 'resume', fleet: FLEET, by: 'lab', requestId: 'resume' };
  await stage.region.lambda.invoke(functionOf(stage, 'pause'), JSON.stringify(resume));
};

/** The manual write that sets the pause, and the write that lifts it. */
const pauseOf = ({ stage }: Played): readonly (JournalEntry | undefined)[] =>
  ['lab', functionOf(stage, 'pause')].map((who) => stage.region.journal.find({ who, action: 'UpdateItem' }).at(-1));

/** Matches mutating calls: everything except reads and Quorate's own bookkeeping. */
const CHANGING = /^(?!Describe|List|Get|Invoke|UpdateItem|PutObject|PutEvents|PutMetricData)/;

const stoppedMeanwhile = (played: Played): readonly string[] => {
  const [stopped, resumed] = pauseOf(played);
  if (stopped === undefined || resumed === undefined) return ['the fleet was not paused and resumed'];
  const fromMs = stopped.atMs + stopped.ms;
  return played.stage.region.journal
    .find()
    .filter(({ who, atMs }) => who !== 'lab' && atMs > fromMs && atMs < resumed.atMs)
    .filter(({ action }) => CHANGING.test(action))
    .map(({ who, action }) => `${who} called ${action} while it was stopped`);
};

export const stoppedByHand: Scenario = {
  ...hang,
  name: 'stopped-by-hand',
  title: 'A member hangs, and an operator pauses Quorate during the eviction',
  story:
    'A member hangs. While the command to its host is pending, an operator pauses Quorate with the documented AWS CLI command. No function may ' +
    'change anything until the pause is lifted. The eviction then resumes where it stopped.',
  disturb: async (stage, { victim }) => {
    const release = holdTakeOuts(stage, victim.instanceId);
    soon(async () => {
      await stopAndResume(stage);
      release();
    });
    await Promise.resolve();
  },
  expect: (played) => [
    ...stoppedMeanwhile(played),
    ...(takeOuts(played).length > 0 ? [] : ['no eviction was under way']),
    ...once('replaced by a newcomer', played.launched.length),
  ],
};
