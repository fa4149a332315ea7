/** One connection to a member, in the client protocol. What goes wrong on it ends it, and nothing else. */
import { connect, type Socket } from 'node:net';
import { connect as secure } from 'node:tls';
import type { Endpoint } from '../attempt.ts';
import { type Failure, failureOf, wrong } from '../failure.ts';
import { correlationOf, createReader, encode, type Message, type Request, typeOf } from './frames.ts';

export interface Peer {
  /** Never rejects. `null`: the connection ended before an answer came. */
  readonly ask: (request: Request) => Promise<Message | null>;
  /** Why it ended; `null`: it is open. */
  readonly failure: () => Failure | null;
  readonly close: () => void;
}

/** Version 2 of the protocol. */
const HELLO = 'CP2';
/** What a web server or a proxy answers to that. */
const HTTP = /^HTTP\//;

interface Question {
  readonly type: number;
  readonly resolve: (answer: Message | null) => void;
}

/** An error has no type of its own. */
const isAnswer = (message: Message, { type }: Question): boolean =>
  typeOf(message) === type + 1 || typeOf(message) === 0;

/**
 * What is asked waits until the connection is there.
 * @param hear gets what the member tells by itself.
 */
export const connectPeer = ({ address, port }: Endpoint, isSecure: boolean, hear: (event: Message) => void): Peer => {
  const to = { host: address, port };
  // The certificate is for a name, and an address is called; nothing secret is sent.
  const socket: Socket = isSecure ? secure({ ...to, rejectUnauthorized: false }) : connect(to);
  const open = new Map<number, Question>();
  const read = createReader();
  let asked = 0;
  let isConnected = false;
  let ended: Failure | null = null;
  const end = (failure: Failure): void => {
    if (ended !== null) return;
    ended = failure;
    socket.destroy();
    for (const { resolve } of open.values()) resolve(null);
    open.clear();
  };
  // What is not answered must not keep a process alive.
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
      const question = open.get(correlationOf(message));
      // What it tells by itself has the number of the question that it began with, and may come before the answer.
      if (question === undefined || !isAnswer(message, question)) hear(message);
      else {
        open.delete(correlationOf(message));
        question.resolve(message);
      }
    }
  });
  socket.write(HELLO);
  return {
    ask: async (request) => {
      if (ended !== null) return null;
      asked += 1;
      const { promise, resolve } = Promise.withResolvers<Message | null>();
      open.set(asked, { type: request.type, resolve });
      socket.write(encode(request, asked));
      return await promise;
    },
    failure: () => ended,
    close: () => end(wrong('closed', 'by us')),
  };
};
