/** AWS API responses for a fleet with a blue and a green group behind one load balancer. */
import type { Fleet } from '../../../src/config/fleet.ts';
import { BLUE, FLEET, GREEN } from './wire-fleet.ts';
import { type WireAnswer, xml } from './wire-server.ts';

const ARN = 'arn:aws:elasticloadbalancing:eu-central-1:123456789012:';
export const LISTENER = `${ARN}listener/app/web/50dc6c495c0c9188/0467ef3c8400ae65`;
export const RULE = `${ARN}listener-rule/app/web/50dc6c495c0c9188/0467ef3c8400ae65/9683b2d02a6cabee`;
export const PREVIEW = `${ARN}listener-rule/app/web/50dc6c495c0c9188/0467ef3c8400ae65/1111111111111111`;

export const BLUE_GREEN_FLEET: Fleet = {
  ...FLEET,
  application: { port: 8080, path: '/check' },
  standby: { group: 'shop-green', cluster: 'green' },
  routing: { kind: 'application', arn: LISTENER, port: 80, isSecure: false },
  sessions: { maps: ['sessions'], discard: [], entriesPerS: 15_000, leastTtlMs: 5_000, vault: null },
};

const member = (content: string): string => `<member>${content}</member>`;

const groupOf = (name: string, targetGroups: readonly string[]): string =>
  member(
    `<AutoScalingGroupName>${name}</AutoScalingGroupName><MinSize>0</MinSize><MaxSize>4</MaxSize><DesiredCapacity>3</DesiredCapacity><TargetGroupARNs>${targetGroups.map(member).join('')}</TargetGroupARNs>`,
  );

/** Builds one response that describes both Auto Scaling groups. The code under test selects the group that it needs. */
export const groupsXml = (blue: readonly string[] = [BLUE], green: readonly string[] = [GREEN]) =>
  xml(
    'DescribeAutoScalingGroups',
    `<AutoScalingGroups>${groupOf(FLEET.group, blue)}${groupOf('shop-green', green)}</AutoScalingGroups>`,
  );

/**
 * The description of one target group.
 * @param balancer the load balancer that forwards to the target group
 */
export const targetGroupXml = (arn: string, port: number, balancer = '', path = '/health'): WireAnswer =>
  xml(
    'DescribeTargetGroups',
    `<TargetGroups>${member(`<TargetGroupArn>${arn}</TargetGroupArn><Protocol>HTTP</Protocol><Port>${port}</Port><HealthCheckPath>${path}</HealthCheckPath>${balancer === '' ? '' : `<LoadBalancerArns>${member(balancer)}</LoadBalancerArns>`}`)}</TargetGroups>`,
  );

interface RuleShape {
  readonly arn?: string;
  readonly priority?: string;
  /** Weights by target group. */
  readonly weights?: Readonly<Record<string, number>>;
  /** The value of the rule's header condition, if it has one. */
  readonly header?: string;
  /** An additional path condition. */
  readonly path?: string;
  /** The rule's other actions, as XML. */
  readonly actions?: string;
  readonly sticky?: boolean;
}

const ruleXml = ({
  arn = RULE,
  priority = 'default',
  weights = { [BLUE]: 1 },
  header,
  path,
  actions = '',
  sticky = false,
}: RuleShape): string => {
  const groups = Object.entries(weights).map(([group, weight]) =>
    member(`<TargetGroupArn>${group}</TargetGroupArn><Weight>${weight}</Weight>`),
  );
  const stickiness = sticky
    ? '<TargetGroupStickinessConfig><Enabled>true</Enabled><DurationSeconds>3600</DurationSeconds></TargetGroupStickinessConfig>'
    : '';
  const forward = member(
    `<Type>forward</Type><Order>2</Order><ForwardConfig><TargetGroups>${groups.join('')}</TargetGroups>${stickiness}</ForwardConfig>`,
  );
  const condition =
    header === undefined
      ? ''
      : member(
          `<Field>http-header</Field><HttpHeaderConfig><HttpHeaderName>X-Quorate-Preview</HttpHeaderName><Values>${member(header)}</Values></HttpHeaderConfig>`,
        );
  const pattern =
    path === undefined
      ? ''
      : member(`<Field>path-pattern</Field><PathPatternConfig><Values>${member(path)}</Values></PathPatternConfig>`);
  return member(
    `<RuleArn>${arn}</RuleArn><Priority>${priority}</Priority><IsDefault>${priority === 'default'}</IsDefault><Conditions>${condition}${pattern}</Conditions><Actions>${actions}${groups.length === 0 ? '' : forward}</Actions>`,
  );
};

