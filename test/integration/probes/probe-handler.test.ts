/** Bundles the prober with its fleets as for deployment, then imports and invokes it. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { lambdaProber } from '../../../src/aws/lambda/lambda-prober.ts';
import { putFleets } from '../../../src/deploy/watched-fleets.ts';
import { readEvaluatedReply } from '../../../src/prober/protocol-results.ts';
import { type Bundle, bundle } from '../../../tools/bundle.ts';
import { lambdaEndpoint } from '../../support/aws/lambda-endpoint.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt, floods, healthy, type MockMember, MockMembers } from '../../support/members/members.ts';

type Handler = (event: unknown) => Promise<unknown>;

const nodes = new MockMembers();
const perTest = new MockMembers();
let folder = '';
let mockMember: MockMember;
let handler: Handler;
let built: Bundle;

beforeAll(async () => {
  mockMember = await nodes.start(healthy);
  folder = await mkdtemp(join(tmpdir(), 'quorate-prober-'));
  built = (await bundle(['probe'], folder))[0]!;
  await putFleets({ source: 'test.yml', path: '', sha256: '', fleets: [fleetAt(mockMember.port)] }, folder);
  const outfile = join(folder, 'probe/index.js');
  ({ handler } = (await import(pathToFileURL(outfile).href)) as { handler: Handler });
});
afterEach(async () => {
  await perTest.stop();
});
afterAll(async () => {
  await nodes.stop();
  await rm(folder, { recursive: true, force: true });
});

const request = (more: object = {}) => ({
  fleet: 'shop',
  side: 'blue' as const,
  nodes: [{ instanceId: 'i-1', address: '127.0.0.1' }],
  balancerAddresses: [],
  probeDeadlineMs: 5_000,
  questions: NO_EXTRA_PROBES,
  ...more,
});

describe('the deployed prober', () => {
  it('returns its results in a form that the controller accepts', async () => {
    const reply = JSON.parse(JSON.stringify(await handler(request()))) as unknown;
    expect(reply).toMatchObject({
      sighted: true,
      findings: { 'i-1': { answered: { health: true, view: true } } },
      refused: [],
    });
    expect(readEvaluatedReply(reply)).toMatchObject({ ok: true });
  });

  it('bundles no AWS client, because it has no IAM permissions to use one', () => {
    const inputs = built.modules.map((path) => relative('.', path));
    expect(inputs).toContain('src/prober/probe-instance.ts');
    expect(inputs.filter((input) => /@aws-sdk|@smithy|src\/aws/.test(input))).toEqual([]);
  });

  it('rejects a request that does not match its schema', async () => {
    const reply = await handler(request({ port: 22 }));
    expect(reply).toEqual({ failed: expect.stringMatching(/^it refused the request: /) });
    expect(await handler(null)).toEqual({ failed: expect.stringMatching(/refused/) });
  });

  it('knows only the fleets that it was packaged with', async () => {
    expect(await handler(request({ fleet: 'other' }))).toEqual({
      failed: 'its fleets (test.yml) have no other: deploy it again',
    });
  });

  it('reports to the controller through Lambda, even about a misbehaving member', async () => {
    const hostile = await perTest.start(floods('', '\x1b[2J\xff'.repeat(1_000)), {
      address: '127.0.0.2',
      port: mockMember.port,
    });
    const lambda = await lambdaEndpoint(async ({ request: event, returns }) => returns(await handler(event)));
    const round = await lambdaProber('probe-a', lambda.client).look(
      {
        ...request(),
        nodes: [
          { instanceId: 'i-1', address: mockMember.address },
          { instanceId: 'i-2', address: hostile.address },
        ],
      },
      new AbortController().signal,
    );
    await lambda.stop();
    expect(round).toMatchObject({
      observer: 'probe-a',
      sighted: true,
      findings: {
        'i-1': { judgement: { says: 'works' } },
        'i-2': { answered: { health: false, view: false }, members: null },
      },
    });
  });

  it('evaluates its rounds for a controller that sends the probe history', async () => {
    const lambda = await lambdaEndpoint(async ({ request: event, returns }) => returns(await handler(event)));
    const observer = lambdaProber('probe-a', lambda.client);
    const known = { 'i-1': { answered: { health: true, view: true }, hasWorked: true, processMs: null } };
    const runRound = async () => await observer.look(request({ known }), new AbortController().signal);
    expect(await runRound()).toMatchObject({
      findings: { 'i-1': { judgement: { says: 'works' }, members: [{}, {}, {}] } },
    });
    await lambda.stop();
  });
});
