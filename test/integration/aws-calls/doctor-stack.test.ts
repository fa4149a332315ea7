/** Doctor's comparison of the stack, in an account that enforces AWS's request rates or denies a read. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { createRates } from '../../../lab/aws/gateway/rates.ts';
import { createClients } from '../../../src/aws/sdk/clients.ts';
import type { Doctor } from '../../../src/doctor/context.ts';
import { checkStack } from '../../../src/doctor/deployment/stack.ts';
import { awsEnvironment } from '../../support/aws/listen.ts';
import { type Answering, Refusal, startStubAccount } from '../../support/aws/stub-account.ts';

const THROTTLED = new Refusal('TooManyRequestsException', 'Rate exceeded', 429);

/** Checks a stack with this many functions, and as many alarms. `answer` may answer their reads first. */
const check = async (count: number, answer: Answering) => {
  const ofType = (Type: string, Properties: object) =>
    Array.from({ length: count }, (_, n) => [`${Type.split('::')[2]}${n}`, { Type, Properties }] as const);
  const all = [...ofType('AWS::Lambda::Function', { MemorySize: 512 }), ...ofType('AWS::CloudWatch::Alarm', {})];
  const StackResourceSummaries = all.map(([id]) => ({ LogicalResourceId: id, PhysicalResourceId: id }));
  const { endpoint } = await startStubAccount(async (call) => {
    if (call.action === 'GetTemplate') return { TemplateBody: JSON.stringify({ Resources: Object.fromEntries(all) }) };
    if (call.action === 'ListStackResources') return { StackResourceSummaries };
    return (await answer(call)) ?? { MemorySize: 512, MetricAlarms: [{ ActionsEnabled: true }] };
  });
  for (const [name, value] of Object.entries(awsEnvironment(endpoint))) vi.stubEnv(name, value);
  const clients = createClients();
  onTestFinished(() => {
    clients.destroy();
    vi.unstubAllEnvs();
  });
  const doctor = { clients, own: { stack: 'quorate-staging' }, fleet: { name: 'api' } } as unknown as Doctor;
  const checks = await checkStack(doctor, new AbortController().signal);
  return checks.filter(({ status }) => status !== 'ok');
};

it('stays within the rates of Lambda and CloudWatch', async () => {
  const isWithinRate = createRates();
  const throttled: string[] = [];

  const open = await check(10, (call) => {
    if (isWithinRate(call)) return undefined;
    throttled.push(call.action);
    return THROTTLED;
  });

  expect([open, throttled]).toEqual([[], []]);
});

it('repeats a read that is throttled because of other callers', async () => {
  const asked = new Set<string>();

  expect(await check(1, ({ action }) => (asked.size < asked.add(action).size ? THROTTLED : undefined))).toEqual([]);
});

it('takes a throttled read for transient, and a denied one for lasting', async () => {
  const denied = new Refusal('AccessDenied', 'no', 403);

  const open = await check(1, ({ service }) => (service === 'lambda' ? THROTTLED : denied));

  expect(open.map(({ id, kind, isTransient }) => [id, kind, isTransient])).toEqual([
    ['stack:Function0', 'could-not-check', true],
    ['stack:Alarm0', 'could-not-check', undefined],
  ]);
});
