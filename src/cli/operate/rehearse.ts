/**
 * `quorate rehearse hung-member`: hangs a member of a staging fleet, waits for Quorate to remediate it, and reports the
 * request impact in seconds.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { CreateTagsCommand, type EC2Client } from '@aws-sdk/client-ec2';
import { type ApiRefusal, refusal } from '../../api/reply.ts';
import { readGroup } from '../../aws/inventory/group.ts';
import { REHEARSED_TAG } from '../../aws/inventory/rehearsed-tag.ts';
import { CallFailed, call, readingOf } from '../../aws/sdk/call.ts';
import { createClients } from '../../aws/sdk/clients.ts';
import { forManualRetry } from '../../aws/sdk/failure.ts';
import { hangMember } from '../../aws/ssm/hang-command.ts';
import { DELIVERY_S } from '../../aws/ssm/run-document.ts';
import { parseDuration } from '../../config/duration.ts';
import { type Fleet, fleetOn, withFollowed } from '../../config/fleet.ts';
import { QuorateError, StoreUnavailable } from '../../controller/errors.ts';
import type { StateStore } from '../../controller/ports.ts';
import { ALERT_TIMES } from '../../core/alerting/times.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { isRestarting, restartOf } from '../../core/model/restarts.ts';
import { activeGroupState, INITIAL_STATE, type State } from '../../core/model/state.ts';
import type { Affected } from '../../core/model/stored/history.ts';
import { minutes } from '../../core/seconds.ts';
import { quorateCommand } from '../../core/shell.ts';
import { timesOf } from '../../text/incident-times.ts';
import { span } from '../../text/span.ts';
import { type FleetStatus, isStale, statusOf } from '../../views/status.ts';
import { printResult } from '../shared/answer.ts';
import { wrapped } from '../shared/layout.ts';
import { chooseFleet, flagsOf, type GlobalOptions, openStore, WrongUsage } from '../shared/options.ts';
import { withProgress } from '../shared/progress.ts';
import { printRefusal } from '../shared/refusal.ts';
import { expandId } from '../shared/short-id.ts';
import { targetSuffix } from '../shared/target.ts';
import { EXIT, type Exit, type Session } from '../shared/terminal.ts';
import { createStopwatch, LAB_TIMES, type RehearsalTimings, type Stopwatch, timesLines } from './rehearsal-times.ts';
import { confirm } from './send-command.ts';

export interface RehearseOptions extends GlobalOptions {
  readonly for: string;
  /** The member to hang. Defaults to a healthy member. */
  readonly node?: string | undefined;
  readonly yes?: boolean;
}

/**
 * Marks a fleet as a staging fleet, whose members may be hung on purpose. The tag is on the Auto Scaling group and on
 * each instance, so that the IAM permissions for rehearsals can be limited to those resources (docs/security.md).
 */
const REHEARSAL_OPT_IN_TAG = 'quorate:rehearsal';
/**
 * The longest time for which a member may be hung. The script on the host enforces the same limit
 * (infra/host/hang-member.sh).
 */
const MAX_HANG_MS = 600_000;
const POLL_INTERVAL_MS = 1_000;
/**
 * How long the command waits for the fleet to recover after it has hung the member. Even a slowly booting replacement
 * has joined by then, unless the Auto Scaling group has a problem.
 */
const RECOVERY_TIMEOUT_MS = 1_200_000;
const READ_TIMEOUT_MS = 15_000;

interface RehearsalContext {
  readonly fleet: Fleet;
  readonly store: StateStore;
  readonly options: RehearseOptions;
  readonly terminal: Session;
}

export const rehearse = async (options: RehearseOptions, terminal: Session): Promise<Exit> => {
  const forMs = parseDuration(options.for);
  if (forMs === null || forMs < 1_000 || forMs > MAX_HANG_MS) {
    throw new WrongUsage(`nothing was begun: --for is 1s to 10m, not ${options.for}`);
  }
  const fleet = chooseFleet(options);
  const { store, close } = await openStore(options.store, false);
  try {
    const end = await runRehearsal({ fleet, store, options, terminal }, Math.ceil(forMs / 1_000));
    if ('why' in end) return printRefusal(end, terminal, '');
    printResult(end, terminal, (shown) => [...wrapped(describeResult(shown)), '', ...timesLines(shown.measured)]);
    return EXIT.fine;
  } finally {
    close();
  }
};

interface RehearsalResult {
  readonly ok: true;
  readonly fleet: string;
  readonly instanceId: InstanceId;
  /** The time from when the probers detected the hang until Quorate evicted the member. */
  readonly evictedAfterMs: number;
  readonly wholeAfterMs: number;
  /** The member restarted on its host. Absent if its instance was replaced. */
  readonly isRestarted?: true;
  /** How long requests waited for the member, as observed by the probers. */
  readonly feltMs: number;
  readonly measured: RehearsalTimings;
  readonly assumedInLab: RehearsalTimings;
}

