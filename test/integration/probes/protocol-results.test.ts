/** Probers and controllers of adjacent versions run together for minutes during a deployment or a rollback. */
import { afterEach, describe, expect, inject, it } from 'vitest';
import { lambdaProber } from '../../../src/aws/lambda/lambda-prober.ts';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { MemberProbeHistory } from '../../../src/core/model/observed/probes.ts';
import type { ResponsesByMember } from '../../../src/prober/evaluate/responses.ts';
import { probeResultsOf, toEvaluatedRound } from '../../../src/prober/evaluate/results.ts';
import { evaluatedRound } from '../../../src/prober/evaluated-round.ts';
import { REFUSED, readReply, readRequest } from '../../../src/prober/protocol.ts';
import { packedReply, readEvaluatedReply } from '../../../src/prober/protocol-results.ts';
import { hasFirstVersion, wireOfFirstVersion } from '../../simulation/failover/first-version.ts';
import { type LambdaEndpoint, lambdaEndpoint } from '../../support/aws/lambda-endpoint.ts';
import * as w from '../../support/core/observations.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';
import { fleetAt, healthy, MockMembers } from '../../support/members/members.ts';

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
const HISTORY: MemberProbeHistory = { answered: { health: true, view: true }, processMs: 90_000 };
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

/**
 * Starts a prober that behaves like the first version while `isOld` returns true, and like the current version
 * otherwise.
 */
const startProber = async (isOld: () => boolean) => {
  const first = hasFirstVersion ? await wireOfFirstVersion(inject('scratch')) : null;
  const asked: unknown[] = [];
  endpoint = await lambdaEndpoint(({ request, returns }) => {
    asked.push(request);
    const read = isOld() ? (first?.readRequest ?? readRequest)(request) : readRequest(request);
    if (!read.ok) returns({ failed: `${REFUSED}: ${read.error}` });
    else if (isOld()) returns({ ...COMMON_FIELDS, sights: RESPONSES });
    else if ('known' in request) returns(packedReply({ ...COMMON_FIELDS, findings: probeResultsOf(RESPONSES, KNOWN) }));
    else returns({ ...COMMON_FIELDS, sights: RESPONSES, judges: true });
  });
  const observer = lambdaProber('probe-a', endpoint.client);
  const look = async () => {
    const round = await observer.look(requestOf(Object.keys(RESPONSES)), new AbortController().signal);
    return { isRaw: 'sights' in round, round: toEvaluatedRound(round, KNOWN) };
  };
  return { asked, look };
};

const EXPECTED = {
  observer: 'probe-a',
  sighted: true,
  crossings: [],
  findings: probeResultsOf(RESPONSES, KNOWN),
};

describe('a controller', () => {
  it('lets the prober evaluate from the first round on', async () => {
    const { look } = await startProber(() => false);
    expect(await look()).toEqual({ isRaw: false, round: EXPECTED });
  });

  it.runIf(hasFirstVersion)(
    'lets an upgraded prober evaluate from its second round on, with the same results',
    async () => {
      let isOld = true;
      const { look } = await startProber(() => isOld);
      await look();
      isOld = false;
      expect(await look()).toEqual({ isRaw: true, round: EXPECTED });
      expect(await look()).toEqual({ isRaw: false, round: EXPECTED });
    },
  );

  it.runIf(hasFirstVersion)('evaluates the responses itself for a prober of the first version', async () => {
    const { look, asked } = await startProber(() => true);
    expect(await look()).toEqual({ isRaw: true, round: EXPECTED });
    expect(await look()).toEqual({ isRaw: true, round: EXPECTED });
    // Only the first round is asked twice.
    expect(asked).toHaveLength(3);
  });

  it.runIf(hasFirstVersion)('loses no round when its prober is rolled back to the first version', async () => {
    let isOld = false;
    const { look, asked } = await startProber(() => isOld);
    await look();
    await look();
    isOld = true;
    expect(await look()).toEqual({ isRaw: true, round: EXPECTED });
    expect(await look()).toEqual({ isRaw: true, round: EXPECTED });
    expect(asked).toHaveLength(5);
  });
});

describe('unserved data', () => {
  const unserved = { share: 0.25, cause: 'outsideOwner', names: ['10.0.9.9'] } as const;
  const raw = { ...COMMON_FIELDS, sights: RESPONSES, judges: true };
  const roundOf = async (count: number, replyTo: (request: ProbeRequest) => unknown) => {
    endpoint = await lambdaEndpoint(({ request, returns }) => returns(replyTo(request)));
    const ids = Array.from({ length: count }, (_, n) => `i-${n}`);
    const observer = lambdaProber('probe-a', endpoint.client);
    return toEvaluatedRound(await observer.look(requestOf(ids), new AbortController().signal), KNOWN);
  };

  it.each([
    ['raw', { ...raw, unserved }],
    ['judged', packedReply({ ...COMMON_FIELDS, unserved, findings: probeResultsOf(RESPONSES, KNOWN) })],
  ])('of a %s round reaches the core unchanged', async (_kind, reply) => {
    expect(await roundOf(9, () => reply)).toEqual({ ...EXPECTED, unserved });
  });

  it.runIf(hasFirstVersion)('is ignored by a controller of the first version', async () => {
    const first = await wireOfFirstVersion(inject('scratch'));
    const sights = { 'i-1': healthyResponses };
    const without = first.readReply({ ...COMMON_FIELDS, sights });
    expect(without).toMatchObject({ ok: true });
    expect(first.readReply({ ...COMMON_FIELDS, sights, unserved })).toEqual(without);
  });

  it.each([0, 1.5])('is rejected with a share of %s', (share) => {
    expect(readReply({ ...raw, unserved: { ...unserved, share } })).toMatchObject({ ok: false });
  });

  it.each([
    ['a member of the other slice', ['10.0.0.2'], undefined, undefined],
    ['a member of each other', ['10.0.0.2'], ['10.0.0.3'], undefined],
    ['an outsider, and a member', ['10.0.0.2', '10.0.9.9'], ['10.0.9.9'], unserved],
  ])('counts only outsiders when two slices name %s', async (_what, one, other, expected) => {
    const round = await roundOf(60, ({ nodes: [node] }) => {
      const names = node?.instanceId === 'i-0' ? one : other;
      return { ...raw, unserved: names && { ...unserved, share: names.length / 4, names } };
    });
    expect(round).toMatchObject({ sighted: true });
    expect('unserved' in round ? round.unserved : undefined).toEqual(expected);
  });
});

describe('a prober', () => {
  it('returns raw responses to a controller that requests no evaluation', async () => {
    const { address, port } = await nodes.start(healthy);
    const { known: _, ...plain } = requestOf(['i-1'], address);
    const { signal } = new AbortController();
    const reply = JSON.parse(JSON.stringify(await evaluatedRound(fleetAt(port), plain, signal)));
    expect(reply).toMatchObject({ judges: true, sights: { 'i-1': { health: { answer: 'ok' } } } });
    const first = hasFirstVersion ? await wireOfFirstVersion(inject('scratch')) : { readReply };
    expect(first.readReply(reply)).toMatchObject({ ok: true, value: { sighted: true } });
  });

  it('evaluates the responses of members when the request includes their history', async () => {
    const { address, port } = await nodes.start(healthy);
    const { signal } = new AbortController();
    const reply = await evaluatedRound(fleetAt(port), requestOf(['i-1'], address), signal);
    expect(readEvaluatedReply(JSON.parse(JSON.stringify(reply)))).toMatchObject({
      ok: true,
      value: { findings: { 'i-1': { judgement: { says: 'works' }, cluster: { chosen: null } } } },
    });
  });
});
