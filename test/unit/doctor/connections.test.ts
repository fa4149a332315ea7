/** Tests that doctor evaluates network ACLs as AWS does, and raises no alarm for common correct ones. */
import type { NetworkAclEntry } from '@aws-sdk/client-ec2';
import { expect, it } from 'vitest';
import { aclsAgainst, type ConnectionEnd } from '../../../src/doctor/launch/connections.ts';

const endIn = (subnet: string, block: string): ConnectionEnd => ({ name: '', groups: [], places: [{ subnet, block }] });
const [A, B] = [endIn('a', '10.0.1.0/24'), endIn('b', '10.0.2.0/24')];

const tcp = (RuleAction: 'allow' | 'deny', From: number, To: number, CidrBlock = '0.0.0.0/0'): NetworkAclEntry => ({
  RuleAction,
  Protocol: '6',
  PortRange: { From, To },
  CidrBlock,
});
const ALL = tcp('allow', 0, 65_535);
const out = (entry: NetworkAclEntry): NetworkAclEntry => ({ ...entry, Egress: true });
const REPLIES = 'acl denies outbound replies to ephemeral ports';

it.each<[string, ConnectionEnd, readonly NetworkAclEntry[], readonly string[]]>([
  ['everything allowed', A, [ALL, out(ALL)], []],
  [
    'RDP and one stranger denied',
    A,
    [tcp('deny', 3389, 3389), tcp('deny', 0, 65_535, '10.0.1.9/32'), ALL, out(ALL)],
    [],
  ],
  ['a deny after the allow', A, [ALL, tcp('deny', 5701, 5701), out(ALL)], []],
  ['a deny before the allow', A, [tcp('deny', 5701, 5701), ALL, out(ALL)], ['acl denies inbound port 5701']],
  ['no rule for replies', A, [ALL, out(tcp('allow', 443, 443))], [REPLIES]],
  ["Linux's reply ports, for a host", A, [ALL, out(tcp('allow', 32_768, 61_000))], []],
  [
    "Linux's reply ports, for a load balancer",
    { ...A, isManaged: true },
    [ALL, out(tcp('allow', 32_768, 61_000))],
    [REPLIES],
  ],
  ['no rule, within one subnet', B, [], []],
])('an ACL with %s', (_, from, entries, expected) => {
  expect(aclsAgainst([{ id: 'acl', subnets: ['b'], entries }], [from, B, 5701])).toEqual(expected);
});
