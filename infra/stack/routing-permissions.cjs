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

/** The IAM actions that read the routing, by kind. They have no resource-level permissions, so they need `*`. */
const READ_ACTIONS = {
  // routing.ts readRules, other-rules.ts readOtherRules.
  application: [
    'elasticloadbalancing:DescribeRules',
    'elasticloadbalancing:DescribeListeners',
    'elasticloadbalancing:DescribeTags',
  ],
  // network-routing.ts readNetworkRouting.
  network: ['elasticloadbalancing:DescribeListeners'],
  // classic-routing.ts readClassicRouting.
  classic: ['autoscaling:DescribeLoadBalancers'],
};

/** @param {readonly RoutedFleet[]} fleets the fleets with routing, in act or shadow mode */
const seeRouting = (fleets) => {
  const inUse = Object.entries(READ_ACTIONS).filter(([kind]) => fleets.some(({ routing }) => routing.kind === kind));
  const actions = unique(inUse.flatMap(([, ofThisKind]) => ofThisKind));
  const recordFleets = ofKind(fleets, 'record');
  return [
    ...(actions.length === 0 ? [] : [allow('SeeRouting', actions, '*')]),
    // record-routing.ts readRecordRouting.
    ...(recordFleets.length === 0
      ? []
      : [allow('SeeRecords', ['route53:ListResourceRecordSets'], recordFleets.map(zoneOf))]),
  ];
};

/**
 * The fleets' listeners and rules are matched by ARN, and Quorate's preview rule by the tag of a fleet in act mode.
 * @param {readonly RoutedFleet<'application'>[]} fleets
 */
const changeApplication = (fleets) => {
  const arns = fleets.map(({ routing }) => routing.arn);
  const listeners = unique(arns.map(listenerOf));
  const listenerArns = arns.filter((arn) => listenerOf(arn) === arn);
  const ruleArns = arns.filter((arn) => listenerOf(arn) !== arn);
  return [
    // routing-actions.ts preview: creates a rule on the listener.
    allow('Preview', ['elasticloadbalancing:CreateRule'], listeners),
    // The rule admits only the probers' subnets (prober-source.ts; `*`: no resource-level permissions).
    allow(
      'SeeProbers',
      ['lambda:GetFunctionConfiguration'],
      ['a', 'b'].map((zone) => ({ 'Fn::GetAtt': [`ProbeDash${zone}LambdaFunction`, 'Arn'] })),
    ),
    allow('SeeSubnets', ['ec2:DescribeSubnets'], '*'),
    // The rule gets the fleet's tag at creation.
    allow('TagPreview', ['elasticloadbalancing:AddTags'], listeners.map(rulesOf), {
      StringEquals: {
        'elasticloadbalancing:CreateAction': 'CreateRule',
        'aws:RequestTag/quorate:fleet': fleets.map(({ name }) => name),
      },
    }),
    // endPreview: only a rule with that tag can be deleted.
    allow('EndPreview', ['elasticloadbalancing:DeleteRule'], listeners.map(rulesOf), taggedAs(fleets)),
    // routing-actions.ts switchTo.
    ...(listenerArns.length === 0 ? [] : [allow('Switch', ['elasticloadbalancing:ModifyListener'], listenerArns)]),
    ...(ruleArns.length === 0 ? [] : [allow('SwitchRule', ['elasticloadbalancing:ModifyRule'], ruleArns)]),
    // Other rules and listeners opt in to the switch by carrying the fleet's tag.
    allow(
      'SwitchAlong',
      ['elasticloadbalancing:ModifyListener', 'elasticloadbalancing:ModifyRule'],
      [anyOf('listener'), anyOf('listener-rule')],
      taggedAs(fleets),
    ),
  ];
};

/** @type {{ [Kind in RoutingKind]: (fleets: readonly RoutedFleet<Kind>[]) => PolicyStatement[] }} */
const WRITE_STATEMENTS = {
  application: changeApplication,
  // network-routing.ts switchNetwork.
  network: (fleets) => [
    allow(
      'SwitchNetwork',
      ['elasticloadbalancing:ModifyListener'],
      fleets.map(({ routing }) => routing.arn),
    ),
  ],
  // classic-routing.ts switchClassic: only the fleets' load balancers, on the fleets' groups.
  classic: (fleets) => [
    allow('SwitchClassic', ['autoscaling:AttachLoadBalancers', 'autoscaling:DetachLoadBalancers'], GROUPS, {
      ...taggedAs(fleets),
      'ForAllValues:StringEquals': {
        'autoscaling:LoadBalancerNames': unique(fleets.map(({ routing }) => routing.balancer)),
      },
    }),
  ],
  // record-routing.ts switchRecords: one name, one type, and nothing is ever deleted.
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
