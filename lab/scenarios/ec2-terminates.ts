/**
 * EC2 terminates instances, as after a Spot interruption. Auto Scaling lists them as in service until it notices, two
 * minutes later.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { actionsOf } from '../run/stage/controller-actions.ts';
import type { Stage } from '../run/stage/stage.ts';
import { endedProcesses } from './degraded/outcomes.ts';
import { each, groupOf } from './evidence.ts';
import { all, totalLoss } from './quorum.ts';
import { at, type Played, type Scenario } from './scenario.ts';
import { isSettled, leftovers, moved } from './standby.ts';

const terminateVictims: Scenario['strike'] = async ({ region }, { victims }) => {
  const InstanceIds = victims.map(({ instanceId }) => instanceId);
  return await at(region.clients.ec2.send(new TerminateInstancesCommand({ InstanceIds })));
};

const beganWithin = (what: string, afterMs: number | undefined, limitMs: number): readonly string[] => {
  if (afterMs !== undefined && afterMs <= limitMs) return [];
  const when = afterMs === undefined ? 'never began' : `began after ${Math.round(afterMs / 1_000)} s`;
  return [`${what} ${when}, expected within ${limitMs / 1_000} s`];
};

/**
 * The deadline for the failover to begin. Quorate tolerates unresponsive members for 10 s and confirms a lost quorum
 * for 10 s. The remainder allows for the shutdown and for EC2 to report it.
 */
const FAILOVER_WITHIN_MS = 30_000;

const failedOverInTime = ({ stage, faultAtMs }: Played): readonly string[] => {
  const scaled = actionsOf(stage.region.journal.find()).find(({ kind }) => kind === 'scale');
  return beganWithin('the failover', scaled && scaled.atMs - faultAtMs, FAILOVER_WITHIN_MS);
};

const { wholeGoalMs: _, ...withoutGoal } = totalLoss;

export const ec2Terminates: Scenario = {
  ...withoutGoal,
  name: 'ec2-terminates',
  title: 'EC2 terminates all instances, and Auto Scaling still lists them',
  story:
    'EC2 terminates all three instances, and every session is lost. Auto Scaling lists them as in service for two more minutes. ' +
    'Terminated instances cannot come back, so Quorate must fail over to the standby group without waiting for Auto Scaling.',
  evidence: 'notice',
  offCapS: 180,
  strike: terminateVictims,
  expect: (played) => [...failedOverInTime(played), ...moved(played)],
};

/**
 * The deadline for launching the replacement. Without Quorate, Auto Scaling launches it after 132 s: 120 s to notice,
 * and 12 s to act (aws/pace.ts).
 */
const LAUNCH_WITHIN_MS = 140_000;
/**
 * The database stays down beyond `LAUNCH_WITHIN_MS`, so that its recovery cannot be what makes Quorate resume the
 * health checks.
 */
const DATABASE_DOWN_MS = 150_000;
/**
 * How long the scenario waits for Quorate to suspend the health checks. A run without Quorate continues after this
 * time.
 */
const SUSPENDED_WITHIN_MS = 15_000;
const POLL_EVERY_MS = 200;

const untilSuspended = async ({ region }: Stage): Promise<void> => {
  const deadlineMs = Date.now() + SUSPENDED_WITHIN_MS;
  const isSuspended = (): boolean => region.journal.find({ action: 'SuspendProcesses' }).length > 0;
  while (!isSuspended() && Date.now() < deadlineMs) await sleep(POLL_EVERY_MS);
};

const launchedInTime = ({ stage, faultAtMs, launched }: Played): readonly string[] => {
  const launch = stage.region.activities
    .of(null)
    .find(({ instanceId }) => instanceId !== null && instanceId === launched[0]);
  return beganWithin('the replacement', launch && launch.startedAtMs - faultAtMs, LAUNCH_WITHIN_MS);
};

export const ec2TerminatesSuspended: Scenario = {
  name: 'ec2-terminates-suspended',
  title: 'EC2 terminates an instance while health checks are suspended',
  story:
    "The database is down, so Quorate suspends Auto Scaling's health checks to protect the members. Then EC2 terminates one instance, " +
    'which the suspended group does not notice. Its replacement must be launched no later than Auto Scaling alone would have launched ' +
    'it, and the other two members must be kept, even if Quorate has launched a spare for one by the time that they recover.',
  evidence: 'notice',
  removesItself: true,
  strikes: 'member',
  hasElbChecks: true,
  // With `policy.restart`, Quorate would also try a restart, because the applications fail for over two minutes.
  replaces: true,
  // A member returns from Standby only after its target has drained.
  drainS: 30,
  cureCapMs: DATABASE_DOWN_MS + 120_000,
  offCapS: 180,
  isOver: isSettled,
  disturb: async (stage, { victims, peers }) => {
    await all([...victims, ...peers], (id) => stage.faults.database(id, 'down'));
    await untilSuspended(stage);
  },
  strike: terminateVictims,
  passes: {
    afterMs: DATABASE_DOWN_MS,
    end: async ({ faults }, { peers }) => await all(peers, (id) => faults.database(id, 'up')),
  },
  expect: (played) => [
    ...launchedInTime(played),
    ...endedProcesses(played.stage).map((id) => `${id} was stopped or killed`),
    ...each(
      played.peers.map(({ instanceId }) => instanceId),
      (id) => groupOf(played.stage).members.get(id)?.lifecycle === 'InService',
      'is no longer in service',
    ),
    ...(groupOf(played.stage).desired === 3 ? [] : ['the spare was not terminated']),
    ...leftovers(played.stage),
  ],
};
