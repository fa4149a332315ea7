/**
 * A member's process is restarted on its host. The other members are unaffected, and the member may only be
 * deregistered from the load balancer.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { actionsOf } from '../run/stage/controller-actions.ts';
import { isFullyHealthy, type Stage } from '../run/stage/stage.ts';
import { DEREGISTRATION_ACTIONS, onlyActions } from './evidence.ts';
import { at, type Cast, KILL_GOAL_MS, type Played, type Scenario } from './scenario.ts';

const ORDER_DEADLINE_MS = 120_000;

export const onHost = async ({ hypervisor }: Stage, instanceId: string, script: string): Promise<void> => {
  const signal = AbortSignal.timeout(ORDER_DEADLINE_MS);
  const { exitCode, stdout, stderr } = await hypervisor.exec(instanceId, script, signal);
  if (exitCode !== 0) throw new Error(`${instanceId}: exit code ${exitCode}: ${stderr}${stdout}`);
};

/** Delays the startup of the next process, in addition to its real startup time. */
const slowNextBoot = (ms: number): string => `echo BOOT_DELAY_MS=${ms} >>/run/lab/environment`;

export const RESTART_ALWAYS = `unit=/run/systemd/system/api-server.service.d
  mkdir -p "$unit"
  printf '[Service]\\nRestart=always\\n' >"$unit/restart.conf"
  systemctl daemon-reload`;

/** Checks that the same instances serve, and that they were only deregistered and registered again. */
const onlyDeregistered = (played: Played): readonly string[] => {
  const acts = actionsOf(played.stage.region.journal.find());
  const left = played.victims.filter(
    ({ instanceId }) => acts.findLast(({ target }) => target === instanceId)?.kind !== 'register',
  );
  return [
    ...onlyActions(played, DEREGISTRATION_ACTIONS),
    ...left.map(({ instanceId }) => `${instanceId} was not taken out of service and put back`),
  ];
};

const BOOT_MS = 30_000;

const restartedMember: Scenario = {
  name: 'restarted-member',
  title: 'A member crashes, and systemd restarts it',
  story:
    "One API server's process crashes. Its host restarts it at once, which takes 30 s. Its peers drop it and serve all requests " +
    'meanwhile. Replacing the instance would take longer, and killing the new process would only restart it again.',
  evidence: 'fault',
  goalMs: KILL_GOAL_MS,
  removesItself: true,
  strikes: 'member',
  mayStay: true,
  disturb: async (stage, { victim }) =>
    await onHost(stage, victim.instanceId, `${slowNextBoot(BOOT_MS)}\n${RESTART_ALWAYS}`),
  strike: async ({ faults }, { victim }) => await at(faults.killProcess(victim.instanceId)),
  passes: { afterMs: BOOT_MS, end: async () => await Promise.resolve() },
  expect: onlyDeregistered,
};

const THREE = 3;
/** The boot delay is twice the tolerance for an error response. */
const ROLLING_BOOT_MS = 10_000;
const BACK_WITHIN_MS = 120_000;
/** Time for the other members to re-replicate the restarted member's data. */
const COPIED_AFTER_MS = 10_000;
const POLL_EVERY_MS = 200;

/** Restarts the members as a rolling deployment does: each once the previous one serves again. */
const restartInTurn = async (stage: Stage, { victims }: Cast): Promise<Readonly<Record<string, number>>> => {
  const struck: Record<string, number> = {};
  for (const { instanceId } of victims) {
    const deadlineMs = Date.now() + BACK_WITHIN_MS + stage.extraBootMs;
    while (!isFullyHealthy(stage, THREE)) {
      if (Date.now() > deadlineMs) throw new Error('a member did not come back in time');
      await sleep(POLL_EVERY_MS);
    }
    await sleep(Object.keys(struck).length === 0 ? 0 : COPIED_AFTER_MS);
    const script = `${slowNextBoot(ROLLING_BOOT_MS)}\nsystemctl restart api-server`;
    struck[instanceId] = await at(onHost(stage, instanceId, script));
  }
  return struck;
};

const rollingRestart: Scenario = {
  ...restartedMember,
  name: 'rolling-restart',
  title: 'A rolling restart of all members',
  story:
    'A new version is deployed in place: each API server restarts once the previous one is back in service. Each restart takes twice ' +
    'the fault tolerance. No member may be killed, and no instance may be replaced.',
  victims: THREE,
  disturb: async () => await Promise.resolve(),
  strike: restartInTurn,
  passes: { afterMs: ROLLING_BOOT_MS, end: async () => await Promise.resolve() },
};

/** This delay plus the real boot time exceeds the tolerance for an error response. */
const SHORT_BOOT_MS = 5_000;

const oneOfTwoRestarts: Scenario = {
  ...restartedMember,
  name: 'one-of-two-restarts',
  title: 'One of two members crashes and restarts within ten seconds',
  story:
    'In a fleet of two members, one process crashes and its host restarts it at once. The other member serves all requests meanwhile. ' +
    'Once both are healthy, both must receive traffic again, or the fleet runs at half capacity.',
  isVariant: true,
  size: 2,
  disturb: async (stage, { victim }) =>
    await onHost(stage, victim.instanceId, `${slowNextBoot(SHORT_BOOT_MS)}\n${RESTART_ALWAYS}`),
  passes: { afterMs: SHORT_BOOT_MS, end: async () => await Promise.resolve() },
};

/** How long the member stays stopped. This is long enough for Quorate to query its host twice. */
const STOPPED_MS = 20_000;

const stoppedMember: Scenario = {
  ...restartedMember,
  name: 'stopped-member',
  title: 'An operator stops a member and starts it later',
  story:
    'An operator runs systemctl stop, edits a file, and starts the service 20 s later. Meanwhile systemd reports the unit as failed, ' +
    'because a stopped JVM exits with code 143. The instance must not be replaced.',
  isVariant: true,
  disturb: async () => await Promise.resolve(),
  strike: async (stage, { victim }) => await at(onHost(stage, victim.instanceId, 'systemctl stop api-server')),
  passes: {
    afterMs: STOPPED_MS,
    end: async (stage, { victim }) => await onHost(stage, victim.instanceId, 'systemctl start api-server'),
  },
};

export const RESTARTS: readonly Scenario[] = [restartedMember, rollingRestart, stoppedMember, oneOfTwoRestarts];
