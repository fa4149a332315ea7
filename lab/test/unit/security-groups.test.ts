/** How EC2's security groups translate into the lab's packet filter. */
import { describe, expect, it } from 'vitest';
import { securityRulesOf } from '../../aws/ec2/security-groups.ts';
import { rulesetOf } from '../../namespaces/packet-filter.ts';
import { PLAN } from '../../run/interfaces.ts';

const at = (PrivateIpAddress: string, ...groups: string[]) => ({
  PrivateIpAddress,
  Groups: groups.map((GroupId) => ({ GroupId })),
});
const INTERFACES = [at('10.0.0.1', 'nodes'), at('10.0.0.2', 'nodes'), at('10.0.0.9', 'observers')];
const tcp = (port: number, peer: object) => ({
  IpProtocol: 'tcp',
  FromPort: port,
  ToPort: port,
  ...peer,
});
const NODES = ['10.0.0.1', '10.0.0.2'];
const OBSERVERS = ['10.0.0.9'];

describe('security groups', () => {
  it('admit members of the group that a rule names, only at its port', () => {
    const IpPermissions = [tcp(5701, { UserIdGroupPairs: [{ GroupId: 'observers' }] })];
    const doors = securityRulesOf([{ GroupId: 'nodes', IpPermissions }], INTERFACES, []);
    expect(doors).toEqual({
      secured: NODES,
      out: [],
      in: [{ from: OBSERVERS, to: NODES, ports: [5701, 5701] }],
    });
  });

  it.each([
    ['the prefix list of one service', { PrefixListIds: [{ PrefixListId: 'pl-1' }] }, [PLAN.dynamodbPort]],
    ['everywhere', { IpRanges: [{ CidrIp: '0.0.0.0/0' }] }, [PLAN.dynamodbPort, PLAN.s3Port]],
    ['an address of the VPC', { IpRanges: [{ CidrIp: '10.0.0.1/32' }] }, []],
  ])('let functions out to services of AWS by port 443 to %s', (_, peer, ports) => {
    const lists = [{ PrefixListId: 'pl-1', PrefixListName: 'com.amazonaws.eu-central-1.dynamodb' }];
    const reach = (port: number) =>
      securityRulesOf([{ GroupId: 'observers', IpPermissionsEgress: [tcp(port, peer)] }], INTERFACES, lists)
        .out.filter(({ to }) => to.includes(PLAN.endpoint))
        .map((allowed) => allowed.ports?.[0]);
    expect(reach(443)).toEqual(ports);
    expect(reach(80)).toEqual([]);
  });

  it('filter new connections, but no interface without a group', () => {
    const open = rulesetOf({ secured: [], out: [], in: [] });
    expect(open).toContain('ct state established,related accept');
    expect(open).not.toContain('drop');
    const shut = rulesetOf({
      secured: NODES,
      out: [{ from: NODES, to: ['0.0.0.0/0'], ports: null }],
      in: [{ from: OBSERVERS, to: NODES, ports: [5701, 5701] }],
    });
    expect(shut).toContain('ip saddr { 10.0.0.9 } ip daddr { 10.0.0.1, 10.0.0.2 } tcp dport 5701-5701 return');
    expect(shut).toContain('ip daddr { 10.0.0.1, 10.0.0.2 } drop');
  });
});