const describeResult = ({ instanceId, evictedAfterMs, wholeAfterMs, feltMs, isRestarted }: RehearsalResult): string =>
  `passed: requests were affected for ${span(feltMs)}. ${instanceId} was evicted after ${span(evictedAfterMs)}, and then ${isRestarted ? 'restarted' : 'replaced'}. The fleet had fully recovered after ${span(wholeAfterMs)}.`;

const chooseVictim = (
  given: string | undefined,
  ids: readonly InstanceId[],
  status: FleetStatus,
  { group }: Fleet,
): InstanceId | ApiRefusal => {
  const healthy = healthyMembers(status, new Set(ids));
  if (given === undefined) return healthy.at(-1) ?? refusal('refused', `no member works in ${group}`);
  const victim = expandId(given, ids, group);
  if (typeof victim !== 'string' || healthy.includes(victim)) return victim;
  return refusal('refused', `${victim} is no member that works in ${group}`);
};

const runRehearsal = async (context: RehearsalContext, seconds: number): Promise<RehearsalResult | ApiRefusal> => {
  const { store, options, terminal } = context;
  const clients = createClients();
  let signalledInstance: InstanceId | null = null;
  try {
    const status = statusOf(context.fleet.name, await store.load(context.fleet.name), terminal.nowMs());
    const fleet = activeFleet(context.fleet, status);
    const blockReason = rehearsalBlockReason(status);
    if (blockReason !== null) return refusal('refused', `nothing was begun: ${blockReason}`);
    const group = await readGroup(clients.retried.autoScaling, fleet, AbortSignal.timeout(READ_TIMEOUT_MS));
    if (!group.tagged || group.tags.every(({ Key }) => Key !== REHEARSAL_OPT_IN_TAG)) {
      const remedy = `only a staging fleet may carry it, on its group and its instances`;
      const why = `Auto Scaling group ${fleet.group} does not carry the tag ${REHEARSAL_OPT_IN_TAG}: ${remedy}`;
      return refusal('refused', `nothing was begun: ${why}`);
    }
    const ids = group.members.map(({ instanceId }) => instanceId);
    const victim = chooseVictim(options.node, ids, status, fleet);
    if (typeof victim !== 'string') return refusal(victim.why, `nothing was begun: ${victim.message}`);
    const consequence = `suspends the member on ${victim} for up to ${span(seconds * 1_000)}; Quorate will ${remedyFor(fleet, status, victim)} it`;
    const who = { name: fleet.name, options, terminal };
    const where = targetSuffix(options.target);
    if (!(await confirm(`rehearse a hung member in fleet ${fleet.name}${where}`, consequence, who))) {
      return refusal('refused', 'nothing was begun: not confirmed');
    }
    await markRehearsed(clients.retried.ec2, victim, seconds, terminal);
    const hangRequest = { member: fleet.member, stage: options.stage, seconds, nowMs: terminal.nowMs() };
    signalledInstance = victim;
    const pendingHang = hangMember(clients.retried.ssm, victim, hangRequest);
    await withProgress('the host', pendingHang, terminal);
    const stopwatch = createStopwatch({
      balancing: clients.retried.balancing,
      targetGroupArns: group.targetGroupArns,
      victim,
      before: status.state,
      ssmMs: terminal.nowMs() - hangRequest.nowMs,
      nowMs: terminal.nowMs,
    });
    return await awaitRecovery(context, victim, stopwatch);
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    const isLost = error instanceof CallFailed && error.failure.kind === 'lost';
    const how =
      signalledInstance !== null && isLost
        ? `it is not known whether ${signalledInstance} hangs, which would go on by itself after ${span(seconds * 1_000)}`
        : 'nothing was begun';
    return refusal('unknown', `${how}: ${error.message}`);
  } finally {
    clients.destroy();
  }
};

/**
 * Predicts how Quorate will remediate the hung member. A member is restarted at most once an hour, so one with a recent
 * restart is replaced instead.
 */
const remedyFor = ({ policy }: Fleet, { state }: FleetStatus, victim: InstanceId): string =>
  policy.restart === true && restartOf(state ?? {}, victim) === undefined ? 'restart' : 'replace';

/**
 * Tags the instance, so that the incident is labelled as a rehearsal. The tag has no other effect, so the rehearsal
 * continues if the caller is not permitted to set it.
 */
const markRehearsed = async (ec2: EC2Client, victim: InstanceId, seconds: number, terminal: Session): Promise<void> => {
  const Value = new Date(terminal.nowMs() + (DELIVERY_S + seconds) * 1_000).toISOString();
  const command = new CreateTagsCommand({
    Resources: [victim],
    Tags: [{ Key: REHEARSED_TAG, Value }],
  });
  const tagged = await readingOf(call('ec2:CreateTags', ec2.send(command)));
  if (!tagged.ok)
    terminal.error(`warning: the incident will not be labelled as a rehearsal: ${forManualRetry(tagged.error)}`);
};

