/** Enforces security groups in the VPC's router, with nftables in the lab's own network namespace. */

import type { Allowed, SecurityRules } from '../run/interfaces.ts';
import { missingNftables } from '../setup/tools.ts';
import { mustRun, reasonOf } from './command.ts';

/**
 * Returns a function that enforces security group rules. On a machine without a packet filter, it prints a notice and
 * lets all traffic through.
 * @param admitsPing stands in for a rule that allows ICMP, because the lab's security groups support only TCP
 */
export const createPacketFilter = async (admitsPing = false): Promise<(doors: SecurityRules) => Promise<void>> => {
  try {
    await enforce({ secured: [], out: [], in: [] });
    return async (doors) => await enforce(doors, admitsPing);
  } catch (error) {
    const why = missingNftables().length > 0 ? 'nftables is not installed' : reasonOf(error);
    console.log(`The lab does not enforce security groups on this machine: ${why}.`);
    return async () => {};
  }
};

/** Replaces the rules atomically. Established connections stay open, as on AWS. */
const enforce = async (doors: SecurityRules, admitsPing = false): Promise<void> => {
  const ping = admitsPing ? 'insert rule inet security forward icmp type echo-request accept\n' : '';
  await mustRun('nft', ['-f', '-'], { input: rulesetOf(doors) + ping });
};

const TABLE = 'table inet security';

/**
 * Builds the nftables ruleset. Connection tracking admits replies. Lambda functions reach the emulated AWS services on
 * the router itself.
 */
export const rulesetOf = ({ secured, out, in: into }: SecurityRules): string =>
  `
add ${TABLE}
delete ${TABLE}
${TABLE} {
  chain leave {
${linesOf(out)}${secured.length === 0 ? '' : `ip saddr ${setOf(secured)} drop\n`}  }
  chain enter {
${linesOf(into)}${secured.length === 0 ? '' : `ip daddr ${setOf(secured)} drop\n`}  }
  chain forward {
    type filter hook forward priority 0; policy accept;
    ct state established,related accept
    jump leave
    jump enter
  }
  chain input {
    type filter hook input priority 0; policy accept;
    ct state established,related accept
    jump leave
  }
}
`;

const linesOf = (all: readonly Allowed[]): string =>
  all
    .filter(({ from, to }) => from.length > 0 && to.length > 0)
    .map(({ from, to, ports }) => {
      const which = ports === null ? '' : ` tcp dport ${ports[0]}-${ports[1]}`;
      return `ip saddr ${setOf(from)} ip daddr ${setOf(to)}${which} return\n`;
    })
    .join('');

const setOf = (addresses: readonly string[]): string => `{ ${addresses.join(', ')} }`;
