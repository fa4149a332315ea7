/** Writes recording segments to the stack's bucket. The controller can neither read nor delete them. */
import { PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import type { SegmentWriter } from '../../incidents/recording/segments.ts';
import { call, within } from '../sdk/call.ts';
import type { AwsClients } from '../sdk/clients.ts';
import { RETRIED_ATTEMPTS } from '../sdk/connections.ts';

/**
 * Deadline for uploading one recording segment, which has a few KB and normally takes about 50 ms. A segment that
 * misses the deadline stays queued for the next attempt.
 */
const PUT_DEADLINE_MS = 4_000;

export const createSegmentWriter = (bucket: string, clients: Pick<AwsClients, 'options'>): SegmentWriter => {
  const s3 = new S3Client(clients.options(RETRIED_ATTEMPTS));
  return {
    put: async (name, bytes) => {
      const command = new PutObjectCommand({ Bucket: bucket, Key: name, Body: bytes });
      await call('s3:PutObject', s3.send(command, { abortSignal: within(PUT_DEADLINE_MS) }));
    },
  };
};
