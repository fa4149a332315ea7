/** The `sessions.vault` block of a fleet: where session snapshots are stored outside the cluster. */
import * as v from 'valibot';
import { durationOr } from './duration-field.ts';
import { block, text } from './schema-parts.ts';

/**
 * The bucket name must work in both path-style and virtual-hosted URLs. With dots, the host name would not match the
 * certificate.
 */
const BUCKET = /^[a-z0-9][a-z0-9-]{1,61}[a-z0-9]$/;
const BUCKET_ALLOWED = 'the name of an S3 bucket: 3 to 63 lower-case letters, digits and dashes';
const KEY = /^arn:aws[a-z-]*:kms:[a-z0-9-]+:\d{12}:key\/[A-Za-z0-9-]{1,64}$/;
const KEY_ALLOWED = 'the ARN of a KMS key such as arn:aws:kms:eu-central-1:123456789012:key/1a2b..., no alias';

const fields = {
  bucket: v.pipe(text(BUCKET, BUCKET_ALLOWED), v.description('S3 bucket, under quorate/<fleet>/.')),
  key: v.pipe(text(KEY, KEY_ALLOWED), v.description('ARN of the KMS key that everything in it is encrypted with.')),
  every: durationOr({
    standardMs: 300_000,
    minMs: 60_000,
    maxMs: 3_600_000,
    help: 'Snapshot interval. Later writes and logouts are not in a snapshot.',
  }),
  maxAge: durationOr({
    standardMs: 3_600_000,
    minMs: 120_000,
    maxMs: 86_400_000,
    help: 'Older snapshots are not restored.',
  }),
};

export const snapshotField = v.pipe(
  v.optional(block(fields)),
  v.description('Session snapshots in S3, restored after a total loss. Later writes are lost: see docs/failover.md.'),
);
