/**
 * Accounts for every instance of the active group and every member of the cluster. The other checks look only at
 * instances in service, and would pass a fleet that is smaller, or a cluster that is larger, than it seems.
 */

import { type Instance, isDetached, isInForeignStandby } from '../../core/model/observed/inventory.ts';
import type { Round } from '../../core/model/observed/probes.ts';
import { shell } from '../../core/shell.ts';
import { listed } from '../audit/part.ts';
import type { CheckContext } from '../context.ts';
import { aws } from '../fixes.ts';
import { isPastGrace } from '../launch/grace.ts';
import { type Check, type Fix, failed, notChecked, warning } from '../report.ts';

export const instanceProblems = (context: CheckContext): readonly Check[] => {
  const { inventory, group, members } = context;
  const report = (
    id: string,
    isMeant: (instance: Instance) => boolean,
    what: string,
    fixOf: (ids: readonly string[]) => Fix | string,
  ): readonly Check[] => {
    const ids = inventory.instances.filter(isMeant).map(({ instanceId }) => instanceId);
    return ids.length === 0 ? [] : [failed(id, `${listed(ids)}: ${what}`, fixOf(ids))];
  };
  const exitStandby = (ids: readonly string[]): readonly string[] => [
    aws(context, shell`autoscaling exit-standby --auto-scaling-group-name ${group.name} --instance-ids ${ids}`),
  ];
  const problems = [
    ...report('instance-standby', isInForeignStandby, 'in Standby, so neither serving nor replaced', (ids) => ({
      fix: 'if no deployment is at work there, put it back in service',
      commands: exitStandby(ids),
    })),
    ...report(
      'instance-detached',
      isDetached,
      'detached from the group, but still running',
      () => 'attach or terminate it',
    ),
    ...report(
      'instance-pending',
      (each) => each.lifecycle.startsWith('Pending') && isPastGrace(context, each),
      'still not in service after the startup grace',
      () => "complete or delete the group's launch hook",
    ),
    ...report(
      'instance-stopped',
      ({ lifecycle, ec2State }) => lifecycle === 'InService' && ec2State === 'stopped',
      'in service, but stopped',
      () => 'start or terminate it',
    ),
  ];
  if (problems.length > 0 || members.length >= inventory.desired) return problems;
  return [notChecked('instances', `only ${members.length} of ${inventory.desired} desired instances are in service`)];
};

/** Quorate supports members outside the group, so they do not change the verdict. */
export const outsiderWarnings = ({ inventory }: CheckContext, rounds: readonly Round[]): readonly Check[] => {
  const findings = rounds.flatMap((round) => ('failed' in round ? [] : Object.values(round.findings)));
  const known = new Set([
    ...inventory.instances.flatMap(({ address, otherAddresses = [] }) => [address, ...otherAddresses]),
    ...findings.flatMap(({ listedAs }) => listedAs ?? []),
  ]);
  const addresses = new Set(findings.flatMap(({ members }) => members ?? []).map(({ address }) => address));
  const outsiders = [...addresses].filter((address) => !known.has(address));
  if (outsiders.length === 0) return [];
  const detail = `${listed(outsiders)}: a cluster member outside the group, which Quorate cannot evict although requests wait for it. If it does not belong here, stop it and narrow the members' discovery`;
  return [warning('outsiders', detail)];
};
