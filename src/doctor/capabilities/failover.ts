/**
 * Doctor's checks for the `failover` capability: traffic goes to the active Auto Scaling group, the standby group can
 * launch instances, and the verification request gets through the load balancer.
 */

import { GroupGone } from '../../aws/inventory/group.ts';
import { createRouter } from '../../aws/routing/router.ts';
import { isTransient, recover } from '../../aws/sdk/call.ts';
import { type Fleet, fleetOn } from '../../config/fleet.ts';
import { QuorateError } from '../../controller/errors.ts';
import { oppositeGroup } from '../../core/model/observed/identity.ts';
import { shell } from '../../core/shell.ts';
import { describeUnnamedPool } from '../../text/user-pool.ts';
import { listed } from '../audit/part.ts';
import { type GroupSetup, readGroupSetup, readScheduledSizes } from '../aws/group-setup.ts';
import { attemptAll, type CheckContext } from '../context.ts';
import { checkPermissions, failoverNeeds } from '../deployment/permissions.ts';
import { attachTargetGroup, aws, missingRules, quorate, REDEPLOY, tagBalancing } from '../fixes.ts';
import { groupTagProblems, suspensionProblems, targetGroupTagProblems } from '../fleet/groups.ts';
import { checkLastFailover } from '../fleet/last-failover.ts';
import { checkLaunch } from '../launch/launch.ts';
import { type Check, failed, notConfigured, orPassed, outOfReach } from '../report.ts';

const NO_STANDBY = 'no standby group, so a lost cluster is rebuilt in place, without its sessions';

export const checkFailover = async (context: CheckContext): Promise<readonly Check[]> => {
  const standby = fleetOn(context.fleet, oppositeGroup(context.side));
  if (standby === null) return [notConfigured('standby', NO_STANDBY)];
  return await attemptAll({
    routing: checkRouting(context),
    standby: checkStandby(context, standby),
    'last-move': checkLastFailover(context),
  });
};

const checkRouting = async (context: CheckContext): Promise<readonly Check[]> => {
  const { deps, side, group, signal } = context;
  const router = createRouter({ ...context, clock: deps.clock });
  const routing = await router?.read(signal).catch((error: unknown) => {
    // Throttling and timeouts are temporary, so they are rethrown and the check counts as not run. Any other AWS error
    // fails the check, because it would also block a failover.
    if (isTransient(error) || !(error instanceof QuorateError)) throw error;
    return error.message;
  });
  if (typeof routing !== 'object') {
    const fix = `correct the load balancer, or routing and ${REDEPLOY}`;
    return [failed('routing', routing ?? 'the fleet has no routing', fix)];
  }
  const { stranded = [], unnamedPools = [], isHalf } = routing;
  if (routing.side !== side || isHalf === true) {
    const kind = context.fleet.routing?.kind;
    if (group.targetGroups.length === 0 && (kind === 'application' || kind === 'network')) {
      const fix = `attach the one that the listener forwards to: ${attachTargetGroup(group.name)}`;
      return [failed('routing', `the active group ${group.name} has no target group`, fix)];
    }
    const targets = group.targetGroups.map(({ arn }) => arn).join(' or ');
    const fix = `forward all traffic to ${targets || `group ${group.name}`} again, and let your infrastructure code ignore changes to it`;
    return [failed('routing', `not all traffic goes to the active group ${group.name}`, fix)];
  }
  const detail = `${stranded.join(', ')} also forwards to the active group, but has no tag that lets Quorate switch it`;
  const problems = [
    ...(stranded.length === 0 ? [] : [failed('stranded', detail, tagBalancing(context, stranded))]),
    ...unnamedPools.map((arn) =>
      failed('user-pool', describeUnnamedPool(arn), `add it to routing.userPools, ${REDEPLOY}`),
    ),
  ];
  return [
    ...orPassed(problems, 'routing', `traffic goes to ${group.name}`),
    ...(await attemptAll({ verification: checkVerification(context) })),
  ];
};

const checkVerification = async (context: CheckContext): Promise<readonly Check[]> => {
  const { fleet, exercise, trigger, signal, network } = context;
  const { routing, policy, name } = fleet;
  // Skip the check unless a failover would verify the new group through an Application Load Balancer. In all other
  // cases it probes the members directly, which the `detect` checks already cover.
  if (routing?.kind !== 'application' || policy.verifyBy !== 'balancer') return [];
  const changesListener = trigger === 'person';
  const cleanup = trigger === 'dry-run' ? {} : ({ removesLeftover: true } as const);
  const checks = await exercise({ fleet: name, exercise: 'verification', changesListener, ...cleanup }, signal);
  const isUnanswered = ({ id }: Check): boolean => id === 'balancer-port';
  const known = checks.some(isUnanswered) ? await network() : null;
  const fix = known === null ? null : missingRules(context, known, 'balancer', routing.port);
  return checks.map((check) => (isUnanswered(check) ? { ...check, ...fix } : check));
};

