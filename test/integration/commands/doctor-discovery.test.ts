/** A role that may not look up its peers fails doctor only if a running member reports AWS discovery. */
import { expect, it } from 'vitest';
import type { CheckContext } from '../../../src/doctor/context.ts';
import { checkDiscovery } from '../../../src/doctor/launch/discovery.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { json } from '../../support/aws/wire-server.ts';
import { instance } from '../../support/core/observations.ts';

const { clients, answer } = useWire(() => ({ SendCommand: json({ Command: { CommandId: 'c-1' } }) }));

it.each([
  ['AWS discovery', 'configuration=member\ndiscovery=aws', 'failed'],
  ['another discovery', 'configuration=member', 'warning'],
  ['a file with AWS discovery, which they may ignore', 'configuration=file\ndiscovery=aws', 'warning'],
])('judges the role of members that have %s', async (_, settings, result) => {
  const invocation = { InstanceId: 'i-1', Status: 'Success', CommandPlugins: [{ Output: `${settings}\ndone` }] };
  answer({ ListCommandInvocations: json({ CommandInvocations: [invocation] }) });
  const context = { clients: clients(), members: [instance(1)], active: FLEET, own: { stage: 'prod' } };

  const { kind, status } = await checkDiscovery(context as unknown as CheckContext, 'denied');

  expect(kind ?? status).toBe(result);
});
