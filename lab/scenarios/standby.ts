/** The expected end state of a fleet with a standby group, and how operators request a failover. */
import { type GroupMember, isLeaving } from '../aws/autoscaling/group.ts';
import { GROUP, STANDBY } from '../aws/world/world.ts';
import { flipsOf } from '../measure/flips.ts';
import type { RuleSpec } from '../run/interfaces.ts';
import type { Stage } from '../run/stage/stage.ts';
import { mailed } from './notifications.ts';
import { command } from './people.ts';
import type { Played } from './scenario.ts';

const SIDES = [GROUP, STANDBY];

/** Whether one group gets all traffic, the other is empty or draining, and the failover has left nothing behind. */
export const isSettled = (stage: Stage): boolean => leftovers(stage).length === 0;

/** Whether a message has said that the old group is kept. */
export const isKept = (stage: Stage): boolean => mailed(stage, /group is kept, because/).length === 0;

const retiring = new WeakSet<Stage>();

/**
 * The same as `isSettled`, with an operator who retires the old group if it is kept. That is so while its hung members
 * run, and Quorate kills those only if they stall the survivor (docs/adr/0019), which depends on a race in Hazelcast.
 */
export const isSettledOnceRetired = (stage: Stage): boolean => {
  if (isKept(stage) && !retiring.has(stage)) {
    retiring.add(stage);
    sendFleetCommand(stage, 'retire');
  }
  return isSettled(stage);
};

/** The part of a group that these checks read. */
interface GroupState {
  readonly name: string;
  readonly desired: number;
  readonly min: number;
  readonly targetGroupArns: ReadonlySet<string>;
  readonly members: ReadonlyMap<string, Pick<GroupMember, 'lifecycle'>>;
  readonly suspended: { readonly size: number; keys(): Iterable<string> };
}

/** The part of a stage that these checks read. */
export interface FailoverStage {
  readonly region: Pick<Stage['region'], 'rules'> & {
    readonly scaling: { readonly groups: { values(): Iterable<GroupState> } };
  };
  readonly routing: Pick<Stage['routing'], 'now'>;
}

/** @returns a description of everything that a failover has left behind */
export const leftovers = ({ region, routing }: FailoverStage): readonly string[] => {
  const users = routing.now();
  const groups = [...region.scaling.groups.values()];
  const idle = groups.filter(({ name }) => SIDES.includes(name) && name !== users);
  const rules = region.rules();
  return [
    ...(users === null ? ['users are sent to more than one side, or to none'] : []),
    ...idle
      .map(({ members, ...side }) => {
        const left = [...members.values()].filter((member) => !isLeaving(member)).length;
        return { ...side, left };
      })
      .filter(({ left, desired, min }) => left + desired + min > 0)
      .map(({ name, left, desired }) => `${name} still has ${left}, and wants ${desired}`),
    ...groups
      .filter(({ suspended }) => suspended.size > 0)
      .map(({ name, suspended }) => `${name}: ${[...suspended.keys()].join(', ')} still suspended`),
    ...rules
      .filter(({ header }) => header?.name.toLowerCase() === PREVIEW_HEADER)
      .map(() => 'the rule for verifying is still there'),
    ...idle
      .filter(({ targetGroupArns }) => rules.some((rule) => leadsTo(rule, targetGroupArns)))
      .map(({ name }) => `a rule still leads to ${name}`),
  ];
};

const PREVIEW_HEADER = 'x-quorate-preview';

const leadsTo = ({ forward }: RuleSpec, arns: ReadonlySet<string>): boolean =>
  forward.some(({ targetGroupArn, weight }) => weight > 0 && arns.has(targetGroupArn));

/** Checks that traffic was switched `flips` times, each time for all users at once, and ended at the group `where`. */
export const ended = ({ stage, userCalls }: Played, where: string, flips: number): readonly string[] => {
  const { instances } = stage.region;
  const sideOf = (address: string): string | null =>
    instances.all().find((each) => each.address === address)?.group ?? null;
  const seen = flipsOf(userCalls, sideOf);
  const users = stage.routing.now();
  return [
    ...leftovers(stage),
    ...(users === where ? [] : [`users are sent to ${users ?? 'no one side'}, not to ${where}`]),
    ...(seen === flips ? [] : [`users changed sides ${seen} times, not ${flips}`]),
    ...(emptied(stage).includes(where) ? [`${where} has the users, and was retired too`] : []),
  ];
};

/** The groups that were ever scaled to zero. */
const emptied = ({ region }: Pick<Stage, 'region'>): readonly string[] =>
  region.journal
    .find({ action: 'UpdateAutoScalingGroup' })
    .filter(({ parameters }) => /"DesiredCapacity":"?0\b/.test(parameters))
    .map(({ parameters }) => /"AutoScalingGroupName":"([^"]+)"/.exec(parameters)?.[1] ?? '');

export const moved = (played: Played): readonly string[] => ended(played, STANDBY, 1);

/** Checks that no user reached the standby group, whether a failover was abandoned or never started. */
export const stayed = (played: Played): readonly string[] => ended(played, GROUP, 0);

/**
 * Sends an operator command for the whole fleet, without waiting for the response.
 * @returns the time at which the command was sent
 */
export const sendFleetCommand = (stage: Stage, kind: 'move' | 'failover' | 'abort' | 'retire'): number => {
  command(stage, { kind, reason: 'the scenario says so' }).catch((error: unknown) =>
    console.error(`order ${kind}:`, error),
  );
  return Date.now();
};

/** The session replication function; `null` if it is not deployed. */
export const replicationFunctionOf = ({ region }: Stage): string | null =>
  [...region.lambda.functions.keys()].find((name) => name.endsWith('courier')) ?? null;