const checkStandby = async (context: CheckContext, fleet: Fleet): Promise<readonly Check[]> => {
  const { clients, signal, group } = context;
  const standby = await recover(readGroupSetup(clients, fleet, signal), (error) => error instanceof GroupGone, null);
  if (standby === null) {
    const fix = `create it (npx --no-install quorate init --standby), or correct the fleets file and ${REDEPLOY}`;
    return [failed('standby', `the standby group ${fleet.group} does not exist`, fix)];
  }
  const problems = [
    ...groupTagProblems(context, standby),
    ...targetGroupTagProblems(context, standby),
    ...suspensionProblems(context, standby),
    ...capacityProblems(context, standby),
    ...retainedProblems(context, standby),
    ...[group, standby].flatMap(scaleInProblems),
  ];
  return [
    ...orPassed(problems, 'standby', `size and tags of standby ${standby.name}`),
    ...(await attemptAll({
      launch: checkLaunch(context, standby),
      'standby-schedule': checkSchedule(context, standby),
      permissions: checkPermissions(context, failoverNeeds(context, [group.arn, standby.arn])),
    })),
  ];
};

const capacityProblems = (context: CheckContext, standby: GroupSetup): readonly Check[] => {
  const { inventory, fleet, group } = context;
  const { name, max, targetGroups } = standby;
  const resize = shell`autoscaling update-auto-scaling-group --auto-scaling-group-name ${name} --max-size ${inventory.max}`;
  const isUnattached = fleet.routing?.kind !== 'classic' && group.targetGroups.length > 0 && targetGroups.length === 0;
  return [
    ...(max >= inventory.desired
      ? []
      : [
          failed('standby-size', `standby ${name} has a maximum size of ${max}, but needs ${inventory.desired}`, {
            fix: "give it the active group's maximum",
            commands: [aws(context, resize)],
          }),
        ]),
    ...(isUnattached
      ? [
          failed(
            'standby-targets',
            `standby ${name} has no target group`,
            'attach a target group of its own for each one of the active group',
          ),
        ]
      : []),
  ];
};

const retainedProblems = (context: CheckContext, { name, desired }: GroupSetup): readonly Check[] => {
  if (context.row.state?.retained !== undefined) {
    const fix = 'retire them when their data is no longer needed';
    const commands = [quorate(context, 'retire --reason "free the standby"')];
    return [failed('retained', `standby ${name} still runs the members of the last failover`, { fix, commands })];
  }
  return desired === 0
    ? []
    : [outOfReach('standby-running', `standby ${name} is not empty, and doctor does not check its instances`)];
};

/** A failover empties the old group by setting its size to 0, which leaves protected instances running. */
const scaleInProblems = ({ name, instances, description }: GroupSetup): readonly Check[] => {
  const ids = instances.filter(({ isProtected }) => isProtected).map(({ instanceId }) => instanceId);
  if (ids.length === 0 && description.NewInstancesProtectedFromScaleIn !== true) return [];
  const what = ids.length === 0 ? 'its new instances' : listed(ids);
  const detail = `group ${name} protects ${what} from scale-in, so a failover could not empty it`;
  return [failed('scale-in-protection', detail, 'turn scale-in protection off, for the group and its instances')];
};

/**
 * A scheduled action that keeps the standby empty would terminate the cluster after a failover. Sizes that the active
 * group is scheduled to have too are intended.
 * @throws CallFailed
 */
const checkSchedule = async (context: CheckContext, standby: GroupSetup): Promise<readonly Check[]> => {
  const { clients, group, signal } = context;
  const [ofActive = [], ofStandby = []] = await Promise.all(
    [group, standby].map(async ({ name }) => await readScheduledSizes(clients, name, signal)),
  );
  const smallest = Math.min(group.desired, ...ofActive.map(({ size }) => size));
  return ofStandby
    .filter(({ size }) => size < smallest)
    .map(({ name, size }) =>
      failed('standby-schedule', `after a failover, scheduled action ${name} would shrink ${standby.name} to ${size}`, {
        fix: 'delete the action',
        commands: [
          aws(
            context,
            shell`autoscaling delete-scheduled-action --auto-scaling-group-name ${standby.name} --scheduled-action-name ${name}`,
          ),
        ],
      }),
    );
};
