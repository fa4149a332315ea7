import { afterEach, describe, expect, it } from 'vitest';
import { lambdaProber } from '../../../src/aws/lambda/lambda-prober.ts';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { probeResultsOf } from '../../../src/prober/evaluate/results.ts';
import { type Invocation, type LambdaEndpoint, lambdaEndpoint, refuse } from '../../support/aws/lambda-endpoint.ts';
import type { Round } from '../../support/members/evaluated.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';

const RESPONSES: ProbeResponses = {
  tcp: { answer: 'ok', value: null, tookMs: 1 },
  health: {
    answer: 'ok',
    value: { nodeState: 'ACTIVE', clusterState: 'ACTIVE', clusterSize: 1 },
    tookMs: 2,
  },
  view: { answer: 'wrong', cause: 'closed', detail: 'ECONNRESET', tookMs: 3 },
  application: { answer: 'silent', cause: 'answerTimeout', tookMs: 4 },
  canary: { answer: 'none', why: 'off' },
  memory: null,
  safe: null,
};

const requestOf = (count: number, more: Partial<ProbeRequest> = {}): ProbeRequest => ({
  fleet: 'shop',
  side: 'blue',
  nodes: Array.from({ length: count }, (_, n) => ({
    instanceId: `i-${n}`,
    address: `10.0.0.${n}`,
  })),
  balancerAddresses: ['10.0.9.1'],
  probeDeadlineMs: 1_000,
  questions: NO_EXTRA_PROBES,
  ...more,
});

const roundWith = (responses: Record<string, ProbeResponses>): Round => ({
  observer: 'probe-a',
  sighted: true,
  findings: probeResultsOf(responses, {}),
  crossings: [],
});

/** The members' results on the wire. These responses have no member list. */
const resultsOf = (responses: Record<string, ProbeResponses>): object => ({
  findings: probeResultsOf(responses, {}),
  lists: [],
});

const responsesOf = (request: ProbeRequest): Record<string, ProbeResponses> =>
  Object.fromEntries(request.nodes.map(({ instanceId }) => [instanceId, RESPONSES]));

const respondForAll = ({ request, returns }: Invocation): void =>
  returns({ sighted: true, ...resultsOf(responsesOf(request)), crossings: [], refused: [] });

let endpoint: LambdaEndpoint | null = null;
afterEach(async () => {
  await endpoint?.stop();
  endpoint = null;
});

const runRound = async (
  onInvoke: (invocation: Invocation) => unknown,
  request = requestOf(2),
  signal = new AbortController().signal,
): Promise<Round> => {
  endpoint = await lambdaEndpoint(onInvoke);
  return await lambdaProber('probe-a', endpoint.client).look(request, signal);
};

