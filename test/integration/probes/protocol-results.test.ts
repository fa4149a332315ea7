/** The evaluated round on the wire. During a deployment or a rollback, one side is of the previous release. */
import { afterEach, describe, expect, inject, it } from 'vitest';
import { lambdaProber } from '../../../src/aws/lambda/lambda-prober.ts';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { MemberProbeHistory } from '../../../src/core/model/observed/probes.ts';
import type { ResponsesByMember } from '../../../src/prober/evaluate/responses.ts';
import { probeResultsOf, toEvaluatedRound } from '../../../src/prober/evaluate/results.ts';
import { evaluatedRound } from '../../../src/prober/evaluated-round.ts';
import { packedReply, readEvaluatedReply } from '../../../src/prober/protocol-results.ts';
import { buildPreviousRelease } from '../../simulation/failover/previous-release.ts';
import { type LambdaEndpoint, lambdaEndpoint } from '../../support/aws/lambda-endpoint.ts';
import * as w from '../../support/core/observations.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt, healthy, MockMembers } from '../../support/members/members.ts';
import { hasPreviousRelease } from '../../support/package/releases.ts';

const nodes = new MockMembers();
let endpoint: LambdaEndpoint | null = null;
afterEach(async () => {
  await endpoint?.stop();
  endpoint = null;
  await nodes.stop();
});

const uuid = (n: number): string => `00000000-0000-4000-8000-00000000000${n}`;
const lists = (...members: number[]) =>
  ({
    answer: 'ok',
    value: { members: members.map((n) => ({ address: w.addressOf(n), uuid: uuid(n) })) },
    tookMs: 3,
  }) as const;
const healthyResponses = { ...w.works(), view: lists(1, 2, 3) };
const HISTORY: MemberProbeHistory = { answered: { health: true, view: true }, hasWorked: true, processMs: 90_000 };
const KNOWN = { 'i-1': HISTORY, 'i-2': HISTORY, 'i-3': HISTORY, 'i-4': HISTORY };

/** One example of each case that is evaluated differently. */
const RESPONSES: ResponsesByMember = {
  'i-1': { ...healthyResponses, canary: { answer: 'ok', partition: 3, tookMs: 2 } },
  'i-2': { ...healthyResponses, canary: { answer: 'silent', partition: 7, forMs: 900 } },
  'i-3': w.zombie,
  'i-4': w.hung,
  'i-5': { ...w.zombie, application: healthyResponses.application },
  'i-6': {
    ...healthyResponses,
    names: { self: uuid(6), members: [uuid(6), uuid(1)], neighbours: [uuid(1)] },
    port: 5702,
  },
  'i-7': w.killed,
  'i-8': w.vanished,
};
const COMMON_FIELDS = { sighted: true, crossings: [], refused: [] };

const requestOf = (ids: readonly string[], address = '10.0.0.1'): ProbeRequest => ({
  fleet: 'shop',
  side: 'blue',
  nodes: ids.map((instanceId) => ({ instanceId, address })),
  balancerAddresses: [],
  probeDeadlineMs: 1_000,
  questions: NO_EXTRA_PROBES,
  known: KNOWN,
});

describe('probe results', () => {
  const findings = probeResultsOf(RESPONSES, KNOWN);
  const sent = packedReply({ ...COMMON_FIELDS, findings });

  it('survive serialisation, and equal member lists are sent once', () => {
    expect(readEvaluatedReply(JSON.parse(JSON.stringify(sent)))).toEqual({
      ok: true,
      value: { ...COMMON_FIELDS, findings },
    });
    expect(sent.lists).toHaveLength(2);
  });

  it('share one array for equal lists, also across replies', () => {
    const arrays = [sent, sent].flatMap((reply) => {
      const read = readEvaluatedReply(JSON.parse(JSON.stringify(reply)));
      return Object.values(read.ok ? read.value.findings : {}).flatMap(({ members }) => (members ? [members] : []));
    });
    expect(new Set(arrays).size).toBe(sent.lists.length);
  });

  it('are rejected if they refer to a missing list', () => {
    expect(readEvaluatedReply({ ...sent, lists: [] })).toMatchObject({ ok: false });
  });
});

