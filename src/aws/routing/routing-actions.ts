/**
 * Changes of an Application Load Balancer. Each sets an absolute state and does nothing when that state is there already, so it can be
 * repeated.
 */
import {
  type Action,
  CreateRuleCommand,
  DeleteRuleCommand,
  ModifyListenerCommand,
  ModifyRuleCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { balancerOf, isNetworkListener } from '../../config/balancer-arn.ts';
import { describeMissingGroup, type Fleet } from '../../config/fleet.ts';
import type { GroupColor } from '../../core/model/observed/identity.ts';
import { PREVIEW_HEADER } from '../../prober/preview-header.ts';
import { verificationRequestOf } from '../../prober/verification-request.ts';
import { FLEET_TAG } from '../inventory/group.ts';
import { afterReading, done, doneIfGone, failed, mutate, type Result, worstOf } from '../sdk/action-result.ts';
import { counterparts, type RoutingConfig, readRoutingConfig } from './application-routing.ts';
import { priorityForRule } from './obstacles.ts';
import type { OtherRule } from './other-rules.ts';
import { findProberSource } from './prober-source.ts';
import { type AlbRoutingParts, forwardedTo, forwardTo, type ListenerRules, readRules } from './routing.ts';
import { newGuards } from './rule-guards.ts';
import { onlyPathOf } from './rule-match.ts';

type RuleChangeParts = AlbRoutingParts;

interface RoutingChange extends RoutingConfig {
  /**
   * The target groups that the main rule should forward to. For each target group that it uses now, this has the
   * matching one of the Auto Scaling group that the action names.
   */
  readonly wanted: readonly string[];
}

/** Maximum target groups per forward action. */
const GROUPS_MAX = 5;
/**
 * Turns on target group stickiness for a verification rule that forwards to several target groups. AWS refuses such a
 * rule without this setting if one of the target groups has sticky sessions (ALB guide, "Forward actions"). The probers
 * keep no cookies, so the setting has no other effect. 1 s is the minimum duration.
 */
const STICKY: Action = {
  Type: 'forward',
  ForwardConfig: { TargetGroupStickinessConfig: { Enabled: true, DurationSeconds: 1 } },
};

/**
 * Routes all traffic to one group, preserving other actions such as authentication. Tagged secondary rules are switched
 * first: if one of them fails, the main traffic has not moved, and the others are rolled back.
 */
export const switchTo = async (parts: RuleChangeParts, side: GroupColor, signal: AbortSignal): Promise<Result> =>
  await withRoutingChange(parts, side, signal, async ({ rules, others, pairs, wanted }) => {
    const { users, listener } = rules;
    const secondaryChanges = others
      .filter(({ isTagged }) => isTagged)
      .map((rule) => ({ rule, to: counterparts(rule, side, pairs) }))
      .filter(({ rule, to }) => !isSame(forwardedTo(rule), to))
      .map(async ({ rule, to }) => {
        // Treat a rule that no longer exists as switched. The team's deployment tool may have just deleted it, and
        // reporting that as a failure would end the failover.
        const code = rule.isDefault ? 'ListenerNotFound' : 'RuleNotFound';
        return doneIfGone(await modifyForward(parts, rule, to, signal), code, /./);
      });
    const secondaryResult = worstOf(await Promise.all(secondaryChanges));
    if (secondaryResult.outcome !== 'done') return secondaryResult;
    if (isSame(forwardedTo(users), wanted)) return done(`users go to the ${side} side already`);
    const isDefault = users.IsDefault === true;
    const arn = isDefault ? listener : (users.RuleArn ?? '');
    const rule = { arn, isDefault, Actions: users.Actions ?? [] };
    const result = await modifyForward(parts, rule, wanted, signal);
    return result.outcome === 'done' ? done(`users go to the ${side} side`) : result;
  });

/** Changes one rule, or one listener's default action, in a single call. */
const modifyForward = async (
  { clients }: RuleChangeParts,
  { arn, isDefault, Actions }: Omit<OtherRule, 'isTagged'>,
  to: readonly string[],
  abortSignal: AbortSignal,
): Promise<Result> => {
  const { balancing } = clients.once;
  const changed = isNetworkListener(arn)
    ? to.map((TargetGroupArn) => ({ Type: 'forward' as const, TargetGroupArn }))
    : withForward(Actions, to);
  const action = isDefault ? 'elasticloadbalancing:ModifyListener' : 'elasticloadbalancing:ModifyRule';
  return await mutate(action, abortSignal, async () => {
    await (isDefault
      ? balancing.send(new ModifyListenerCommand({ ListenerArn: arn, DefaultActions: changed }), {
          abortSignal,
        })
      : balancing.send(new ModifyRuleCommand({ RuleArn: arn, Actions: changed }), { abortSignal }));
    return done(`${arn} is led along`);
  });
};

/** Adds the verification rule before the rule that routes traffic. It matches only the probers' verification request. */
export const preview = async (parts: RuleChangeParts, side: GroupColor, signal: AbortSignal): Promise<Result> =>
  await withRoutingChange(parts, side, signal, async (known) => {
    const { rules, wanted } = known;
    const place = priorityForRule(known, verificationRequestOf(parts.fleet, parts.routing));
    if ('refusal' in place) return failed(place.refusal);
    const others = rules.previews.filter((rule) => !isSame(forwardedTo(rule), wanted));
    const ended = await deleteAll(parts, others, signal);
    if (ended.outcome !== 'done') return ended;
    return rules.previews.length > others.length
      ? done(`calls with the header ${PREVIEW_HEADER} go to the ${side} side already`)
      : await create(parts, side, { ...known, ...place }, signal);
  });

const create = async (
  parts: RuleChangeParts,
  side: GroupColor,
  { rules, others, pairs, wanted, priority }: RoutingChange & { readonly priority: number },
  abortSignal: AbortSignal,
): Promise<Result> => {
  const { fleet, clients, routing } = parts;
  const source = await findProberSource(parts, wanted, abortSignal);
  // Also add the new group's target groups for the other tagged rules, with weight 0, so that their health checks start
  // now. Only rules of the same load balancer qualify, because AWS rejects target groups of another one.
  const idle = others
    .filter(({ isTagged, arn }) => isTagged && balancerOf(arn) === balancerOf(rules.listener))
    .flatMap((rule) => counterparts(rule, side, pairs))
    .filter((arn, at, all) => !wanted.includes(arn) && all.indexOf(arn) === at)
    .slice(0, Math.max(0, GROUPS_MAX - wanted.length));
  const command = new CreateRuleCommand({
    ListenerArn: rules.listener,
    Priority: priority,
    Conditions: [
      {
        Field: 'http-header',
        HttpHeaderConfig: { HttpHeaderName: PREVIEW_HEADER, Values: [fleet.name] },
      },
      ...onlyPathOf(verificationRequestOf(fleet, routing)),
      ...newGuards(source),
    ],
    Actions: [forwardTo(wanted, wanted.length + idle.length > 1 ? STICKY : undefined, idle)],
    Tags: [{ Key: FLEET_TAG, Value: fleet.name }],
  });
  return await mutate('elasticloadbalancing:CreateRule', abortSignal, async () => {
    await clients.once.balancing.send(command, { abortSignal });
    return done(`calls with the header ${PREVIEW_HEADER} go to the ${side} side`);
  });
};

export const endPreview = async (parts: RuleChangeParts, signal: AbortSignal): Promise<Result> =>
  await afterReading(readRules(parts, signal), async ({ previews }) => await deleteAll(parts, previews, signal));

const deleteAll = async (
  { clients }: RuleChangeParts,
  rules: ListenerRules['previews'],
  abortSignal: AbortSignal,
): Promise<Result> => {
  if (rules.length === 0) return done('there is no rule for verifying');
  const results = rules.map(async ({ RuleArn }) => {
    const command = new DeleteRuleCommand({ RuleArn });
    const result = await mutate('elasticloadbalancing:DeleteRule', abortSignal, async () => {
      await clients.once.balancing.send(command, { abortSignal });
      return done('the rule for verifying is deleted');
    });
    return doneIfGone(result, 'RuleNotFound', /./);
  });
  return worstOf(await Promise.all(results));
};

/** Reads the current rules, determines the group's target groups, and runs the routing change. */
const withRoutingChange = async (
  parts: RuleChangeParts,
  side: GroupColor,
  signal: AbortSignal,
  act: (known: RoutingChange) => Promise<Result>,
): Promise<Result> =>
  await afterReading(readRoutingConfig(parts, signal), async (known) => {
    const ours = known.targets[side];
    if (ours.length === 0) return failed(withoutTargets(parts.fleet, side));
    const all = counterparts(known.rules.users, side, known.pairs);
    const wanted = all.filter((arn) => ours.includes(arn));
    return wanted.length > 0
      ? await act({ ...known, wanted })
      : failed('users are sent to neither of the two sides: it is unknown which port is theirs');
  });

/** Error message for a group that has no target group. */
export const withoutTargets = (fleet: Fleet, side: GroupColor): string =>
  side === 'green' && fleet.standby === null
    ? describeMissingGroup(fleet, side)
    : `the group of the ${side} side has no target group: attach one`;

export const isSame = (found: readonly string[], wanted: readonly string[]): boolean =>
  found.length === wanted.length && wanted.every((arn) => found.includes(arn));

/** Replaces the forward action. All other actions keep their content and order. */
const withForward = (actions: readonly Action[], wanted: readonly string[]): Action[] => {
  const others = actions.filter(({ Type }) => Type !== 'forward').map(withExistingSecret);
  const before = actions.find(({ Type }) => Type === 'forward');
  return [...others, forwardTo(wanted, before)];
};

/** AWS never returns the OIDC client secret, so a change must either send it or set `UseExistingClientSecret`. */
const withExistingSecret = (action: Action): Action =>
  action.AuthenticateOidcConfig === undefined
    ? action
    : {
        ...action,
        AuthenticateOidcConfig: { ...action.AuthenticateOidcConfig, UseExistingClientSecret: true },
      };
