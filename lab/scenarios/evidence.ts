/**
 * Helpers for the scenarios' expectations. They inspect a finished run, and return a description of each expectation
 * that was not met.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import { findGroup } from '../aws/autoscaling/auto-scaling.ts';
import type { Group } from '../aws/autoscaling/group.ts';
import type { JournalEntry } from '../aws/gateway/journal.ts';
import type { Invocation } from '../aws/ssm/ssm.ts';
import { GROUP } from '../aws/world/world.ts';
import { mustRun } from '../namespaces/command.ts';
import { actionsOf } from '../run/stage/controller-actions.ts';
import type { Stage } from '../run/stage/stage.ts';
import type { Played } from './scenario.ts';

/** A mutating API call, used both to inject faults and to search the journal. */
export interface Step {
  readonly service?: string;
  readonly action: string;
  /** Matched against the call's parameters. */
  readonly about?: RegExp;
}

/** Host queries and host commands use the same API call, and differ only in the document. */
export const KILL: Step = { action: 'SendCommand', about: /kill-member"/ };

/** The command that begins a quarantine, as opposed to its renewals. */
export const BEGIN_QUARANTINE: Step = { action: 'SendCommand', about: /"Mode":\["begin"\]/ };

/** A kill or a quarantine. Which of them begins an eviction depends on the number of backups. */
export const TAKE_OUT: Step = { action: 'SendCommand', about: /kill-member"|"Mode":\["begin"\]/ };

/** The eviction steps that make a mutating call. */
export const EVICTION_STEPS: readonly Step[] = [
  { action: 'DeregisterTargets' },
  KILL,
  { action: 'TerminateInstanceInAutoScalingGroup' },
];

/** The same for a failed member of a fleet with one backup, whose eviction begins with a quarantine. */
export const QUARANTINE_FIRST_STEPS: readonly Step[] = EVICTION_STEPS.toSpliced(1, 0, BEGIN_QUARANTINE);

/** The part of a stage that lists the deployed functions. */
export interface Deployed {
  readonly region: { readonly lambda: { readonly functions: { keys(): Iterable<string> } } };
}

/** The deployed function with this name suffix; `?` if there is none yet. */
export const functionOf = ({ region }: Deployed, end: string): string =>
  [...region.lambda.functions.keys()].find((name) => name.endsWith(end)) ?? '?';

/** The controller's function. */
export const controllerOf = (stage: Stage): string => functionOf(stage, 'schedule');

/** Starts another controller now, as its schedule does every minute. */
export const wake = ({ region }: Stage): void => {
  const everyMinute = region.schedules.names().filter((name) => !isDaily(name));
  for (const name of everyMinute) region.schedules.fire(name);
};

/**
 * Whether this is a daily schedule that keeps a rarely used function active. See `awakeOf` in infra/stack/fleets.cjs.
 */
export const isDaily = (schedule: string): boolean => schedule.includes('Awake');

/** Starts a background task, which ends with the run. */
export const soon = (happen: () => Promise<void>): void => {
  happen().catch((error: unknown) => console.error('disturbance:', error));
};

/** The controller's calls of this kind, oldest first. */
export const calls = ({ stage }: Played, step: Step): readonly JournalEntry[] =>
  stage.region.journal.find({ who: controllerOf(stage), ...step });

/** The commands that SSM accepted for the victim. */
export const commands = ({ stage, victim }: Played): readonly Invocation[] =>
  stage.region.ssm.all().filter(({ instanceId }) => instanceId === victim.instanceId);

/** The same, without the queries that Quorate sends to every healthy host before the fault. */
export const commandsSinceFault = (played: Played): readonly Invocation[] =>
  commands(played).filter(({ requestedAtMs }) => requestedAtMs >= played.faultAtMs);

/** The commands for which the victim's host reported a kill. */
export const kills = (played: Played): readonly Invocation[] =>
  commands(played).filter(({ stdout }) => /^killed pid/m.test(stdout));

/** The commands for which the victim's host reported the beginning of a quarantine. */
export const quarantines = (played: Played): readonly Invocation[] =>
  commands(played).filter(({ stdout }) => /^quarantined pid/m.test(stdout));

/**
 * Commands of these kinds on any host: `kill`, `quarantine`, `fence`, `lift` or `stop`. The kind is read from the
 * comment that the controller sets.
 */
export const commandsOfKind = ({ stage }: Pick<Played, 'stage'>, ...kinds: readonly string[]): readonly Invocation[] =>
  stage.region.ssm.all().filter(({ comment }) => kinds.includes(comment.split(' ')[2] ?? ''));

/** The commands that take a member out of the cluster against its will, on any host. */
export const takeOuts = (played: Pick<Played, 'stage'>): readonly Invocation[] =>
  commandsOfKind(played, 'kill', 'quarantine');

export const noneTakenOut = (played: Played): readonly string[] =>
  takeOuts(played).length === 0 ? [] : ['a member that works was killed or quarantined'];

/**
 * Checks that only peers were asked to fence the victim: at least the master, or all peers if the victim is the master.
 */
export const fenced = (played: Played): readonly string[] => {
  const asked = new Set(commandsOfKind(played, 'fence').map(({ instanceId }) => instanceId));
  const needed = played.isMaster ? played.peers : played.peers.slice(0, 1);
  const left = needed.filter(({ instanceId }) => !asked.has(instanceId));
  return [
    ...left.map(({ instanceId }) => `${instanceId} was not asked to refuse the victim`),
    ...(asked.has(played.victim.instanceId) ? ['the victim was asked to refuse itself'] : []),
  ];
};

/**
 * A script that lists fences of every kind: prohibit routes, iptables rules and nftables tables. Errors are ignored,
 * because not every host has every tool.
 */
const FENCES = `ip route show type prohibit
  iptables -S OUTPUT 2>/dev/null | grep quorate
  nft list tables 2>/dev/null | grep quorate
  true`;

/**
 * How long Quorate may take to lift its fences after recovery. SSM dispatches a command and reports the result within 3
 * s, and a lost command is retried.
 */
const LIFT_DEADLINE_MS = 20_000;
const POLL_EVERY_MS = 500;

/**
 * Checks that no fence remains in any peer's network namespace. A fence stays until the victim's instance is
 * terminated, and Auto Scaling first drains the instance for five minutes. This function therefore terminates the
 * instance directly.
 */
export const noFenceLeft = async ({ stage, victims, peers }: Played): Promise<readonly string[]> => {
  const InstanceIds = victims.map(({ instanceId }) => instanceId);
  await stage.region.clients.ec2.send(new TerminateInstancesCommand({ InstanceIds, SkipOsShutdown: true }));
  const untilMs = Date.now() + LIFT_DEADLINE_MS;
  for (;;) {
    const on = peers.filter(({ instanceId }) => stage.hypervisor.isOn(instanceId));
    const left = (await Promise.all(on.map(fencesOn))).flat();
    if (left.length === 0 || Date.now() >= untilMs) return left;
    await sleep(POLL_EVERY_MS);
  }
};

export const fencesOn = async ({ instanceId }: Played['peers'][number]): Promise<readonly string[]> => {
  const found = await mustRun('ip', ['netns', 'exec', instanceId, 'bash', '-c', FENCES]);
  return found
    .split('\n')
    .filter((line) => line.trim() !== '')
    .map((line) => `a fence is left on ${instanceId}: ${line.trim()}`);
};

/** The actions that take an instance out of the load balancer and back, and keep Auto Scaling from replacing it meanwhile. */
export const DEREGISTRATION_ACTIONS: readonly string[] = [
  'deregister',
  'register',
  'suspend',
  'unsuspend',
  'markHealthy',
];

/** Checks that Quorate took only these kinds of action, and that no instance was launched. */
export const onlyActions = ({ stage, launched }: Played, kinds: readonly string[]): readonly string[] => [
  ...actionsOf(stage.region.journal.find())
    .filter(({ kind }) => !kinds.includes(kind))
    .map(({ kind, target }) => `${kind} was done to ${target}`),
  ...(launched.length === 0 ? [] : [`${launched.length} instances were launched`]),
];

export const once = (what: string, times: number): readonly string[] =>
  times === 1 ? [] : [`the victim was ${what} ${times} times, not once`];

/**
 * Returns one problem for each name for which `holds` is false.
 * @param wrong the text that follows the name in the problem's description
 */
export const each = (names: readonly string[], holds: (name: string) => boolean, wrong: string): readonly string[] =>
  names.filter((name) => !holds(name)).map((name) => `${name} ${wrong}`);

/** Checks that the victim was diagnosed correctly. @param condition the condition's name and the text after it */
export const named = (played: Played, condition: string): readonly string[] =>
  said(played, new RegExp(`${played.victim.instanceId} \\([^)]*\\) is ${condition}`));

export const said = ({ sentences }: Played, words: RegExp): readonly string[] =>
  sentences.some((sentence) => words.test(sentence)) ? [] : [`the controller never said ${words.source}`];

const SAFE_WITHIN_MS = 1_000;

/** Whether the member reports its backups in sync. */
export const isSafe = async (address: string): Promise<boolean> => {
  const url = `http://${address}:5701/hazelcast/health/cluster-safe`;
  const signal = AbortSignal.timeout(SAFE_WITHIN_MS);
  return await fetch(url, { signal }).then(
    ({ status }) => status === 200,
    () => false,
  );
};

export const groupOf = ({ region }: Stage): Group => findGroup(region.scaling, GROUP);
