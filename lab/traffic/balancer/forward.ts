/**
 * Forwards one request to one target and returns its response, or the load balancer's own error if the target fails.
 */
import { randomBytes } from 'node:crypto';
import { Agent, type IncomingMessage, type OutgoingHttpHeaders, request, type ServerResponse } from 'node:http';
import type { BalancerTarget } from '../../run/interfaces.ts';

export interface ForwardTimeouts {
  /** The connection timeout. An ALB has a fixed 10 s (ALB guide, "HTTP 504"). */
  readonly connectMs: number;
  /** The idle timeout. On an ALB it is configurable, and 60 s by default. */
  readonly idleMs: number;
}

/**
 * The hop-by-hop headers, which a proxy must not forward: those of RFC 9110 section 7.6.1, and those that older
 * programs send.
 */
const HOP_BY_HOP = new Set([
  'connection',
  'keep-alive',
  'proxy-connection',
  'proxy-authenticate',
  'proxy-authorization',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
]);

const endToEnd = (headers: NodeJS.Dict<string | string[]>): OutgoingHttpHeaders => {
  const named = new Set([headers['connection']].flat().flatMap((each) => each?.split(',') ?? []));
  const alsoDropped = new Set([...named].map((name) => name.trim().toLowerCase()));
  return Object.fromEntries(
    Object.entries(headers).filter(([name]) => !HOP_BY_HOP.has(name) && !alsoDropped.has(name)),
  );
};

const requestHeaders = (incoming: IncomingMessage): OutgoingHttpHeaders => {
  const { remoteAddress, localPort } = incoming.socket;
  const before = incoming.headers['x-forwarded-for'];
  const length = incoming.headers['content-length'];
  const chunked = incoming.headers['transfer-encoding'] !== undefined;
  return {
    ...endToEnd(incoming.headers),
    ...(chunked && length === undefined ? { 'transfer-encoding': 'chunked' } : {}),
    'x-forwarded-for': [before, remoteAddress].flat().filter(Boolean).join(', '),
    'x-forwarded-proto': 'http',
    'x-forwarded-port': String(localPort),
    'x-amzn-trace-id': `Root=1-${Math.floor(Date.now() / 1000).toString(16)}-${randomBytes(12).toString('hex')}`,
  };
};

const REASONS = {
  400: 'Bad Request',
  403: 'Forbidden',
  502: 'Bad Gateway',
  503: 'Service Temporarily Unavailable',
  504: 'Gateway Time-out',
} as const;

/** Sends the load balancer's own error page. A response that has already begun is aborted instead. */
export const answerError = (answer: ServerResponse, status: keyof typeof REASONS): void => {
  if (answer.headersSent) {
    answer.destroy();
    return;
  }
  const title = `${status} ${REASONS[status]}`;
  const body = `<html><head><title>${title}</title></head><body><center><h1>${title}</h1></center></body></html>\r\n`;
  answer.writeHead(status, REASONS[status], {
    server: 'awselb/2.0',
    'content-type': 'text/html',
    'content-length': Buffer.byteLength(body),
  });
  answer.end(body);
};

/**
 * The keep-alive connections to one target. `close` also breaks connections in use, because it is called after the
 * deregistration delay.
 */
export interface Connections {
  readonly agent: Agent;
  close(): void;
}

/**
 * The load balancer must close an unused connection before its target does, or a request that crosses the close fails
 * with a 502. The JDK's HTTP server closes it after 30 s.
 */
const UNUSED_CONNECTION_MS = 20_000;

export const openConnections = (): Connections => {
  const agent = new Agent({ keepAlive: true, timeout: UNUSED_CONNECTION_MS });
  return { agent, close: () => agent.destroy() };
};

/**
 * Forwards one request. Never retries: a target that resets a keep-alive connection causes a 502, as in the ALB.
 * @param addedHeaders are added to the target's response.
 */
export const forward = (
  exchange: {
    readonly incoming: IncomingMessage;
    readonly answer: ServerResponse;
    readonly onResponse: () => void;
  },
  to: { readonly target: BalancerTarget; readonly connections: Connections },
  timeouts: ForwardTimeouts,
  addedHeaders: Readonly<Record<string, string>>,
): void => {
  const { incoming, answer } = exchange;
  const outgoing = request({
    agent: to.connections.agent,
    host: to.target.address,
    port: to.target.port,
    method: incoming.method,
    path: incoming.url,
    headers: requestHeaders(incoming),
  });
  let failed: 502 | 504 | null = null;
  const fail = (status: 502 | 504): void => {
    failed ??= status;
    answerError(answer, failed);
    outgoing.destroy();
  };

  outgoing.on('socket', (socket) => {
    if (!socket.connecting) return;
    const timer = setTimeout(() => fail(504), timeouts.connectMs);
    socket.once('connect', () => clearTimeout(timer));
    socket.once('close', () => clearTimeout(timer));
  });
  outgoing.setTimeout(timeouts.idleMs, () => fail(504));
  outgoing.on('error', () => {
    if (failed === null && !answer.writableFinished) fail(502);
  });
  outgoing.on('response', (response) => {
    response.on('error', () => fail(502));
    try {
      answer.writeHead(response.statusCode ?? 502, response.statusMessage, {
        ...endToEnd(response.headers),
        ...withCookie(response.headers['set-cookie'], addedHeaders['set-cookie']),
      });
    } catch {
      // Node can parse some statuses and headers that it refuses to write.
      fail(502);
      return;
    }
    exchange.onResponse();
    response.pipe(answer);
  });
  // A close without a response or an error means an unrequested protocol switch.
  outgoing.on('close', () => {
    if (!answer.headersSent) fail(502);
  });
  incoming.pipe(outgoing);
  // The client gave up: the target's answer is no longer needed.
  answer.on('close', () => {
    if (!answer.writableFinished) outgoing.destroy();
  });
};

const withCookie = (theirs: readonly string[] | undefined, ours: string | undefined): OutgoingHttpHeaders =>
  ours === undefined ? {} : { 'set-cookie': [...(theirs ?? []), ours] };
