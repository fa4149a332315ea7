/**
 * ELBv2 calls about load balancers, listeners and rules. moto stores them, and this file corrects where moto differs
 * from ELBv2.
 */
import { DescribeRulesCommand, DescribeTargetGroupsCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { AwsError } from '../gateway/aws-error.ts';
import type { Clients } from '../gateway/clients.ts';
import type { Handler, Handlers } from '../gateway/dispatch.ts';
import { optionalText, type Parameters, record, records, text } from '../gateway/parameters.ts';
import { buildXml, members, parseXml } from '../gateway/xml.ts';
import type { Balancing } from './balancing.ts';
import type { WithKnownId } from './known-ids.ts';

export interface RoutingApiParts {
  readonly moto: Clients;
  readonly balancing: Balancing;
  readonly forward: Handler;
  readonly withKnownId: WithKnownId;
}

export const routingHandlers = (parts: RoutingApiParts): Handlers => {
  const { moto, balancing, forward, withKnownId } = parts;
  /** Every ELBv2 change is stored by moto, then applied to the balancer. */
  const store: Handler = async (call) => {
    const answer = await forward(call);
    if (answer.status === 200 && !call.action.startsWith('Describe')) await balancing.refresh();
    return answer;
  };
  /**
   * Handles calls that set the actions of a listener or rule. As on AWS, a target group is rejected while another load
   * balancer forwards to it.
   */
  const lead: Handler = async (call) => {
    const { parameters } = call;
    const from =
      optionalText(parameters, 'LoadBalancerArn') ??
      optionalText(parameters, 'ListenerArn') ??
      text(parameters, 'RuleArn');
    const actions = ['DefaultActions', 'Actions'].flatMap((name) => records(parameters, name));
    for (const action of actions) checkAction(action, balancing);
    const foreign = actions
      .flatMap(groupsOf)
      .filter((arn) => balancing.leadingTo(arn).some((each) => nameOf(each) !== nameOf(from)));
    if (foreign.length === 0) return await store(call);
    const message = `The following target groups cannot be associated with more than one load balancer: ${foreign.join(', ')}`;
    throw new AwsError('TargetGroupAssociationLimit', message);
  };
  /** moto checks that target groups exist for a rule, but not for a listener, so this handler adds the check. */
  const modifyListener: Handler = async (call) => {
    for (const arn of records(call.parameters, 'DefaultActions').flatMap(groupsOf)) {
      const request = new DescribeTargetGroupsCommand({ TargetGroupArns: [arn] });
      const { TargetGroups = [] } = await moto.elb.send(request).catch(() => ({ TargetGroups: [] }));
      if (TargetGroups.length > 0) continue;
      throw new AwsError('TargetGroupNotFound', `Target groups '${arn}' not found`);
    }
    return await lead(call);
  };
  /** Rejects the deletion of a missing rule or a default rule, as ELBv2 does. moto would accept both. */
  const deleteRule: Handler = async (call) => {
    const arn = text(call.parameters, 'RuleArn');
    const { Rules = [] } = await moto.elb
      .send(new DescribeRulesCommand({ RuleArns: [arn] }))
      .catch(() => ({ Rules: [] }));
    const [rule] = Rules;
    if (rule === undefined) throw new AwsError('RuleNotFound', 'One or more rules not found');
    if (rule.IsDefault === true) {
      throw new AwsError('OperationNotPermitted', `Default rule '${arn}' cannot be deleted`);
    }
    return await store(call);
  };
  /**
   * Corrects each target group's list of load balancers. moto keeps listing a load balancer that no longer forwards to
   * the group, and lists it twice if two rules did.
   */
  const describeGroups: Handler = async (call) => {
    if (optionalText(call.parameters, 'LoadBalancerArn') !== undefined) {
      throw new AwsError('ValidationError', 'The lab finds target groups by name and ARN only.');
    }
    const answer = await forward(call);
    if (answer.status !== 200) return answer;
    const tree = parseXml(answer.body.toString());
    const response = record(tree, 'DescribeTargetGroupsResponse');
    const result = record(response, 'DescribeTargetGroupsResult');
    const groups = records(record(result, 'TargetGroups'), 'member').map((group) => withBalancers(group, balancing));
    const body = { ...result, TargetGroups: members(groups) };
    const whole = { ...response, DescribeTargetGroupsResult: body };
    return { ...answer, body: Buffer.from(buildXml({ DescribeTargetGroupsResponse: whole })) };
  };
  return {
    elasticloadbalancing: {
      // A call with `LoadBalancerName` instead of `Name` creates a Classic Load Balancer, which has no id to keep
      // stable.
      CreateLoadBalancer: async (call) =>
        optionalText(call.parameters, 'LoadBalancerName') === undefined
          ? await withKnownId(text(call.parameters, 'Name'), async () => await store(call))
          : await forward(call),
      CreateListener: async (call) => {
        const { parameters } = call;
        const name = `${text(parameters, 'LoadBalancerArn')} ${text(parameters, 'Port')}`;
        return await withKnownId(name, async () => await lead(call));
      },
      ModifyListener: modifyListener,
      CreateRule: withKnownRuleId(lead, withKnownId),
      ModifyRule: lead,
      DeleteRule: deleteRule,
      DescribeTargetGroups: describeGroups,
      '*': store,
    },
  };
};

/**
 * Gives an untagged rule the same id in every run, because a fleets file may refer to a rule that the user created.
 * Tagged rules, which include Quorate's own, get random ids.
 */
const withKnownRuleId =
  (create: Handler, withKnownId: WithKnownId): Handler =>
  async (call) => {
    const { parameters } = call;
    if (records(parameters, 'Tags').length > 0) return await create(call);
    const name = `${text(parameters, 'ListenerArn')} ${text(parameters, 'Priority')}`;
    return await withKnownId(name, async () => await create(call));
  };

/**
 * Applies the ELBv2 validations of a listener action that moto lacks.
 * @throws AwsError
 */
const checkAction = (action: Parameters, balancing: Balancing): void => {
  const groups = new Set(groupsOf(action));
  const stickiness = record(record(action, 'ForwardConfig'), 'TargetGroupStickinessConfig');
  const isGroupSticky = optionalText(stickiness, 'Enabled') === 'true';
  if (groups.size > 1 && !isGroupSticky && [...groups].some(balancing.isSticky)) {
    const message =
      'You must enable group stickiness on a rule if a target group in the rule has target stickiness enabled';
    throw new AwsError('InvalidConfigurationRequest', message);
  }
  const oidc = record(action, 'AuthenticateOidcConfig');
  const hasSecret =
    optionalText(oidc, 'ClientSecret') !== undefined || optionalText(oidc, 'UseExistingClientSecret') === 'true';
  if (optionalText(action, 'Type') === 'authenticate-oidc' && !hasSecret)
    throw new AwsError('ValidationError', 'A client secret must be specified');
};

/** Returns the `app/NAME/ID` part of an ARN, which a load balancer shares with its listeners and their rules. */
const nameOf = (arn: string): string => arn.split('/').slice(1, 4).join('/');

const groupsOf = (action: Parameters): readonly string[] =>
  [action, ...records(record(action, 'ForwardConfig'), 'TargetGroups')].flatMap(
    (each) => optionalText(each, 'TargetGroupArn') ?? [],
  );

const withBalancers = (group: Parameters, balancing: Balancing): Parameters => {
  const leading = balancing.leadingTo(text(group, 'TargetGroupArn'));
  return { ...group, LoadBalancerArns: members(leading) };
};
