/** Carries a drill's requests over a Unix socket, because the lab's namespaces share only files with the machine. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, request as post, type Server } from 'node:http';
import { json } from 'node:stream/consumers';
import * as v from 'valibot';
import { reasonOf } from '../namespaces/command.ts';
import { type Drill, DrillReply, DrillRequest } from './protocol.ts';

/** @throws Error when it cannot listen */
export const serveDrill = async (path: string, drill: Drill): Promise<Server> => {
  const replyTo = async (request: IncomingMessage): Promise<DrillReply> => {
    try {
      return { entries: [...(await drill(v.parse(DrillRequest, await json(request))))] };
    } catch (error) {
      return { error: reasonOf(error) };
    }
  };
  const server = createServer((request, response) => {
    void replyTo(request).then((reply) => response.end(JSON.stringify(reply)));
  });
  await once(server.listen(path), 'listening');
  return server;
};

/** @param absent the error's message if nothing listens on the socket */
export const connectDrill =
  (socketPath: string, absent: string): Drill =>
  async (request) => {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      post({ socketPath, method: 'POST', agent: false }, resolve)
        .once('error', () => reject(new Error(absent)))
        .end(JSON.stringify(request));
    });
    const reply = v.parse(DrillReply, await json(response));
    if ('error' in reply) throw new Error(reply.error);
    return reply.entries;
  };
