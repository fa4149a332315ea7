/**
 * Tests the verification request that goes through the load balancer's verification rule to the standby group. The prober
 * sends the request both when called directly and when invoked through Lambda.
 */
import { createServer } from 'node:https';
import { afterEach, describe, expect, it } from 'vitest';
import { lambdaProber } from '../../../src/aws/lambda/lambda-prober.ts';
import type { Fleet } from '../../../src/config/fleet.ts';
import { preview } from '../../../src/prober/preview.ts';
import { readRequest } from '../../../src/prober/protocol.ts';
import { type LambdaEndpoint, lambdaEndpoint, refuse } from '../../support/aws/lambda-endpoint.ts';
import { listen } from '../../support/aws/listen.ts';
import { makeCertificate } from '../../support/members/certificate.ts';
import { fleetAt, MockMembers } from '../../support/members/members.ts';

const mockMembers = new MockMembers();
let endpoint: LambdaEndpoint | null = null;
afterEach(async () => {
  await mockMembers.stop();
  await endpoint?.stop();
  endpoint = null;
});

const fleetWith = (port: number, more: Partial<Fleet> = {}): Fleet =>
  fleetAt(1, {
    application: { port: 1, path: '/check' },
    routing: { kind: 'application', arn: 'arn', port, isSecure: false },
    ...more,
  });

const verifying = (port: number, verify: { path?: string; host?: string; status?: number }): Fleet =>
  fleetWith(port, { routing: { kind: 'application', arn: 'arn', port, isSecure: false, verify } });

const sendPreview = async (fleet: Fleet, balancerAddresses: readonly string[] = ['127.0.0.1']) => {
  const request = { fleet: fleet.name, balancerAddresses, deadlineMs: 1_000 };
  const reply = await preview(fleet, request, new AbortController().signal);
  if ('failed' in reply) throw new Error(reply.failed);
  return reply;
};

/** A load balancer with a rule for the preview header. Requests without the header go to the old group, which fails. */
const balancer = async (status: number) => {
  const heads: string[] = [];
  const mockServer = await mockMembers.start((socket, head) => {
    heads.push(head);
    const hasPreviewHeader = /^x-quorate-preview: shop\r$/im.test(head);
    socket.end(`HTTP/1.1 ${hasPreviewHeader ? status : 503} Whatever\r\ncontent-length: 0\r\n\r\n`);
  });
  return { ...mockServer, heads };
};