const EXPECTED = {
  observer: 'probe-a',
  sighted: true,
  crossings: [],
  findings: probeResultsOf(RESPONSES, KNOWN),
};

describe.runIf(hasPreviousRelease)('the previous release', () => {
  const reply = packedReply({ ...COMMON_FIELDS, findings: probeResultsOf(RESPONSES, KNOWN) });

  it('accepts a request of this controller, and is always asked to evaluate', async () => {
    const previous = await buildPreviousRelease(inject('scratch'));
    endpoint = await lambdaEndpoint(({ returns }) => returns(reply));
    const { known: _, ...withoutHistory } = requestOf([]);
    for (const request of [requestOf(Object.keys(RESPONSES)), withoutHistory])
      await lambdaProber('probe-a', endpoint.client).look(request, new AbortController().signal);
    const accepted = { ok: true, value: { known: {} } };
    expect(endpoint.invocations.map(({ request }) => previous.readRequest(request))).toMatchObject([
      accepted,
      accepted,
    ]);
  });

  it('accepts a reply of this prober', async () => {
    const previous = await buildPreviousRelease(inject('scratch'));
    expect(previous.readEvaluatedReply(JSON.parse(JSON.stringify(reply)))).toMatchObject({ ok: true });
  });
});

describe('unserved data', () => {
  const unserved = { share: 0.25, cause: 'outsideOwner', names: ['10.0.9.9'] } as const;
  const reply = packedReply({ ...COMMON_FIELDS, findings: probeResultsOf(RESPONSES, KNOWN) });
  const roundOf = async (count: number, replyTo: (request: ProbeRequest) => unknown) => {
    endpoint = await lambdaEndpoint(({ request, returns }) => returns(replyTo(request)));
    const ids = Array.from({ length: count }, (_, n) => `i-${n}`);
    const observer = lambdaProber('probe-a', endpoint.client);
    return toEvaluatedRound(await observer.look(requestOf(ids), new AbortController().signal), KNOWN);
  };

  it('reaches the core unchanged', async () => {
    expect(await roundOf(9, () => ({ ...reply, unserved }))).toEqual({ ...EXPECTED, unserved });
  });

  it.each([0, 1.5])('is rejected with a share of %s', (share) => {
    expect(readEvaluatedReply({ ...reply, unserved: { ...unserved, share } })).toMatchObject({ ok: false });
  });

  it.each([
    ['a member of the other slice', ['10.0.0.2'], undefined, undefined],
    ['a member of each other', ['10.0.0.2'], ['10.0.0.3'], undefined],
    ['an outsider, and a member', ['10.0.0.2', '10.0.9.9'], ['10.0.9.9'], unserved],
  ])('counts only outsiders when two slices name %s', async (_what, one, other, expected) => {
    const round = await roundOf(60, ({ nodes: [node] }) => {
      const names = node?.instanceId === 'i-0' ? one : other;
      return { ...reply, unserved: names && { ...unserved, share: names.length / 4, names } };
    });
    expect(round).toMatchObject({ sighted: true });
    expect('unserved' in round ? round.unserved : undefined).toEqual(expected);
  });
});

describe('a prober', () => {
  it.each([KNOWN, undefined])('evaluates the responses of members, with or without their history', async (known) => {
    const { address, port } = await nodes.start(healthy);
    const { known: _, ...request } = requestOf(['i-1'], address);
    const { signal } = new AbortController();
    const reply = await evaluatedRound(fleetAt(port), { ...request, ...(known && { known }) }, signal);
    expect(readEvaluatedReply(JSON.parse(JSON.stringify(reply)))).toMatchObject({
      ok: true,
      value: { findings: { 'i-1': { judgement: { says: 'works' }, cluster: { chosen: null } } } },
    });
  });
});
