/** What a group would launch next, with the running members that it is compared with. */
import type { Instance as Described } from '@aws-sdk/client-ec2';
import type { GroupSetup } from '../aws/group-setup.ts';
import type { LaunchSettings } from '../aws/launch-template.ts';
import type { Subnet } from '../aws/subnets.ts';
import { type Check, failed } from '../report.ts';

export interface NextInstance {
  readonly group: GroupSetup;
  /** The group is the active one, so the instance joins the running members. A standby forms its own cluster. */
  readonly joins: boolean;
  /** The launch template version or launch configuration, for operators. */
  readonly source: string;
  readonly settings: LaunchSettings;
  readonly subnets: readonly Subnet[];
  readonly running: readonly Described[];
}

export const cannotLaunch = ({ group, source }: Pick<NextInstance, 'group' | 'source'>, why: string): Check =>
  failed(
    'launch',
    `group ${group.name} cannot launch ${source}: ${why}`,
    'correct that in a new version, and point the group to it',
  );
