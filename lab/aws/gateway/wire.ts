/** The server side of AWS's wire protocols: parses requests, and serializes results and errors. */

import { randomUUID } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { AwsError } from './aws-error.ts';
import { credentialOf, type HttpRequest } from './http-request.ts';
import { asRecord, type Parameters, unflatten } from './parameters.ts';
import { readObjectCall } from './wire-s3.ts';
import { buildXml } from './xml.ts';

export interface Reply {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer;
}

export type Protocol = 'query' | 'ec2' | 'json' | 'rest' | 's3';

export interface Call {
  /**
   * The service name from the signature's credential scope, such as `ec2`, `autoscaling`, `elasticloadbalancing` or
   * `ssm`.
   */
  readonly service: string;
  readonly action: string;
  readonly protocol: Protocol;
  readonly parameters: Parameters;
  readonly accessKeyId: string;
  readonly request: HttpRequest;
}

interface RestAction {
  readonly method: string;
  /** The pattern of the request path. Its capture group becomes the value of the parameter whose name is in `names`. */
  readonly path: RegExp;
  readonly action: string;
  readonly names: string;
}

const FUNCTION = { names: 'FunctionName' };
const SCHEDULE = { names: 'Name', path: /^\/schedules\/([^/?]+)/ };

const REST_ACTIONS: readonly RestAction[] = [
  {
    ...FUNCTION,
    method: 'POST',
    path: /^\/2015-03-31\/functions\/([^/]+)\/invocations/,
    action: 'Invoke',
  },
  {
    ...FUNCTION,
    method: 'GET',
    path: /^\/2015-03-31\/functions\/([^/]+)\/configuration/,
    action: 'GetFunctionConfiguration',
  },
  {
    ...FUNCTION,
    method: 'GET',
    path: /^\/2015-03-31\/functions\/([^/?]+)$/,
    action: 'GetFunction',
  },
  {
    ...FUNCTION,
    method: 'GET',
    path: /^\/2019-09-30\/functions\/([^/]+)\/concurrency/,
    action: 'GetFunctionConcurrency',
  },
  {
    ...FUNCTION,
    method: 'GET',
    path: /^\/2016-08-19\/account-settings/,
    action: 'GetAccountSettings',
  },
  {
    ...FUNCTION,
    method: 'PUT',
    path: /^\/2017-10-31\/functions\/([^/]+)\/concurrency/,
    action: 'PutFunctionConcurrency',
  },
  { ...SCHEDULE, method: 'GET', action: 'GetSchedule' },
  { ...SCHEDULE, method: 'POST', action: 'CreateSchedule' },
  { ...SCHEDULE, method: 'PUT', action: 'UpdateSchedule' },
  { ...SCHEDULE, method: 'DELETE', action: 'DeleteSchedule' },
];

/** @throws AwsError with status 403, as on AWS, when the request is not signed. */
export const parseCall = (raw: HttpRequest): Call => {
  const request = inflate(raw);
  const credential = credentialOf(request);
  if (credential === null) throw new AwsError('MissingAuthenticationToken', 'The request is not signed.', 403);
  return { ...readAction(request, credential.service), ...credential, request };
};

const readAction = (request: HttpRequest, service: string): Pick<Call, 'action' | 'protocol' | 'parameters'> => {
  if (service === 's3') return { protocol: 's3', ...readObjectCall(request) };
  const target = request.headers['x-amz-target'];
  const body = request.body.toString();
  if (target !== undefined) {
    const action = target.slice(target.lastIndexOf('.') + 1);
    return { action, protocol: 'json', parameters: parseJson(body) };
  }
  for (const { method, path, action, names } of REST_ACTIONS) {
    const found = path.exec(request.path);
    if (request.method !== method || found === null) continue;
    const [, name] = found;
    // Only Scheduler calls have parameters in the body. The body of a Lambda invocation is the function's event.
    const more = service === 'scheduler' ? parseJson(body) : {};
    const named = name === undefined ? {} : { [names]: decodeURIComponent(name) };
    return { action, protocol: 'rest', parameters: { ...more, ...named } };
  }
  const form = new URLSearchParams(body);
  const action = form.get('Action');
  if (action === null) {
    return { action: `${request.method} ${request.path}`, protocol: 'rest', parameters: {} };
  }
  const protocol = service === 'ec2' ? 'ec2' : 'query';
  return { action, protocol, parameters: unflatten(form) };
};

