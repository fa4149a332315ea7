/**
 * Tests doctor's check of the settings with which the next instance would launch. The cases are those that the lab's
 * AWS cannot produce: launch template overrides, instance profiles and the age of a lifecycle hook.
 */
import { expect, it } from 'vitest';
import { readGroupSetup } from '../../../src/doctor/aws/group-setup.ts';
import type { CheckContext } from '../../../src/doctor/context.ts';
import { checkLaunch } from '../../../src/doctor/launch/launch.ts';
import { record } from '../../../src/doctor/record.ts';
import { capabilityOf, verdictOf } from '../../../src/doctor/report.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { FLEET, SETTINGS } from '../../support/aws/wire-fleet.ts';
import {
  ec2Error,
  ec2Xml,
  json,
  jsonError,
  type WireAnswer,
  type WireAnswers,
  xml,
  xmlError,
} from '../../support/aws/wire-server.ts';
import { instance, T0 } from '../../support/core/observations.ts';

const templateOf = (name: string): string =>
  `<LaunchTemplateSpecification><LaunchTemplateName>${name}</LaunchTemplateName><Version>1</Version></LaunchTemplateSpecification>`;

const GROUP = `<AutoScalingGroups><member><AutoScalingGroupName>shop-asg</AutoScalingGroupName>
  <VPCZoneIdentifier>subnet-a</VPCZoneIdentifier><MixedInstancesPolicy><LaunchTemplate>${templateOf('base')}<Overrides>
  <member><InstanceType>m7i.large</InstanceType></member>
  <member><InstanceType>m7g.large</InstanceType>${templateOf('arm')}</member>
  </Overrides></LaunchTemplate></MixedInstancesPolicy></member></AutoScalingGroups>`;

const PROFILE = '<iamInstanceProfile><arn>arn:aws:iam::123456789012:instance-profile/a/node</arn></iamInstanceProfile>';
const inGroup = (id: string): string => `<securityGroupIdSet><item>${id}</item></securityGroupIdSet>`;
const GOOD = `<iamInstanceProfile><name>node</name></iamInstanceProfile>${inGroup('sg-1')}`;

const version = (data: string): WireAnswer =>
  ec2Xml(
    'DescribeLaunchTemplateVersions',
    `<launchTemplateVersionSet><item><launchTemplateData>${data}</launchTemplateData></item></launchTemplateVersionSet>`,
  );

const subnet = (cidr: string, free = 9): WireAnswer =>
  ec2Xml(
    'DescribeSubnets',
    `<subnetSet><item><subnetId>subnet-a</subnetId><vpcId>vpc-1</vpcId><availabilityZone>a</availabilityZone><cidrBlock>${cidr}</cidrBlock><availableIpAddressCount>${free}</availableIpAddressCount></item></subnetSet>`,
  );

const ALL = '<ipRanges><item><cidrIp>0.0.0.0/0</cidrIp></item></ipRanges>';
const SECURITY_GROUPS: Readonly<Record<string, string>> = {
  'sg-1': '<groups><item><groupId>sg-1</groupId></item></groups>',
  'sg-vpc': '<ipRanges><item><cidrIp>10.0.0.0/16</cidrIp></item></ipRanges>',
};

const securityGroup = (input: Readonly<Record<string, unknown>>): WireAnswer => {
  const id = String(input['Filter.1.Value.1']);
  const rules = (peers = ''): string => `<item><ipProtocol>-1</ipProtocol>${peers}</item>`;
  const found = `<item><groupId>${id}</groupId><vpcId>vpc-1</vpcId><ipPermissions>${rules(SECURITY_GROUPS[id])}</ipPermissions><ipPermissionsEgress>${rules(ALL)}</ipPermissionsEgress></item>`;
  return ec2Xml(
    'DescribeSecurityGroups',
    `<securityGroupInfo>${id in SECURITY_GROUPS ? found : ''}</securityGroupInfo>`,
  );
};

