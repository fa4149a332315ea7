/** The application fails on several servers, while their members are healthy. */
import { setTimeout as sleep } from 'node:timers/promises';
import { SPRING } from '../../apps/apps.ts';
import { soon } from '../evidence.ts';
import { paged } from '../notifications.ts';
import { all } from '../quorum.ts';
import { at, DEFAULT_SIZE, type Played, type Scenario } from '../scenario.ts';
import { isSettled, leftovers } from '../standby.ts';
import {
  atMostOneRestart,
  exceedsOneRestart,
  launchCount,
  printTimes,
  restartedOneAtATime,
  staysFor,
  timesOf,
  usersServed,
} from './outcomes.ts';

const ON_EVERY_SERVER = {
  evidence: 'fault',
  removesItself: false,
  strikes: 'member',
  victims: DEFAULT_SIZE,
  hasPager: true,
} as const;

const RESTARTS_ALL = {
  ...ON_EVERY_SERVER,
  restarts: true,
  cureCapMs: 480_000,
  hasFailed: (stage, cast, elapsedMs) => launchCount(stage) > 0 || staysFor(300_000)(stage, cast, elapsedMs),
} satisfies Partial<Scenario>;

/** @param earliestMs returns the time after the fault from which the victim with this index may be stopped */
const notStoppedBefore = (
  { stage, victims, faultAtMs }: Played,
  earliestMs: (index: number) => number,
): readonly string[] =>
  victims
    .filter(({ instanceId }, index) =>
      timesOf(stage, 'stop', instanceId).some((atMs) => atMs < faultAtMs + earliestMs(index)),
    )
    .map(({ instanceId }) => `${instanceId} was stopped too early`);

const POOLS_APART_MS = 60_000;

const poolsFill: Scenario = {
  ...RESTARTS_ALL,
  name: 'pools-fill',
  title: "Tomcat's request pool fills on one server after another",
  story:
    "One server's requests begin to wait forever, as for leaked database connections, until all of Tomcat's 200 threads are taken and " +
    'its health check times out. The other servers follow, a minute apart. Quorate must restart each, one at a time.',
  app: 'spring',
  healthCheck: SPRING.readiness,
  fleetFields: { application: SPRING.readiness },
  offCapS: 150,
  strike: async ({ faults }, { victims }) => {
    for (const [index, { instanceId }] of victims.entries()) {
      soon(async () => {
        await sleep(index * POOLS_APART_MS);
        await faults.database(instanceId, 'stalled');
      });
    }
    return await Promise.resolve(Date.now());
  },
  expect: (played) => {
    printTimes(played, 'at most 60 failed seconds more than with ELB health checks');
    return [
      ...restartedOneAtATime(played),
      ...notStoppedBefore(played, (index) => index * POOLS_APART_MS),
      ...usersServed(played),
    ];
  },
};

/** Quorate tries a restart only after several applications have failed for this long. */
const TRIAL_AFTER_MS = 120_000;

const databaseFailover: Scenario = {
  ...RESTARTS_ALL,
  name: 'database-failover',
  title: 'After a database failover, only new JVMs work',
  story:
    'Every JVM keeps its connections to the old database, so requests and health checks fail on all servers. After two minutes ' +
    'Quorate must restart one member. Once that one serves, it must restart the others, one at a time.',
  strike: async ({ faults }, { victims }) => await at(all(victims, (id) => faults.database(id, 'down'))),
  expect: (played) => {
    printTimes(played, 'requests succeed within 5 min');
    return [...restartedOneAtATime(played), ...notStoppedBefore(played, () => TRIAL_AFTER_MS), ...usersServed(played)];
  },
};

const BREAKS_APART_MS = 60_000;

const twoApplicationsBreak: Scenario = {
  ...RESTARTS_ALL,
  name: 'two-applications-break',
  title: 'Two of three Tomcat servers break, a minute apart',
  story:
    'One server answers every request with an error until it is restarted, and a minute later so does a second. Quorate must ' +
    'restart the first two minutes after its failure, however late the second came, and then the second. No session may be lost.',
  app: 'spring',
  healthCheck: SPRING.readiness,
  fleetFields: { application: SPRING.readiness },
  victims: 2,
  strike: async ({ faults }, { victims }) => {
    for (const [index, { instanceId }] of victims.entries()) {
      soon(async () => {
        await sleep(index * BREAKS_APART_MS);
        await faults.database(instanceId, 'down');
      });
    }
    return await Promise.resolve(Date.now());
  },
  expect: (played) => {
    const { stage, victim, faultAtMs } = played;
    const [stoppedAtMs = Infinity] = timesOf(stage, 'stop', victim.instanceId);
    printTimes(played, 'all serve within 5 min');
    return [
      ...restartedOneAtATime(played),
      ...notStoppedBefore(played, () => TRIAL_AFTER_MS),
      ...(stoppedAtMs < faultAtMs + BREAKS_APART_MS + TRIAL_AFTER_MS ? [] : ['the second failure renewed the wait']),
      ...usersServed(played),
    ];
  },
};

const OUTAGE_MS = 600_000;

const databaseOutage: Scenario = {
  ...ON_EVERY_SERVER,
  name: 'database-outage',
  title: 'The database is down for ten minutes, and no application can start',
  story:
    'Requests and health checks fail on every server for ten minutes, and a new process exits at startup. Auto Scaling would replace ' +
    'the servers and lose all sessions. Quorate must page, and may restart one member. Afterwards, the same three instances must serve.',
  mayStay: true,
  hasElbChecks: true,
  // Quorate starts the stopped member at growing intervals, so its next attempt may be minutes away.
  cureCapMs: OUTAGE_MS + 420_000,
  hasFailed: exceedsOneRestart,
  isOver: isSettled,
  strike: async ({ faults }, { victims }) => {
    await all(victims, (id) => faults.databaseAtStartup(id, 'down'));
    return await at(all(victims, (id) => faults.database(id, 'down')));
  },
  passes: {
    afterMs: OUTAGE_MS,
    end: async ({ faults }, { victims }) => {
      await all(victims, (id) => faults.databaseAtStartup(id, 'up'));
      // A member that is down refuses the connection.
      await Promise.allSettled(victims.map(({ instanceId }) => faults.database(instanceId, 'up')));
    },
  },
  expect: (played) => [
    ...atMostOneRestart(played),
    ...notStoppedBefore(played, () => TRIAL_AFTER_MS),
    ...paged(played.stage, /application/),
    ...leftovers(played.stage),
    ...usersServed(played),
  ],
};

export const FAILING_APPLICATIONS: readonly Scenario[] = [
  poolsFill,
  twoApplicationsBreak,
  databaseFailover,
  databaseOutage,
];
