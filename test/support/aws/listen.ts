import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

/** Starts the server on a free loopback port, and returns that port. */
export const listen = async (server: Server, host = '127.0.0.1'): Promise<number> => {
  server.listen(0, host);
  await once(server, 'listening');
  const address = server.address();
  if (address === null || typeof address === 'string') throw new Error('not a TCP server');
  return address.port;
};

/** Finds a port that is free on every address, so that servers on different addresses can use the same port number. */
export const freePort = async (): Promise<number> => {
  const server = createServer();
  const port = await listen(server, '0.0.0.0');
  await once(server.close(), 'close');
  return port;
};

/** The environment variables that give a test's SDK clients their region, endpoint and credentials. */
export const awsEnvironment = (endpoint: string): Readonly<Record<string, string>> => ({
  AWS_ENDPOINT_URL: endpoint,
  AWS_REGION: 'eu-central-1',
  AWS_ACCESS_KEY_ID: 'test',
  AWS_SECRET_ACCESS_KEY: 'test',
  AWS_EC2_METADATA_DISABLED: 'true',
});
