/** A member's process is started again on its host. That costs the others nothing: it may leave the load balancer, and no more. */
import { setTimeout as sleep } from 'node:timers/promises';
import { actsOf } from '../stage/controller-acts.ts';
import { isWhole, type Stage } from '../stage/stage.ts';
import { onlyActs, SETTING_ASIDE } from './evidence.ts';
import { at, type Cast, KILL_GOAL_MS, type Played, type Scenario } from './scenario.ts';

const ORDER_DEADLINE_MS = 120_000;

const onHost = async ({ hypervisor }: Stage, instanceId: string, script: string): Promise<void> => {
  const signal = AbortSignal.timeout(ORDER_DEADLINE_MS);
  const { exitCode, stdout, stderr } = await hypervisor.exec(instanceId, script, signal);
  if (exitCode !== 0) throw new Error(`${instanceId}: exit code ${exitCode}: ${stderr}${stdout}`);
};

/** How long the next process takes until it serves, on top of what it really takes here. */
const slowNextBoot = (ms: number): string => `echo BOOT_DELAY_MS=${ms} >>/run/lab/environment`;

const RESTART_ALWAYS = `unit=/run/systemd/system/api-server.service.d
  mkdir -p "$unit"
  printf '[Service]\\nRestart=always\\n' >"$unit/restart.conf"
  systemctl daemon-reload`;

/** The same instances serve, and nothing was done to them but that they left the load balancer and came back. */
const onlySetAside = (played: Played): readonly string[] => {
  const acts = actsOf(played.stage.region.journal.find());
  const left = played.victims.filter(
    ({ instanceId }) => acts.findLast(({ target }) => target === instanceId)?.kind !== 'register',
  );
  return [
    ...onlyActs(played, SETTING_ASIDE),
    ...left.map(({ instanceId }) => `${instanceId} was not taken out of service and put back`),
  ];
};

const BOOT_MS = 30_000;

const restartedMember: Scenario = {
  name: 'restarted-member',
  title: 'A member dies, and systemd starts it again',
  story:
    "One API server's process dies. Its host starts it again at once, and that takes 30 s. Its peers have dropped it and serve all " +
    'users meanwhile. To replace its instance would take longer, and to kill the new process would begin it all again.',
  evidence: 'fault',
  goalMs: KILL_GOAL_MS,
  removesItself: true,
  strikes: 'member',
  mayStay: true,
  disturb: async (stage, { victim }) =>
    await onHost(stage, victim.instanceId, `${slowNextBoot(BOOT_MS)}\n${RESTART_ALWAYS}`),
  strike: async ({ faults }, { victim }) => await at(faults.killProcess(victim.instanceId)),
  passes: { afterMs: BOOT_MS, end: async () => await Promise.resolve() },
  expect: onlySetAside,
};

const THREE = 3;
/** Twice the tolerance of a wrong answer. */
const ROLLING_BOOT_MS = 10_000;
const BACK_WITHIN_MS = 120_000;
/** Until the others have made their copies of what it held. */
const COPIED_AFTER_MS = 10_000;
const LOOK_EVERY_MS = 200;

/** As a deployment does it: the next one when the last one serves again. */
const restartInTurn = async (
  stage: Stage,
  { victims }: Cast,
): Promise<Readonly<Record<string, number>>> => {
  const struck: Record<string, number> = {};
  for (const { instanceId } of victims) {
    const deadlineMs = Date.now() + BACK_WITHIN_MS;
    while (!isWhole(stage, THREE)) {
      if (Date.now() > deadlineMs) throw new Error('a member did not come back in time');
      await sleep(LOOK_EVERY_MS);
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
  title: 'All members are restarted, one after the other',
  story:
    'A new version is rolled out in place: each API server is stopped and started again when the last one serves. Each takes twice ' +
    'as long as a wrong answer is tolerated. No member may be killed, and no instance replaced.',
  victims: THREE,
  disturb: async () => await Promise.resolve(),
  strike: restartInTurn,
  passes: { afterMs: ROLLING_BOOT_MS, end: async () => await Promise.resolve() },
};

/** Longer than a wrong answer is tolerated, with what a boot takes here. */
const SHORT_BOOT_MS = 5_000;

const oneOfTwoRestarts: Scenario = {
  ...restartedMember,
  name: 'one-of-two-restarts',
  title: 'One of two members dies, and serves again within ten seconds',
  story:
    'A small fleet has two members. One process dies, and its host starts it again at once. The other one serves all users meanwhile. When both ' +
    'work, both must get users again: one of two that stays out of the load balancer is half of the fleet.',
  isVariant: true,
  size: 2,
  disturb: async (stage, { victim }) =>
    await onHost(stage, victim.instanceId, `${slowNextBoot(SHORT_BOOT_MS)}\n${RESTART_ALWAYS}`),
  passes: { afterMs: SHORT_BOOT_MS, end: async () => await Promise.resolve() },
};

/** Its host has been asked twice by then. */
const STOPPED_MS = 20_000;

const stoppedMember: Scenario = {
  ...restartedMember,
  name: 'stopped-member',
  title: 'A person stops a member, and starts it again later',
  story:
    'A person types systemctl stop, changes a file, and starts the service 20 s later. Meanwhile systemd calls it failed, because a JVM ' +
    'that is stopped ends with 143. Its instance must still be there when the person is done.',
  isVariant: true,
  disturb: async () => await Promise.resolve(),
  strike: async (stage, { victim }) =>
    await at(onHost(stage, victim.instanceId, 'systemctl stop api-server')),
  passes: {
    afterMs: STOPPED_MS,
    end: async (stage, { victim }) =>
      await onHost(stage, victim.instanceId, 'systemctl start api-server'),
  },
};

export const RESTARTS: readonly Scenario[] = [
  restartedMember,
  rollingRestart,
  stoppedMember,
  oneOfTwoRestarts,
];
