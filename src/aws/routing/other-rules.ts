/**
 * Finds rules and listeners, besides the fleet's main rule, that forward to the blue or green group. Examples are a
 * rule for `/api/*` or another host name, port 80 next to 443, and an internal load balancer for an admin port. If left
 * unchanged, they would route traffic to an empty group after a failover. A failover therefore also switches those that
 * have the fleet's tag, and is blocked by any that lack it.
 */
import {
  type Action,
  DescribeListenersCommand,
  type ElasticLoadBalancingV2Client,
  type Rule,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { balancerOf, isNetworkListener } from '../../config/balancer-arn.ts';
import { call, recover } from '../sdk/call.ts';
import { isGoneRule } from './layout.ts';
import { type AlbRoutingParts, forwardedTo, isPreview, type ListenerRules, rulesOf } from './routing.ts';
import type { TargetsByGroup } from './target-pairs.ts';

export interface OtherRule {
  /** ARN of the rule, or of the listener for a default action. */
  readonly arn: string;
  readonly isDefault: boolean;
  readonly Actions: Action[];
  /** The rule has the fleet's tag, so Quorate may switch it together with the main rule. */
  readonly isTagged: boolean;
}

interface OtherRulesQuery {
  readonly rules: ListenerRules;
  readonly targets: TargetsByGroup;
  /**
   * ARNs of the load balancers that forward to the fleet's target groups. Empty if each Auto Scaling group has at most
   * one target group, because the target groups are then not described.
   */
  readonly balancers: readonly string[];
}

/** @throws CallFailed */
export const readOtherRules = async (
  { fleet, clients, layout }: AlbRoutingParts,
  { rules: { listener, users, all: beside }, targets, balancers }: OtherRulesQuery,
  signal: AbortSignal,
): Promise<readonly OtherRule[]> => {
  const { balancing } = clients.retried;
  const all = await layout.listeners([...new Set([balancerOf(listener), ...balancers])], signal);
  const elsewhere = await Promise.all(
    all
      .flatMap(({ ListenerArn }) => ListenerArn ?? [])
      .filter((arn) => arn !== listener)
      .map(async (arn) => await readListenerRules(balancing, arn, signal)),
  );
  const ours = [...targets.blue, ...targets.green];
  const found = [...withModifiableArns(listener, beside), ...elsewhere.flat()].filter(
    ({ rule }) => rule !== users && !isPreview(rule, fleet) && forwardedTo(rule).some((arn) => ours.includes(arn)),
  );
  const tagged = await layout.tagged(
    found.map(({ arn }) => arn),
    signal,
  );
  return found.map(({ arn, rule }) => ({
    arn,
    isDefault: rule.IsDefault === true,
    Actions: rule.Actions ?? [],
    isTagged: tagged.has(arn),
  }));
};

/** Pairs each rule with the ARN needed to modify it. For a default action that is the listener's ARN. */
const withModifiableArns = (
  listener: string,
  rules: readonly Rule[],
): readonly { readonly arn: string; readonly rule: Rule }[] =>
  rules.map((rule) => ({ arn: rule.IsDefault === true ? listener : (rule.RuleArn ?? ''), rule }));

/** Returns no rules if the listener has just been deleted. */
const readListenerRules = async (
  client: ElasticLoadBalancingV2Client,
  arn: string,
  signal: AbortSignal,
): Promise<ReturnType<typeof withModifiableArns>> => {
  const rules = isNetworkListener(arn)
    ? defaultOf(client, arn, signal)
    : rulesOf(client, arn, signal).then((found) => withModifiableArns(arn, found));
  return await recover(rules, isGoneRule, []);
};

/** A Network Load Balancer listener has only a default action. */
const defaultOf = async (
  client: ElasticLoadBalancingV2Client,
  arn: string,
  abortSignal: AbortSignal,
): Promise<ReturnType<typeof withModifiableArns>> => {
  const command = new DescribeListenersCommand({ ListenerArns: [arn] });
  const response = client.send(command, { abortSignal });
  const { Listeners = [] } = await call('elasticloadbalancing:DescribeListeners', response);
  return Listeners.map(({ DefaultActions: Actions = [] }) => ({
    arn,
    rule: { IsDefault: true, Actions },
  }));
};
