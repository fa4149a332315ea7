/**
 * Stores a fleet's session snapshots under its own prefix in the user's bucket, encrypted by S3 with the user's key. S3
 * calls KMS on behalf of the replication function, so the function needs no network path to KMS (docs/adr/0009).
 */
import {
  DeleteObjectsCommand,
  GetObjectCommand,
  PutObjectCommand,
  paginateListObjectsV2,
  S3Client,
} from '@aws-sdk/client-s3';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { ObjectReadResult, SnapshotBucket, SnapshotObject } from '../../sessions/replication/ports.ts';
import { CallFailed, call, pagesOf, readingOf, slicesOf, within } from '../sdk/call.ts';

/**
 * Deadline for reading or writing one S3 object, long enough for three attempts with backoff. A 4 MB object normally
 * takes some 100 ms through a gateway endpoint.
 */
const OBJECT_DEADLINE_MS = 20_000;
const LIST_DEADLINE_MS = 10_000;
const ATTEMPTS = 3;
const REQUEST_TIMEOUT_MS = 8_000;
const CONNECT_TIMEOUT_MS = 1_000;
/** Maximum keys per DeleteObjects request. */
const DELETED_MAX = 1_000;

export interface SnapshotBucketConfig {
  readonly bucket: string;
  /** ARN of a KMS key. */
  readonly key: string;
}

export const prefixOf = (fleet: string): string => `quorate/${fleet}/`;

/** Create once per process. */
export const createSnapshotClient = (): S3Client =>
  new S3Client({
    maxAttempts: ATTEMPTS,
    requestHandler: {
      connectionTimeout: CONNECT_TIMEOUT_MS,
      requestTimeout: REQUEST_TIMEOUT_MS,
      throwOnRequestTimeout: true,
    },
  });

export const createSnapshotBucket = (client: S3Client, fleet: string, place: SnapshotBucketConfig): SnapshotBucket => {
  const { bucket: Bucket, key } = place;
  const prefix = prefixOf(fleet);
  return {
    list: async () => await list(client, Bucket, prefix),
    get: async (name) => await get(client, new GetObjectCommand({ Bucket, Key: prefix + name }), key),
    put: async (name, bytes) => {
      const command = new PutObjectCommand({
        Bucket,
        Key: prefix + name,
        Body: bytes,
        ServerSideEncryption: 'aws:kms',
        SSEKMSKeyId: key,
        // An S3 Bucket Key needs only one KMS call for many objects.
        BucketKeyEnabled: true,
      });
      const sent = client.send(command, { abortSignal: within(OBJECT_DEADLINE_MS) });
      const put = await readingOf(call('s3:PutObject', sent));
      return put.ok ? { ok: true, value: null } : put;
    },
    remove: async (names) => await remove(client, { Bucket, prefix }, names),
  };
};

const get = async (client: S3Client, command: GetObjectCommand, key: string): Promise<ObjectReadResult> => {
  const abortSignal = within(OBJECT_DEADLINE_MS);
  const read = async () => {
    const { Body, SSEKMSKeyId } = await client.send(command, { abortSignal });
    return { bytes: (await Body?.transformToByteArray()) ?? new Uint8Array(), SSEKMSKeyId };
  };
  try {
    const { bytes, SSEKMSKeyId } = await call('s3:GetObject', read());
    // Accept only objects that are encrypted with the configured KMS key. Otherwise anyone with write access to the
    // bucket could plant a snapshot with forged sessions.
    return SSEKMSKeyId === key
      ? { ok: true, value: Buffer.from(bytes) }
      : { ok: false, error: 'it is not encrypted with the key of the fleets file' };
  } catch (error) {
    if (!(error instanceof CallFailed)) throw error;
    const { message, failure } = error;
    return failure.kind === 'refused' ? { ok: false, error: message } : { ok: false, error: message, isPassing: true };
  }
};

const list = async (client: S3Client, Bucket: string, Prefix: string): Promise<Fallible<readonly SnapshotObject[]>> => {
  const abortSignal = within(LIST_DEADLINE_MS);
  const pages = paginateListObjectsV2({ client }, { Bucket, Prefix }, { abortSignal });
  const listed = await readingOf(pagesOf('s3:ListBucket', pages));
  if (!listed.ok) return listed;
  const objects = listed.value.flatMap(({ Contents = [] }) => Contents);
  return {
    ok: true,
    value: objects.map(({ Key = '', Size = 0, LastModified }) => ({
      name: Key.slice(Prefix.length),
      bytes: Size,
      modifiedAtMs: LastModified?.getTime() ?? 0,
    })),
  };
};

const remove = async (
  client: S3Client,
  { Bucket, prefix }: { readonly Bucket: string; readonly prefix: string },
  names: readonly string[],
): Promise<Fallible<null>> => {
  for (const some of slicesOf(names, DELETED_MAX)) {
    const Objects = some.map((name) => ({ Key: prefix + name }));
    const command = new DeleteObjectsCommand({ Bucket, Delete: { Objects, Quiet: true } });
    const sent = client.send(command, { abortSignal: within(OBJECT_DEADLINE_MS) });
    const removed = await readingOf(call('s3:DeleteObject', sent));
    if (!removed.ok) return removed;
    const [first] = removed.value.Errors ?? [];
    if (first !== undefined) {
      return { ok: false, error: `s3:DeleteObject: ${first.Code ?? ''} ${first.Message ?? ''}` };
    }
  }
  return { ok: true, value: null };
};
