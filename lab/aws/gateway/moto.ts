/** Runs moto, the AWS mock that stores state behind the gateway, as a separate single-threaded process. */
import { type ChildProcess, type StdioOptions, spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { request } from 'node:http';
import { createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { AS_A_MACHINE } from '../../namespaces/own-session.ts';
import { createFairQueue } from '../queue.ts';
import { credentialOf, type HttpRequest } from './http-request.ts';
import type { Reply } from './wire.ts';

/**
 * This program starts moto with a single thread. moto's own command line uses several threads, which makes conditional
 * writes non-atomic and loses updates. Bytecode is cached whatever the environment says, because pip has compiled none
 * (lab/setup/prepare.ts).
 */
const PROGRAM = `
import sys
sys.dont_write_bytecode = False
from werkzeug.serving import run_simple
from moto.moto_server.werkzeug_app import DomainDispatcherApplication, create_backend_app
run_simple('127.0.0.1', int(sys.argv[1]), DomainDispatcherApplication(create_backend_app), threaded=False)
`;

/**
 * The deadline is long because moto imports a service's module on the first call to that service, which takes up to 2 s
 * even on a fast machine.
 */
const ANSWER_DEADLINE_MS = 60_000;
const START_DEADLINE_MS = 60_000;

export interface Moto {
  /**
   * Sends a request to moto. Requests are queued and sent one at a time.
   * @throws when moto does not answer.
   */
  send: (request: HttpRequest) => Promise<Reply>;
  stop: () => Promise<void>;
}

/** @param python a Python that has moto installed. @throws when moto does not start; the reason is in `logFile`. */
export const startMoto = async (python: string, logFile: string): Promise<Moto> => {
  const port = await freePort();
  const log = openSync(logFile, 'a');
  const stdio: StdioOptions = ['ignore', log, log];
  const child = spawn(python, ['-c', PROGRAM, String(port)], { stdio, ...AS_A_MACHINE });
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()));
  child.once('error', () => {});
  await waitUntilUp(child, port, logFile);
  return motoAt(port, async () => {
    child.kill('SIGKILL');
    await exited;
  });
};

/** A client for a moto that is already running. */
export const motoAt = (port: number, stop: Moto['stop']): Moto => {
  // On AWS, one service does not delay another. In a single queue, doctor's EC2 calls held up a DynamoDB read for 1.5 s.
  const queueOf = createFairQueue();
  return {
    send: async (message) =>
      await queueOf(credentialOf(message)?.service ?? '')(async () => await forward(port, message)),
    stop,
  };
};

const freePort = async (): Promise<number> =>
  await new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' && address ? address.port : 0));
    });
  });

const waitUntilUp = async (child: ChildProcess, port: number, logFile: string): Promise<void> => {
  const until = Date.now() + START_DEADLINE_MS;
  const probe = { method: 'GET', path: '/moto-api/', headers: {}, body: Buffer.alloc(0) };
  while (Date.now() < until) {
    if (child.exitCode !== null || child.pid === undefined) break;
    const isUp = await forward(port, probe).then(
      () => true,
      () => false,
    );
    if (isUp) return;
    await sleep(50);
  }
  child.kill('SIGKILL');
  throw new Error(`moto did not start, see ${logFile}`);
};

const forward = async (port: number, message: HttpRequest): Promise<Reply> =>
  await new Promise((resolve, reject) => {
    const { method, path, body } = message;
    // The request sets `connection: close`, because a keep-alive connection would occupy moto's only thread.
    const headers = {
      ...message.headers,
      'content-length': String(body.length),
      'accept-encoding': 'identity',
      connection: 'close',
    };
    const options = { host: '127.0.0.1', port, method, path, headers, agent: false };
    const outgoing = request({ ...options, timeout: ANSWER_DEADLINE_MS }, (incoming) => {
      const chunks: Buffer[] = [];
      incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
      incoming.once('error', reject);
      incoming.once('end', () => {
        const status = incoming.statusCode ?? 502;
        resolve({ status, headers: endToEnd(incoming.headers), body: Buffer.concat(chunks) });
      });
    });
    outgoing.once('timeout', () => outgoing.destroy(new Error('moto does not answer')));
    outgoing.once('error', reject);
    outgoing.end(body);
  });

const HOP_BY_HOP = new Set(['connection', 'content-length', 'transfer-encoding', 'keep-alive']);

const endToEnd = (headers: NodeJS.Dict<string | string[]>): Record<string, string> => {
  const entries = Object.entries(headers).filter(([name]) => !HOP_BY_HOP.has(name));
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
};
