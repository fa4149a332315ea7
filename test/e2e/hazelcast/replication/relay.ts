/** A TCP relay in front of one member, whose open connections can be stalled while new ones work. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { PORT } from '../releases.ts';

export interface Relay {
  readonly address: string;
  readonly connections: () => number;
  /**
   * Stops delivering responses and events on the connections that are currently open, as if the member's output thread
   * were starved.
   */
  readonly stall: () => void;
  readonly stop: () => void;
}

export const startRelay = async (address: string, member: string): Promise<Relay> => {
  const pairs: (readonly [client: Socket, upstream: Socket])[] = [];
  const server = createServer((client) => {
    const upstream = connect(PORT, member);
    pairs.push([client, upstream]);
    client.on('error', () => upstream.destroy()).pipe(upstream);
    upstream.on('error', () => client.destroy()).pipe(client);
  });
  await once(server.listen(PORT, address), 'listening');
  return {
    address,
    connections: () => pairs.length,
    stall: () => {
      for (const [client, upstream] of pairs) upstream.unpipe(client);
    },
    stop: () => {
      server.close();
      for (const socket of pairs.flat()) socket.destroy();
    },
  };
};