const offeredIn = (zone: string): WireAnswer =>
  ec2Xml(
    'DescribeInstanceTypeOfferings',
    `<instanceTypeOfferingSet><item><location>${zone}</location></item></instanceTypeOfferingSet>`,
  );

const routeTo = (target: string): WireAnswer =>
  ec2Xml(
    'DescribeRouteTables',
    `<routeTableSet><item><associationSet><item><main>true</main></item></associationSet><routeSet><item><destinationCidrBlock>0.0.0.0/0</destinationCidrBlock>${target}</item></routeSet></item></routeTableSet>`,
  );

const denying = (...actions: readonly string[]): WireAnswer => {
  const results = actions.map(
    (each) => `<member><EvalActionName>${each}</EvalActionName><EvalDecision>implicitDeny</EvalDecision></member>`,
  );
  return xml('SimulatePrincipalPolicy', `<EvaluationResults>${results.join('')}</EvaluationResults>`);
};
/** The simulator denies the agent its control channel, with this detail. */
const denyingWith = (detail: string): WireAnswer =>
  xml(
    'SimulatePrincipalPolicy',
    `<EvaluationResults><member><EvalActionName>ssmmessages:OpenControlChannel</EvalActionName><EvalDecision>explicitDeny</EvalDecision>${detail}</member></EvaluationResults>`,
  );
const BY_ORGANIZATION = denyingWith(
  '<OrganizationsDecisionDetail><AllowedByOrganizations>false</AllowedByOrganizations></OrganizationsDecisionDetail>',
);
const NO_AGENT = denying('ssm:UpdateInstanceInformation', 'ssmmessages:OpenControlChannel');
const HOST_MANAGEMENT = json({ ServiceSetting: { Status: 'Customized' } });

/** A VPC without a route to the internet. */
const onlyEndpoints = (...services: readonly string[]): Record<string, WireAnswer> => {
  const items = services.map(
    (service) =>
      `<item><serviceName>com.amazonaws.eu-central-1.${service}</serviceName><privateDnsEnabled>true</privateDnsEnabled><state>available</state></item>`,
  );
  return {
    DescribeVpcEndpoints: ec2Xml('DescribeVpcEndpoints', `<vpcEndpointSet>${items.join('')}</vpcEndpointSet>`),
    DescribeRouteTables: ec2Xml('DescribeRouteTables', ''),
  };
};

const reservationWith = (available: number): WireAnswer =>
  ec2Xml(
    'DescribeCapacityReservations',
    `<capacityReservationSet><item><state>active</state><availableInstanceCount>${available}</availableInstanceCount></item></capacityReservationSet>`,
  );
const IN_RESERVATION = version(
  `${GOOD}<capacityReservationSpecification><capacityReservationTarget><capacityReservationId>cr-1</capacityReservationId></capacityReservationTarget></capacityReservationSpecification>`,
);
const groupReserving = (preference: string): WireAnswer => {
  const own = `<CapacityReservationSpecification><CapacityReservationPreference>${preference}</CapacityReservationPreference><CapacityReservationTarget><CapacityReservationIds><member>cr-2</member></CapacityReservationIds></CapacityReservationTarget></CapacityReservationSpecification>`;
  return xml('DescribeAutoScalingGroups', GROUP.replace('<VPCZone', `${own}$&`));
};

const IMAGE = ec2Xml(
  'DescribeImages',
  '<imagesSet><item><imageState>available</imageState><architecture>x86_64</architecture><blockDeviceMapping><item><deviceName>/dev/xvda</deviceName><ebs><volumeSize>30</volumeSize></ebs></item></blockDeviceMapping></item></imagesSet>',
);
const withImage = (more = '', id = 'ami-1'): WireAnswer => version(`${GOOD}<imageId>${id}</imageId>${more}`);

const METADATA_TAGS = '<metadataOptions><instanceMetadataTags>enabled</instanceMetadataTags></metadataOptions>';
const tagging = (type: string, key: string): string =>
  `<tagSpecificationSet><item><resourceType>${type}</resourceType><tagSet><item><key>${key}</key></item></tagSet></item></tagSpecificationSet>`;
