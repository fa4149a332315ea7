/**
 * The lab's VPC, in network namespaces. The lab's root namespace is the VPC's router: every interface has its own link
 * to it, and all traffic is routed there, even between hosts of one subnet. So it behaves like a VPC and unlike an
 * Ethernet switch: ARP is answered for every address, packets to an unused address are silently dropped, and no host
 * can see or undo what the router drops.
 *
 * VPC interfaces reach only each other, except that functions also reach DynamoDB and S3 through a gateway endpoint.
 * The controller reaches only the AWS endpoint, and clients reach the balancer's public side. The root namespace may
 * connect to hosts, to read the ground truth, but hosts may connect only to its port for instance metadata.
 */
import { writeFile } from 'node:fs/promises';
import { NAMESPACES, PLAN, ZONES, type Zone } from '../run/interfaces.ts';
import { mustRun } from './command.ts';

export interface Attachment {
  /** Name of the namespace; for a host its instance id. */
  readonly name: string;
  readonly zone: Zone;
  readonly address: string;
}

/** A host's link as the router sees it. */
export interface Link {
  /** The router's end of the link. Its name is never reused for another host. */
  readonly interface: string;
  readonly address: string;
}

export interface Network {
  /**
   * Creates a network namespace with the host's name, and gives its `eth0` the host's address.
   * @throws Error when the namespace already exists.
   */
  addHost(host: Attachment): Promise<void>;
  /** Frees the host's address. Idempotent; the namespace's processes should be gone. */
  removeHost(name: string): Promise<void>;
  /** Takes the router's end of the host's link down permanently, so that no more packets leave the host. Idempotent. */
  unplug(name: string): Promise<void>;
  /** The link of a host or prober. @throws Error when there is none of this name. */
  link(name: string): Link;
  /** The router drops packets on this path, until it is restored or one of its ends is removed. */
  cut(way: NetworkPath): Promise<void>;
  mend(way: NetworkPath): Promise<void>;
}

/**
 * One direction of traffic between two hosts or probers, given by name. An omitted `from` or `to` matches all of them.
 */
export interface NetworkPath {
  readonly from?: string;
  readonly to?: string;
}

/** The name prefix of the VPC's interfaces. The kernel limits names to 15 characters. */
const VPC = 'vpc-';

/**
 * Builds the lab's network around the caller, which must be inside the lab's namespaces and call it once.
 */
export const createNetwork = async (): Promise<Network> => {
  await becomeRouter();
  await joinBalancer();
  await joinController();
  return hosts(await joinProbers());
};

const joinProbers = async (): Promise<ReadonlyMap<string, Link>> => {
  const links = new Map<string, Link>();
  for (const zone of ['a', 'b'] as const) {
    const name = NAMESPACES.prober(zone);
    const link = { interface: `${VPC}prober-${zone}`, address: PLAN.prober(zone) };
    await attach({ name, zone, address: link.address }, link.interface);
    await ip([`route add ${PLAN.endpoint}/32 via ${PLAN.router(zone)}`], name);
    links.set(name, link);
  }
  return links;
};

/** Runs lines of `ip` in the router's or in another namespace. @throws Error at the first that fails. */
const ip = async (lines: readonly string[], namespace?: string): Promise<void> => {
  const where = namespace === undefined ? [] : ['-n', namespace];
  await mustRun('ip', [...where, '-batch', '-'], { input: `${lines.join('\n')}\n` });
};

/**
 * The id of the routing table that drops packets. It routes them to a dead end, because without any route the router
 * would also stop answering ARP.
 */
const NOWHERE = 66;
/**
 * The priority of the routing rules that cut a path. They come after the `pref 10` rules below, so that the router
 * itself stays reachable.
 */
const CUT_AT = 'pref 20';
/** The protocol is given by number, because a minimal Debian has no list of protocols. */
const TCP = 'ipproto 6';
const OWN_PORTS = [PLAN.dynamodbPort, PLAN.s3Port];

/**
 * Reachability is enforced by routing alone, because not every machine has a packet filter. The first rule with a route
 * for a packet decides. The router's own connections use source ports from 32768 up.
 */
const ROUTING_RULES = [
  'pref 10 iif lo lookup local',
  'pref 10 iif lo lookup main',
  'pref 10 iif endpoint lookup local',
  ...['a', 'b'].flatMap((zone) =>
    OWN_PORTS.map((port) => `pref 10 iif ${VPC}prober-${zone} to ${PLAN.endpoint} ${TCP} dport ${port} lookup local`),
  ),
  ...ZONES.map((zone) => `pref 10 to ${PLAN.router(zone)} ${TCP} dport ${PLAN.metadataPort} lookup local`),
  ...ZONES.map((zone) => `pref 10 to ${PLAN.router(zone)} ${TCP} dport 1-32767 blackhole`),
  `pref 10 from ${PLAN.vpc} to ${PLAN.vpc} lookup local`,
  `pref 30 from ${PLAN.vpc} to ${PLAN.vpc} lookup main`,
  'pref 40 blackhole',
];

