/** Where we may connect to, whatever address a member reports. */
import { BlockList, isIPv4 } from 'node:net';
import type { Fleet } from '../config/fleet.ts';
import type { Address } from '../core/model/observed/identity.ts';

type MayReach = (address: Address) => boolean;

/** For members: the fleet's networks. */
export const networksOf = ({ networks }: Fleet): MayReach => within(networks);

/** What VPCs are made of: RFC 1918 and the shared range of RFC 6598. */
const PRIVATE = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10'];

/**
 * For the load balancer: any private address. It has subnets of its own, often the public ones before private nodes, and the
 * controller has its addresses from AWS.
 */
export const balancersOf = ({ networks }: Fleet): MayReach => within([...networks, ...PRIVATE]);

const within = (networks: readonly string[]): MayReach => {
  const allowed = new BlockList();
  for (const network of networks) {
    const [first = '', prefix = ''] = network.split('/');
    allowed.addSubnet(first, Number(prefix));
  }
  return (address) => isIPv4(address) && allowed.check(address);
};
