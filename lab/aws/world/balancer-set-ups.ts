/**
 * Common load balancer setups that make a new Auto Scaling group hard to verify. Each function modifies an existing
 * test environment (`World`) that has a standby group.
 */
import { AttachLoadBalancerTargetGroupsCommand } from '@aws-sdk/client-auto-scaling';
import { AuthorizeSecurityGroupEgressCommand, AuthorizeSecurityGroupIngressCommand } from '@aws-sdk/client-ec2';
import {
  type Action,
  CreateRuleCommand,
  ModifyListenerCommand,
  ModifyTargetGroupAttributesCommand,
  ModifyTargetGroupCommand,
} from '@aws-sdk/client-elastic-load-balancing-v2';
import { PLAN } from '../../run/interfaces.ts';
import type { Clients } from '../gateway/clients.ts';
import type { GroupResources, World } from './world.ts';
import { attributesOf, createOtherRule, createTargetGroup } from './world-balancing.ts';
import { tcp } from './world-security.ts';

const sidesOf = (world: World): readonly GroupResources[] =>
  world.standby === null ? [world] : [world, world.standby];

const STICKY = { stickinessS: 3_600 };
const SECOND_RULE_PRIORITY = 200;

/**
 * Enables stickiness on the target groups, and attaches a second target group to each Auto Scaling group. A tagged rule
 * of the users' listener forwards to the active group's second target group.
 */
export const makeSticky = async (clients: Clients, world: World): Promise<void> => {
  for (const { group, targetGroupArn } of sidesOf(world)) {
    await clients.elb.send(
      new ModifyTargetGroupAttributesCommand({
        TargetGroupArn: targetGroupArn,
        Attributes: attributesOf(STICKY),
      }),
    );
    const own = { Name: `${group}-second`, Port: PLAN.applicationPort, HealthCheckPath: '/ready' };
    const second = await createTargetGroup(clients, { net: world, options: STICKY }, own);
    const attached = { AutoScalingGroupName: group, TargetGroupARNs: [second] };
    await clients.autoScaling.send(new AttachLoadBalancerTargetGroupsCommand(attached));
    if (group === world.group) await createOtherRule(clients, world.listenerArn, second, SECOND_RULE_PRIORITY);
  }
};

/** The members serve this page on their admin port only (lab/apps/member, AdminPort.java). */
export const MANAGEMENT_CHECK = { port: PLAN.adminPort, path: '/hazelcast/rest/cluster' } as const;

/** Moves the users' health check to the management port, and lets the probers reach that port. */
export const checkManagementPort = async ({ ec2, elb }: Clients, world: World): Promise<void> => {
  const { port, path } = MANAGEMENT_CHECK;
  const { nodes, observers } = world.securityGroups;
  const inbound = { GroupId: nodes, IpPermissions: tcp(observers, port) };
  await ec2.send(new AuthorizeSecurityGroupIngressCommand(inbound));
  const outbound = { GroupId: observers, IpPermissions: tcp(nodes, port) };
  await ec2.send(new AuthorizeSecurityGroupEgressCommand(outbound));
  for (const { targetGroupArn: TargetGroupArn } of sidesOf(world)) {
    const check = { HealthCheckPort: String(port), HealthCheckPath: path };
    await elb.send(new ModifyTargetGroupCommand({ TargetGroupArn, ...check }));
  }
};

const setDefaultActions = async ({ elb }: Clients, { listenerArn }: World, DefaultActions: Action[]): Promise<void> => {
  await elb.send(new ModifyListenerCommand({ ListenerArn: listenerArn, DefaultActions }));
};

/** Makes the listener authenticate users. AWS allows that on HTTPS listeners only, and the lab has no TLS. */
export const requireLogin = async (clients: Clients, world: World): Promise<void> => {
  const AuthenticateOidcConfig = {
    Issuer: 'https://id.example',
    AuthorizationEndpoint: 'https://id.example/authorize',
    TokenEndpoint: 'https://id.example/token',
    UserInfoEndpoint: 'https://id.example/user',
    ClientId: 'lab',
    ClientSecret: 'lab',
  };
  await setDefaultActions(clients, world, [
    { Type: 'authenticate-oidc', Order: 1, AuthenticateOidcConfig },
    { Type: 'forward', Order: 2, TargetGroupArn: world.targetGroupArn },
  ]);
};

/** Routes all users by a rule with priority 1, whose ARN is `PLAN.firstRule`. The default action no longer forwards. */
export const routeByFirstRule = async (clients: Clients, world: World): Promise<void> => {
  await clients.elb.send(
    new CreateRuleCommand({
      ListenerArn: world.listenerArn,
      Priority: 1,
      Conditions: [{ Field: 'path-pattern', PathPatternConfig: { Values: ['/*'] } }],
      Actions: [{ Type: 'forward', TargetGroupArn: world.targetGroupArn }],
    }),
  );
  await setDefaultActions(clients, world, [
    {
      Type: 'fixed-response',
      FixedResponseConfig: { StatusCode: '503', ContentType: 'text/plain' },
    },
  ]);
};
