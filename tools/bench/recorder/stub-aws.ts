/**
 * Stubs the controller's AWS calls for a healthy fleet of three. It runs as a separate process, so that its CPU time is
 * not counted as the controller's.
 */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import dynalite from 'dynalite';
import type { ProbeRequest } from '../../../src/controller/ports.ts';
import type { ProbeResponses } from '../../../src/prober/evaluate/responses.ts';
import { probeResultsOf } from '../../../src/prober/evaluate/results.ts';
import { packedReply } from '../../../src/prober/protocol-results.ts';
import { listen } from '../../../test/support/aws/listen.ts';
import { goodAnswers } from '../../../test/support/aws/wire-fleet.ts';
import { json, startWireServer } from '../../../test/support/aws/wire-server.ts';
import { works } from '../../../test/support/core/observations.ts';

const MIB = 1024 ** 2;
const upTo = (max: number): number => Math.random() * max;

/** Latencies, partitions and memory vary as they do in the lab, because constant ones would compress too well. */
const probeResponsesFor = ({ nodes }: ProbeRequest): ProbeResponses => {
  const members = nodes.map(({ address }) => ({
    address,
    uuid: `0b9d5c1e-7a42-4f6b-9c3d-${address.replaceAll('.', '').padStart(12, 'e')}`,
  }));
  const metaspace = { usedBytes: 24 * MIB + Math.round(upTo(9_999)), maxBytes: 64 * MIB };
  const heapAfterGc = { usedBytes: 13 * MIB + Math.round(upTo(9_999)), maxBytes: 107 * MIB };
  return {
    ...works(1, 2, 3),
    tcp: { answer: 'ok', value: null, tookMs: upTo(3) },
    view: { answer: 'ok', value: { members }, tookMs: upTo(9) },
    canary: { answer: 'ok', partition: Math.floor(upTo(271)), tookMs: upTo(9) },
    application: { answer: 'ok', value: null, tookMs: upTo(9) },
    memory: { answer: 'ok', value: { metaspace, heapAfterGc }, tookMs: upTo(9) },
  };
};

const probe = (request: ProbeRequest): object => {
  const sights = Object.fromEntries(request.nodes.map((n) => [n.instanceId, probeResponsesFor(request)]));
  const rest = { sighted: true, crossings: [], refused: [] };
  return packedReply({ ...rest, findings: probeResultsOf(sights, request.known ?? {}) });
};

const others = await startWireServer();
others.answers = { ...goodAnswers(), PutMetricData: json({}), PutEvents: json({}) };
const lambdaAndS3 = createServer((request, response) => {
  const reply = (body: string): void => {
    response.end(request.method === 'PUT' ? '' : JSON.stringify(probe(JSON.parse(body))));
  };
  text(request).then(reply, () => request.socket.destroy());
});
const endpoint = `http://127.0.0.1:${await listen(lambdaAndS3)}`;
process.send?.({
  AWS_ENDPOINT_URL: others.endpoint,
  AWS_ENDPOINT_URL_DYNAMODB: `http://127.0.0.1:${await listen(dynalite({ createTableMs: 0 }))}`,
  AWS_ENDPOINT_URL_LAMBDA: endpoint,
  AWS_ENDPOINT_URL_S3: endpoint,
});
process.once('disconnect', () => process.exit());