/** Returns the fleet with its currently monitored group, which changes after a failover or a deployment. */
const activeFleet = (fleet: Fleet, { state }: FleetStatus): Fleet =>
  fleetOn(withFollowed(fleet, state?.following?.group), state?.active ?? 'blue') ?? fleet;

/** Returns why Quorate would not remediate the fault now, in which case a rehearsal would only cause harm. */
const rehearsalBlockReason = (status: FleetStatus): string | null => {
  const { state, pause } = status;
  if (state === null || isStale(status)) return 'the fleet is not monitored, so nothing would remediate the fault';
  if (state.summary?.mode !== 'act') return 'the fleet is in shadow mode, so nothing would remediate the fault';
  if (pause !== null) return 'the fleet is paused: npx --no-install quorate resume';
  const { doubt = null } = state.following ?? {};
  if (doubt !== null) return doubt;
  const { cluster } = activeGroupState(state);
  if (cluster !== 'Quorate') return `the cluster is ${cluster}, and must be healthy`;
  if (state.incident !== undefined) {
    const quiet = minutes(ALERT_TIMES.incidentQuietMs);
    return `the last incident was over less than ${quiet} ago: try again in ${quiet}`;
  }
  return activeGroupState(state).seats.length < 3 ? 'at least three members are required' : null;
};

/** Returns the healthy members that AWS also lists. */
const healthyMembers = ({ state }: FleetStatus, listed: ReadonlySet<InstanceId>): readonly InstanceId[] =>
  Object.entries(state === null ? {} : activeGroupState(state).nodes)
    .filter(([id, { condition }]) => condition === 'Healthy' && listed.has(id))
    .map(([id]) => id)
    .toSorted();

const awaitRecovery = async (
  context: RehearsalContext,
  instanceId: InstanceId,
  stopwatch: Stopwatch,
): Promise<RehearsalResult | ApiRefusal> => {
  const { fleet, terminal } = context;
  const { signal } = terminal;
  const beganMs = terminal.nowMs();
  let lastMessage = '';
  const printProgress = (text: string): void => {
    if (text !== lastMessage) terminal.error(`${span(terminal.nowMs() - beganMs).padEnd(8)}${text}`);
    lastMessage = text;
  };
  printProgress(`${instanceId} is suspended, and resumes by itself if Quorate takes no action`);
  while (!signal.aborted && terminal.nowMs() - beganMs < RECOVERY_TIMEOUT_MS) {
    const state = await stateOf(context);
    if (state !== null) await stopwatch.note(state);
    const incident = state?.incident;
    const member = incident?.members.find((each) => each.instanceId === instanceId);
    if (incident !== undefined && member !== undefined) {
      const { fate, fateAtMs, sinceMs } = member;
      const { endMs, affectedMs: feltMs, ...times } = timesOf(incident);
      if (fate === 'recovered') {
        const why = 'the member resumed before Quorate evicted it; see npx --no-install quorate history';
        return refusal('refused', `NOT CURED: ${why}`);
      }
      if (fate === 'quarantined') {
        const why =
          'the member may hold a last copy, so Quorate has quarantined it; see npx --no-install quorate status';
        return refusal('refused', `NOT CURED: ${why}`);
      }
      printProgress(progressOf(state ?? INITIAL_STATE, member));
      if (fate === 'evicted' && endMs !== null) {
        const [evictedAfterMs, wholeAfterMs] = [fateAtMs - sinceMs, endMs - times.sinceMs];
        return {
          ok: true,
          fleet: fleet.name,
          instanceId,
          evictedAfterMs,
          wholeAfterMs,
          ...(member.restart === 'rejoined' && { isRestarted: true }),
          feltMs,
          measured: stopwatch.times(),
          assumedInLab: LAB_TIMES,
        };
      }
    }
    await sleep(POLL_INTERVAL_MS, undefined, { signal }).catch(() => {});
  }
  return refusal(
    'unknown',
    `the end was not seen: ${instanceId} goes on by itself, and ${quorateCommand('status', flagsOf(fleet.name, context.options))} says how it is`,
  );
};

const progressOf = (state: State, { instanceId, fate, sinceMs }: Affected): string => {
  if (fate !== 'evicted') return 'Quorate has detected the fault';
  const restart = restartOf(state, instanceId);
  if (restart?.phase === 'rejoined' && restart.startedAtMs >= sinceMs) return `${instanceId} has rejoined the cluster`;
  const isComingBack = isRestarting(state, instanceId) || state.summary?.restarting?.includes(instanceId) === true;
  return `${instanceId} is evicted; waiting for its ${isComingBack ? 'restart' : 'replacement'}`;
};

const stateOf = async ({ store, fleet }: RehearsalContext): Promise<State | null> => {
  try {
    return (await store.load(fleet.name)).state;
  } catch (error) {
    // The next poll retries in a second.
    if (error instanceof StoreUnavailable) return null;
    throw error;
  }
};
