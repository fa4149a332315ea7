/** Checks of what became of degraded members and their users. Each returns a description of every problem. */
import { forcedLogouts } from '../../measure/sessions.ts';
import { seconds } from '../../report/text.ts';
import { actionsOf } from '../../run/stage/controller-actions.ts';
import type { Stage } from '../../run/stage/stage.ts';
import { DEREGISTRATION_ACTIONS, each, onlyActions } from '../evidence.ts';
import { DEFAULT_SIZE, type Played, type Scenario } from '../scenario.ts';

/** When Quorate took an action of this kind on the instance, oldest first. */
export const timesOf = ({ region }: Stage, kind: string, instanceId: string): readonly number[] =>
  actionsOf(region.journal.find())
    .filter((action) => action.kind === kind && action.target === instanceId && action.outcome === 'done')
    .map(({ atMs }) => atMs);

/** The instance of each process that a stop or a kill has ended. A stop that ends as a kill counts once. */
export const endedProcesses = ({ region }: Stage): readonly string[] => {
  const ended = region.ssm.all().flatMap(({ instanceId, stdout }) => {
    const pid = /^(?:stopped|killed) pid (\d+)/m.exec(stdout)?.[1];
    return pid === undefined ? [] : [[`${instanceId}/${pid}`, instanceId] as const];
  });
  return [...new Map(ended).values()];
};

export const launchCount = ({ region }: Stage): number => region.instances.all().length - DEFAULT_SIZE;

/** A `hasFailed` that gives up if no victim has left the cluster after this long. */
export const staysFor =
  (limitMs: number): NonNullable<Scenario['hasFailed']> =>
  ({ truth }, { victims }, elapsedMs) =>
    elapsedMs > limitMs && victims.every(({ address }) => truth.firstGoneAtMs(address) === null);

/** A run continues for longer than this after the recovery. */
const ENDING_MS = 4_000;

/**
 * Checks that no user was logged out, and that requests succeed at the end. The result's `mitigatedAtMs` does not show
 * that, because an intermittent fault has calm seconds too.
 */
export const usersServed = ({ userCalls, census }: Pick<Played, 'userCalls' | 'census'>): readonly string[] => {
  const endMs = userCalls.reduce((last, { startMs }) => Math.max(last, startMs), 0);
  const failing = userCalls.filter(({ failed, startMs }) => failed && startMs > endMs - ENDING_MS).length;
  const loggedOut = forcedLogouts(census);
  return [
    ...(failing === 0 ? [] : [`${failing} requests failed at the end`]),
    ...(loggedOut === 0 ? [] : [`${loggedOut} users were logged out`]),
    ...(census.unreachable.length === 0 ? [] : [`${census.unreachable.length} sessions could not be read at the end`]),
  ];
};

/** Prints when each victim left the cluster, and when the last request failed. Missing the target fails no run. */
export const printTimes = ({ stage, victims, faultAtMs, userCalls }: Played, target: string): void => {
  const after = (atMs?: number | null): string => (atMs == null ? 'never' : seconds(atMs - faultAtMs));
  const out = victims.map(({ address }) => after(stage.truth.firstGoneAtMs(address))).join(', ');
  const lastFailure = after(userCalls.findLast(({ failed }) => failed)?.startMs);
  console.log(`Out of the cluster: ${out}. Last failed request: ${lastFailure}. Target: ${target}.`);
};

/** Checks that the member was deregistered, then asked to stop, and not killed or quarantined before that. */
export const stoppedGracefully = (stage: Stage, instanceId: string): readonly string[] => {
  const first = (kind: string): number => timesOf(stage, kind, instanceId)[0] ?? Infinity;
  if (first('stop') >= Math.min(first('kill'), first('quarantine')))
    return [`${instanceId} was not stopped gracefully`];
  return first('deregister') < first('stop') ? [] : [`${instanceId} was not drained before its stop`];
};

/** A stop that hangs ends as a kill. */
const RESTART_ACTIONS = [...DEREGISTRATION_ACTIONS, 'stop', 'kill', 'killIfSilent', 'start'];

/** Checks that every victim was restarted gracefully and once, each after the previous one served again. */
export const restartedOneAtATime = (played: Played): readonly string[] => {
  const { stage, victims, userCalls } = played;
  const restarts = victims.map(({ instanceId, address }) => {
    const [fromMs = Infinity] = timesOf(stage, 'stop', instanceId);
    const [startedAtMs = Infinity] = timesOf(stage, 'start', instanceId);
    // The next stop may come before the load balancer routes to this member again, so its registration counts too.
    const registeredAtMs = timesOf(stage, 'register', instanceId).find((atMs) => atMs > startedAtMs);
    const served = userCalls.find((call) => call.servedBy === address && !call.failed && call.startMs > startedAtMs);
    return { instanceId, fromMs, toMs: Math.min(registeredAtMs ?? Infinity, served?.startMs ?? Infinity) };
  });
  const ids = victims.map(({ instanceId }) => instanceId);
  const ended = endedProcesses(stage);
  return [
    ...ids.flatMap((id) => stoppedGracefully(stage, id)),
    ...each(ids, (id) => ended.filter((other) => other === id).length === 1, 'was not restarted exactly once'),
    ...restarts
      .filter((one) => restarts.some((other) => other !== one && other.fromMs <= one.fromMs && one.fromMs < other.toMs))
      .map(({ instanceId }) => `${instanceId} was stopped during another restart`),
    ...onlyActions(played, RESTART_ACTIONS),
  ];
};

export const exceedsOneRestart = (stage: Stage): boolean => endedProcesses(stage).length > 1 || launchCount(stage) > 0;

/** Checks that at most one process was ended, gracefully, and that no instance was replaced. */
export const atMostOneRestart = (played: Played): readonly string[] => {
  const ended = endedProcesses(played.stage);
  return [
    ...(ended.length <= 1 ? [] : [`${ended.length} processes were ended, on ${ended.join(', ')}`]),
    ...ended.flatMap((id) => stoppedGracefully(played.stage, id)),
    ...onlyActions(played, RESTART_ACTIONS),
  ];
};
