/** Invokes the session replication function's read-only check and waits for the response. */
import { InvokeCommand } from '@aws-sdk/client-lambda';
import * as v from 'valibot';
import type { ReplicationChecker } from '../../controller/ports.ts';
import { ReplicationCheck } from '../../core/model/replication-check.ts';
import type { ReplicationCheckRequest } from '../../sessions/replication/event.ts';
import { parseJson } from '../../text/parse-json.ts';
import { printableIn, quoted } from '../../text/printable.ts';
import { call, readingOf, within } from '../sdk/call.ts';
import type { FleetParts } from '../sdk/clients.ts';

/**
 * Deadline for the function's response. Its slowest check takes 10 s, when the snapshot bucket is unreachable. The
 * remaining time allows for a cold start.
 */
const DEADLINE_MS = 14_000;
/**
 * The maximum number of members that are passed to the function. One member is enough to list the Hazelcast maps, and
 * the others are tried if it does not answer.
 */
const MEMBERS_MAX = 5;

export const createReplicationChecker =
  ({ fleet, settings, clients }: FleetParts): ReplicationChecker =>
  async (side, members) => {
    if (settings.courier === '') {
      return { ok: false, error: 'the session replication function is not deployed: deploy again' };
    }
    const nodes = members.slice(0, MEMBERS_MAX).map(({ instanceId, address }) => ({ instanceId, address }));
    const request: ReplicationCheckRequest = { fleet: fleet.name, check: { side, nodes } };
    const command = new InvokeCommand({
      FunctionName: settings.courier,
      Payload: new TextEncoder().encode(JSON.stringify(request)),
    });
    const sent = clients.once.lambda.send(command, { abortSignal: within(DEADLINE_MS) });
    const output = await readingOf(call('lambda:InvokeFunction', sent));
    if (!output.ok) return output;
    const text = new TextDecoder().decode(output.value.Payload);
    const reply = v.safeParse(ReplicationCheck, parseJson(text));
    return reply.success
      ? { ok: true, value: printableIn(reply.output) }
      : { ok: false, error: `the session replication function answered ${quoted(text)}` };
  };