describe('a request to the group in preview', () => {
  it('is one GET of the application path with the preview header, on the listener port', async () => {
    const mockServer = await balancer(200);
    expect(await sendPreview(fleetWith(mockServer.port))).toMatchObject({ answer: 'ok' });
    expect(mockServer.requests).toEqual(['GET /check']);
  });

  it('fails when the new group returns an error', async () => {
    const mockServer = await balancer(502);
    const reply = await sendPreview(fleetWith(mockServer.port));
    expect(reply).toMatchObject({ answer: 'wrong', detail: '127.0.0.1: HTTP 502' });
  });

  it('has a User-Agent, and the path and host of routing.verify', async () => {
    const mockServer = await balancer(200);
    await sendPreview(verifying(mockServer.port, { path: '/ping?deep=1', host: 'shop.example.com' }));
    expect(mockServer.requests).toEqual(['GET /ping?deep=1']);
    expect(mockServer.heads[0]).toMatch(/^user-agent: Quorate\r$/im);
    expect(mockServer.heads[0]?.match(/^host: .*/gim)).toEqual(['host: shop.example.com']);
  });

  it.each([
    [302, { answer: 'ok' }],
    [200, { answer: 'wrong', status: 200 }],
    [403, { answer: 'wrong', status: 403 }],
  ])('expects only the status of routing.verify: %i', async (status, reply) => {
    const mockServer = await balancer(status);
    expect(await sendPreview(verifying(mockServer.port, { status: 302 }))).toMatchObject(reply);
  });

  it('accepts a page of any size', async () => {
    const page = 'x'.repeat(200_000);
    const mockServer = await mockMembers.start((socket) =>
      socket.end(`HTTP/1.1 200 OK\r\ncontent-length: ${page.length}\r\n\r\n${page}`),
    );
    expect(await sendPreview(fleetWith(mockServer.port))).toMatchObject({ answer: 'ok' });
  });

  it('reports a 5xx from one address rather than a 403 from another', async () => {
    const statuses = [403, 503, 403];
    const mockServer = await mockMembers.start((socket) =>
      socket.end(`HTTP/1.1 ${statuses.shift()} No\r\ncontent-length: 0\r\n\r\n`),
    );
    const addresses = ['127.0.0.1', '127.0.0.1', '127.0.0.1'];
    expect(await sendPreview(fleetWith(mockServer.port), addresses)).toMatchObject({ status: 503 });
  });

  it('is silent when there is no response', async () => {
    const mockServer = await mockMembers.start(() => undefined);
    expect(await sendPreview(fleetWith(mockServer.port))).toMatchObject({ answer: 'silent' });
  });

  it('succeeds if any address succeeds, and is never sent outside the allowed networks', async () => {
    const mockServer = await balancer(200);
    const fleet = fleetWith(mockServer.port, { networks: ['127.0.0.0/24'] });
    const addresses = ['127.9.9.9', '127.0.0.9', '127.0.0.1'];
    expect(await sendPreview(fleet, addresses)).toMatchObject({ answer: 'ok' });
    expect(await sendPreview(fleet, ['127.9.9.9'])).toMatchObject({
      answer: 'wrong',
      detail: expect.stringContaining('networks'),
    });
  });

  it('is not sent for a fleet without routing', async () => {
    expect(await sendPreview(fleetAt(1))).toMatchObject({ answer: 'wrong' });
  });

  it('accepts any TLS certificate, because it connects to an IP address', async (context) => {
    const certificate = makeCertificate();
    if (certificate === null) return context.skip('openssl makes no certificate here');
    const server = createServer(certificate, ({ headers }, response) =>
      response.writeHead(headers['x-quorate-preview'] === 'shop' ? 200 : 503).end(),
    );
    const port = await listen(server);
    const routing = { kind: 'application' as const, arn: 'arn', port, isSecure: true };
    expect(await sendPreview(fleetWith(1, { routing }))).toMatchObject({ answer: 'ok' });
    server.closeAllConnections();
    server.close();
  });
});

describe('through Lambda', () => {
  const invokePreview = async (onInvoke: Parameters<typeof lambdaEndpoint>[0]) => {
    endpoint = await lambdaEndpoint(onInvoke);
    const request = { fleet: 'shop', balancerAddresses: ['10.0.9.1'], deadlineMs: 100 };
    const observer = lambdaProber('probe-a', endpoint.client);
    return await observer.preview(request, new AbortController().signal);
  };

  it('sends a request that the prober accepts, and returns the reply under the name of the prober', async () => {
    const reply = await invokePreview(({ returns }) => returns({ answer: 'ok', detail: 'well' }));
    expect(reply).toEqual({ observer: 'probe-a', answer: 'ok', detail: 'well' });
    expect(readRequest(endpoint?.invocations[0]?.request)).toEqual({
      ok: true,
      value: {
        preview: { fleet: 'shop', balancerAddresses: ['10.0.9.1'], deadlineMs: 100 },
      },
    });
  });

  it('passes on the status of a failed response', async () => {
    const refused = { answer: 'wrong', detail: 'HTTP 403', status: 403 };
    expect(await invokePreview(({ returns }) => returns(refused))).toMatchObject(refused);
  });

  it.each<[string, Parameters<typeof lambdaEndpoint>[0]]>([
    ['no sense', ({ returns }) => returns({ answer: 'maybe' })],
    ['a refusal', ({ returns }) => returns({ failed: 'it knows no such fleet' })],
    ['nothing', () => undefined],
    ['an error of Lambda', ({ response }) => refuse(response, 429, 'TooManyRequestsException')],
  ])('%s is reported as silent', async (_, onInvoke) => {
    expect(await invokePreview(onInvoke)).toMatchObject({ observer: 'probe-a', answer: 'silent' });
  });
});