const groupTagged = (key: string, isPropagated: boolean): Record<string, WireAnswer> => {
  const tags = `<Tags><member><Key>${key}</Key><PropagateAtLaunch>${isPropagated}</PropagateAtLaunch></member></Tags>`;
  return { DescribeAutoScalingGroups: xml('DescribeAutoScalingGroups', GROUP.replace('<VPCZone', `${tags}$&`)) };
};

const EMPTY = [
  'DescribeInstanceAttribute',
  'DescribeInstanceTypes',
  'DescribeNetworkAcls',
  'DescribeVpcEndpoints',
  'GetEbsEncryptionByDefault',
];

const { clients, answer } = useWire(() => ({
  DescribeAutoScalingGroups: xml('DescribeAutoScalingGroups', GROUP),
  DescribeLaunchTemplateVersions: version(GOOD),
  DescribeSubnets: subnet('10.0.0.0/24'),
  DescribeInstances: ec2Xml(
    'DescribeInstances',
    `<reservationSet><item><instancesSet><item><instanceId>i-1</instanceId><imageId>ami-1</imageId><privateIpAddress>10.0.0.1</privateIpAddress><ipAddress>192.0.2.1</ipAddress><metadataOptions><httpTokens>optional</httpTokens></metadataOptions><subnetId>subnet-a</subnetId>${PROFILE}<groupSet><item><groupId>sg-1</groupId></item></groupSet></item></instancesSet></item></reservationSet>`,
  ),
  ...Object.fromEntries(EMPTY.map((action) => [action, ec2Xml(action, '')])),
  DescribeImages: IMAGE,
  DescribeInstanceTypeOfferings: offeredIn('a'),
  DescribeRouteTables: routeTo('<natGatewayId>nat-1</natGatewayId>'),
  GetInstanceProfile: xml(
    'GetInstanceProfile',
    '<InstanceProfile><Roles><member><Arn>arn:aws:iam::1:role/node</Arn></member></Roles></InstanceProfile>',
  ),
  SimulatePrincipalPolicy: denying(),
  GetServiceSetting: json({ ServiceSetting: { Status: 'Default' } }),
  DescribeLifecycleHooks: xml('DescribeLifecycleHooks', ''),
  DescribeScalingActivities: xml('DescribeScalingActivities', ''),
}));

const examine = async (store = {}, launchedAtMs = 0, boots: readonly number[] = []) => {
  answer({ DescribeSecurityGroups: securityGroup });
  const signal = AbortSignal.timeout(60_000);
  const group = await readGroupSetup(clients(), FLEET, signal);
  const examination = {
    fleet: FLEET,
    active: FLEET,
    settings: SETTINGS,
    clients: clients(),
    own: { region: 'eu-central-1', account: '1', stage: 'prod' },
    deps: { store, clock: { nowMs: () => T0 } },
    members: [instance(1, { launchedAtMs })],
    inventory: { balancerAddresses: [] },
    side: 'blue',
    row: { state: { sides: { blue: { boots } } } },
    group,
    signal,
  };
  return await checkLaunch(examination as unknown as CheckContext, group);
};

const found = async (): Promise<readonly string[]> =>
  (await examine()).map(({ status, detail }) => `${status} ${detail}`);

it.each([
  ['nothing wrong', GOOD, /^ok /],
  ['no instance profile', inGroup('sg-1'), /^failed .* template arm has no instance profile/],
  ['a deleted security group', `${PROFILE}${inGroup('sg-2')}`, /^failed .*no security group sg-2/],
  [
    'a security group that the members do not admit',
    `${PROFILE}${inGroup('sg-vpc')}`,
    /^failed .*arm.* block new connections from new instances to the members \(port 5701\)$/,
  ],
  ['stop protection', `${GOOD}<disableApiStop>true</disableApiStop>`, /^failed .*stop protection/],
  ['termination protection', `${GOOD}<disableApiTermination>true</disableApiTermination>`, /^failed .*protection/],
  [
    'no metadata',
    `${GOOD}<metadataOptions><httpEndpoint>disabled</httpEndpoint></metadataOptions>`,
    /^failed .*metadata/,
  ],
])("judges an override's own template with %s", async (_, data, expected) => {
  answer({
    DescribeLaunchTemplateVersions: ({ LaunchTemplateName }) => version(LaunchTemplateName === 'arm' ? data : GOOD),
  });

  expect(await found()).toEqual([expect.stringMatching(expected)]);
});

