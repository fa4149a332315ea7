/** One client-protocol socket to a member. An error closes this connection and affects nothing else. */
import type { Endpoint } from '../attempt.ts';
import { failureOf, type ProbeFailure, wrong } from '../failure.ts';
import { openSocket } from '../sockets.ts';
import { correlationOf, createReader, encode, type ProtocolMessage, type Request, typeOf } from './frames.ts';

export interface Peer {
  /** Never rejects. Returns `null` if the connection ended before a response arrived. */
  readonly ask: (request: Request) => Promise<ProtocolMessage | null>;
  /** Why the connection ended, or `null` while it is open. */
  readonly failure: () => ProbeFailure | null;
  readonly close: () => void;
}

/** Version 2 of the protocol. */
const HELLO = 'CP2';
/** How a web server or a proxy responds to `HELLO`. */
const HTTP = /^HTTP\//;

interface AwaitedResponse {
  readonly type: number;
  readonly resolve: (answer: ProtocolMessage | null) => void;
}

/** A response has the request's type plus 1. An error has type 0, whatever the request. */
const isResponseTo = (message: ProtocolMessage, { type }: AwaitedResponse): boolean =>
  typeOf(message) === type + 1 || typeOf(message) === 0;

/**
 * Requests are buffered until the connection is established.
 * @param onEvent receives the events that the member pushes.
 */
export const connectPeer = (endpoint: Endpoint, isSecure: boolean, onEvent: (event: ProtocolMessage) => void): Peer => {
  // Nothing secret is sent, so an unverified certificate does no harm.
  const socket = openSocket(endpoint, isSecure);
  const open = new Map<number, AwaitedResponse>();
  const read = createReader();
  let lastCorrelationId = 0;
  let isConnected = false;
  let ended: ProbeFailure | null = null;
  const end = (failure: ProbeFailure): void => {
    if (ended !== null) return;
    ended = failure;
    socket.destroy();
    for (const { resolve } of open.values()) resolve(null);
    open.clear();
  };
  // An unanswered request must not keep the process alive.
  socket.unref();
  socket.setNoDelay(true);
  socket.once('connect', () => {
    isConnected = true;
  });
  socket.on('error', (error) => end(failureOf(error, isConnected)));
  socket.once('close', () => end(wrong('closed', 'the member hung up')));
  socket.on('data', (chunk: Buffer) => {
    if (ended !== null) return;
    const messages = read(chunk);
    if (typeof messages === 'string') {
      const isHttp = HTTP.test(chunk.toString('latin1', 0, 5));
      end(wrong(messages, isHttp ? 'HTTP' : 'not the protocol of Hazelcast clients'));
      return;
    }
    for (const message of messages) {
      const awaited = open.get(correlationOf(message));
      // An event carries the correlation ID of the request that subscribed to it, and may arrive before that request's
      // response.
      if (awaited === undefined || !isResponseTo(message, awaited)) onEvent(message);
      else {
        open.delete(correlationOf(message));
        awaited.resolve(message);
      }
    }
  });
  socket.write(HELLO);
  return {
    ask: async (request) => {
      if (ended !== null) return null;
      lastCorrelationId += 1;
      const { promise, resolve } = Promise.withResolvers<ProtocolMessage | null>();
      open.set(lastCorrelationId, { type: request.type, resolve });
      socket.write(encode(request, lastCorrelationId));
      return await promise;
    },
    failure: () => ended,
    close: () => end(wrong('closed', 'by us')),
  };
};
