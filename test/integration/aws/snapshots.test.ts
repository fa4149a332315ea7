/** The snapshot bucket, with the real S3 client, the template's IAM permissions and emulated S3. */
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { CreateBucketCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createSnapshotBucket } from '../../../src/aws/store/snapshot-bucket.ts';
import { checkSessions } from '../../../src/doctor/capabilities/sessions.ts';
import type { CheckContext } from '../../../src/doctor/context.ts';
import { listen } from '../../support/aws/listen.ts';
import { functionOf, roleOf, writeEcho } from '../../support/region/functions.ts';
import { type Bench, skipWithoutMoto, startBench } from '../../support/region/region-fixture.ts';

interface Statement {
  readonly Sid: string;
}
interface StandbyModule {
  readonly sideResources: (of: object) => {
    readonly CourierRole: {
      readonly Properties: {
        readonly Policies: readonly [{ readonly PolicyDocument: { readonly Statement: Statement[] } }];
      };
    };
  };
}

const BUCKET = 'shop-vault';
const keyOf = (id: string): string => `arn:aws:kms:eu-central-1:123456789012:key/${id}`;
const LOCATION = { bucket: BUCKET, key: keyOf('own') };
const FLEET = { name: 'api', routing: null, policy: { mode: 'act' }, sessions: { vault: LOCATION } };

const statements = (): readonly Statement[] => {
  const { sideResources } = createRequire(import.meta.url)('../../../infra/stack/standby.cjs') as StandbyModule;
  const { CourierRole } = sideResources({ fleets: [FLEET], stack: 'quorate-test' });
  const [policy] = CourierRole.Properties.Policies;
  return policy.PolicyDocument.Statement.filter(({ Sid }) => /^(Keep|List|Seal)/.test(Sid));
};

