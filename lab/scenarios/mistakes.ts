/**
 * Misconfigurations that `quorate doctor` must report. Each is fixed by the commands that doctor prints, or by the
 * manual steps that it describes.
 */
import { cpSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import {
  CreateOrUpdateTagsCommand,
  DeleteTagsCommand as DeleteGroupTagsCommand,
  SuspendProcessesCommand,
  UpdateAutoScalingGroupCommand,
} from '@aws-sdk/client-auto-scaling';
import {
  DeleteTagsCommand,
  type IpPermission,
  ModifyInstanceAttributeCommand,
  RevokeSecurityGroupEgressCommand,
  RevokeSecurityGroupIngressCommand,
} from '@aws-sdk/client-ec2';
import { RemoveTagsCommand } from '@aws-sdk/client-elastic-load-balancing-v2';
import { SendMessageCommand } from '@aws-sdk/client-sqs';
import { executeAwsCommand } from '../aws/cli-commands.ts';
import { GROUP, STANDBY } from '../aws/world/world.ts';
import { toService } from '../aws/world/world-security.ts';
import { PLAN } from '../run/interfaces.ts';
import { clientsOf, deny, instanceOf, type Mistake, type Site } from './mistake.ts';
import { LATENT, NARROWED_PORTS } from './mistakes-latent.ts';
import { IN_LAUNCH, IN_SAFETY, IN_STACK } from './mistakes-unseen.ts';

const TAG = 'quorate:fleet';

const tcp = (GroupId: string, port: number): IpPermission[] => [
  { IpProtocol: 'tcp', FromPort: port, ToPort: port, UserIdGroupPairs: [{ GroupId }] },
];

const closeIngress =
  (group: 'nodes' | 'balancer', port: number): Mistake['plant'] =>
  async ({ region, world: { securityGroups } }) => {
    const IpPermissions = tcp(securityGroups.observers, port);
    const input = { GroupId: securityGroups[group], IpPermissions };
    return await region.clients.ec2.send(new RevokeSecurityGroupIngressCommand(input));
  };

const closeEgress = async ({ region, world }: Site, IpPermissions: IpPermission[]) => {
  const input = { GroupId: world.securityGroups.observers, IpPermissions };
  return await region.clients.ec2.send(new RevokeSecurityGroupEgressCommand(input));
};

/** Replaces the fleets file of the given functions with an edited copy, as a deployment would. */
const misconfigure =
  (functions: readonly string[], right: RegExp, wrong: string): Mistake['plant'] =>
  async ({ region: { lambda }, prefix, folder }) => {
    const specs = functions.map((name) => lambda.find(`${prefix}-${name}`).spec);
    for (const spec of specs) {
      const [codeDirectory, code] = [mkdtempSync(join(folder, 'code-')), dirname(spec.handler)];
      cpSync(join(spec.codeDirectory, code), join(codeDirectory, code), { recursive: true });
      const file = join(codeDirectory, code, 'fleets.js');
      writeFileSync(file, readFileSync(file, 'utf8').replace(right, wrong));
      lambda.create({ ...spec, codeDirectory });
    }
    return async () => specs.map((spec) => lambda.create(spec));
  };

const PROBING = ['doctor', 'probe-a', 'probe-b'];

const groupTag = (ResourceId: string) => ({
  ResourceId,
  ResourceType: 'auto-scaling-group',
  Key: TAG,
  Value: 'api',
});

/** Every deployment starts with this mistake. */
export const NO_SUBSCRIBER: Mistake = {
  name: 'nobody is subscribed',
  fails: ['notify/subscribers'],
  plant: async () => undefined,
};

/**
 * Misconfigurations of AWS resources, which can be detected without real members. Each inner list is one round, whose
 * entries are injected together.
 */
export const IN_AWS: readonly (readonly Mistake[])[] = [
  [
    NO_SUBSCRIBER,
    ...IN_STACK,
    NARROWED_PORTS,
    {
      name: 'an instance has no tag',
      fails: ['evict/instance-tags', 'replace/instance-tags'],
      plant: async (site) =>
        await site.region.clients.ec2.send(
          new DeleteTagsCommand({ Resources: [instanceOf(site, 0)], Tags: [{ Key: TAG }] }),
        ),
    },
    {
      name: 'the target group has no tag',
      fails: ['evict/target-group-tags'],
      plant: async ({ region, world }) =>
        await region.clients.elb.send(new RemoveTagsCommand({ ResourceArns: [world.targetGroupArn], TagKeys: [TAG] })),
    },
    {
      name: 'the group does not pass its tag on',
      fails: ['replace/group-tag'],
      plant: async ({ region }) =>
        await region.clients.autoScaling.send(
          new CreateOrUpdateTagsCommand({
            Tags: [{ ...groupTag(GROUP), PropagateAtLaunch: false }],
          }),
        ),
    },
    {
      name: 'the standby is too small',
      fails: ['failover/standby-size'],
      plant: async ({ region }) =>
        await region.clients.autoScaling.send(
          new UpdateAutoScalingGroupCommand({ AutoScalingGroupName: STANDBY, MaxSize: 1 }),
        ),
    },
    {
      name: 'a policy denies commands to hosts',
      fails: ['evict/permissions'],
      plant: deny('AlarmRole', 'ssm:SendCommand'),
    },
    {
      name: 'a policy denies schedules',
      fails: ['replace/schedule'],
      plant: deny('CommandRole', 'scheduler:CreateSchedule'),
    },
  ],
  [
    ...IN_SAFETY,
    {
      name: 'the fleets file names the wrong unit',
      fails: ['evict/unit'],
      plant: misconfigure(['doctor'], /"service":"[^"]+"/, '"service":"wrong.service"'),
    },
    {
      name: 'Launch is suspended',
      fails: ['replace/suspended'],
      plant: async ({ region }) =>
        await region.clients.autoScaling.send(
          new SuspendProcessesCommand({
            AutoScalingGroupName: GROUP,
            ScalingProcesses: ['Launch'],
          }),
        ),
    },
    {
      name: 'an instance has termination protection',
      fails: ['replace/protection'],
      plant: async (site) =>
        await site.region.clients.ec2.send(
          new ModifyInstanceAttributeCommand({
            InstanceId: instanceOf(site, 1),
            DisableApiTermination: { Value: true },
          }),
        ),
    },
    {
      name: 'a policy denies termination',
      fails: ['replace/terminate', 'replace/permissions'],
      plant: deny('CommandRole', 'ec2:TerminateInstances'),
    },
    {
      name: 'the standby has no tag',
      fails: ['failover/group-tag'],
      plant: async ({ region }) =>
        await region.clients.autoScaling.send(new DeleteGroupTagsCommand({ Tags: [groupTag(STANDBY)] })),
    },
    {
      name: "the standby's launch template version is gone",
      fails: ['failover/launch'],
      plant: async ({ region, world }) => {
        const use = async (Version: string) => {
          const LaunchTemplate = { LaunchTemplateId: world.standby?.launchTemplateId, Version };
          const input = { AutoScalingGroupName: STANDBY, LaunchTemplate };
          return await region.clients.autoScaling.send(new UpdateAutoScalingGroupCommand(input));
        };
        await use('7');
        return async () => await use('$Latest');
      },
    },
    {
      name: 'a notification was not delivered',
      fails: ['notify/undelivered'],
      plant: async (site) => {
        const { variables } = site.region.lambda.find(`${site.prefix}-doctor`).spec;
        const letter = { QueueUrl: variables['DEAD_LETTERS'], MessageBody: '{}' };
        return await clientsOf(site).sqs.send(new SendMessageCommand(letter));
      },
    },
  ],
  LATENT,
  // This round leaves the template with a security group of its own, so it comes last.
  IN_LAUNCH,
];

/** Misconfigurations that can be detected only with real members behind a packet filter. */
export const IN_NETWORK: readonly (readonly Mistake[])[] = [
  [
    {
      name: 'the application port admits only the load balancer',
      fails: ['detect/application-port', 'replace/launch-network', 'failover/launch-network'],
      plant: closeIngress('nodes', PLAN.applicationPort),
    },
    {
      name: 'the load balancer does not admit the probers',
      fails: ['failover/balancer-port'],
      plant: closeIngress('balancer', 80),
    },
    {
      name: 'there is no egress to DynamoDB',
      fails: ['sessions/table'],
      plant: async (site) => await closeEgress(site, [await toService(site.region.clients, 'dynamodb')]),
    },
    {
      name: 'the fleets file names the wrong map',
      fails: ['sessions/maps'],
      plant: misconfigure(['courier'], /"maps":\["sessions"\]/, '"maps":["sesions"]'),
    },
  ],
  [
    {
      name: 'the fleets file names the wrong cluster',
      fails: ['detect/canary', 'sessions/member'],
      plant: misconfigure([...PROBING, 'courier'], /"cluster":"lab"/, '"cluster":"dev"'),
    },
    {
      name: "the probers' egress rules lack the application port",
      // In this round the standby has no launch template whose network could be checked.
      fails: ['detect/application-port', 'replace/launch-network'],
      plant: async (site) => await closeEgress(site, tcp(site.world.securityGroups.nodes, PLAN.applicationPort)),
    },
  ],
];

/** The part of doctor's JSON that the lab reads. */
export interface Examined {
  readonly verdict: string;
  readonly capabilities: readonly {
    readonly name: string;
    readonly status: string;
    readonly checks: readonly {
      readonly id: string;
      readonly status: string;
      readonly fix?: string;
      readonly commands?: readonly string[];
    }[];
  }[];
}

export const failuresIn = ({ capabilities }: Examined) =>
  capabilities.flatMap(({ name, checks }) =>
    checks
      .filter(({ status, fix }) => status === 'failed' || fix !== undefined)
      .map(({ id, commands = [] }) => ({ key: `${name}/${id}`, commands })),
  );

/**
 * Injects misconfigurations, runs doctor, and applies its fixes. The next run of doctor shows whether the fixes worked.
 * @returns a description of each problem that doctor missed or reported wrongly
 */
export const playRound = async (
  site: Site,
  mistakes: readonly Mistake[],
  examine: () => Promise<Examined>,
): Promise<readonly string[]> => {
  const planted = [];
  for (const mistake of mistakes) planted.push(await mistake.plant(site));
  const failures = failuresIn(await examine());
  const clients = clientsOf(site);
  for (const command of new Set(failures.flatMap(({ commands }) => commands)))
    await executeAwsCommand(command, clients);
  for (const undo of planted.toReversed()) if (typeof undo === 'function') await undo();
  const found = failures.map(({ key }) => key);
  const expected = mistakes.flatMap(({ fails }) => fails);
  return [
    ...mistakes
      .filter(({ fails }) => !fails.every((key) => found.includes(key)))
      .map(({ name }) => `doctor overlooked that ${name}`),
    ...found.filter((key) => !expected.includes(key)).map((key) => `${key} failed without cause`),
  ];
};
