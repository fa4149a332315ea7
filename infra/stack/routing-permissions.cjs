/**
 * IAM permissions to read and change the routing of traffic to the blue or green group. A routing kind that no fleet
 * uses gets no permissions.
 */
/** @import { Fleet, PolicyStatement, RoutedFleet, RoutingKind, TemplateString } from './types.d.ts' */

/**
 * @param {string} Sid
 * @param {PolicyStatement['Action']} Action
 * @param {PolicyStatement['Resource']} Resource
 * @param {object} [Condition]
 * @returns {PolicyStatement}
 */
const allow = (Sid, Action, Resource, Condition) => ({
  Sid,
  Effect: 'Allow',
  Action,
  Resource,
  ...(Condition === undefined ? {} : { Condition }),
});

const GROUPS = {
  'Fn::Sub': `arn:\${AWS::Partition}:autoscaling:\${AWS::Region}:\${AWS::AccountId}:autoScalingGroup:*:autoScalingGroupName/*`,
};

/** @type {(fleets: readonly Fleet[]) => object} */
const taggedAs = (fleets) => ({
  StringEquals: { 'aws:ResourceTag/quorate:fleet': fleets.map(({ name }) => name) },
});

/** @type {<Kind extends RoutingKind>(fleets: readonly RoutedFleet[], kind: Kind) => RoutedFleet<Kind>[]} */
const ofKind = (fleets, kind) =>
  fleets.filter(/** @returns {fleet is RoutedFleet<typeof kind>} */ (fleet) => fleet.routing.kind === kind);

/** @type {(values: readonly string[]) => string[]} */
const unique = (values) => [...new Set(values)];

/** @type {(arn: string) => string} */
const listenerOf = (arn) => arn.replace(/:listener-rule\/(.+)\/[^/]+$/, ':listener/$1');
/**
 * Matches every rule of a listener.
 * @type {(listener: string) => string}
 */
const rulesOf = (listener) => `${listener.replace(':listener/', ':listener-rule/')}/*`;
/**
 * Matches every load balancer resource of one type in this account and region.
 * @type {(what: string) => TemplateString}
 */
const anyOf = (what) => ({
  'Fn::Sub': `arn:\${AWS::Partition}:elasticloadbalancing:\${AWS::Region}:\${AWS::AccountId}:${what}/*`,
});
/** @type {(fleet: RoutedFleet<'record'>) => TemplateString} */
const zoneOf = ({ routing }) => ({
  'Fn::Sub': `arn:\${AWS::Partition}:route53:::hostedzone/${routing.zone}`,
});

/**
 * The IAM actions that read the routing, by routing kind. These actions do not support resource-level permissions, so
 * their resource is `*`.
 */
const READ_ACTIONS = {
  // Used by `readRules` in routing.ts and `readOtherRules` in other-rules.ts.
  application: [
    'elasticloadbalancing:DescribeRules',
    'elasticloadbalancing:DescribeListeners',
    'elasticloadbalancing:DescribeTags',
  ],
  // Used by `readNetworkRouting` in network-routing.ts.
  network: ['elasticloadbalancing:DescribeListeners'],
  // Used by `readClassicRouting` in classic-routing.ts.
  classic: ['autoscaling:DescribeLoadBalancers'],
};

/** @param {readonly RoutedFleet[]} fleets the fleets with routing, in act or shadow mode */
const seeRouting = (fleets) => {
  const inUse = Object.entries(READ_ACTIONS).filter(([kind]) => fleets.some(({ routing }) => routing.kind === kind));
  const actions = unique(inUse.flatMap(([, ofThisKind]) => ofThisKind));
  const recordFleets = ofKind(fleets, 'record');
  return [
    ...(actions.length === 0 ? [] : [allow('SeeRouting', actions, '*')]),
    // Used by `readRecordRouting` in record-routing.ts.
    ...(recordFleets.length === 0
      ? []
      : [allow('SeeRecords', ['route53:ListResourceRecordSets'], recordFleets.map(zoneOf))]),
  ];
};

/**
 * Permissions to change Application Load Balancer routing. The fleets' listeners and rules are matched by ARN.
 * Quorate's verification rule, which sends test requests to the standby group, is matched by the tag of a fleet in act mode.
 * @param {readonly RoutedFleet<'application'>[]} fleets
 */
