/** The drill's commands `revoke` and `restore`, against the emulated EC2. */
import { AuthorizeSecurityGroupIngressCommand, DescribeSecurityGroupsCommand } from '@aws-sdk/client-ec2';
import { expect, it, onTestFinished } from 'vitest';
import { skipWithoutMoto, startBench } from '../../../test/support/region/region-fixture.ts';
import { createWorld } from '../../aws/world/world.ts';
import { tcp } from '../../aws/world/world-security.ts';
import { createProbersRules } from '../../drill/probers-rules.ts';

it.skipIf(skipWithoutMoto)("revokes only the probers' member ports, and restores what is still missing", async () => {
  const bench = await startBench();
  onTestFinished(bench.stop);
  const { ec2 } = bench.clients;
  const { nodes, observers } = (await createWorld(bench.clients, { size: 0 })).securityGroups;
  const admitted = async (): Promise<readonly string[]> => {
    const { SecurityGroups = [] } = await ec2.send(new DescribeSecurityGroupsCommand({ GroupIds: [nodes] }));
    return (SecurityGroups[0]?.IpPermissions ?? [])
      .flatMap(({ FromPort, UserIdGroupPairs = [] }) => UserIdGroupPairs.map(({ GroupId }) => `${GroupId} ${FromPort}`))
      .toSorted();
  };
  const rules = createProbersRules(bench.clients, nodes, 5701);
  const before = await admitted();

  await rules.revoke();
  const left = await admitted();
  expect(before.filter((rule) => !left.includes(rule))).toEqual([`${observers} 5701`, `${observers} 5702`]);
  await expect(rules.revoke()).rejects.toThrow('run restore');

  await ec2.send(new AuthorizeSecurityGroupIngressCommand({ GroupId: nodes, IpPermissions: tcp(observers, 5701) }));
  expect(await rules.restore()).toBe(`restored in ${nodes}: TCP 5702-5708 from ${observers}`);
  expect(await admitted()).toEqual(before);
  await expect(rules.restore()).rejects.toThrow('no rule that the drill has revoked is missing');
});
