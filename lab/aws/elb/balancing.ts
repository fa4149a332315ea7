/** Turns what moto stores about load balancing into the configuration of the lab's real load balancer. */
import {
  type Action,
  DescribeListenersCommand,
  DescribeLoadBalancersCommand,
  DescribeRulesCommand,
  DescribeTargetGroupAttributesCommand,
  DescribeTargetGroupsCommand,
  type Rule,
  type TargetGroup,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import type { Balancer, RuleSpec, TargetGroupSpec, WebAclSpec } from '../../run/interfaces.ts';
import type { Instances } from '../ec2/instances.ts';
import type { Clients } from '../gateway/clients.ts';
import { createQueue } from '../queue.ts';
import type { Targets } from './targets.ts';

type TargetGroupConfig = Omit<TargetGroupSpec, 'targets' | 'draining'>;

export interface Balancing {
  /** Reloads the load balancing resources from moto, and resolves when the balancer has been reconfigured. */
  refresh: () => Promise<void>;
  /** Reconfigures the balancer with the current targets. */
  apply: () => void;
  /** The balancer's current rules, with default rules last. */
  rules: () => readonly RuleSpec[];
  /** Whether any listener rule refers to the target group. */
  isInUse: (targetGroupArn: string) => boolean;
  /** Returns the load balancers that have a rule that refers to the target group. */
  leadingTo: (targetGroupArn: string) => readonly string[];
  /** The load balancer that has a listener on the port. */
  listeningOn: (port: number) => string | undefined;
  /**
   * Returns the target groups that receive user traffic. These have a weight above 0 in a rule of the users' listener
   * that has no header condition.
   */
  usersGo: () => readonly string[];
  delayMs: (targetGroupArn: string) => number;
  isSticky: (targetGroupArn: string) => boolean;
  /**
   * Puts an AWS WAF web ACL in front of every listener, or removes it when given `null`. The lab does not emulate the
   * WAF API, because Quorate never calls it.
   */
  setWebAcl: (webAcl: WebAclSpec | null) => void;
}

/** ELBv2's defaults. */
const DEREGISTRATION_DELAY_S = 300;
const INTERVAL_S = 30;
const TIMEOUT_S = 5;
const HEALTHY_COUNT = 5;
const UNHEALTHY_COUNT = 2;
const STICKINESS_S = 86_400;
const USERS_PORT = 80;

export const createBalancing = (parts: {
  readonly moto: Clients;
  readonly balancer: Balancer;
  readonly instances: Instances;
  /** A getter, because the target registry is created after this component and needs its deregistration delays. */
  readonly targets: () => Targets;
}): Balancing => {
  const { moto, balancer, instances, targets } = parts;
  const oneAtATime = createQueue();
  let groups: readonly TargetGroupConfig[] = [];
  let listening: readonly Listening[] = [];
  let webAcl: WebAclSpec | null = null;
  const delays = new Map<string, number>();

  const withTargets = (group: TargetGroupConfig): TargetGroupSpec => {
    const registered = targets().of(group.arn);
    const reachable = registered.flatMap(({ instanceId, port }) => {
      const instance = instances.find(instanceId);
      const isUp = instance?.state === 'running' || instance?.state === 'shutting-down';
      return instance && isUp ? [{ instanceId, address: instance.address, port }] : [];
    });
    const draining = registered.filter((each) => each.draining).map((each) => each.instanceId);
    return { ...group, targets: reachable, draining };
  };
  const rules = (): readonly RuleSpec[] => listening.map(({ rule }) => rule).sort((a, b) => orderOf(a) - orderOf(b));
  const apply = (): void =>
    balancer.configure({
      targetGroups: groups.map(withTargets),
      rules: rules(),
      ...(webAcl && { webAcl }),
    });
  const read = async (): Promise<void> => {
    const described = await moto.elb.send(new DescribeTargetGroupsCommand({}));
    const found: TargetGroupConfig[] = [];
    for (const group of described.TargetGroups ?? []) {
      const attributes = await readAttributes(moto, group.TargetGroupArn ?? '');
      const delayS = attributes.get('deregistration_delay.timeout_seconds');
      delays.set(group.TargetGroupArn ?? '', Number(delayS ?? DEREGISTRATION_DELAY_S) * 1000);
      found.push(settingsOf(group, attributes));
    }
    groups = found;
    listening = await readRules(moto);
    apply();
  };
  return {
    refresh: async () => await oneAtATime(read),
    apply,
    rules,
    isInUse: (arn) => rules().some((rule) => names(rule, arn)),
    leadingTo: (arn) => {
      const leading = listening.filter(({ rule }) => names(rule, arn));
      return [...new Set(leading.map(({ loadBalancerArn }) => loadBalancerArn))];
    },
    listeningOn: (port) => listening.find(({ rule }) => (rule.port ?? USERS_PORT) === port)?.loadBalancerArn,
    usersGo: () =>
      rules()
        .filter(({ header, port }) => header === null && port === undefined)
        .flatMap(({ forward }) => forward)
        .filter(({ weight }) => weight > 0)
        .map(({ targetGroupArn }) => targetGroupArn),
    delayMs: (arn) => delays.get(arn) ?? DEREGISTRATION_DELAY_S * 1000,
    isSticky: (arn) => groups.some((group) => group.arn === arn && group.stickinessMs !== null),
    setWebAcl: (given) => {
      webAcl = given;
      apply();
    },
  };
};

interface Listening {
  readonly loadBalancerArn: string;
  readonly rule: RuleSpec;
}

const names = (rule: RuleSpec, arn: string): boolean =>
  rule.forward.some(({ targetGroupArn }) => targetGroupArn === arn);

const orderOf = ({ priority }: RuleSpec): number => priority ?? Infinity;

const readAttributes = async (moto: Clients, arn: string): Promise<Map<string, string>> => {
  const request = new DescribeTargetGroupAttributesCommand({ TargetGroupArn: arn });
  const { Attributes = [] } = await moto.elb.send(request);
  return new Map(Attributes.map(({ Key = '', Value = '' }) => [Key, Value]));
};

const settingsOf = (group: TargetGroup, attributes: Map<string, string>): TargetGroupConfig => {
  const isSticky = attributes.get('stickiness.enabled') === 'true';
  const stickyS = attributes.get('stickiness.lb_cookie.duration_seconds') ?? STICKINESS_S;
  return {
    arn: group.TargetGroupArn ?? '',
    healthCheck: {
      port: portOf(group),
      path: group.HealthCheckPath ?? '/',
      intervalMs: (group.HealthCheckIntervalSeconds ?? INTERVAL_S) * 1000,
      timeoutMs: (group.HealthCheckTimeoutSeconds ?? TIMEOUT_S) * 1000,
      healthyThreshold: group.HealthyThresholdCount ?? HEALTHY_COUNT,
      unhealthyThreshold: group.UnhealthyThresholdCount ?? UNHEALTHY_COUNT,
    },
    stickinessMs: isSticky ? Number(stickyS) * 1000 : null,
  };
};

/**
 * Returns the health check port. `null` stands for ELBv2's `traffic-port`, which is the port that each target is
 * registered with.
 */
const portOf = ({ HealthCheckPort = 'traffic-port' }: TargetGroup): number | null =>
  HealthCheckPort === 'traffic-port' ? null : Number(HealthCheckPort);

/** One process emulates all load balancers, so a listener is identified by its port. */
const readRules = async (moto: Clients): Promise<readonly Listening[]> => {
  const { LoadBalancers = [] } = await moto.elb.send(new DescribeLoadBalancersCommand({}));
  const found: Listening[] = [];
  for (const { LoadBalancerArn = '' } of LoadBalancers) {
    const { Listeners = [] } = await moto.elb.send(new DescribeListenersCommand({ LoadBalancerArn }));
    for (const { ListenerArn, Port } of Listeners) {
      const { Rules = [] } = await moto.elb.send(new DescribeRulesCommand({ ListenerArn }));
      const port = Port === undefined || Port === USERS_PORT ? {} : { port: Port };
      found.push(
        ...Rules.map((rule) => ({
          loadBalancerArn: LoadBalancerArn,
          rule: { ...port, ...ruleOf(rule) },
        })),
      );
    }
  }
  return found;
};

const ruleOf = (rule: Rule): RuleSpec => {
  const isDefault = rule.IsDefault === true || rule.Priority === 'default';
  const { Conditions = [] } = rule;
  const [header = null, ...otherHeaders] = Conditions.flatMap(({ HttpHeaderConfig = {} }) => {
    const { HttpHeaderName: name, Values: [value] = [] } = HttpHeaderConfig;
    return name === undefined || value === undefined ? [] : [{ name, value }];
  });
  const sources = Conditions.find(({ Field }) => Field === 'source-ip')?.SourceIpConfig?.Values;
  const login = rule.Actions?.find(({ Type }) => Type === 'authenticate-oidc');
  const loginUrl = login?.AuthenticateOidcConfig?.AuthorizationEndpoint;
  return {
    priority: isDefault ? null : Number(rule.Priority),
    header,
    ...(otherHeaders.length > 0 && { otherHeaders }),
    ...(sources !== undefined && { sources }),
    forward: (rule.Actions ?? []).flatMap(forwardsOf),
    ...(loginUrl !== undefined && { loginUrl }),
  };
};

const forwardsOf = (action: Action): RuleSpec['forward'] => {
  const weighted = action.ForwardConfig?.TargetGroups ?? [];
  if (weighted.length > 0) {
    // If an action forwards to only one target group, that group gets all traffic regardless of its weight. A missing
    // weight counts as 1.
    const isAlone = weighted.length === 1;
    return weighted.map(({ TargetGroupArn = '', Weight }) => ({
      targetGroupArn: TargetGroupArn,
      weight: isAlone ? 1 : (Weight ?? 1),
    }));
  }
  return action.TargetGroupArn === undefined ? [] : [{ targetGroupArn: action.TargetGroupArn, weight: 1 }];
};
