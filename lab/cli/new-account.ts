/** The region of `npm run lab -- cloud --empty`: a new account without resources, for `npm run sandbox`. */
import { join } from 'node:path';
import { DescribeLaunchTemplateVersionsCommand } from '@aws-sdk/client-ec2';
import { GetInstanceProfileCommand } from '@aws-sdk/client-iam';
import { type InstanceMetadata, startMetadataProxy } from '../aws/ec2/metadata-proxy.ts';
import { type Region, startRegion } from '../aws/region.ts';
import { createHypervisor } from '../hosts/hypervisor.ts';
import { createStartDelays } from '../hosts/start-delays.ts';
import { startChild } from '../namespaces/child.ts';
import { createNetwork } from '../namespaces/network.ts';
import { createPacketFilter } from '../namespaces/packet-filter.ts';
import type { RelayProtocol } from '../namespaces/relay-process.ts';
import { QUICK } from '../run/conditions.ts';
import { NAMESPACES, PLAN } from '../run/interfaces.ts';
import { PATHS } from '../setup/paths.ts';
import { findJdk } from '../setup/tools.ts';
import { LAB_BALANCER, startBalancer } from '../traffic/balancer/balancer.ts';
import type { BalancerRelay, Served } from './serve.ts';

/** The Lambda concurrency quota of a new account. */
const CONCURRENCY = 10;
/** The smallest vCPU quota that the sandbox accepts. */
const VCPUS = 8;

const metadataOf = async ({ instances, scaling, clients }: Region, address: string): Promise<InstanceMetadata> => {
  const instance = instances.all().findLast((each) => each.address === address);
  const LaunchTemplateId = scaling.groups.get(instance?.group ?? '')?.launchTemplate.id;
  const { LaunchTemplateVersions: [launch] = [] } = await clients.ec2.send(
    new DescribeLaunchTemplateVersionsCommand({ LaunchTemplateId }),
  );
  const InstanceProfileName = launch?.LaunchTemplateData?.IamInstanceProfile?.Name;
  const profile =
    InstanceProfileName && (await clients.iam.send(new GetInstanceProfileCommand({ InstanceProfileName })));
  const role = profile ? profile.InstanceProfile?.Roles?.[0]?.RoleName : undefined;
  return { availabilityZone: `${PLAN.region}${instance?.zone}`, role };
};

/** @throws when a part does not start */
export const openNewAccount = async (served: Served, relay: BalancerRelay): Promise<void> => {
  const { logs, requiresBoundary } = served;
  const { conditions = QUICK } = served.fleet;
  const jdk = findJdk();
  if (jdk === null) throw new Error('no suitable JDK: see the missing tools');
  const network = await createNetwork();
  const region = await startRegion({
    hypervisor: createHypervisor({ network, javaHome: jdk.home, logs, delays: createStartDelays(conditions, 0) }),
    balancer: await startBalancer({ ...LAB_BALANCER, lags: conditions }),
    balancerName: relay.host,
    enforce: await createPacketFilter(),
    python: join(PATHS.venv, 'bin/python'),
    logFolder: logs,
    deliversLater: true,
    concurrencyMax: CONCURRENCY,
    requiresBoundary,
  });
  region.capacity.vcpuQuota = VCPUS;
  const listen = { host: '0.0.0.0', port: PLAN.metadataPort };
  await startMetadataProxy(listen, region.dispatch, async (address) => await metadataOf(region, address));
  await startChild<RelayProtocol>({
    namespace: NAMESPACES.clients,
    script: new URL('../namespaces/relay-process.ts', import.meta.url),
    argument: { from: { path: relay.socket }, to: { host: PLAN.balancerPublic, port: 80 } },
    onMessage: () => {},
  });
};
