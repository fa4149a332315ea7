/** The addresses that a prober may connect to, whatever address a member reports. */
import { BlockList, isIPv4 } from 'node:net';
import type { Fleet } from '../config/fleet.ts';
import type { Address } from '../core/model/observed/identity.ts';

type MayReach = (address: Address) => boolean;

/** Allows a member's address only if it is inside the fleet's configured networks. */
export const networksOf = ({ networks }: Fleet): MayReach => within(networks);

/** The address ranges of VPCs: RFC 1918 and the shared range of RFC 6598. */
const PRIVATE = ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', '100.64.0.0/10'];

/**
 * Any private address is allowed for the load balancer. It has its own subnets, often public ones in front of private
 * instances, and the controller gets its addresses from AWS.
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
