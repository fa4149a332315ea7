/** Requests fail on every server, but all members are healthy. */
import { onlyActions } from './evidence.ts';
import { isRecoveryMailed, LAST, mailedInOrder } from './paged.ts';
import { all } from './quorum.ts';
import { at, type Played, type Scenario } from './scenario.ts';
import { isResumed } from './single-node.ts';
import { leftovers } from './standby.ts';

/** The outage lasts twice as long as Quorate waits before it notifies operators. */
const OUTAGE_MS = 60_000;

/** Checks that Quorate only changed Auto Scaling's health checks, and has restored them. */
export const nothingReplaced = (played: Played): readonly string[] => [
  ...onlyActions(played, ['suspend', 'unsuspend', 'markHealthy']),
  ...leftovers(played.stage),
];

export const databaseDown: Scenario = {
  name: 'database-down',
  title: 'The database is down for a minute, but all members are healthy',
  story:
    "The API's database is unavailable for a minute. Requests and health checks fail on every server. Auto Scaling would replace the " +
    'servers one by one and lose all sessions, without fixing anything. Quorate must notify operators, and must not restart or replace ' +
    'anything.',
  evidence: 'fault',
  removesItself: false,
  strikes: 'none',
  serves: true,
  mayStay: true,
  hasElbChecks: true,
  isOver: (stage) => isResumed(stage) && isRecoveryMailed(stage),
  strike: async ({ faults }, { victims, peers }) =>
    await at(all([...victims, ...peers], (id) => faults.database(id, 'down'))),
  passes: {
    afterMs: OUTAGE_MS,
    end: async ({ faults }, { victims, peers }) => await all([...victims, ...peers], (id) => faults.database(id, 'up')),
  },
  expect: (played) => [
    ...mailedInOrder(played, /: the application check has failed/, /needs you: the application check has failed/, LAST),
    ...nothingReplaced(played),
  ],
};
