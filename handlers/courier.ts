/**
 * Replicates sessions to the other group, and saves and restores session snapshots. Runs inside the VPC. Its IAM
 * permissions cover only its own items in the state table and its fleets' part of the snapshot bucket, if there is one.
 */

import { bundledFleets, fleetsSource } from '../src/config/bundled-fleets.ts';
import type { Fleet } from '../src/config/fleet.ts';
import { readSessionsRequest, type SessionsRequest } from '../src/sessions/replication/event.ts';
import { sliceUntilMs } from '../src/sessions/replication/slice.ts';
import { systemClock } from '../src/system/clock.ts';
import { createFunctionLog } from '../src/system/log.ts';
import { type ParsedEvent, withMiddleware } from '../src/wiring/middleware.ts';
import { composeReplication, type ReplicationResult } from '../src/wiring/replication.ts';

interface ReplicationJob {
  readonly fleet: Fleet;
  readonly asked: SessionsRequest;
}

const read = (event: unknown): ParsedEvent<ReplicationJob, ReplicationResult> => {
  const request = readSessionsRequest(event);
  if (!request.ok) return { answer: { stoodBack: `it refused the request: ${request.error}` } };
  const { value: asked } = request;
  const fleet = bundledFleets.find(({ name }) => name === asked.fleet);
  return fleet === undefined
    ? { answer: { stoodBack: `its fleets (${fleetsSource}) have no ${asked.fleet}` } }
    : { event: { fleet, asked } };
};

const isCheck = (event: unknown): boolean => {
  const request = readSessionsRequest(event);
  return request.ok && 'check' in request.value;
};

const replicate = composeReplication();

export const handler = withMiddleware(
  { read, log: createFunctionLog(), told: 'a courier is done', isCheck },
  async ({ fleet, asked }, context) => {
    const untilMs = sliceUntilMs(systemClock.nowMs(), context.getRemainingTimeInMillis());
    return await replicate(fleet, asked, { holder: context.awsRequestId, untilMs });
  },
);
