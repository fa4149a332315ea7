/** Observes a run from the fault until the fleet has recovered and is stable, and prints each event as it happens. */
import { setTimeout as sleep } from 'node:timers/promises';
import { isLeaving } from '../aws/autoscaling/group.ts';
import { mitigatedAt } from '../measure/mitigation.ts';
import type { Story } from '../report/story.ts';
import type { FleetMember } from '../scenarios/scenario.ts';
import type { Call } from '../traffic/clients/call.ts';
import type { Outcome } from './run.ts';
import { actionsOf, wasStarted } from './stage/controller-actions.ts';
import type { Newcomers } from './stage/newcomers.ts';
import { isFullyHealthy, type Stage } from './stage/stage.ts';

export interface RecoveryWatch {
  readonly victims: readonly FleetMember[];
  /** A victim may count towards recovery, because it keeps serving or recovers by itself. */
  readonly isPassing: boolean;
  /** A victim that was restarted on its host counts towards recovery too. */
  readonly restarts: boolean;
  readonly faultAtMs: number;
  /** The duration of a transient fault; 0 for a permanent one. */
  readonly lastsMs: number;
  /** The minimum observation time. */
  readonly watchMs: number;
  /** The number of members after recovery. */
  readonly size: number;
  /** The maximum observation time. */
  readonly capMs: number;
  /** All requests so far. The list grows during the run. */
  readonly calls: readonly Call[];
  readonly newcomers: Newcomers;
  /** Whether the controller, if any, has nothing left to do, and all other expected events have happened. */
  readonly isQuiet: () => boolean;
  /** Observation ends as soon as this function returns true. */
  readonly isSettled: (nowMs: number) => boolean;
}

const POLL_EVERY_MS = 100;
/** Observation time after recovery, to show that it lasts and that the controller takes no further action. */
const CALM_AFTER_MS = 5_000;
/** Requests time out after 2 s, so the outcome of every request older than this is known. */
const CALLS_BACK_MS = 2_000;

/** @returns when the fleet recovered; `null`: not in time. */
export const watchRecovery = async (
  story: Story,
  stage: Stage,
  cure: RecoveryWatch,
): Promise<Pick<Outcome, 'recoveredAtMs' | 'allServingAtMs'>> => {
  const tellActs = actionPrinter(story, stage);
  const tellTargets = targetPrinter(story, stage);
  const tellGone = once(() =>
    story.note(
      cure.victims.length === 1
        ? "The failed member is out of every peer's member list."
        : "The failed members are out of every peer's member list.",
    ),
  );
  const tellRoute = routePrinter(story, stage);
  const tellRelief = once(() => story.note('Requests have succeeded for three seconds.'));
  let recoveredAtMs: number | null = null;
  let allServingAtMs: number | null = cure.faultAtMs;
  while (Date.now() - cure.faultAtMs < cure.capMs) {
    await sleep(POLL_EVERY_MS);
    tellActs();
    tellTargets();
    const isElsewhere = tellRoute();
    const isOver = isGone(stage, cure) || isElsewhere || (cure.isPassing && hasPassed(cure));
    if (isGone(stage, cure)) tellGone();
    if (isOver && isRelieved(cure)) tellRelief();
    cure.newcomers.look();
    allServingAtMs = isFullyHealthy(stage, cure.size) ? (allServingAtMs ?? Date.now()) : null;
    if (recoveredAtMs === null && isRecovered(stage, cure)) {
      recoveredAtMs = Date.now();
      story.note(`Recovered: ${cure.size} members are healthy and in service.`);
    }
    const calmForMs = Date.now() - (recoveredAtMs ?? Infinity);
    const isCalm = calmForMs >= CALM_AFTER_MS && Date.now() - cure.faultAtMs >= cure.watchMs;
    const isSettled = cure.isSettled(Date.now()) && hasPassed(cure);
    if (isSettled || (isCalm && cure.isQuiet() && isRelieved(cure))) break;
  }
  return { recoveredAtMs, allServingAtMs };
};

const once = (tell: () => void): (() => void) => {
  let told = false;
  return () => {
    if (!told) tell();
    told = true;
  };
};

/** Prints the actions that are new since the last call. */
const actionPrinter = (story: Story, { region }: Stage): (() => void) => {
  let told = 0;
  return () => {
    const acts = actionsOf(region.journal.find());
    for (const act of acts.slice(told)) story.act(act);
    told = acts.length;
  };
};

/** Prints when traffic is switched to another group. @returns whether it has been switched */
const routePrinter = (story: Story, { routing }: Stage): (() => boolean) => {
  const first = routing.now();
  let told = first;
  return () => {
    const now = routing.now();
    if (now !== told) story.note(`Traffic is now routed to ${now ?? 'more than one group'}.`);
    told = now;
    return now !== first;
  };
};

/** Prints the number of healthy targets whenever it changes. */
const targetPrinter = (story: Story, { balancer, region }: Stage): (() => void) => {
  const sentence = (): string => {
    const arns = region.usersGo();
    const targets = balancer
      .health()
      .filter(({ state, targetGroupArn }) => state !== 'draining' && arns.includes(targetGroupArn));
    const healthy = targets.filter(({ state }) => state === 'healthy').length;
    const count = `The load balancer reports ${healthy} of ${targets.length} servers healthy`;
    return healthy === 0 ? `${count}, so it routes requests to all of them.` : `${count}.`;
  };
  let told = sentence();
  return () => {
    const now = sentence();
    if (now !== told) story.note(now);
    told = now;
  };
};

const isGone = ({ truth }: Stage, { victims }: RecoveryWatch): boolean =>
  victims.every(({ address }) => truth.goneAtMs(address) !== null);

const isRelieved = ({ calls, faultAtMs }: RecoveryWatch): boolean =>
  mitigatedAt(calls, faultAtMs, Date.now() - CALLS_BACK_MS) !== null;

export const isRecovered = (stage: Stage, cure: RecoveryWatch): boolean =>
  hasPassed(cure) &&
  isFullyHealthy(stage, cure.size) &&
  (cure.isPassing ||
    cure.victims.every((victim) => hasLeft(stage, victim) || (cure.restarts && isRestarted(stage, victim, cure))));

/**
 * Whether a member that is healthy now is a new process. A restart by systemd is not in the journal, and shows only as
 * a port that was closed meanwhile.
 */
const isRestarted = (
  { region, truth }: Stage,
  { instanceId, address }: FleetMember,
  { faultAtMs }: RecoveryWatch,
): boolean => wasStarted(actionsOf(region.journal.find()), instanceId) || (truth.refusedAtMs(address) ?? 0) > faultAtMs;

const hasPassed = ({ faultAtMs, lastsMs }: RecoveryWatch): boolean => Date.now() - faultAtMs > lastsMs;

/**
 * Whether the member has left the active cluster, and its instance is gone or leaving. Its group may still be waiting
 * for it to drain.
 */
const hasLeft = ({ region, truth, routing }: Stage, { instanceId, address }: FleetMember): boolean => {
  const group = routing.now();
  return !truth.cluster(group).includes(address) && isGoing(region, instanceId, group);
};

/** Whether the instance is off, no longer in the group, or leaving it. */
export const isGoing = (
  { instances, scaling }: Pick<Stage['region'], 'instances' | 'scaling'>,
  instanceId: string,
  group: string | null,
): boolean => {
  const member = scaling.groups.get(group ?? '')?.members.get(instanceId);
  return instances.find(instanceId)?.state !== 'running' || member === undefined || isLeaving(member);
};
