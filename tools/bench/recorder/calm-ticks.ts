/**
 * Measures what recording adds to a tick of a healthy fleet. The real controller runs with the real AWS clients against
 * stub services on loopback, without waiting between ticks. Each invocation's ticks are then passed to the real
 * recorder, so that the CPU time of the two is measured separately.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { CreateTableCommand } from '@aws-sdk/client-dynamodb';
import { median } from '../../../lab/measure/measure.ts';
import { createSegmentWriter } from '../../../src/aws/recording/segment-writer.ts';
import { type AwsClients, createClients } from '../../../src/aws/sdk/clients.ts';
import { runLoop } from '../../../src/controller/loop.ts';
import type { Clock, TickRecord } from '../../../src/controller/ports.ts';
import { composeDeps, composeRecorder } from '../../../src/wiring/controller.ts';
import { FLEET, SETTINGS } from '../../../test/support/aws/wire-fleet.ts';

export interface CalmTicks {
  readonly tickCpuMs: number;
  readonly recorderCpuMs: number;
  /** The writes of one invocation, which lasts a minute. */
  readonly writesPerMinute: number;
  readonly bytesPerMinute: number;
}

/** The fleet forms in the first invocation, and the compiler is warm after a few more. */
const WARM_UP = 10;
const MEASURED = 31;
const INVOCATION_MS = 60_000;

export const measureCalmTicks = async (): Promise<CalmTicks> => {
  const stub = fork(join(import.meta.dirname, 'stub-aws.ts'));
  const before = { ...process.env };
  const [endpoints]: unknown[] = await once(stub, 'message');
  const account = { AWS_ACCESS_KEY_ID: 'none', AWS_SECRET_ACCESS_KEY: 'none', AWS_PROFILE: '' };
  Object.assign(process.env, endpoints, account, { AWS_REGION: 'eu-central-1' });
  const clients = createClients();
  try {
    const samples = (await invocations(clients)).slice(WARM_UP);
    const middle = (field: keyof CalmTicks): number => median(samples.map((sample) => sample[field])) ?? Number.NaN;
    return {
      tickCpuMs: middle('tickCpuMs'),
      recorderCpuMs: middle('recorderCpuMs'),
      writesPerMinute: middle('writesPerMinute'),
      bytesPerMinute: middle('bytesPerMinute'),
    };
  } finally {
    clients.destroy();
    stub.disconnect();
    process.env = before;
  }
};

const cpuMsOf = async (work: () => Promise<unknown>): Promise<number> => {
  const start = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(start);
  return (user + system) / 1_000;
};

const withoutWaits = (): Clock => {
  let skippedMs = 0;
  return {
    nowMs: () => Date.now() + skippedMs,
    sleep: async (ms) => {
      skippedMs += await Promise.resolve(ms);
    },
  };
};

const invocations = async (clients: AwsClients): Promise<readonly CalmTicks[]> => {
  await clients.once.dynamo.send(
    new CreateTableCommand({
      TableName: SETTINGS.table,
      BillingMode: 'PAY_PER_REQUEST',
      AttributeDefinitions: [{ AttributeName: 'pk', AttributeType: 'S' }],
      KeySchema: [{ AttributeName: 'pk', KeyType: 'HASH' }],
    }),
  );
  const warnings: string[] = [];
  const log = { info: () => undefined, warn: (text: string) => void warnings.push(text) };
  const clock = withoutWaits();
  const settings = { ...SETTINGS, probers: ['quorate-prod-probe-a', 'quorate-prod-probe-b'] };
  const deps = composeDeps(FLEET, settings, clients, { log, clock });
  const bucket = createSegmentWriter('recordings', clients);
  const sizes: number[] = [];
  const put = async (name: string, bytes: Uint8Array): Promise<void> => {
    await bucket.put(name, bytes);
    sizes.push(bytes.length);
  };
  const recorder = composeRecorder(FLEET, clients, log, { writer: { put }, calmTicks: 'all' });
  const samples: CalmTicks[] = [];
  for (let n = 0; n < WARM_UP + MEASURED; n += 1) {
    const ticks: TickRecord[] = [];
    const keeper = { record: (tick: TickRecord) => void ticks.push(tick), finish: async () => {} };
    const { name: fleet, policy } = FLEET;
    const options = { fleet, policy, id: `${n}`, untilMs: clock.nowMs() + INVOCATION_MS };
    const loopMs = await cpuMsOf(async () => await runLoop({ ...deps, recorder: keeper }, options));
    const recorderMs = await cpuMsOf(async () => {
      for (const tick of ticks) recorder.record(tick);
      await recorder.finish();
    });
    const stored = sizes.splice(0);
    const last = ticks.at(-1)?.report;
    if (stored.length === 0 || last?.cluster.condition !== 'Quorate') {
      throw new Error(`the stub fleet is not calm and recorded: ${last?.sentence} ${warnings[0]}`);
    }
    samples.push({
      tickCpuMs: loopMs / ticks.length,
      recorderCpuMs: recorderMs / ticks.length,
      writesPerMinute: stored.length,
      bytesPerMinute: stored.reduce((sum, bytes) => sum + bytes, 0),
    });
  }
  return samples;
};
