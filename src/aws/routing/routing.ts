/**
 * Reads the rules of an Application Load Balancer listener, including its default action. Quorate changes the one rule
 * that routes the fleet's traffic. A second rule sends requests with the verification header to the group being
 * verified.
 */
import {
  type Action,
  type ElasticLoadBalancingV2Client,
  paginateDescribeRules,
  type Rule,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { listenerOf } from '../../config/balancer-arn.ts';
import { type Fleet, type FleetRouting, fleetOn } from '../../config/fleet.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { PREVIEW_HEADER } from '../../prober/preview-header.ts';
import { readGroup, UnusableResponse } from '../inventory/group.ts';
import { pagesOf } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';
import type { BalancerLayout } from './layout.ts';
import type { TargetsByGroup } from './target-pairs.ts';

export type RoutingParts = Pick<FleetParts, 'fleet' | 'clients'>;

/** `RoutingParts` for a specific kind of routing. */
export interface RoutedBy<Kind extends FleetRouting['kind']> extends RoutingParts {
  readonly routing: Extract<FleetRouting, { kind: Kind }>;
}

/** Routing by an Application Load Balancer, with its cached layout. */
export interface AlbRoutingParts extends RoutedBy<'application'> {
  readonly layout: BalancerLayout;
  /** The prober functions' names; empty where the controller probes by itself. */
  readonly probers: readonly string[];
}

export interface ListenerRules {
  readonly listener: string;
  /** The rule that routes user traffic. */
  readonly users: Rule;
  /** The fleet's verification rules, which route requests that have the verification header. Quorate needs only one. */
  readonly previews: readonly Rule[];
  /** Every rule of the listener, including `users` and `previews`. */
  readonly all: readonly Rule[];
}

/** @throws CallFailed, UnusableResponse */
export const readRules = async (
  { fleet, clients, routing: { arn } }: RoutedBy<'application'>,
  abortSignal: AbortSignal,
): Promise<ListenerRules> => {
  const listener = listenerOf(arn);
  const rules = await rulesOf(clients.retried.balancing, listener, abortSignal);
  const users = rules.find((rule) => (arn === listener ? rule.IsDefault === true : rule.RuleArn === arn));
  if (users === undefined) {
    throw new UnusableResponse(
      `the load balancer has no ${arn === listener ? 'default action' : 'rule'} ${arn}: correct \`routing\` of fleet "${fleet.name}"`,
    );
  }
  const previews = rules.filter((rule) => isPreview(rule, fleet));
  return { listener, users, previews, all: rules };
};

/** @throws CallFailed */
export const rulesOf = async (
  client: ElasticLoadBalancingV2Client,
  ListenerArn: string,
  abortSignal: AbortSignal,
): Promise<readonly Rule[]> => {
  const pages = await pagesOf(
    'elasticloadbalancing:DescribeRules',
    paginateDescribeRules({ client }, { ListenerArn }, { abortSignal }),
  );
  return pages.flatMap((page) => page.Rules ?? []);
};

export const isPreview = ({ Conditions = [] }: Rule, { name }: Fleet): boolean =>
  Conditions.some(
    ({ HttpHeaderConfig }) =>
      HttpHeaderConfig?.HttpHeaderName?.toLowerCase() === PREVIEW_HEADER &&
      HttpHeaderConfig.Values?.includes(name) === true,
  );

/** @throws CallFailed, UnusableResponse when the two groups share a target group */
export const readGroupTargets = async (
  { fleet, clients }: RoutingParts,
  signal: AbortSignal,
): Promise<TargetsByGroup> => {
  const of = async (side: GroupColor): Promise<readonly string[]> => {
    const groupFleet = fleetOn(fleet, side);
    if (groupFleet === null) return [];
    return (await readGroup(clients.retried.autoScaling, groupFleet, signal)).targetGroupArns;
  };
  const [blue, green] = await Promise.all([of('blue'), of('green')]);
  const common = blue.find((arn) => green.includes(arn));
  if (common !== undefined) {
    throw new UnusableResponse(
      `both groups of fleet "${fleet.name}" register in target group ${common}: give each one of its own`,
    );
  }
  return { blue, green };
};

/**
 * Returns the group (blue or green) to which the rule sends all requests, or `null` if there is no single such group.
 */
export const routedGroupOf = (rule: Pick<Rule, 'Actions'>, targets: TargetsByGroup): GroupColor | null => {
  const used = forwardedTo(rule);
  if (used.length === 0) return null;
  const all = (arns: readonly string[]): boolean => used.every((arn) => arns.includes(arn));
  if (all(targets.blue)) return 'blue';
  return all(targets.green) ? 'green' : null;
};

/** Target groups that receive traffic from the rule. Empty for a redirect or a fixed response. */
export const forwardedTo = ({ Actions = [] }: Pick<Rule, 'Actions'>): readonly string[] => {
  const forwards = Actions.filter(({ Type }) => Type === 'forward');
  return forwards.flatMap(({ TargetGroupArn, ForwardConfig }) => {
    const weighted = (ForwardConfig?.TargetGroups ?? []).filter(({ Weight = 1 }) => Weight > 0);
    const arns = weighted.flatMap(({ TargetGroupArn: arn }) => arn ?? []);
    return arns.length === 0 && TargetGroupArn !== undefined ? [TargetGroupArn] : arns;
  });
};

/** Whether the rule authenticates users. */
export const authenticates = ({ Actions = [] }: Rule): boolean =>
  Actions.some(({ Type }) => Type?.startsWith('authenticate-') === true || Type === 'jwt-validation');

/**
 * Lists the Cognito user pools with which the rules authenticate users. Whoever changes such a rule needs a permission
 * on its pool. No other type of action needs a permission of its own.
 */
export const userPoolsOf = (rules: readonly Pick<Rule, 'Actions'>[]): readonly string[] => {
  const actions = rules.flatMap(({ Actions = [] }) => Actions);
  return [...new Set(actions.flatMap(({ AuthenticateCognitoConfig }) => AuthenticateCognitoConfig?.UserPoolArn ?? []))];
};

/**
 * Builds a forward action with equal weights for the target groups in `arns`, and keeps the stickiness setting of the
 * action `before`. The target groups in `idle` get weight 0, so they receive health checks but no requests.
 */
export const forwardTo = (arns: readonly string[], before?: Action, idle: readonly string[] = []): Action => {
  const stickiness = before?.ForwardConfig?.TargetGroupStickinessConfig;
  return {
    Type: 'forward',
    ...(before?.Order === undefined ? {} : { Order: before.Order }),
    ForwardConfig: {
      TargetGroups: [
        ...arns.map((arn) => ({ TargetGroupArn: arn, Weight: 1 })),
        ...idle.map((arn) => ({ TargetGroupArn: arn, Weight: 0 })),
      ],
      ...(stickiness === undefined ? {} : { TargetGroupStickinessConfig: stickiness }),
    },
  };
};