const becomeRouter = async (): Promise<void> => {
  await setKernel('net/ipv4/ip_forward', '1');
  // On all future interfaces, the router answers ARP for every address of the VPC.
  await setKernel('net/ipv4/conf/default/proxy_arp', '1');
  // A link-local IPv6 address would bypass every rule here. Some kernels have no IPv6.
  await setKernel('net/ipv6/conf/default/disable_ipv6', '1').catch(() => {});
  await ip([...ROUTING_RULES.map((rule) => `rule add ${rule}`), 'rule del pref 0']);
  // A bridge without ports holds each subnet's router address; what is routed to it goes nowhere.
  await ip(
    ZONES.flatMap((zone) => [
      `link add zone-${zone} type bridge`,
      `link set zone-${zone} arp off up`,
      `addr add ${PLAN.router(zone)}/24 dev zone-${zone}`,
    ]),
  );
  await ip([`route add default dev zone-a table ${NOWHERE}`]);
};

const setKernel = (name: string, value: string): Promise<void> => writeFile(`/proc/sys/${name}`, value);

/**
 * Returns the `ip` commands that create a veth link from the router into a namespace, and the route to the address
 * behind it.
 */
const nearEnd = (near: string, namespace: string, far: string, address: string): string[] => [
  `link add ${near} type veth peer name ${far} netns ${namespace}`,
  `link set ${near} up`,
  `route add ${address}/32 dev ${near}`,
  // By default the kernel delays proxy ARP replies by up to 0.8 s.
  `ntable change name arp_cache dev ${near} proxy_delay 0`,
];

const farEnd = (far: string, address: string): string[] => [`addr add ${address}/24 dev ${far}`, `link set ${far} up`];

/** Creates a namespace with one interface in the VPC, and a route to the VPC only. */
const attach = async (host: Attachment, near: string): Promise<void> => {
  await ip([`netns add ${host.name}`, ...nearEnd(near, host.name, 'eth0', host.address)]);
  const route = `route add ${PLAN.vpc} via ${PLAN.router(host.zone)}`;
  await ip(['link set lo up', ...farEnd('eth0', host.address), route], host.name);
};

/** Connects the load balancer, with one interface in each zone and a public interface for the clients. */
const joinBalancer = async (): Promise<void> => {
  const { balancer, clients } = NAMESPACES;
  await ip([
    `netns add ${balancer}`,
    `netns add ${clients}`,
    `link add public netns ${balancer} type veth peer name eth0 netns ${clients}`,
    ...ZONES.flatMap((zone) => nearEnd(`${VPC}lb-${zone}`, balancer, `eth-${zone}`, PLAN.balancer(zone))),
  ]);
  await ip(
    [
      'link set lo up',
      ...ZONES.flatMap((zone) => [
        ...farEnd(`eth-${zone}`, PLAN.balancer(zone)),
        `route add ${PLAN.subnet(zone)} dev eth-${zone}`,
      ]),
      ...farEnd('public', PLAN.balancerPublic),
    ],
    balancer,
  );
  await ip(['link set lo up', ...farEnd('eth0', PLAN.clients)], clients);
};

const joinController = async (): Promise<void> => {
  const { controller } = NAMESPACES;
  await ip([
    `netns add ${controller}`,
    `link add endpoint type veth peer name eth0 netns ${controller}`,
    ...farEnd('endpoint', PLAN.endpoint),
  ]);
  await ip(['link set lo up', ...farEnd('eth0', PLAN.controller)], controller);
};

/** @param others links that already exist */
const hosts = (others: ReadonlyMap<string, Link>): Network => {
  const links = new Map(others);
  const cuts = new Map<string, NetworkPath>();
  let last = 0;
  const linkOf = (name: string): Link => {
    const link = links.get(name);
    if (link === undefined) throw new Error(`no host ${name}`);
    return link;
  };
  const end = async (rule: string): Promise<void> => {
    if (cuts.delete(rule)) await ip([`rule del ${rule}`]);
  };
  return {
    async addHost(host) {
      if (links.has(host.name)) throw new Error(`host ${host.name} exists`);
      last += 1;
      const link = { interface: `${VPC}${last}`, address: host.address };
      links.set(host.name, link);
      await attach(host, link.interface);
    },
    async removeHost(name) {
      const link = links.get(name);
      if (link === undefined) return;
      // The host's cut rules are removed, because the next host may reuse its address.
      for (const [rule, { from, to }] of cuts) if (from === name || to === name) await end(rule);
      links.delete(name);
      // The link is deleted first, because a namespace persists while anything refers to it.
      await ip([`link del ${link.interface}`, `netns del ${name}`]);
    },
    async unplug(name) {
      const link = links.get(name);
      if (link !== undefined) await ip([`link set ${link.interface} down`]);
    },
    link: linkOf,
    async cut(way) {
      const rule = ruleOf(way, linkOf);
      if (cuts.has(rule)) return;
      cuts.set(rule, way);
      await ip([`rule add ${rule}`]);
    },
    async mend(way) {
      const isThere = [way.from, way.to].every((name) => name === undefined || links.has(name));
      if (isThere) await end(ruleOf(way, linkOf));
    },
  };
};

const ruleOf = ({ from, to }: NetworkPath, linkOf: (name: string) => Link): string => {
  const source = from === undefined ? '' : `iif ${linkOf(from).interface}`;
  const target = to === undefined ? '' : `to ${linkOf(to).address}`;
  return `${CUT_AT} ${source} ${target} lookup ${NOWHERE}`;
};