describe.skipIf(skipWithoutMoto)('the snapshot bucket on S3', () => {
  let bench: Bench;
  let replicationClient: S3Client;
  let admin: S3Client;
  const dropping = createServer((request) => request.destroy());
  let droppingEndpoint = '';

  const clientOf = (accessKeyId: string, endpoint = bench.endpoint): S3Client =>
    new S3Client({
      region: 'eu-central-1',
      endpoint,
      credentials: { accessKeyId, secretAccessKey: 'x' },
      maxAttempts: 1,
    });
  const bucketOf = (client: S3Client, fleet = 'api', location = LOCATION) =>
    createSnapshotBucket(client, fleet, location);

  beforeAll(async () => {
    bench = await startBench();
    droppingEndpoint = `http://127.0.0.1:${await listen(dropping)}`;
    const Resources = { Role: roleOf('courier', statements()), Courier: functionOf('courier') };
    await bench.deployTemplate({ Resources }, { codeDirectory: writeEcho(), usesNamespaces: false });
    replicationClient = clientOf(bench.lambda.find('courier').accessKeyId);
    admin = clientOf('admin');
    await admin.send(new CreateBucketCommand({ Bucket: BUCKET }));
  });
  afterAll(async () => {
    for (const client of [replicationClient, admin]) client?.destroy();
    dropping.close();
    await bench?.stop();
  });

  it('returns a stored object, and lists it until it is removed', async () => {
    const snapshots = bucketOf(replicationClient);
    const bytes = Buffer.alloc(3 * 1024 * 1024, 'session');
    const beganMs = Date.now();
    expect(await snapshots.put('g/part-0', bytes)).toEqual({ ok: true, value: null });
    expect(await snapshots.put('g/manifest.json', Buffer.from('{}'))).toMatchObject({ ok: true });
    const got = await snapshots.get('g/part-0');
    expect(got.ok && got.value.equals(bytes)).toBe(true);
    const listed = await snapshots.list();
    expect(listed).toMatchObject({
      ok: true,
      value: [
        { name: 'g/manifest.json', bytes: 2 },
        { name: 'g/part-0', bytes: bytes.length },
      ],
    });
    const modifiedAtMs = listed.ok ? listed.value[0]?.modifiedAtMs : 0;
    expect(Math.abs((modifiedAtMs ?? 0) - beganMs)).toBeLessThan(60_000);
    expect(await snapshots.remove(['g/manifest.json', 'g/part-0'])).toEqual({ ok: true, value: null });
    expect(await snapshots.list()).toEqual({ ok: true, value: [] });
    expect(await snapshots.remove([])).toEqual({ ok: true, value: null });
  });

  it.each([
    ['a bucket that it may list', () => bucketOf(replicationClient), { status: 'ok' }],
    [
      'a bucket that does not exist',
      () => bucketOf(admin, 'api', { ...LOCATION, bucket: 'shop-vualt' }),
      { status: 'failed', fix: expect.stringContaining('set sessions.vault.bucket') },
    ],
    [
      'a bucket that it may not list',
      () => bucketOf(replicationClient, 'web'),
      { status: 'failed', fix: expect.stringContaining('set sessions.vault.bucket') },
    ],
    [
      'no route to S3',
      () => bucketOf(clientOf('admin', droppingEndpoint)),
      {
        status: 'failed',
        fix: expect.stringContaining('endpoint for com.amazonaws.eu-central-1.s3'),
      },
    ],
  ])('lets doctor diagnose %s', async (_, snapshots, expected) => {
    const unasked = { ok: false, error: 'not asked' };
    const value = {
      row: { ok: true },
      bucket: await snapshots().list(),
      member: unasked,
      maps: unasked,
    };
    const context = {
      deps: { clock: { nowMs: () => 0 }, checkReplication: async () => ({ ok: true, value }) },
      fleet: { policy: {} },
      row: {},
      own: { region: 'eu-central-1' },
      members: [],
      network: async () => null,
    } as unknown as CheckContext;

    const checks = await checkSessions(context);

    expect(checks.find(({ id }) => id === 'bucket')).toMatchObject(expected);
  });

  it('reports a missing object', async () => {
    expect(await bucketOf(replicationClient).get('g/none')).toMatchObject({
      ok: false,
      error: expect.stringContaining('NoSuchKey'),
    });
  });

  it("denies access to the rest of the bucket, and with any KMS key but the fleet's", async () => {
    const denied = (action: string) => ({ ok: false, error: expect.stringContaining(action) });
    const other = bucketOf(replicationClient, 'web');
    await bucketOf(admin, 'web').put('g/part-0', Buffer.from('x'));
    expect(await other.put('g/part-1', Buffer.from('x'))).toMatchObject(denied('s3:PutObject'));
    expect(await other.get('g/part-0')).toMatchObject(denied('s3:GetObject'));
    expect(await other.list()).toMatchObject(denied('s3:ListBucket'));
    expect(await other.remove(['g/part-0'])).toMatchObject(denied('s3:DeleteObject'));
    const foreign = bucketOf(replicationClient, 'api', { ...LOCATION, key: keyOf('foreign') });
    expect(await foreign.put('g/part-0', Buffer.from('x'))).toMatchObject(denied('s3:PutObject'));
    await bucketOf(admin, 'api', { ...LOCATION, key: keyOf('foreign') }).put('h/a', Buffer.from('x'));
    expect(await bucketOf(replicationClient).get('h/a')).toMatchObject(denied('s3:GetObject'));
  });

  it('rejects an object that is not encrypted with its key, even if it is readable', async () => {
    const error = 'it is not encrypted with the key of the fleets file';
    const snapshots = bucketOf(admin);
    await bucketOf(admin, 'api', { ...LOCATION, key: keyOf('foreign') }).put('i/a', Buffer.from('x'));
    expect(await snapshots.get('i/a')).toEqual({ ok: false, error });
    const plain = { Bucket: BUCKET, Key: 'quorate/api/i/b', Body: 'x' };
    await admin.send(new PutObjectCommand(plain));
    expect(await snapshots.get('i/b')).toEqual({ ok: false, error });
  });
});