const changeApplication = (fleets) => {
  const arns = fleets.map(({ routing }) => routing.arn);
  const listeners = unique(arns.map(listenerOf));
  const listenerArns = arns.filter((arn) => listenerOf(arn) === arn);
  const ruleArns = arns.filter((arn) => listenerOf(arn) !== arn);
  const userPools = unique(fleets.flatMap(({ routing }) => routing.userPools ?? []));
  return [
    // Used by `preview` in routing-actions.ts, which creates the verification rule on the listener.
    allow('Preview', ['elasticloadbalancing:CreateRule'], listeners),
    // The verification rule admits only the probers' subnets, which prober-source.ts looks up. The resource is `*` where an
    // action does not support resource-level permissions.
    allow(
      'SeeProbers',
      ['lambda:GetFunctionConfiguration'],
      ['a', 'b'].map((zone) => ({ 'Fn::GetAtt': [`ProbeDash${zone}LambdaFunction`, 'Arn'] })),
    ),
    allow('SeeSubnets', ['ec2:DescribeSubnets'], '*'),
    // The verification rule gets the fleet's tag when it is created.
    allow('TagPreview', ['elasticloadbalancing:AddTags'], listeners.map(rulesOf), {
      StringEquals: {
        'elasticloadbalancing:CreateAction': 'CreateRule',
        'aws:RequestTag/quorate:fleet': fleets.map(({ name }) => name),
      },
    }),
    // Used by `endPreview` in routing-actions.ts. Only a rule with the fleet's tag can be deleted.
    allow('EndPreview', ['elasticloadbalancing:DeleteRule'], listeners.map(rulesOf), taggedAs(fleets)),
    // Used by `switchTo` in routing-actions.ts.
    ...(listenerArns.length === 0 ? [] : [allow('Switch', ['elasticloadbalancing:ModifyListener'], listenerArns)]),
    ...(ruleArns.length === 0 ? [] : [allow('SwitchRule', ['elasticloadbalancing:ModifyRule'], ruleArns)]),
    // A failover also switches any other rule or listener that carries the fleet's tag.
    allow(
      'SwitchAlong',
      ['elasticloadbalancing:ModifyListener', 'elasticloadbalancing:ModifyRule'],
      [anyOf('listener'), anyOf('listener-rule')],
      taggedAs(fleets),
    ),
    // A switch sends a Cognito sign-in action again, and the load balancer then reads the app client with the caller's
    // permissions. The response has the client's secret, so only the named pools are allowed.
    ...(userPools.length === 0 ? [] : [allow('KeepSignIn', ['cognito-idp:DescribeUserPoolClient'], userPools)]),
  ];
};

/** @type {{ [Kind in RoutingKind]: (fleets: readonly RoutedFleet<Kind>[]) => PolicyStatement[] }} */
const WRITE_STATEMENTS = {
  application: changeApplication,
  // Used by `switchNetwork` in network-routing.ts.
  network: (fleets) => [
    allow(
      'SwitchNetwork',
      ['elasticloadbalancing:ModifyListener'],
      fleets.map(({ routing }) => routing.arn),
    ),
  ],
  // Used by `switchClassic` in classic-routing.ts. Only the fleets' load balancers can be attached or detached, and
  // only on the fleets' groups.
  classic: (fleets) => [
    allow('SwitchClassic', ['autoscaling:AttachLoadBalancers', 'autoscaling:DetachLoadBalancers'], GROUPS, {
      ...taggedAs(fleets),
      'ForAllValues:StringEquals': {
        'autoscaling:LoadBalancerNames': unique(fleets.map(({ routing }) => routing.balancer)),
      },
    }),
  ],
  // Used by `switchRecords` in record-routing.ts. Each fleet may change one record name and type, and may not delete
  // records.
  record: (fleets) => [
    ...fleets.map((fleet, at) =>
      allow(`SwitchRecords${at + 1}`, ['route53:ChangeResourceRecordSets'], zoneOf(fleet), {
        'ForAllValues:StringEquals': {
          'route53:ChangeResourceRecordSetsNormalizedRecordNames': [fleet.routing.name],
          'route53:ChangeResourceRecordSetsRecordTypes': [fleet.routing.type],
          'route53:ChangeResourceRecordSetsActions': ['UPSERT'],
        },
      }),
    ),
    allow('AwaitRecords', ['route53:GetChange'], {
      'Fn::Sub': `arn:\${AWS::Partition}:route53:::change/*`,
    }),
  ],
};

/** @param {readonly RoutedFleet[]} fleets the fleets in act mode */
const changeRouting = (fleets) => {
  /** @type {<Kind extends RoutingKind>(kind: Kind, change: (typeof WRITE_STATEMENTS)[Kind]) => PolicyStatement[]} */
  const forKind = (kind, change) => {
    const routed = ofKind(fleets, kind);
    return routed.length === 0 ? [] : change(routed);
  };
  return [
    ...forKind('application', WRITE_STATEMENTS.application),
    ...forKind('network', WRITE_STATEMENTS.network),
    ...forKind('classic', WRITE_STATEMENTS.classic),
    ...forKind('record', WRITE_STATEMENTS.record),
  ];
};

module.exports = { allow, changeRouting, GROUPS, seeRouting, taggedAs };
