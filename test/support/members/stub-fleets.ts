/** Whole fleets of stub members on the loopback interface, which answer REST, client and application requests. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { Fleet } from '../../../src/config/fleet.ts';
import type { InstanceRef } from '../../../src/core/model/observed/identity.ts';
import { SUBSCRIBE_TO_PROMOTIONS } from '../../../src/prober/client/messages.ts';
import { createMember, type MemberBehavior } from './client-member.ts';
import { fleetAt } from './members.ts';

export interface StubFleet {
  readonly fleet: Fleet;
  readonly nodes: readonly InstanceRef[];
}

export interface StubOptions {
  /** The second byte of all addresses, which keeps concurrent users apart. */
  readonly net: number;
  readonly fleets: number;
  /** In each fleet; at most 250. */
  readonly members: number;
  readonly isRestOff?: boolean;
  /**
   * A `stuck` member responds to everything but map reads. A member that is `slowOnBackups`
   * never tells whether its backups are in sync.
   */
  readonly faultOf?: (fleet: number, member: number) => StubFault | undefined;
}

type StubFault = 'stuck' | 'slowOnBackups';

export interface StubFleets {
  readonly fleets: readonly StubFleet[];
  /** How many client connections each instance has accepted. */
  readonly clientConnections: ReadonlyMap<string, number>;
  /** How many of them were listeners for lost partitions. */
  readonly listeners: ReadonlyMap<string, number>;
  readonly stop: () => void;
}

const response = (headers: string, body = ''): string =>
  `HTTP/1.1 200 OK\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`;

/** Returns the function that gives one member's list. */
const listsOf = (members: MemberBehavior['members']): ((uuid: string) => string) => {
  const entries = members.map(({ host, uuid }) => ({
    address: `[${host}]:5701`,
    liteMember: false,
    localMember: false,
    uuid,
    memberVersion: '5.7.0',
  }));
  const text = JSON.stringify({ members: entries, connectionCount: 1, allConnectionCount: members.length });
  return (uuid) => text.replace(`false,"uuid":"${uuid}"`, `true,"uuid":"${uuid}"`);
};

export const startStubFleets = async (options: StubOptions): Promise<StubFleets> => {
  const clientConnections = new Map<string, number>();
  const listeners = new Map<string, number>();
  const servers: Server[] = [];
  const sockets = new Set<Socket>();
  const health = `Hazelcast-NodeState: ACTIVE\r\nHazelcast-ClusterState: ACTIVE\r\nHazelcast-ClusterSize: ${options.members}\r\n`;

  const startFleet = async (at: number): Promise<StubFleet> => {
    const members = Array.from({ length: options.members }, (_, n) => ({
      instanceId: `i-${at}x${n}`,
      host: `127.${options.net}.${at}.${n + 1}`,
      uuid: `2c4e64a8-7a2d-453f-ad8d-${(at * 1_000 + n).toString(16).padStart(12, '0')}`,
    }));
    const listOf = listsOf(members);
    let port = 0;
    for (const [n, { instanceId, host, uuid }] of members.entries()) {
      const fault = options.faultOf?.(at, n);
      const onRequest = (type: number): void => {
        if (type === SUBSCRIBE_TO_PROMOTIONS.type) listeners.set(instanceId, (listeners.get(instanceId) ?? 0) + 1);
      };
      const speak = createMember({ uuid, members, migrations: 0, isStuck: fault === 'stuck', onRequest });
      const serve = (socket: Socket, first: Buffer): void => {
        const head = first.toString('latin1', 0, 40);
        if (head.startsWith('CP2')) {
          clientConnections.set(instanceId, (clientConnections.get(instanceId) ?? 0) + 1);
          speak(socket, first);
        } else if (head.startsWith('GET /check')) socket.end(response('', 'ok'));
        else if (options.isRestOff === true) socket.destroy();
        else if (head.startsWith('HEAD')) socket.write(response(health));
        else if (head.startsWith('GET /hazelcast/rest')) socket.write(response('', listOf(uuid)));
        else if (fault !== 'slowOnBackups') socket.write(response(''));
      };
      const server = createServer({ noDelay: true }, (socket) => {
        sockets.add(socket);
        socket.on('error', () => undefined).once('close', () => sockets.delete(socket));
        socket.once('data', (first: Buffer) => serve(socket, first));
      });
      servers.push(server);
      await once(server.listen(port, host), 'listening');
      ({ port } = server.address() as AddressInfo);
    }
    const plain = fleetAt(port, { name: `fleet${at}`, networks: [`127.${options.net}.${at}.0/24`] });
    return {
      fleet: { ...plain, member: { ...plain.member, canary: 'quorate-canary' } },
      nodes: members.map(({ instanceId, host }) => ({ instanceId, address: host })),
    };
  };
  const fleets: StubFleet[] = [];
  while (fleets.length < options.fleets) fleets.push(await startFleet(fleets.length));
  const stop = (): void => {
    for (const socket of sockets) socket.destroy();
    for (const server of servers) server.close();
  };
  return { fleets, clientConnections, listeners, stop };
};