const parseJson = (body: string): Parameters => {
  try {
    return body === '' ? {} : asRecord(JSON.parse(body));
  } catch {
    throw new AwsError('SerializationException', 'The body is not JSON.');
  }
};

/** The CloudWatch client compresses large bodies. */
const inflate = (request: HttpRequest): HttpRequest => {
  if (request.headers['content-encoding'] !== 'gzip') return request;
  const { 'content-encoding': _, ...headers } = request.headers;
  const body = gunzipSync(request.body);
  return { ...request, headers: { ...headers, 'content-length': String(body.length) }, body };
};

const NAMESPACE: Readonly<Record<string, string>> = {
  autoscaling: 'http://autoscaling.amazonaws.com/doc/2011-01-01/',
  cloudformation: 'http://cloudformation.amazonaws.com/doc/2010-05-15/',
  elasticloadbalancing: 'http://elasticloadbalancing.amazonaws.com/doc/2015-12-01/',
  ec2: 'http://ec2.amazonaws.com/doc/2016-11-15/',
};

/** Builds a successful response in the call's protocol. `value` is a JSON value or a tree of XML elements. */
export const reply = (call: Call, value: object): Reply => {
  const id = randomUUID();
  if (call.protocol === 'json' || call.protocol === 'rest') return jsonReply(200, value, id);
  const attributes = { '@xmlns': NAMESPACE[call.service] ?? '' };
  const content =
    call.protocol === 'ec2'
      ? { requestId: id, ...value }
      : { [`${call.action}Result`]: value, ResponseMetadata: { RequestId: id } };
  return xmlReply(200, { [`${call.action}Response`]: { ...attributes, ...content } }, id);
};

/** An error in the call's protocol. */
export const errorReply = (protocol: Protocol, error: AwsError): Reply => {
  const id = randomUUID();
  const { code, message, status } = error;
  if (protocol === 'ec2') {
    const errors = { Error: { Code: code, Message: message } };
    return xmlReply(status, { Response: { Errors: errors, RequestID: id } }, id);
  }
  if (protocol === 's3') {
    return xmlReply(status, { Error: { Code: code, Message: message, RequestId: id } }, id);
  }
  if (protocol === 'query') {
    const type = status < 500 ? 'Sender' : 'Receiver';
    const body = { Error: { Type: type, Code: code, Message: message }, RequestId: id };
    return xmlReply(status, { ErrorResponse: body }, id);
  }
  const answer = jsonReply(status, { __type: code, message, Message: message }, id);
  return { ...answer, headers: { ...answer.headers, 'x-amzn-errortype': code } };
};

const xmlReply = (status: number, tree: object, id: string): Reply => ({
  status,
  headers: { 'content-type': 'text/xml', 'x-amzn-requestid': id },
  body: Buffer.from(buildXml(tree)),
});

const jsonReply = (status: number, value: object, id: string): Reply => ({
  status,
  headers: { 'content-type': 'application/x-amz-json-1.1', 'x-amzn-requestid': id },
  body: Buffer.from(JSON.stringify(value)),
});

/** The error code of a response; `null` if it is not an error. */
export const errorCode = (answer: Reply): string | null => {
  if (answer.status < 400) return null;
  const text = answer.body.toString();
  const code =
    /<Code>([^<]*)<\/Code>/.exec(text)?.[1] ??
    /"__type"\s*:\s*"(?:[^"#]*#)?([^"]*)"/.exec(text)?.[1] ??
    answer.headers['x-amzn-errortype'];
  return code ?? `HTTP ${answer.status}`;
};
