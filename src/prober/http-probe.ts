/**
 * Runs one HTTP request as a probe, with limits on time and size. It uses no keep-alive, and never follows a redirect
 * or any other address in the response.
 */
import { type IncomingHttpHeaders, type IncomingMessage, request } from 'node:http';
import { connect as secure } from 'node:tls';
import type { Probe } from '../core/model/observed/probes.ts';
import { attempt, type Endpoint, type ProbeLimits, type ProbeOutcome, type Settle } from './attempt.ts';
import { failureOf, wrong } from './failure.ts';

export interface HttpProbeRequest<T> {
  readonly method: 'HEAD' | 'GET';
  readonly path: string;
  /** Additional headers. `host` replaces the address in the Host header, and is the TLS server name. */
  readonly headers?: Readonly<Record<string, string>>;
  /** Uses TLS. The certificate is not verified: it is issued for a name, and the probe connects by address. */
  readonly isSecure?: boolean;
  readonly bodyBytesMax: number;
  /** `false`: the probe ends with the headers, and `read` gets an empty body. */
  readonly readsBody?: boolean;
  readonly isExpected: (status: number) => boolean;
  /** Evaluates a complete response that has an expected status. */
  readonly read: (answer: HttpProbeResponse) => ProbeOutcome<T>;
}

export interface HttpProbeResponse {
  readonly status: number;
  /** Lower-case names. */
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/**
 * The limit on the size of the response headers, equal to the default of Node.js. A member's health headers need only
 * 200 bytes.
 */
const HEADER_BYTES_MAX = 16 * 1024;

/** @param onConnect is called when the handshake is complete. */
export const probeHttp = <T>(
  endpoint: Endpoint,
  bounds: ProbeLimits,
  spec: HttpProbeRequest<T>,
  onConnect?: () => void,
): Promise<Probe<T>> =>
  attempt(endpoint, bounds, (socket, settle) => {
    if (onConnect !== undefined) socket.once('connect', onConnect);
    const { method, path, headers = {} } = spec;
    const httpRequest = request({
      host: endpoint.address,
      port: endpoint.port,
      method,
      path,
      headers,
      maxHeaderSize: HEADER_BYTES_MAX,
      createConnection: () =>
        spec.isSecure === true ? secure({ socket, rejectUnauthorized: false, servername: headers['host'] }) : socket,
    });
    httpRequest.on('response', (response) => readResponse(response, spec, settle));
    httpRequest.on('information', ({ statusCode }) => settle(wrong('status', `HTTP ${statusCode}`)));
    httpRequest.on('upgrade', () => settle(wrong('status', 'HTTP 101')));
    // This handler can assume a completed handshake. An earlier error reaches the socket's own handler first, and only
    // the first call of `settle` has an effect.
    httpRequest.on('error', (error) => settle(failureOf(error, true)));
    httpRequest.end();
  });

const readResponse = <T>(response: IncomingMessage, spec: HttpProbeRequest<T>, settle: Settle<T>): void => {
  const status = response.statusCode ?? 0;
  response.on('error', (error) => settle(failureOf(error, true)));
  if (!spec.isExpected(status)) {
    settle(wrong('status', `HTTP ${status}`));
    return;
  }
  if (spec.readsBody === false) {
    settle(spec.read({ status, headers: response.headers, body: '' }));
    return;
  }
  const chunks: Buffer[] = [];
  let bytes = 0;
  response.on('data', (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes > spec.bodyBytesMax) {
      settle(wrong('tooLarge', `more than ${spec.bodyBytesMax} bytes`));
    } else {
      chunks.push(chunk);
    }
  });
  response.once('end', () => {
    const body = Buffer.concat(chunks).toString('utf8');
    settle(spec.read({ status, headers: response.headers, body }));
  });
};
