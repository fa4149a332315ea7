/** Revokes and restores the rules that admit the probers to the member ports, whoever created them. */
import {
  AuthorizeSecurityGroupIngressCommand,
  DescribeSecurityGroupsCommand,
  type IpPermission,
  RevokeSecurityGroupIngressCommand,
} from '@aws-sdk/client-ec2';
import type { Clients } from '../aws/gateway/clients.ts';
import { SPARE_MEMBER_PORTS } from '../aws/world/world-security.ts';

/** Each method returns what it has done. */
export interface ProbersRules {
  revoke(): Promise<string>;
  restore(): Promise<string>;
}

const describe = ({ FromPort, ToPort, UserIdGroupPairs }: IpPermission): string =>
  `TCP ${FromPort === ToPort ? FromPort : `${FromPort}-${ToPort}`} from ${UserIdGroupPairs?.[0]?.GroupId}`;

/** @param GroupId the members' security group */
export const createProbersRules = (
  { ec2 }: Pick<Clients, 'ec2'>,
  GroupId: string,
  memberPort: number,
): ProbersRules => {
  /** Any other source than the members counts, because a deployment can create the probers' group. */
  const read = async (): Promise<IpPermission[]> => {
    const { SecurityGroups = [] } = await ec2.send(new DescribeSecurityGroupsCommand({ GroupIds: [GroupId] }));
    return (SecurityGroups[0]?.IpPermissions ?? []).flatMap(
      ({ IpProtocol, FromPort = 0, ToPort = 0, UserIdGroupPairs = [] }) =>
        FromPort > memberPort + SPARE_MEMBER_PORTS || ToPort < memberPort
          ? []
          : UserIdGroupPairs.filter((source) => source.GroupId !== GroupId).map((source) => ({
              IpProtocol,
              FromPort,
              ToPort,
              UserIdGroupPairs: [source],
            })),
    );
  };
  const revoked = new Map<string, IpPermission>();
  return {
    revoke: async () => {
      const IpPermissions = await read();
      if (IpPermissions.length === 0)
        throw new Error(`no rule of ${GroupId} admits the probers to the member ports: deploy Quorate, or run restore`);
      await ec2.send(new RevokeSecurityGroupIngressCommand({ GroupId, IpPermissions }));
      for (const rule of IpPermissions) revoked.set(describe(rule), rule);
      return `revoked in ${GroupId}: ${IpPermissions.map(describe).join(', ')}`;
    },
    restore: async () => {
      // The person on call may have restored some already, and EC2 refuses a duplicate.
      for (const rule of await read()) revoked.delete(describe(rule));
      const IpPermissions = [...revoked.values()];
      if (IpPermissions.length === 0) throw new Error(`no rule that the drill has revoked is missing in ${GroupId}`);
      await ec2.send(new AuthorizeSecurityGroupIngressCommand({ GroupId, IpPermissions }));
      revoked.clear();
      return `restored in ${GroupId}: ${IpPermissions.map(describe).join(', ')}`;
    },
  };
};
