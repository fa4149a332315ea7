/**
 * Emulates EventBridge API destinations. The lab records the URL, headers and body of each request instead of sending
 * it.
 */

import { AwsError } from '../gateway/aws-error.ts';
import type { Handlers } from '../gateway/dispatch.ts';
import { asRecord, type Parameters, record, records, text } from '../gateway/parameters.ts';
import { reply } from '../gateway/wire.ts';
import type { ServiceAction } from '../iam/authority.ts';
import type { EventTarget } from './event-targets.ts';

export interface Posted {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string;
}

export interface Webhooks {
  readonly posted: readonly Posted[];
  readonly handlers: Handlers;
  connect: (connectionArn: string, properties: Parameters) => void;
  /** @throws Error for a URL that EventBridge would reject. */
  add: (destinationArn: string, properties: Parameters) => void;
  /**
   * Records the request for an event. If the target's role may not invoke the destination, the event is dropped,
   * whereas AWS would send it to the dead-letter queue.
   */
  post: (target: EventTarget, event: string) => void;
}

const EVENTS = 'events.amazonaws.com';

export const createWebhooks = (refusalOf: (act: ServiceAction) => string | null): Webhooks => {
  const keys = new Map<string, Readonly<Record<string, string>>>();
  /** The body parameters that each connection adds to a request, by connection ARN. */
  const added = new Map<string, Readonly<Record<string, string>>>();
  const destinations = new Map<string, { url: string; connectionArn: string }>();
  const posted: Posted[] = [];
  /** The state of each connection, by name. */
  const states = new Map<string, string>();
  return {
    posted,
    handlers: {
      events: {
        DescribeConnection: async (call) => {
          const ConnectionState = states.get(text(call.parameters, 'Name'));
          if (ConnectionState !== undefined) return reply(call, { ConnectionState });
          throw new AwsError('ResourceNotFoundException', 'The connection does not exist.');
        },
        DeauthorizeConnection: async (call) => {
          states.set(text(call.parameters, 'Name'), 'DEAUTHORIZED');
          return reply(call, {});
        },
        UpdateConnection: async (call) => {
          states.set(text(call.parameters, 'Name'), 'AUTHORIZED');
          return reply(call, {});
        },
      },
    },
    connect: (arn, properties) => {
      states.set(arn.split('/')[1] ?? '', 'AUTHORIZED');
      const key = record(record(properties, 'AuthParameters'), 'ApiKeyAuthParameters');
      keys.set(arn, { [text(key, 'ApiKeyName')]: text(key, 'ApiKeyValue') });
      const more = record(record(properties, 'AuthParameters'), 'InvocationHttpParameters');
      const fields = records(more, 'BodyParameters');
      added.set(arn, Object.fromEntries(fields.map((each) => [text(each, 'Key'), text(each, 'Value')])));
    },
    add: (arn, properties) => {
      const url = text(properties, 'InvocationEndpoint');
      if (!url.startsWith('https://')) throw new Error(`${url}: only HTTPS is posted to`);
      destinations.set(arn, { url, connectionArn: text(properties, 'ConnectionArn') });
    },
    post: ({ targetArn, roleArn }, event) => {
      const destination = destinations.get(targetArn);
      if (destination === undefined) throw new Error(`there is no ${targetArn}`);
      const action = 'events:InvokeApiDestination';
      if (refusalOf({ service: EVENTS, roleArn, action, resource: targetArn }) !== null) return;
      const key = keys.get(destination.connectionArn) ?? {};
      const headers = { 'content-type': 'application/json; charset=utf-8', ...key };
      const more = added.get(destination.connectionArn) ?? {};
      const body = JSON.stringify({ ...asRecord(JSON.parse(event)), ...more });
      posted.push({ url: destination.url, headers, body });
    },
  };
};
