/** Calls to a service of which so few are made that its client would weigh more than they do. Signed and addressed by the SDK. */
import { LambdaClient } from '@aws-sdk/client-lambda';
import * as v from 'valibot';
import { parseJson } from '../../../text/parse-json.ts';
import type { AwsClients } from './clients.ts';

interface RestCall {
  /** As signatures and addresses spell it. */
  readonly service: string;
  readonly method: 'POST' | 'PUT' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: object;
}

/** What an answer with an error says, in the fields that the SDK gives its own errors. */
class ServiceError extends Error {
  readonly $metadata: { readonly httpStatusCode: number };
  constructor(name: string, message: string, httpStatusCode: number) {
    super(message);
    this.name = name;
    this.$metadata = { httpStatusCode };
  }
}

const ErrorBody = v.object({
  __type: v.fallback(v.string(), ''),
  message: v.fallback(v.string(), ''),
  Message: v.fallback(v.string(), ''),
});

/** @throws as the SDK does; the answer to a call that was carried out is not read */
export const callSigned = async (
  { options }: Pick<AwsClients, 'options'>,
  { service, method, path, query = {}, body }: RestCall,
  signal: AbortSignal,
): Promise<void> => {
  // One of its own: a client keeps the name that it has signed with first.
  const { config } = new LambdaClient(options(1));
  const region = await config.region();
  // What the environment names for all services, in the lab.
  const custom = await config.serviceConfiguredEndpoint?.();
  const url = new URL(path, custom ?? `https://${service}.${region}.amazonaws.com`);
  url.search = new URLSearchParams(query).toString();
  const text = body === undefined ? '' : JSON.stringify(body);
  const signer = await config.signer({
    name: 'sigv4',
    signingName: service,
    signingRegion: region,
    properties: {},
  });
  const { headers } = await signer.sign({
    method,
    protocol: url.protocol,
    hostname: url.hostname,
    path: url.pathname,
    query,
    headers: { host: url.host, 'content-type': 'application/json' },
    body: text,
  });
  const answer = await fetch(url, { method, headers, signal, ...(text !== '' && { body: text }) });
  if (!answer.ok) throw errorOf(answer, await answer.text());
};

const errorOf = ({ status, headers }: Response, text: string): ServiceError => {
  const { __type, message, Message } = v.parse(ErrorBody, parseJson(text) ?? {});
  // `ConflictException:http://internal...` or `com.amazonaws.scheduler#ConflictException`.
  const [, code = ''] = /(?:^|#)(\w+)(?:$|:)/.exec(headers.get('x-amzn-errortype') ?? __type) ?? [];
  return new ServiceError(code, message || Message || `HTTP ${status}`, status);
};
