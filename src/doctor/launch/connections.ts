/**
 * Evaluates whether security groups and network ACLs would allow a new TCP connection. An open connection proves
 * nothing about the next one, because it outlives the security group rule that allowed it.
 */
import type { NetworkAclEntry } from '@aws-sdk/client-ec2';
import { contains, overlaps, type SecurityGroup } from '../aws/security-groups.ts';
import type { NetworkAcl } from '../aws/vpc.ts';

/** An address, or the address range of a subnet. */
export interface Place {
  readonly subnet: string;
  readonly block: string;
}

export interface ConnectionEnd {
  readonly name: string;
  /** An end without security groups filters nothing. */
  readonly groups: readonly SecurityGroup[];
  readonly places: readonly Place[];
  /**
   * AWS runs this end at addresses that doctor does not know, so a rule for any part of a place counts. Such an end
   * also uses lower source ports than Linux does.
   */
  readonly isManaged?: true;
}

export type Connection = readonly [from: ConnectionEnd, to: ConnectionEnd, port: number];

const passes = (own: ConnectionEnd, rules: 'admits' | 'reaches', peer: ConnectionEnd, port: number): boolean => {
  const covers = peer.isManaged === true ? overlaps : contains;
  const isAllowed = ({ block }: Place): boolean =>
    own.groups.some((each) => each[rules](peer.groups, port, (range) => covers(range, block)));
  return own.groups.length === 0 || peer.places.every(isAllowed);
};

export const mayLeave = ([from, to, port]: Connection): boolean => passes(from, 'reaches', to, port);

export const mayEnter = ([from, to, port]: Connection): boolean => passes(to, 'admits', from, port);

/**
 * Samples of the source ports to which replies go. Linux uses 32768 to 60999, and load balancers and Lambda 1024 to
 * 65535. Samples are tested instead of the range, because denying single ports such as 3389 is common and harmless.
 */
const REPLY_PORTS = { linux: [33_333, 60_606], managed: [22_222, 33_333, 60_606] } as const;

/** Describes each network ACL that would drop the connection or its replies. ACLs do not filter within a subnet. */
export const aclsAgainst = (acls: readonly NetworkAcl[], [from, to, port]: Connection): readonly string[] => {
  const replyPorts = REPLY_PORTS[from.isManaged === true ? 'managed' : 'linux'];
  const against = (source: Place, target: Place, ports: readonly number[], what: string): readonly string[] =>
    acls.flatMap(({ id, subnets, entries }) => {
      const denies = (own: Place, isEgress: boolean, peer: Place): boolean =>
        subnets.includes(own.subnet) && ports.some((each) => !aclAllows(entries, isEgress, peer.block, each));
      return [
        ...(denies(source, true, target) ? [`${id} denies outbound ${what}`] : []),
        ...(denies(target, false, source) ? [`${id} denies inbound ${what}`] : []),
      ];
    });
  return from.places.flatMap((source) =>
    to.places
      .filter(({ subnet }) => subnet !== source.subnet)
      .flatMap((target) => [
        ...against(source, target, [port], `port ${port}`),
        ...against(target, source, replyPorts, 'replies to ephemeral ports'),
      ]),
  );
};

const TCP = '6';

/** The first matching entry decides. If an entry covers only a part of the block, the doubt counts as allowed. */
const aclAllows = (entries: readonly NetworkAclEntry[], isEgress: boolean, block: string, port: number): boolean =>
  entries
    .filter(({ Egress = false }) => Egress === isEgress)
    .filter(
      ({ Protocol, PortRange: { From = 0, To = 0 } = {} }) =>
        Protocol === '-1' || (Protocol === TCP && From <= port && port <= To),
    )
    .find(({ CidrBlock = '', RuleAction }) => (RuleAction === 'allow' ? overlaps : contains)(CidrBlock, block))
    ?.RuleAction === 'allow';