export const rulesXml = (...rules: readonly RuleShape[]): WireAnswer =>
  xml('DescribeRules', `<Rules>${rules.map(ruleXml).join('')}</Rules>`);

export const AUTHENTICATE = member(
  '<Type>authenticate-oidc</Type><Order>1</Order><AuthenticateOidcConfig><Issuer>https://id.example</Issuer><AuthorizationEndpoint>https://id.example/a</AuthorizationEndpoint><TokenEndpoint>https://id.example/t</TokenEndpoint><UserInfoEndpoint>https://id.example/u</UserInfoEndpoint><ClientId>c</ClientId></AuthenticateOidcConfig>',
);

export const USER_POOL = 'arn:aws:cognito-idp:eu-central-1:123456789012:userpool/eu-central-1_a';

export const cognitoXml = (userPool: string): string =>
  member(
    `<Type>authenticate-cognito</Type><Order>1</Order><AuthenticateCognitoConfig><UserPoolArn>${userPool}</UserPoolArn><UserPoolClientId>c</UserPoolClientId><UserPoolDomain>d</UserPoolDomain></AuthenticateCognitoConfig>`,
  );

/** The listeners of one load balancer. */
export const listenersXml = (...arns: readonly string[]): WireAnswer =>
  xml(
    'DescribeListeners',
    `<Listeners>${arns.map((arn) => member(`<ListenerArn>${arn}</ListenerArn>`)).join('')}</Listeners>`,
  );

/** Builds a response with one Network Load Balancer listener, whose default action forwards to `targetGroup`. */
export const networkListenerXml = (arn: string, targetGroup: string): WireAnswer =>
  xml(
    'DescribeListeners',
    `<Listeners>${member(`<ListenerArn>${arn}</ListenerArn><DefaultActions>${member(`<Type>forward</Type><TargetGroupArn>${targetGroup}</TargetGroupArn>`)}</DefaultActions>`)}</Listeners>`,
  );

/** @param fleets the value of the fleet tag, by ARN */
export const tagsXml = (fleets: Readonly<Record<string, string>>): WireAnswer => {
  const descriptions = Object.entries(fleets).map(([arn, fleet]) =>
    member(
      `<ResourceArn>${arn}</ResourceArn><Tags>${member(`<Key>quorate:fleet</Key><Value>${fleet}</Value>`)}</Tags>`,
    ),
  );
  return xml('DescribeTags', `<TagDescriptions>${descriptions.join('')}</TagDescriptions>`);
};

/** Responses for a fleet whose traffic goes to the blue group and in which every change succeeds. */
export const blueGreenAnswers = (): Record<string, WireAnswer> => ({
  DescribeAutoScalingGroups: groupsXml(),
  DescribeRules: rulesXml({}),
  DescribeListeners: listenersXml(LISTENER),
  DescribeTags: tagsXml({}),
  CreateRule: xml('CreateRule', ''),
  DeleteRule: xml('DeleteRule', ''),
  ModifyListener: xml('ModifyListener', ''),
  ModifyRule: xml('ModifyRule', ''),
  UpdateAutoScalingGroup: xml('UpdateAutoScalingGroup', ''),
  SuspendProcesses: xml('SuspendProcesses', ''),
  ResumeProcesses: xml('ResumeProcesses', ''),
});
