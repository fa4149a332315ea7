/**
 * Checks the KMS keys of the next instance's volumes. A running instance holds its data keys, so it does not notice a
 * key that was disabled or closed to Auto Scaling.
 */
import { readKey, readVolumeKeys } from '../aws/keys.ts';
import type { LaunchResources } from '../aws/launch-resources.ts';
import type { CheckContext } from '../context.ts';
import { policyAllows } from '../deployment/resource-policy.ts';
import { type Check, failed, outOfReach } from '../report.ts';
import type { NextInstance } from './next-instance.ts';

/** What Auto Scaling needs to attach an encrypted volume. */
const ACTION = 'kms:CreateGrant';

/** @throws CallFailed */
export const checkVolumeKeys = async (
  { clients, own, signal }: CheckContext,
  { group, settings }: NextInstance,
  { image }: LaunchResources,
): Promise<readonly Check[]> => {
  // A service-linked role has no KMS permissions of its own, so only the key's policy or a grant can give them.
  const role =
    group.description.ServiceLinkedRoleARN ??
    `arn:aws:iam::${own.account}:role/aws-service-role/autoscaling.amazonaws.com/AWSServiceRoleForAutoScaling`;
  const access = { principals: [role], action: ACTION, context: { 'aws:principalarn': role } };
  const problemsOf = async (id: string): Promise<readonly Check[]> => {
    const key = await readKey(clients, id, signal);
    const subject = `the KMS key ${id} of the volumes of group ${group.name}`;
    switch (key.kind) {
      case 'aws-managed':
        return [];
      case 'unreadable':
        return [outOfReach('launch-key', `${subject} does not let doctor read it`)];
      case 'unusable':
        return [
          failed('launch-key', `${subject} is ${key.state}, which fails every launch`, 'enable it, or use another key'),
        ];
      case 'enabled':
        return key.grantees.includes(role) || policyAllows(key.policy, access)
          ? []
          : [
              failed(
                'launch-key',
                `${subject} does not admit Auto Scaling, which fails every launch`,
                `in its policy, allow its use and ${ACTION} to ${role}`,
              ),
            ];
    }
  };
  return (await Promise.all((await readVolumeKeys(clients, settings, image, signal)).map(problemsOf))).flat();
};
