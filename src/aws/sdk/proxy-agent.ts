/**
 * Connects to AWS through the operator's proxy and trusts their CA bundle. Node's own `proxyEnv` does not fit (24.21):
 * it prints the password of an invalid URL, silently bypasses a SOCKS proxy, and does not apply `NO_PROXY=amazonaws.com`
 * to subdomains.
 */
import { readFile } from 'node:fs/promises';
import type { ClientRequest } from 'node:http';
import type { Socket } from 'node:net';
import { checkServerIdentity, connect, type PeerCertificate } from 'node:tls';
import { Agent, type AgentConnectOpts } from 'agent-base';
import { HttpsProxyAgent } from 'https-proxy-agent';
import type { NetworkSettings } from '../../config/settings.ts';
import { shell } from '../../core/shell.ts';
import { errorNamed, messageOf, NO_ROUTE } from './failure.ts';
import { POOLING } from './pooling.ts';

/** As in the AWS CLI, an entry of `NO_PROXY` also matches its subdomains. */
export const isExempt = (noProxy: string, host: string, port: number): boolean =>
  noProxy
    .toLowerCase()
    .split(/[,\s]+/)
    .map((entry) => entry.replace(/^\*?\./, ''))
    .some((entry) => entry === '*' || [`.${host}`, `.${host}:${port}`].some((name) => name.endsWith(`.${entry}`)));

export class ProxyAgent extends Agent {
  readonly #settings: NetworkSettings;
  /** Ends the connections that still wait for the proxy, which would keep the process alive. */
  readonly #destroyed = new AbortController();

  constructor(settings: NetworkSettings) {
    super({ ...POOLING, protocol: 'https:' });
    this.#settings = settings;
  }

  override async connect(request: ClientRequest, options: AgentConnectOpts): Promise<Socket> {
    const { proxy, noProxy, caBundle } = this.#settings;
    const trust = caBundle === '' ? {} : { ca: await readBundle(caBundle) };
    const { host = '', port } = options;
    if (proxy === '' || isExempt(noProxy, host, port)) return connect({ ...options, ...trust });
    // The URL may hold a password, so messages name only its host.
    const url = URL.parse(proxy);
    if (url === null || !/^https?:$/.test(url.protocol))
      throw errorNamed(NO_ROUTE, 'HTTPS_PROXY is not an HTTP or HTTPS URL');
    const fail = failAs(`the proxy ${url.host} (HTTPS_PROXY) did not connect to ${host}`);
    const tunnel = new HttpsProxyAgent(url, { ...trust, signal: AbortSignal.any([this.#destroyed.signal]) });
    // The library replays a refusal as the response, which would pass for an answer from AWS.
    let refusal = '';
    tunnel.once('proxyConnect', ({ statusCode, statusText }: { statusCode: number; statusText: string }) => {
      if (statusCode !== 200) refusal = `HTTP ${statusCode} ${statusText}`;
    });
    // The library would check the certificate of an IP address against `localhost`.
    const identity = { checkServerIdentity: (_: string, peer: PeerCertificate) => checkServerIdentity(host, peer) };
    const socket = await tunnel.connect(request, { ...options, ...trust, ...identity }).catch(fail);
    return refusal === '' ? socket : fail(refusal);
  }

  override destroy(): void {
    super.destroy();
    this.#destroyed.abort();
  }
}

/** Node ignores a bundle in which it finds no certificate, and would then blame the server's. */
const readBundle = async (file: string): Promise<Buffer> => {
  const bundle = await readFile(file).catch(failAs('AWS_CA_BUNDLE'));
  if (/-----BEGIN (TRUSTED |X509 )?CERTIFICATE-----/.test(bundle.toString())) return bundle;
  const remedy =
    bundle.length === 0
      ? 'it is empty'
      : `if it is in DER format, convert it with \`${shell`openssl x509 -inform der -in ${file} -out ca.pem`}\``;
  throw errorNamed(NO_ROUTE, `AWS_CA_BUNDLE: ${file} holds no PEM certificate; ${remedy}`);
};

const failAs =
  (subject: string) =>
  (cause: unknown): never => {
    throw errorNamed(NO_ROUTE, `${subject}: ${messageOf(cause)}`);
  };