describe('a prober invoked through Lambda', () => {
  it('sends its function exactly the request fields, and returns the round under its own name', async () => {
    const target = { instanceId: 'i-0', address: '10.0.0.1', condition: 'Zombie' };
    const round = await runRound(respondForAll, requestOf(0, { nodes: [target] }));
    expect(round).toEqual(roundWith({ 'i-0': RESPONSES }));
    expect(endpoint?.invocations).toMatchObject([{ functionName: 'probe-a' }]);
    expect(endpoint?.invocations[0]?.request).toEqual({
      fleet: 'shop',
      side: 'blue',
      nodes: [{ instanceId: 'i-0', address: '10.0.0.1' }],
      balancerAddresses: ['10.0.9.1'],
      probeDeadlineMs: 1_000,
      questions: NO_EXTRA_PROBES,
      known: {},
    });
  });

  it('drops instances that were not requested, and does not add missing ones', async () => {
    const round = await runRound(({ returns }) =>
      returns({
        sighted: true,
        ...resultsOf({ 'i-1': RESPONSES, 'i-666': RESPONSES }),
        crossings: [],
        refused: ['i-0'],
      }),
    );
    expect(round).toEqual(roundWith({ 'i-1': RESPONSES }));
  });

  it('runs its self-test even when there are no members', async () => {
    const round = await runRound(respondForAll, requestOf(0));
    expect(round).toEqual(roundWith({}));
  });

  it.each<[string, (invocation: Invocation) => unknown, RegExp]>([
    [
      'fails',
      ({ response }) => {
        response.setHeader('x-amz-function-error', 'Unhandled');
        response.end('{"errorMessage":"Task timed out after 3.00 seconds \x1b[2J"}');
      },
      /^it failed \(Unhandled\): .*timed out.* \?\[2J/,
    ],
    [
      'is throttled',
      ({ response }) => refuse(response, 429, 'TooManyRequestsException'),
      /InvokeFunction was throttled/,
    ],
    [
      'may not be called',
      ({ response }) => refuse(response, 403, 'AccessDeniedException'),
      /denied lambda:InvokeFunction/,
    ],
    [
      'does not exist',
      ({ response }) => refuse(response, 404, 'ResourceNotFoundException'),
      /was refused \(ResourceNotFoundException\)/,
    ],
    [
      'breaks inside Lambda',
      ({ response }) => refuse(response, 500, 'ServiceException'),
      /no usable answer \(ServiceException/,
    ],
    ['is cut off', ({ response }) => response.destroy(), /no usable answer \(ECONNRESET/],
    ['answers no JSON', ({ response }) => response.end('<html>'), /^its answer makes no sense/],
    ['answers nothing', ({ response }) => response.end(), /./],
    ['answers null', ({ returns }) => returns(null), /^its answer makes no sense/],
    [
      'answers too much',
      ({ response }) => response.end(' '.repeat(6 * 1024 * 1024 + 1)),
      /^it answered with 6291457 bytes/,
    ],
    [
      'invents a cause',
      ({ returns }) =>
        returns({
          sighted: true,
          crossings: [],
          refused: [],
          lists: [],
          findings: {
            'i-0': {
              ...probeResultsOf({ 'i-0': RESPONSES }, {})['i-0'],
              application: { answer: 'wrong', cause: 'magic', detail: '', tookMs: 1 },
            },
          },
        }),
      /^its answer makes no sense/,
    ],
    [
      'says why it saw nothing',
      ({ returns }) => returns({ failed: 'its fleets have no shop' }),
      /^its fleets have no shop$/,
    ],
  ])('that %s returns a failed round', async (_, onInvoke, expected) => {
    expect(await runRound(onInvoke)).toEqual({
      observer: 'probe-a',
      failed: expect.stringMatching(expected),
    });
  });

  it('is not awaited after the tick ends', async () => {
    const tick = new AbortController();
    const round = await runRound(() => tick.abort(), requestOf(1), tick.signal);
    expect(round).toEqual({
      observer: 'probe-a',
      failed: expect.stringMatching(/no answer in time/),
    });
  });

  it('that hangs times out on its own deadline, on the first call and on later ones', async () => {
    endpoint = await lambdaEndpoint(() => undefined);
    const prober = lambdaProber('probe-a', endpoint.client);
    const request = requestOf(1, { probeDeadlineMs: 100 });
    for (const _ of ['cold', 'warm']) {
      const round = await prober.look(request, new AbortController().signal);
      expect(round).toMatchObject({ failed: expect.stringMatching(/no answer in time/) });
    }
  });
});

describe('a fleet of 120 members', () => {
  it('is probed in equal slices of at most 50', async () => {
    const round = await runRound(respondForAll, requestOf(120));
    const sizes = endpoint?.invocations.map(({ request }) => request.nodes.length) ?? [];
    expect(sizes.toSorted((a, b) => a - b)).toEqual([40, 40, 40]);
    expect(round).toEqual(roundWith(responsesOf(requestOf(120))));
  });

  it('keeps the results of other slices when one errors or fails its self-test', async () => {
    const round = await runRound((invocation) => {
      const { request, response, returns } = invocation;
      if (request.nodes[0]?.instanceId === 'i-0') respondForAll(invocation);
      else if (request.nodes[0]?.instanceId === 'i-40') response.destroy();
      else returns({ sighted: false, ...resultsOf(responsesOf(request)), crossings: [], refused: [] });
    }, requestOf(120));
    const missed = expect.stringContaining('lambda:InvokeFunction');
    expect(round).toEqual({ ...roundWith(responsesOf(requestOf(40))), missed });
  });

  it('asks each peer check in the slice of the member that is asked', async () => {
    const { nodes } = requestOf(120);
    const outsider = { instanceId: 'i-999', address: '10.0.9.9' };
    const crossings = [nodes[100]!, nodes[50]!, outsider].map((via) => ({ via, to: nodes[0]! }));
    await runRound(respondForAll, requestOf(120, { questions: { ...NO_EXTRA_PROBES, crossings } }));
    const asked = endpoint?.invocations.map(({ request }) => [
      request.nodes[0]?.instanceId,
      request.questions.crossings.map(({ via }) => via.instanceId),
    ]);
    expect(Object.fromEntries(asked ?? [])).toEqual({ 'i-0': ['i-999'], 'i-40': ['i-50'], 'i-80': ['i-100'] });
  });

  it('says why members have no result when only their slice fails the self-test', async () => {
    const round = await runRound(({ returns, request }) => {
      const sighted = request.nodes[0]?.instanceId === 'i-0';
      returns({ sighted, ...resultsOf(responsesOf(request)), crossings: [], refused: [] });
    }, requestOf(120));
    expect(round).toEqual({ ...roundWith(responsesOf(requestOf(40))), missed: expect.stringContaining('self-test') });
  });

  it('fails the self-test when every slice fails it', async () => {
    const round = await runRound(
      ({ returns, request }) =>
        returns({ sighted: false, ...resultsOf(responsesOf(request)), crossings: [], refused: [] }),
      requestOf(120),
    );
    expect(round).toMatchObject({ observer: 'probe-a', sighted: false });
  });
});

describe('entry counts through Lambda', () => {
  const questions = { ...NO_EXTRA_PROBES, entries: true };
  const respondWith = ({ request, returns }: Invocation, entries: unknown): void =>
    returns({ sighted: true, ...resultsOf(responsesOf(request)), crossings: [], refused: [], entries });

  it('are summed over the slices', async () => {
    const request = requestOf(200, { questions });
    const round = await runRound((invocation) => {
      const members = invocation.request.nodes.map(({ instanceId }) => instanceId);
      const maps = [{ name: 'm', owned: 10, backups: 19, backupCount: 2, lowestCount: 2 }];
      respondWith(invocation, { members, ageMs: members.includes('i-60') ? 9_000 : 5_000, maps });
    }, request);
    expect(round).toHaveProperty('entries', {
      members: request.nodes.map(({ instanceId }) => instanceId),
      ageMs: 9_000,
      maps: [{ name: 'm', owned: 40, backups: 76, backupCount: 2 }],
    });
  });

  it.each([
    ['are invalid', { members: ['i-0'], ageMs: -1, maps: [] }],
    ['include another instance', { members: ['i-0', 'i-666'], ageMs: 1, maps: [] }],
  ])('are dropped if they %s', async (_what, entries) => {
    const round = await runRound((invocation) => respondWith(invocation, entries), requestOf(1, { questions }));
    expect(round).toEqual(roundWith({ 'i-0': RESPONSES }));
  });
});
