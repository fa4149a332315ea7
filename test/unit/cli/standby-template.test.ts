/** The standby that `init --standby` generates for a group with mixed architectures. */
import type { AutoScalingGroup } from '@aws-sdk/client-auto-scaling';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { copiedTags } from '../../../src/cli/setup/init/standby-omissions.ts';
import { ARM, useMixedStandby, X86 } from '../../support/cli/mixed-group.ts';

const generate = useMixedStandby();

it("resolves each override's launch template to an id and a version number", async () => {
  const { text } = await generate();

  expect(parse(text)).toMatchObject({
    Parameters: {
      LaunchTemplateId: { Default: X86 },
      Override2LaunchTemplateId: { Default: ARM },
      Override2LaunchTemplateVersion: { Default: '7' },
    },
  });
  expect(text).not.toMatch(/\$Latest|LaunchTemplateName/);
});

it('boots no live launch template when the standby has its own', async () => {
  const { text, omissions } = await generate('standby');

  expect(text).not.toContain(ARM);
  expect(omissions.join()).toContain('m7g.large: create the stack with --parameter-overrides Override2');
});

it('copies no discovery tag, and lists what it left out', async () => {
  const { text, omissions } = await generate();

  expect(text).toContain('Key: team');
  expect(text).not.toMatch(/hz-cluster|Key: role/);
  expect(omissions.join()).toMatch(/hz-cluster=api.*role=blue.*scale-in protection/);
});

it('knows a discovery tag by its value too', () => {
  const Tags = Object.entries({ type: 'hz-nodes', role: 'hazelcast', team: 'shop' }).map(([Key, Value]) => ({
    Key,
    Value,
  }));

  expect(copiedTags({ Tags } as AutoScalingGroup, 'dev')).toEqual([{ Key: 'team', Value: 'shop' }]);
});
