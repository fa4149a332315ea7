/**
 * Finds the members that a controller or AWS removed, as opposed to the fault itself. The run's evaluation judges each
 * removal as right or wrong.
 */
import type { Activities, Activity } from '../../aws/autoscaling/activities.ts';
import type { Instances } from '../../aws/ec2/instances.ts';
import type { Invocation } from '../../aws/ssm/ssm.ts';
import type { JournalAction, Truth } from '../../measure/measure.ts';
import type { FleetMember, Scenario } from '../../scenarios/scenario.ts';
import type { Routing } from './routing.ts';
import type { Truth as ClusterTruth } from './truth.ts';

/** The part of a `Stage` from which removals are read. */
export interface Witness {
  readonly region: {
    readonly instances: Pick<Instances, 'all'>;
    readonly activities: Pick<Activities, 'of'>;
  };
  readonly truth: Pick<ClusterTruth, 'goneAtMs'>;
  readonly routing: Pick<Routing, 'at'>;
}

export interface Blame extends Pick<Scenario, 'removesItself'> {
  readonly victims: readonly FleetMember[];
  /** Quorate is not running, so Auto Scaling's terminations are judged. */
  readonly isLeftToAws: boolean;
  /** Whether the scenario itself terminated an instance, as a deployment does. */
  readonly isRetired?: (instanceId: string) => boolean;
}

/**
 * The actions that remove a member. `detach` is included because a detached instance keeps running, but is lost to
 * users and to its group. So is a quarantined member.
 */
const LETHAL = ['kill', 'quarantine', 'stop', 'replace', 'terminate', 'detach'];

/**
 * Returns the conditional kills (`killIfSilent`) that a host carried out, each timed at the end of its command. The
 * member's departure from the member lists is evaluated too, and gives a more precise time.
 */
export const witnessedKills = (
  invocations: readonly Pick<Invocation, 'instanceId' | 'stdout' | 'endedAtMs'>[],
  acts: readonly JournalAction[],
): readonly JournalAction[] =>
  invocations
    .filter(({ stdout }) => /^killed pid/m.test(stdout))
    .filter(({ instanceId }) => acts.some(({ kind, target }) => kind === 'killIfSilent' && target === instanceId))
    .map(({ instanceId, endedAtMs }) => ({
      kind: 'kill',
      target: instanceId,
      atMs: endedAtMs ?? 0,
      outcome: 'done',
    }));

/** Returns all kills, quarantines and terminations, and the members that left the cluster for a reason other than the fault. */
export const removalsOf = (
  { region, truth, routing }: Witness,
  acts: readonly JournalAction[],
  { removesItself, victims, isLeftToAws, isRetired = () => false }: Blame,
): Truth['removals'] => {
  // Removing a member from a group without traffic does no harm, whether traffic has left that group or never reached
  // it.
  const isAmongUsers = (instanceId: string, atMs: number): boolean => {
    const instance = region.instances.all().find(({ id }) => id === instanceId);
    return instance === undefined || instance.group === routing.at(atMs);
  };
  // The spare of a replacement that was called off is terminated once the member has returned from Standby.
  const isNeedlessSpare = (instanceId: string): boolean => {
    const launchedAtMs =
      region.activities.of(null).findLast((each) => each.instanceId === instanceId)?.startedAtMs ?? 0;
    const standby = acts.filter(({ kind, outcome }) => kind.endsWith('Standby') && outcome === 'done');
    return (
      standby.findLast(({ atMs }) => atMs <= launchedAtMs)?.kind === 'enterStandby' &&
      standby.find(({ atMs }) => atMs > launchedAtMs)?.kind === 'exitStandby'
    );
  };
  const killed = acts
    .filter(({ kind, outcome }) => outcome === 'done' && LETHAL.includes(kind))
    .filter(({ target, atMs }) => isAmongUsers(target, atMs) && !isNeedlessSpare(target))
    .map(({ target, atMs }) => ({ what: 'killed' as const, instanceId: target, atMs }));
  const evicted = region.instances.all().flatMap(({ id, address }) => {
    const atMs = truth.goneAtMs(address);
    if (atMs === null) return [];
    const byFault = removesItself && victims.some(({ instanceId }) => instanceId === id);
    const isExcused =
      byFault || isRetired(id) || isNeedlessSpare(id) || isRefreshed(region.activities, id) || !isAmongUsers(id, atMs);
    return isExcused ? [] : [{ what: 'evicted' as const, instanceId: id, atMs }];
  });
  return [...killed, ...evicted, ...(isLeftToAws ? terminatedByAws(region.activities) : [])];
};

const terminations = (activities: Pick<Activities, 'of'>): readonly Activity[] =>
  activities.of(null).filter(({ description }) => description.startsWith('Terminating'));

const terminatedByAws = (activities: Pick<Activities, 'of'>): Truth['removals'] =>
  terminations(activities).flatMap(({ instanceId, startedAtMs }) =>
    instanceId === null ? [] : [{ what: 'killed' as const, instanceId, atMs: startedAtMs }],
  );

/** Operators started the instance refresh, so its terminations do not count against the controller. */
const isRefreshed = (activities: Pick<Activities, 'of'>, id: string): boolean =>
  terminations(activities).some(({ instanceId, cause }) => instanceId === id && cause.includes('an instance refresh'));
