/**
 * The IPv4 blocks that probers may connect to. They are checked strictly: a wrong block would send probes to
 * third-party hosts.
 */
import { BlockList, isIPv4 } from 'node:net';
import ipaddr from 'ipaddr.js';

/**
 * Ranges that cannot contain a member: this host, link-local (the instance metadata service), multicast and reserved.
 */
const RESERVED_RANGES = [
  ['0.0.0.0', 8],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['224.0.0.0', 3],
] as const;

/**
 * The shortest CIDR prefix that is accepted. A VPC's block is at most a /16, but a /8 is allowed so that the whole
 * private range 10.0.0.0/8 can be given.
 */
const WIDEST_PREFIX = 8;

export const NETWORK_ALLOWED = `an IPv4 block such as 10.77.0.0/16, /${WIDEST_PREFIX} to /32`;

/** @returns what is wrong with a block, or `null`. */
export const networkProblem = (text: string): string | null => {
  const [address = '', prefixText = ''] = text.split('/');
  const prefix = Number(prefixText);
  if (!(isIPv4(address) && /^[0-9]{1,2}$/.test(prefixText)) || text.split('/').length !== 2) {
    return `must be ${NETWORK_ALLOWED}`;
  }
  if (prefix < WIDEST_PREFIX || prefix > 32) return `must be ${NETWORK_ALLOWED}`;
  const first = ipaddr.IPv4.networkAddressFromCIDR(text).toString();
  if (first !== address) return `must begin at its first address: ${first}/${prefix}`;
  const reserved = new BlockList();
  for (const [net, bits] of RESERVED_RANGES) reserved.addSubnet(net, bits);
  return reserved.check(address) ? 'no member can be in this block (it is reserved)' : null;
};
