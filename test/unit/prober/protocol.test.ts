import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readFailure, readRequest, SLICE_MEMBERS_MAX } from '../../../src/prober/protocol.ts';
import { readEvaluatedReply } from '../../../src/prober/protocol-results.ts';
import { NO_EXTRA_PROBES } from '../../support/members/extra-probes.ts';

const REQUEST = {
  fleet: 'shop',
  side: 'blue',
  nodes: [{ instanceId: 'i-0123456789abcdef0', address: '10.0.0.1' }],
  balancerAddresses: ['10.0.0.250'],
  probeDeadlineMs: 1_000,
  questions: NO_EXTRA_PROBES,
};
const OK = { answer: 'ok', value: null, tookMs: 1 };
const RESULT = {
  judgement: { says: 'works' },
  answered: { health: true, view: true },
  members: 0,
  application: OK,
  memory: null,
  told: [],
};
const MEMBER = { address: '10.0.0.1', uuid: '00000000-0000-4000-8000-000000000001' };
const replyWith = (result: object, member: object = MEMBER) => ({
  sighted: true,
  findings: { 'i-1': { ...RESULT, ...result } },
  lists: [[member]],
  crossings: [],
  refused: [],
});

describe('a request', () => {
  it('is accepted unchanged', () => {
    expect(readRequest(REQUEST)).toEqual({ ok: true, value: REQUEST });
  });

  it('may hold an instance that has no address any more', () => {
    const nodes = [{ instanceId: 'i-1', address: '' }];
    expect(readRequest({ ...REQUEST, nodes }).ok).toBe(true);
  });

  it.each([
    ['ports', { ...REQUEST, port: 22 }],
    ['a port of a node', { ...REQUEST, nodes: [{ ...REQUEST.nodes[0], port: 22 }] }],
    ['a path', { ...REQUEST, path: '/admin' }],
    ['networks', { ...REQUEST, networks: ['0.0.0.0/0'] }],
    ['a foreign kind of id', { ...REQUEST, nodes: [{ instanceId: '__proto__', address: '' }] }],
    ['too many nodes', { ...REQUEST, nodes: Array.from({ length: SLICE_MEMBERS_MAX + 1 }, () => REQUEST.nodes[0]) }],
    ['a host name', { ...REQUEST, balancerAddresses: ['example.com'] }],
    ['no deadline', { ...REQUEST, probeDeadlineMs: null }],
    ['an endless deadline', { ...REQUEST, probeDeadlineMs: Number.POSITIVE_INFINITY }],
    ['a fleet like a path', { ...REQUEST, fleet: '../../etc' }],
    ['no group', { ...REQUEST, side: undefined }],
    ['nothing', undefined],
  ])('with %s is refused, and the refusal does not repeat it', (_, value) => {
    const reading = readRequest(value);
    expect(reading).toMatchObject({ ok: false });
    expect(JSON.stringify(reading)).not.toMatch(/22|admin|0\.0\.0\.0|example|etc/);
  });
});

describe('a reply', () => {
  it.each([
    ['with a uuid', MEMBER],
    ['without a uuid, as 2.x does', { ...MEMBER, uuid: '' }],
  ])('may list a member %s', (_, member) => {
    const findings = { 'i-1': { ...RESULT, members: [member] } };
    expect(readEvaluatedReply(replyWith({}, member))).toEqual({
      ok: true,
      value: { sighted: true, findings, crossings: [], refused: [] },
    });
  });

  it.each([
    ['another word than a uuid', replyWith({}, { ...MEMBER, uuid: 'me' })],
    ['an unknown answer', replyWith({ application: { answer: 'maybe', tookMs: 1 } })],
    ['a missing probe', replyWith({ application: undefined })],
    [
      'a detail for the terminal',
      replyWith({ application: { ...OK, answer: 'wrong', cause: 'status', detail: '\x1b' } }),
    ],
    ['a negative time', replyWith({ application: { ...OK, tookMs: -1 } })],
    ['a verdict in prose', replyWith({ judgement: { says: 'a b' } })],
    ['a host name in a view', replyWith({}, { ...MEMBER, address: 'x' })],
  ])('with %s is refused as a whole', (_, reply) => {
    expect(readEvaluatedReply(reply).ok).toBe(false);
  });

  it('may be a failure, but none with a detail for the terminal', () => {
    expect([readFailure({ failed: 'no sockets' }), readFailure({ failed: '\x1b' })]).toEqual([
      { failed: 'no sockets' },
      null,
    ]);
  });
});

it('neither parser throws on any input', () => {
  fc.assert(
    fc.property(fc.oneof(fc.anything(), fc.jsonValue()), (value) => {
      for (const read of [readRequest, readEvaluatedReply]) {
        const reading = read(value);
        expect(reading.ok ? 'fine' : reading.error).toMatch(/^[\x20-\x7e]+$/);
      }
    }),
    { numRuns: 1_000 },
  );
});
