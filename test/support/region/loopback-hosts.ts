/**
 * Preloaded into a packaged function that connects to hosts. It redirects 10.77.1.4 to 127.77.1.4, where the eviction
 * tests' hosts listen. Everything above the socket layer is unchanged.
 */
import { Socket } from 'node:net';
import { loopbackOf } from '../eviction/hosts.ts';

const straight = Reflect.get(Socket.prototype, 'connect') as (...args: unknown[]) => Socket;
const bent = new Proxy(straight, {
  apply: (connect, socket, args: unknown[]) => {
    // `net.connect` passes its arguments as one array.
    const [options] = [args[0]].flat() as [{ host?: string } | undefined];
    if (options?.host !== undefined) options.host = loopbackOf(options.host);
    return Reflect.apply(connect, socket, args);
  },
});
Reflect.set(Socket.prototype, 'connect', bent);
