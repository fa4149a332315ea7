/** Session replication's own client against members that require TLS or credentials, and what doctor makes of it. */
import { createServer, type Socket } from 'node:net';
import { createServer as createSecure } from 'node:tls';
import { expect, it } from 'vitest';
import { checkSessions } from '../../../src/doctor/capabilities/sessions.ts';
import type { CheckContext } from '../../../src/doctor/context.ts';
import { checkClusterMaps } from '../../../src/sessions/hazelcast/connect.ts';
import { listen } from '../../support/aws/listen.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { createMember } from '../../support/members/client-member.ts';

const rejectLogin = (socket: Socket): void => {
  const serve = createMember({ uuid: '2c4e64a8-7a2d-453f-ad8d-000000000001', members: [], status: 1 });
  socket.on('error', () => undefined).once('data', (chunk: Buffer) => serve(socket, chunk));
};

it.each([
  ['TLS', () => createSecure({})],
  ['credentials', () => createServer(rejectLogin)],
])('doctor fails for a fleet with sessions whose members require %s', async (cause, create) => {
  const server = create();
  const cluster = await checkClusterMaps({ cluster: 'api', port: await listen(server), addresses: ['127.0.0.1'] }, []);
  server.close();
  const value = { row: { ok: true }, bucket: null, ...cluster };

  const checks = await checkSessions({
    fleet: FLEET,
    active: FLEET,
    members: [{}],
    network: async () => null,
    deps: { checkReplication: async () => ({ ok: true, value }) },
  } as unknown as CheckContext);

  expect(checks.find(({ id }) => id === 'member')).toMatchObject({
    status: 'failed',
    fix: expect.stringContaining(cause),
  });
});
