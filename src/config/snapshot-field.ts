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
  bucket: v.pipe(
    text(BUCKET, BUCKET_ALLOWED),
    v.description('The S3 bucket. Snapshots are stored under quorate/NAME/.'),
  ),
  key: v.pipe(text(KEY, KEY_ALLOWED), v.description('The ARN of the KMS key that encrypts the snapshots.')),
  every: durationOr({
    standardMs: 300_000,
    minMs: 60_000,
    maxMs: 3_600_000,
    help: 'The interval between snapshots.',
  }),
  maxAge: durationOr({
    standardMs: 3_600_000,
    minMs: 120_000,
    maxMs: 86_400_000,
    help: 'A snapshot that is older than this is not restored.',
  }),
};

export const snapshotField = v.pipe(
  v.optional(block(fields)),
  v.description(
    'Keeps snapshots of the sessions in S3, to restore after a total loss. A restore undoes the writes and logouts since the snapshot: see docs/failover.md.',
  ),
);