it.each([
  [subnet('10.0.0.0/15'), /outside the fleet's networks/],
  [subnet('10.0.0.0/24', 0), /no free address/],
  [ec2Xml('DescribeSubnets', ''), /subnet-a, which does not exist/],
])('names a subnet that would not do: %#', async (DescribeSubnets, expected) => {
  answer({ DescribeSubnets });

  expect(await found()).toEqual([expect.stringMatching(expected)]);
});

it.each<[string, Record<string, WireAnswers>, RegExp]>([
  [
    'a zone without its instance types',
    { DescribeInstanceTypeOfferings: offeredIn('b') },
    /^failed .*zone a, which does not offer/,
  ],
  [
    'a volume that is smaller than the image',
    {
      DescribeLaunchTemplateVersions: withImage(
        '<blockDeviceMappingSet><item><deviceName>/dev/xvda</deviceName><ebs><volumeSize>20</volumeSize></ebs></item></blockDeviceMappingSet>',
      ),
    },
    /^failed .*20 GiB, but the image needs 30/,
  ],
  ['an image that never ran', { DescribeLaunchTemplateVersions: withImage('', 'ami-2') }, /^not-checked .*image ami-2/],
  [
    'IMDSv2, which no member has had to use',
    {
      DescribeLaunchTemplateVersions: withImage('<metadataOptions><httpTokens>required</httpTokens></metadataOptions>'),
    },
    /^not-checked .*IMDSv2/,
  ],
  [
    'a deleted NAT gateway',
    { DescribeRouteTables: routeTo('<state>blackhole</state>') },
    /^failed .*target was deleted/,
  ],
  [
    'no public address',
    { DescribeRouteTables: routeTo('<gatewayId>igw-1</gatewayId>') },
    /^failed .*no public address/,
  ],
  ['no default route, like the members', { DescribeRouteTables: ec2Xml('DescribeRouteTables', '') }, /^ok /],
  [
    'a deleted instance profile',
    { GetInstanceProfile: xmlError('NoSuchEntity', '', 404) },
    /^failed .*node does not exist/,
  ],
  ['a role without SSM', { SimulatePrincipalPolicy: NO_AGENT }, /^failed role node is denied .*ssmmessages/],
  [
    'a role that has only ec2messages for commands',
    { SimulatePrincipalPolicy: denying('ssmmessages:OpenControlChannel') },
    /^failed role node is denied ssmmessages/,
  ],
  [
    'that role under default host management, which the agent then does not use',
    { SimulatePrincipalPolicy: denying('ssmmessages:OpenControlChannel'), GetServiceSetting: HOST_MANAGEMENT },
    /^failed role node is denied ssmmessages/,
  ],
  [
    'a service control policy that denies SSM',
    { SimulatePrincipalPolicy: BY_ORGANIZATION },
    /^not-checked role node is denied ssmmessages.* by a service control policy/,
  ],
  [
    'a service control policy that denies other regions',
    {
      SimulatePrincipalPolicy: (input) =>
        input['ContextEntries.member.1.ContextKeyValues.member.1'] === 'eu-central-1' ? denying() : BY_ORGANIZATION,
    },
    /^ok /,
  ],
  [
    'a denial that depends on a condition',
    {
      SimulatePrincipalPolicy: denyingWith(
        '<MissingContextValues><member>aws:SourceVpc</member></MissingContextValues>',
      ),
    },
    /^not-checked role node is denied ssmmessages.* with a condition/,
  ],
  [
    'a role that may not register',
    { SimulatePrincipalPolicy: denying('ssm:UpdateInstanceInformation') },
    /^failed role node is denied ssm:UpdateInstanceInformation /,
  ],
  [
    'a role that may register only instances',
    {
      SimulatePrincipalPolicy: (input) =>
        denying(
          ...(input['ResourceArns.member.1'] === '*' ? ['ssm:UpdateInstanceInformation'] : []).filter((action) =>
            Object.values(input).includes(action),
          ),
        ),
    },
    /^ok /,
  ],
  ['endpoints for ssm and ec2messages', onlyEndpoints('ssm', 'ec2messages'), /^failed .*no endpoint for ssmmessages,/],
  ['an endpoint for ec2messages', onlyEndpoints('ec2messages'), /^failed .*no endpoint for ssm or ssmmessages,/],
  [
    'endpoints for SSM, but not for EC2',
    onlyEndpoints('ssm', 'ssmmessages'),
    /^not-checked .*endpoint for ec2: .*discovery/,
  ],
  ['all endpoints', onlyEndpoints('ssm', 'ssmmessages', 'ec2'), /^ok /],
  [
    'one endpoint and a NAT gateway',
    { ...onlyEndpoints('ssm'), DescribeRouteTables: routeTo('<natGatewayId>nat-1</natGatewayId>') },
    /^ok /,
  ],
  [
    'a reservation with room',
    { DescribeLaunchTemplateVersions: IN_RESERVATION, DescribeCapacityReservations: reservationWith(1) },
    /^ok /,
  ],
  [
    "a full reservation of the group's own",
    {
      DescribeAutoScalingGroups: groupReserving('capacity-reservations-only'),
      DescribeCapacityReservations: reservationWith(0),
    },
    /^not-checked capacity reservation cr-2 is full/,
  ],
  [
    'a full reservation that the group only prefers',
    {
      DescribeAutoScalingGroups: groupReserving('capacity-reservations-first'),
      DescribeCapacityReservations: reservationWith(0),
    },
    /^ok /,
  ],
  [
    'a role without SSM, under default host management',
    { SimulatePrincipalPolicy: NO_AGENT, GetServiceSetting: HOST_MANAGEMENT },
    /^ok /,
  ],
  [
    'a role without discovery, and hosts that cannot be read',
    { SimulatePrincipalPolicy: denying('ec2:DescribeInstances'), SendCommand: jsonError('InvalidInstanceId', '') },
    /^not-checked .*discovery/,
  ],
  [
    'metadata tags, and a slash in a tag key of the group',
    { DescribeLaunchTemplateVersions: version(`${GOOD}${METADATA_TAGS}`), ...groupTagged('team/name', true) },
    /^failed .*cannot launch .*"team\/name" is not valid/,
  ],
  [
    'metadata tags, and a space in a tag key of the template',
    { DescribeLaunchTemplateVersions: version(`${GOOD}${METADATA_TAGS}${tagging('instance', 'Patch Group')}`) },
    /^failed .*"Patch Group" is not valid/,
  ],
  [
    'metadata tags, and such keys where instances do not get them',
    {
      DescribeLaunchTemplateVersions: version(`${GOOD}${METADATA_TAGS}${tagging('volume', 'a/b')}`),
      ...groupTagged('team/name', false),
    },
    /^ok /,
  ],
  [
    'metadata tags, and the tag of Quorate',
    { DescribeLaunchTemplateVersions: version(`${GOOD}${METADATA_TAGS}`), ...groupTagged('quorate:fleet', true) },
    /^ok /,
  ],
  ['a slash in a tag key, without metadata tags', groupTagged('team/name', true), /^ok /],
  [
    'both markets, whose quota doctor cannot check',
    {
      DescribeAutoScalingGroups: xml(
        'DescribeAutoScalingGroups',
        GROUP.replace(
          '</MixedInstancesPolicy>',
          '<InstancesDistribution><OnDemandPercentageAboveBaseCapacity>50</OnDemandPercentageAboveBaseCapacity></InstancesDistribution>$&',
        ),
      ),
    },
    /^not-checked the vCPU quota is not checked/,
  ],
])('judges a next instance with %s', async (_, answers, expected) => {
  answer(answers);

  expect(await found()).toContainEqual(expect.stringMatching(expected));
});

it.each<[string, Record<string, WireAnswers>]>([
  ['a newly released image', { DescribeLaunchTemplateVersions: withImage('', 'ami-2') }],
  ['an image that a parameter names', { DescribeLaunchTemplateVersions: withImage('', 'resolve:ssm:/shop/image') }],
  [
    'a full reservation',
    { DescribeLaunchTemplateVersions: IN_RESERVATION, DescribeCapacityReservations: reservationWith(0) },
  ],
  ['a role that doctor may not simulate', { SimulatePrincipalPolicy: xmlError('AccessDenied', '', 403) }],
])('warns of %s, and keeps the verdict', async (_, answers) => {
  answer(answers);

  const capability = capabilityOf('replace', await examine());

  expect([capability.status, verdictOf([capability])]).toEqual(['not-checked', 'fine']);
});

const hooks = (more = ''): WireAnswer =>
  xml(
    'DescribeLifecycleHooks',
    `<LifecycleHooks><member><LifecycleHookName>warm</LifecycleHookName><LifecycleTransition>autoscaling:EC2_INSTANCE_LAUNCHING</LifecycleTransition>${more}</member></LifecycleHooks>`,
  );

it.each([
  { type: 'ELB', graceS: 60, bootsS: [200, 90, 210], expected: ['unhealthy', '400'] },
  { type: 'ELB', graceS: 60, bootsS: [90], expected: ['fine', '180'] },
  { type: 'ELB', graceS: 0, bootsS: [], expected: ['unknown', '300'] },
  { type: 'ELB', graceS: 0, bootsS: [40], expected: ['unknown', '80'] },
  { type: 'ELB', graceS: 30, bootsS: [20], expected: ['fine', undefined] },
  { type: 'ELB', graceS: 120, bootsS: [], expected: ['fine', undefined] },
  { type: 'ELB', graceS: 120, bootsS: [90, 400, 100], expected: ['fine', undefined] },
  { type: 'ELB', graceS: 0, bootsS: [200], hasHook: true, expected: ['fine', undefined] },
  { type: 'EC2', graceS: 0, bootsS: [200], expected: ['fine', undefined] },
])('compares the grace period with the boots: %j', async ({ type, graceS, bootsS, hasHook, expected }) => {
  const checked = `<HealthCheckType>${type}</HealthCheckType><HealthCheckGracePeriod>${graceS}</HealthCheckGracePeriod><LoadBalancerNames><member>shop</member></LoadBalancerNames>`;
  answer({
    DescribeAutoScalingGroups: xml('DescribeAutoScalingGroups', GROUP.replace('<VPCZone', `${checked}$&`)),
    ...(hasHook && { DescribeLifecycleHooks: hooks() }),
  });

  const checks = await examine(
    {},
    0,
    bootsS.map((s) => s * 1_000),
  );

  const advisedS = /grace-period (\d+)/.exec(checks.flatMap(({ commands = [] }) => commands).join())?.[1];
  expect([verdictOf([capabilityOf('replace', checks)]), advisedS]).toEqual(expected);
});

const SCALING = 'arn:aws:iam::1:role/aws-service-role/autoscaling.amazonaws.com/AWSServiceRoleForAutoScaling';
const keyIn = (KeyState: string, KeyManager = 'CUSTOMER'): WireAnswer =>
  json({ KeyMetadata: { KeyState, KeyManager, Arn: 'k' } });
const admitting = (AWS: string): WireAnswer =>
  json({ Policy: JSON.stringify({ Statement: { Effect: 'Allow', Principal: { AWS }, Action: 'kms:*' } }) });

it.each<[string, Record<string, WireAnswers>, RegExp]>([
  ['admits only the account', {}, /^failed .*key k .*does not admit Auto Scaling/],
  ['admits Auto Scaling', { GetKeyPolicy: admitting(SCALING) }, /^ok /],
  ['has a grant', { ListGrants: json({ Grants: [{ GranteePrincipal: SCALING }] }) }, /^ok /],
  ['AWS manages', { DescribeKey: keyIn('Enabled', 'AWS') }, /^ok /],
  ['awaits deletion', { DescribeKey: keyIn('PendingDeletion') }, /^failed .*is PendingDeletion/],
  ['cannot be read', { DescribeKey: jsonError('AccessDeniedException', '') }, /^not-checked .*does not let doctor/],
])("judges an account's default volume key that %s", async (_, answers, expected) => {
  answer({
    DescribeLaunchTemplateVersions: withImage(),
    GetEbsEncryptionByDefault: ec2Xml(
      'GetEbsEncryptionByDefault',
      '<ebsEncryptionByDefault>true</ebsEncryptionByDefault>',
    ),
    GetEbsDefaultKmsKeyId: ec2Xml('GetEbsDefaultKmsKeyId', '<kmsKeyId>k</kmsKeyId>'),
    DescribeKey: keyIn('Enabled'),
    GetKeyPolicy: admitting('arn:aws:iam::1:root'),
    ListGrants: json({}),
    ...answers,
  });

  expect(await found()).toEqual([expect.stringMatching(expected)]);
});

it('finds an instance type of another architecture behind an empty page', async () => {
  const type =
    '<instanceType>m7g.large</instanceType><processorInfo><supportedArchitectures><item>arm64</item></supportedArchitectures></processorInfo>';
  answer({
    DescribeLaunchTemplateVersions: withImage(),
    DescribeInstanceTypes: ({ NextToken }) =>
      ec2Xml(
        'DescribeInstanceTypes',
        NextToken ? `<instanceTypeSet><item>${type}</item></instanceTypeSet>` : '<nextToken>2</nextToken>',
      ),
  });

  expect(await found()).toContainEqual(expect.stringMatching(/^failed .*does not run on m7g.large/));
});

it("checks an override's own image, not its template's", async () => {
  const group = GROUP.replace('m7i.large</InstanceType>', '$&<ImageId>ami-gone</ImageId>');
  answer({
    DescribeAutoScalingGroups: xml('DescribeAutoScalingGroups', group),
    DescribeLaunchTemplateVersions: withImage(),
    DescribeImages: (input) => (input['ImageId.1'] === 'ami-1' ? IMAGE : ec2Error('InvalidAMIID.NotFound', '')),
  });

  expect(await found()).toEqual([expect.stringMatching(/^failed .*template base: its image ami-gone is not/)]);
});

it("repeats Auto Scaling's reason for the last launch, if that failed", async () => {
  const activity = (what: string, status: string): string =>
    `<member><Description>${what}</Description><StatusCode>${status}</StatusCode><StatusMessage>KMS key is disabled</StatusMessage></member>`;
  const all = `${activity('Terminating EC2 instance', 'Successful')}${activity('Launching a new EC2 instance', 'Failed')}`;
  answer({
    DescribeScalingActivities: xml('DescribeScalingActivities', `<Activities>${all}</Activities>`),
  });

  expect(await found()).toContainEqual(expect.stringMatching(/^not-checked .*KMS key is disabled/));
});

it('accepts a launch hook once an instance has passed it', async () => {
  answer({ DescribeLifecycleHooks: hooks('<DefaultResult>ABANDON</DefaultResult>') });
  let note: string | null = null;
  const write = async (_fleet: string, _topic: string, text: string): Promise<void> => {
    note = text;
  };
  const store = { notes: { read: async () => note, write } };
  const run = async (launchedAtMs: number): Promise<string> => {
    const capability = capabilityOf('replace', await examine(store, launchedAtMs));
    const about = { fleet: 'shop', atMs: T0, tookMs: 1, mode: 'act', incident: null };
    await record(store, { ...about, verdict: 'fine', capabilities: [capability] });
    return capability.status;
  };

  expect([await run(T0 - 1), await run(T0 - 1), await run(T0 + 1)]).toEqual(['not-checked', 'not-checked', 'ok']);
});
