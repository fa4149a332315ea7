/** What AWS reports about a group of any size. The replies have their real length, because parsing them is a tick's work. */
import { createHash } from 'node:crypto';
import { XMLBuilder } from 'fast-xml-parser';
import { LAUNCHED_AT } from '../../../test/support/aws/wire-fleet.ts';

export interface Member {
  readonly instanceId: string;
  readonly address: string;
  readonly uuid: string;
  readonly zone: string;
}

const hex = (seed: string): string => createHash('sha256').update(seed).digest('hex');

/** The identifiers are hashes, because regular ones would compress too well. */
export const membersOf = (count: number): readonly Member[] =>
  Array.from({ length: count }, (_, n) => ({
    instanceId: `i-0${hex(`i${n}`).slice(0, 16)}`,
    address: `10.0.${Number.parseInt(hex(`a${n}`).slice(0, 2), 16)}.${4 + (n % 250)}`,
    uuid: hex(`u${n}`).replace(/^(.{8})(.{4}).(.{3}).(.{3})(.{12}).*/, '$1-$2-4$3-a$4-$5'),
    zone: `eu-central-1${'abc'[n % 3]}`,
  }));

const XML = new XMLBuilder();

const RUNNING = { code: 16, name: 'running' };
const PASSED = { status: 'ok', details: { item: { name: 'reachability', status: 'passed' } } };

export const statusesXml = (members: readonly Member[]): string =>
  XML.build({
    instanceStatusSet: {
      item: members.map(({ instanceId, zone }) => ({
        instanceId,
        availabilityZone: zone,
        instanceState: RUNNING,
        systemStatus: PASSED,
        instanceStatus: PASSED,
        attachedEbsStatus: PASSED,
      })),
    },
  });

/** The fields of an ordinary instance with one volume, one interface and ten tags: about 4.5 KB. */
export const describedXml = ({ instanceId, address, zone }: Member, fleet: string, group: string): string => {
  const id = instanceId.slice(2);
  const privateDnsName = `ip-${address.replaceAll('.', '-')}.eu-central-1.compute.internal`;
  const named = { privateIpAddress: address, privateDnsName };
  const groupSet = { item: { groupId: `sg-${id}`, groupName: 'api-servers' } };
  const network = { subnetId: `subnet-${id}`, vpcId: `vpc-${id}`, ...named, sourceDestCheck: true, groupSet };
  const attached = { status: 'attached', attachTime: LAUNCHED_AT, deleteOnTermination: true };
  const others = Array.from({ length: 8 }, (_, n) => ({ key: `example:tag-${n}`, value: `value-${id}` }));
  return XML.build({
    instanceId,
    imageId: `ami-${id}`,
    instanceState: RUNNING,
    ...network,
    launchTime: LAUNCHED_AT,
    placement: { availabilityZone: zone, groupName: '', tenancy: 'default' },
    blockDeviceMapping: { item: { deviceName: '/dev/xvda', ebs: { volumeId: `vol-${id}`, ...attached } } },
    clientToken: hex(id).slice(0, 36),
    tagSet: {
      item: [{ key: 'quorate:fleet', value: fleet }, { key: 'aws:autoscaling:groupName', value: group }, ...others],
    },
    networkInterfaceSet: {
      item: {
        networkInterfaceId: `eni-${id}`,
        ...network,
        ...INTERFACE_SETTINGS,
        attachment: { attachmentId: `eni-attach-${id}`, deviceIndex: 0, networkCardIndex: 0, ...attached },
        privateIpAddressesSet: { item: { ...named, primary: true } },
      },
    },
    ...INSTANCE_SETTINGS,
  });
};

const INTERFACE_SETTINGS = {
  description: '',
  ownerId: '123456789012',
  status: 'in-use',
  macAddress: '02:11:22:33:44:55',
  ipv6AddressesSet: '',
  interfaceType: 'interface',
};

const INSTANCE_SETTINGS = {
  dnsName: '',
  reason: '',
  amiLaunchIndex: 0,
  productCodes: '',
  instanceType: 'm6i.xlarge',
  monitoring: { state: 'enabled' },
  architecture: 'x86_64',
  rootDeviceType: 'ebs',
  rootDeviceName: '/dev/xvda',
  virtualizationType: 'hvm',
  hypervisor: 'xen',
  iamInstanceProfile: { arn: 'arn:aws:iam::123456789012:instance-profile/api', id: 'AIPAEXAMPLEEXAMPLE123' },
  ebsOptimized: true,
  enaSupport: true,
  cpuOptions: { coreCount: 2, threadsPerCore: 2 },
  capacityReservationSpecification: { capacityReservationPreference: 'open' },
  hibernationOptions: { configured: false },
  enclaveOptions: { enabled: false },
  bootMode: 'uefi-preferred',
  metadataOptions: {
    state: 'applied',
    httpTokens: 'required',
    httpPutResponseHopLimit: 2,
    httpEndpoint: 'enabled',
    httpProtocolIpv6: 'disabled',
    instanceMetadataTags: 'disabled',
  },
  maintenanceOptions: { autoRecovery: 'default' },
  currentInstanceBootMode: 'uefi',
  platformDetails: 'Linux/UNIX',
  usageOperation: 'RunInstances',
  usageOperationUpdateTime: LAUNCHED_AT,
  privateDnsNameOptions: {
    hostnameType: 'ip-name',
    enableResourceNameDnsARecord: false,
    enableResourceNameDnsAAAARecord: false,
  },
};
