/** A local endpoint that speaks the AWS protocols on real sockets and returns the responses that a test sets. */
import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { listen } from './listen.ts';

export interface WireCall {
  /** Operation, such as `DescribeInstances`. */
  readonly action: string;
  /** Query parameters, or the top level of a JSON body. */
  readonly input: Readonly<Record<string, unknown>>;
}

export type WireAnswer =
  | { readonly status: number; readonly type: string; readonly body: string }
  /** The request is executed, but the connection closes without a response. */
  | 'loseReply'
  | 'silent';

/** A fixed response, a list of responses for successive calls, or a function that computes the response. */
export type WireAnswers = WireAnswer | readonly WireAnswer[] | ((input: WireCall['input']) => WireAnswer);

export interface WireServer {
  readonly endpoint: string;
  /** Every call that arrived, in order. */
  readonly calls: WireCall[];
  /** Responses by action. An action without an entry gets a 400 with an error code. */
  answers: Record<string, WireAnswers>;
  close(): void;
}

export const xml = (action: string, result: string): WireAnswer => ({
  status: 200,
  type: 'text/xml',
  body: `<${action}Response><${action}Result>${result}</${action}Result><ResponseMetadata><RequestId>r-1</RequestId></ResponseMetadata></${action}Response>`,
});

export const ec2Xml = (action: string, result: string): WireAnswer => ({
  status: 200,
  type: 'text/xml',
  body: `<${action}Response><requestId>r-1</requestId>${result}</${action}Response>`,
});

export const json = (body: unknown): WireAnswer => ({
  status: 200,
  type: 'application/x-amz-json-1.1',
  body: JSON.stringify(body),
});

/** An error in the format of Auto Scaling and ELB. */
export const xmlError = (code: string, message: string, status = 400): WireAnswer => ({
  status,
  type: 'text/xml',
  body: `<ErrorResponse><Error><Type>Sender</Type><Code>${code}</Code><Message>${message}</Message></Error><RequestId>r-1</RequestId></ErrorResponse>`,
});

export const ec2Error = (code: string, message: string, status = 400): WireAnswer => ({
  status,
  type: 'text/xml',
  body: `<Response><Errors><Error><Code>${code}</Code><Message>${message}</Message></Error></Errors><RequestID>r-1</RequestID></Response>`,
});

export const jsonError = (code: string, message: string, status = 400): WireAnswer => ({
  status,
  type: 'application/x-amz-json-1.1',
  body: JSON.stringify({ __type: code, message }),
});

export const htmlError: WireAnswer = {
  status: 500,
  type: 'text/html',
  body: '<!doctype html><html><title>500 Internal Server Error</title></html>',
};

/** EventBridge Scheduler distinguishes these operations by HTTP method alone. */
const SCHEDULING: Readonly<Record<string, string>> = {
  POST: 'CreateSchedule',
  PUT: 'UpdateSchedule',
  DELETE: 'DeleteSchedule',
};

export const callOf = async (request: IncomingMessage): Promise<WireCall> => {
  const body = await text(request);
  const target = request.headers['x-amz-target'];
  if (typeof target === 'string') {
    return { action: target.split('.').at(-1) ?? '', input: JSON.parse(body) };
  }
  const [, Name] = /^\/schedules\/([^?]+)/.exec(request.url ?? '') ?? [];
  if (Name !== undefined) {
    const action = SCHEDULING[request.method ?? ''] ?? '';
    const query = Object.fromEntries(new URLSearchParams(request.url?.split('?')[1]));
    return { action, input: { ...JSON.parse(body || '{}'), ...query, Name } };
  }
  const input = Object.fromEntries(new URLSearchParams(body));
  return { action: input['Action'] ?? '', input };
};

const answerOf = (given: WireAnswers, { input }: WireCall, nth: number): WireAnswer => {
  if (typeof given === 'function') return given(input);
  const listed = [given].flat();
  return listed[nth] ?? listed.at(-1) ?? 'loseReply';
};

export const startWireServer = async (): Promise<WireServer> => {
  const calls: WireCall[] = [];
  const server = createServer((request, response) => {
    const reply = (call: WireCall): void => {
      calls.push(call);
      const given = wire.answers[call.action] ?? xmlError('InvalidAction', call.action);
      const nth = calls.filter(({ action }) => action === call.action).length - 1;
      const answer = answerOf(given, call, nth);
      if (answer === 'silent') return;
      if (answer === 'loseReply') request.socket.destroy();
      else response.writeHead(answer.status, { 'content-type': answer.type }).end(answer.body);
    };
    callOf(request).then(reply, () => request.socket.destroy());
  });
  const wire: WireServer = {
    endpoint: `http://127.0.0.1:${await listen(server)}`,
    calls,
    answers: {},
    close: () => {
      server.closeAllConnections();
      server.close();
    },
  };
  return wire;
};
