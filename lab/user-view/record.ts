/** Reads Quorate's record of its actions with `quorate history`, and what really happened from the API journal. */

import * as v from 'valibot';
import { FLEET } from '../aws/world/world-balancing.ts';
import { mustRun } from '../namespaces/command.ts';
import { storedRow } from '../run/stage/backups.ts';
import { actionsOf } from '../run/stage/controller-actions.ts';
import type { Stage } from '../run/stage/stage.ts';
import { ENVIRONMENT } from '../scenarios/typed.ts';
import { fleetsFileOf, PATHS } from '../setup/paths.ts';
import {
  type ActionRecord,
  CommandAnswer,
  Entry,
  givenCommands,
  ON_MEMBERS,
  QueuedCommand,
} from '../user-judge/record.ts';

const History = v.object({ actions: v.array(Entry), omittedActions: v.number() });
const Answers = v.object({ orders: v.optional(v.array(CommandAnswer), []) });

/** The policy's default, which no scenario changes. */
const STOP_DEADLINE_MS = 120_000;

/** The journal names groups and listeners as AWS does, so only the actions on members are compared. */
const isOnMember = ({ action }: Pick<Entry, 'action'>): boolean => ON_MEMBERS.includes(action);

/** @throws Error if the history or the fleet's row cannot be read */
export const readRecord = async (stage: Stage, build: string): Promise<ActionRecord> => {
  const atMs = Date.now();
  const args = [PATHS.cli, 'history', '--json', '--fleet', FLEET, '--fleets', fleetsFileOf(build)];
  const output = await mustRun(process.execPath, args, { environment: ENVIRONMENT });
  const { actions, omittedActions } = v.parse(History, JSON.parse(output));
  const { state = '{}', orders = '[]' } = await storedRow(stage);
  return {
    atMs,
    entries: actions.filter((each) => isOnMember(each) || each.action === 'request'),
    omitted: omittedActions,
    received: actionsOf(stage.region.journal.find())
      .map(({ kind, outcome, ...call }) => ({
        ...call,
        action: kind,
        isAccepted: ['done', 'unknown'].includes(outcome),
      }))
      .filter(isOnMember),
    standbys: actionsOf(stage.region.journal.find()).filter(({ kind }) => kind === 'enterStandby'),
    stopDeadlineMs: STOP_DEADLINE_MS,
    commands: givenCommands(
      v.parse(v.array(QueuedCommand), JSON.parse(orders)),
      v.parse(Answers, JSON.parse(state)).orders,
    ),
  };
};
