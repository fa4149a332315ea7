/** Relays connections unchanged into the lab's namespaces, which share only files with the machine. */
import { connect, createServer, type ListenOptions, type NetConnectOpts } from 'node:net';

/**
 * Forwards connections from `from` to `to` until this process exits.
 * @returns the TCP port on which it listens; `null` for a socket file
 * @throws Error when it cannot listen
 */
export const startRelay = async (from: ListenOptions, to: NetConnectOpts): Promise<number | null> => {
  const server = createServer((near) => {
    const far = connect(to);
    const end = (): void => {
      near.destroy();
      far.destroy();
    };
    near.once('error', end);
    far.once('error', end);
    near.pipe(far).pipe(near);
  });
  // The relay must not keep this process alive after its target has exited.
  server.unref();
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(from, resolve);
  });
  const address = server.address();
  return typeof address === 'string' ? null : (address?.port ?? null);
};
