/**
 * Other rules and listeners that lead to one of the sides: `/api/*`, another host name, port 80 beside 443, an internal load balancer
 * for an admin port. They would send users to an empty group once that side is emptied. Those with the fleet's tag are changed too; any
 * other is a reason not to begin.
 */
import {
  type Action,
  DescribeListenersCommand,
  type ElasticLoadBalancingV2Client,
  type Rule,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { balancerOf, isNetworkListener } from '../../config/balancer-arn.ts';
import { call } from '../sdk/call.ts';
import { isGoneRule } from './layout.ts';
import { type ByRules, forwardedTo, isPreview, type KnownRules, rulesOf } from './routing.ts';
import type { SideTargets } from './target-pairs.ts';

export interface OtherRule {
  /** Of the rule, or of the listener whose default action it is. */
  readonly arn: string;
  readonly isDefault: boolean;
  readonly Actions: Action[];
  /** Carries the fleet's tag: it may be led along. */
  readonly isTagged: boolean;
}

interface Known {
  readonly rules: KnownRules;
  readonly targets: SideTargets;
  /** ARNs of load balancers that lead to one of the targets, as far as they were asked for. */
  readonly balancers: readonly string[];
}

/** @throws CallFailed */
export const readOtherRules = async (
  { fleet, clients, layout }: ByRules,
  { rules: { listener, users, all: beside }, targets, balancers }: Known,
  signal: AbortSignal,
): Promise<readonly OtherRule[]> => {
  const { balancing } = clients.retried;
  const all = await layout.listeners([...new Set([balancerOf(listener), ...balancers])], signal);
  const elsewhere = await Promise.all(
    all
      .flatMap(({ ListenerArn }) => ListenerArn ?? [])
      .filter((arn) => arn !== listener)
      .map(async (arn) => await rulesBehind(balancing, arn, signal)),
  );
  const ours = [...targets.blue, ...targets.green];
  const found = [...rulesWith(listener, beside), ...elsewhere.flat()].filter(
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

/** With the ARN that a change names: a default action belongs to its listener. */
const rulesWith = (
  listener: string,
  rules: readonly Rule[],
): readonly { readonly arn: string; readonly rule: Rule }[] =>
  rules.map((rule) => ({ arn: rule.IsDefault === true ? listener : (rule.RuleArn ?? ''), rule }));

/** None when the listener was deleted a moment ago. */
const rulesBehind = async (
  client: ElasticLoadBalancingV2Client,
  arn: string,
  signal: AbortSignal,
): Promise<ReturnType<typeof rulesWith>> => {
  try {
    return isNetworkListener(arn)
      ? await defaultOf(client, arn, signal)
      : rulesWith(arn, await rulesOf(client, arn, signal));
  } catch (error) {
    if (isGoneRule(error)) return [];
    throw error;
  }
};

/** A Network Load Balancer's listener has its default action alone. */
const defaultOf = async (
  client: ElasticLoadBalancingV2Client,
  arn: string,
  abortSignal: AbortSignal,
): Promise<ReturnType<typeof rulesWith>> => {
  const command = new DescribeListenersCommand({ ListenerArns: [arn] });
  const answer = client.send(command, { abortSignal });
  const { Listeners = [] } = await call('elasticloadbalancing:DescribeListeners', answer);
  return Listeners.map(({ DefaultActions: Actions = [] }) => ({
    arn,
    rule: { IsDefault: true, Actions },
  }));
};
