/**
 * Doctor's checks for the `sessions` capability: from inside the VPC, the session replication function reaches the
 * state table, a member and the snapshot bucket, and finds the Hazelcast maps that the fleets file names.
 */

import { forManualRetry } from '../../aws/sdk/failure.ts';
import { latestSnapshotAgeMs } from '../../core/data/snapshot.ts';
import { describeMapSize, describeUnnamed, describeWrongMapNames, UNNAMED_REMEDY } from '../../core/model/map-sizes.ts';
import type { ReplicationCheck } from '../../core/model/replication-check.ts';
import { seconds } from '../../core/seconds.ts';
import { shell } from '../../core/shell.ts';
import { type CheckContext, unread } from '../context.ts';
import { aws, missingRules, REDEPLOY } from '../fixes.ts';
import { checkSessionSize } from '../fleet/session-size.ts';
import {
  type Check,
  type Fix,
  failed,
  notChecked,
  notConfigured,
  passed,
  ruledOutByShadow,
  warning,
} from '../report.ts';

const NO_MAPS = 'no session maps, so a failover logs all users out';

/** A member rejects a wrong cluster name and missing credentials alike, so the fix names both causes. */
const SECURED_FIX =
  'If the members require TLS or client credentials, no sessions can be copied and no copies counted: remove sessions from the fleets file';

export const checkSessions = async (context: CheckContext): Promise<readonly Check[]> => {
  const { deps, side, members } = context;
  if (deps.checkReplication === undefined) return [notConfigured('maps', NO_MAPS)];
  const reply = await deps.checkReplication(side, members);
  if (!reply.ok) return [unread('courier', reply.error)];
  const { row, bucket, restore } = reply.value;
  return [
    row.ok
      ? passed('table', 'state table reached')
      : failed(
          'table',
          `session replication cannot reach DynamoDB: ${forManualRetry(row.error)}`,
          await openService(context, 'dynamodb'),
        ),
    ...(bucket?.ok === true ? [passed('bucket', 'snapshot bucket listed')] : []),
    ...(bucket?.ok === false ? [await bucketFailure(context, bucket.error)] : []),
    ...(bucket?.ok === true ? snapshotChecks(context, restore) : []),
    await checkMaps(context, reply.value),
    ...checkUnnamed(reply.value),
    ...checkSessionSize(context.fleet, reply.value),
  ];
};

const SNAPSHOT_FIX =
  "remove that cause; usually the KMS key is disabled, or its policy or the bucket's does not admit the courier's role";

/** A bucket that can be listed may still refuse a write, and a key that encrypts may refuse to decrypt. */
const snapshotChecks = ({ row, fleet, deps }: CheckContext, restore: ReplicationCheck['restore']): readonly Check[] => {
  const snapshots = row.state?.vault ?? null;
  const ageMs = latestSnapshotAgeMs(snapshots, deps.clock.nowMs());
  const error = snapshots?.word?.error ?? null;
  if (restore?.ok === false)
    return [failed('restore', `the newest snapshot cannot be read: ${forManualRetry(restore.error)}`, SNAPSHOT_FIX)];
  if (error !== null) return [failed('snapshot', `the last snapshot failed: ${forManualRetry(error)}`, SNAPSHOT_FIX)];
  if (ageMs !== null && ageMs > (fleet.policy.vault?.maxAgeMs ?? Infinity)) {
    const detail = `the newest snapshot is ${seconds(ageMs)} old, too old to be restored`;
    return [failed('snapshot', detail, 'see npx --no-install quorate status, and the log of the courier function')];
  }
  if (restore?.ok === true) return [passed('restore', 'newest snapshot decrypted')];
  return fleet.policy.mode === 'shadow'
    ? [ruledOutByShadow('restore', 'snapshots are taken only in mode act')]
    : [notChecked('restore', 'no snapshot could be read yet')];
};

const bucketFailure = async (context: CheckContext, error: string): Promise<Check> => {
  const fix = /NoSuchBucket|AccessDenied|PermanentRedirect|not authorized/.test(error)
    ? `set sessions.vault.bucket to a bucket of this region whose policy admits the courier's role, ${REDEPLOY}`
    : await openService(context, 's3');
  return failed('bucket', `the snapshot bucket cannot be listed: ${forManualRetry(error)}`, fix);
};

const checkMaps = async (context: CheckContext, { member, maps }: ReplicationCheck): Promise<Check> => {
  const { active, members, network } = context;
  if (members.length === 0) return notChecked('member', 'the group has no instance in service');
  if (!member.ok) {
    const known = await network();
    const fix =
      (known && missingRules(context, known, 'nodes', active.member.port)) ??
      `set the cluster name to that of the members (now ${active.member.cluster}), ${REDEPLOY}. ${SECURED_FIX}`;
    return failed('member', `session replication reaches no member: ${member.error}`, fix);
  }
  if (!maps.ok) return notChecked('maps', maps.error);
  const wrong = describeWrongMapNames(maps.value);
  if (wrong !== null) return failed('maps', wrong, `set sessions.maps to the maps that hold sessions, ${REDEPLOY}`);
  const named = maps.value.filter(({ isNamed }) => isNamed);
  const sizes = `map ${named.map(describeMapSize).join(', ')}`;
  // Only a map with entries proves that its name is right. Hazelcast creates a map on first use, so on an idle cluster
  // a misspelled name looks the same as a correct one.
  return named.some(({ size }) => size !== null && size > 0)
    ? passed('maps', sizes)
    : notChecked('maps', `${sizes}, so the name is unproven: log in once, and run doctor again`);
};

/** Such data does not stop a failover, so this is only a warning. */
const checkUnnamed = ({ maps }: ReplicationCheck): readonly Check[] => {
  const unnamed = maps.ok ? describeUnnamed(maps.value) : null;
  return unnamed === null
    ? []
    : [warning('unnamed-maps', `a failover will keep the old group for ${unnamed}. ${UNNAMED_REMEDY}`)];
};

const openService = async (context: CheckContext, service: 'dynamodb' | 's3'): Promise<Fix> => {
  const name = `com.amazonaws.${context.own.region}.${service}`;
  const endpoint = `give the probers' subnets a gateway endpoint for ${name}, or a NAT gateway`;
  const network = await context.network();
  const [group] = network?.probers ?? [];
  const prefixList = network?.prefixLists.get(name);
  if (group === undefined || prefixList === undefined)
    return { fix: `${endpoint}, and allow TCP port 443 out of their security group` };
  if (network?.probers.some((each) => each.reachesService(prefixList))) return { fix: endpoint };
  const ports = { IpProtocol: 'tcp', FromPort: 443, ToPort: 443 };
  const permissions = JSON.stringify([{ ...ports, PrefixListIds: [{ PrefixListId: prefixList }] }]);
  const command = shell`ec2 authorize-security-group-egress --group-id ${group.id} --ip-permissions ${permissions}`;
  return {
    fix: `allow TCP port 443 out of the probers' security group; if that is not enough, ${endpoint}`,
    commands: [aws(context, command)],
  };
};
