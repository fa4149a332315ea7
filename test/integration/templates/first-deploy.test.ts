/** The settings and the creation order that matter in a new account. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { earlyAlarms } from '../../../lab/aws/cloudformation/early-alarms.ts';
import { LEAST_CONCURRENCY } from '../../../src/deploy/concurrency.ts';
import { quorate } from '../../support/cli/cli.ts';
import { packaged } from '../../support/package/packaged.ts';
import { Template } from '../../support/package/template.ts';

const valuesOf = (name: 'one' | 'trial', type: string, property: string): readonly unknown[] =>
  new Template(packaged(name).out).ofType(type).map(({ Properties }) => Properties[property]);

it.each(['one', 'frugal'] as const)('raises no alarm while the stack %s is created', (name) => {
  const { file } = new Template(packaged(name).out);
  const text = readFileSync(file, 'utf8');

  expect(earlyAlarms(JSON.parse(text))).toEqual([]);
  for (const guard of ['WarmUpConfiguration', 'DependsOn'])
    expect(earlyAlarms(JSON.parse(text.replaceAll(guard, 'Removed')))).toEqual(['SilentAlarmApi']);
});

it('requires the account concurrency that init reports', () => {
  const reserved = valuesOf('one', 'AWS::Lambda::Function', 'ReservedConcurrentExecutions');

  expect(reserved.map(Number).reduce((sum, each) => sum + each, 100)).toBe(LEAST_CONCURRENCY);
});

it('reserves no concurrency for a trial, and check warns about it', async () => {
  const reserved = valuesOf('trial', 'AWS::Lambda::Function', 'ReservedConcurrentExecutions');

  expect(new Set(reserved)).toEqual(new Set([undefined]));
  const { out } = await quorate('check', packaged('trial').fleetsFile);
  expect(out).toContain('no concurrency is reserved');
});

it.each([
  ['one', 192, 30],
  ['trial', 320, 365],
] as const)('takes memory and log retention from the fleets file %s', (name, memoryMb, days) => {
  const controller = new Template(packaged(name).out).propertiesOf('ScheduleLambdaFunction');

  expect(controller['MemorySize']).toBe(memoryMb);
  expect(new Set(valuesOf(name, 'AWS::Logs::LogGroup', 'RetentionInDays'))).toEqual(new Set([days]));
});

it('gives both probers the memory of the fleets file, and tells doctor', () => {
  const template = new Template(packaged('trial').out);

  for (const prober of ['ProbeDashaLambdaFunction', 'ProbeDashbLambdaFunction']) {
    expect(template.propertiesOf(prober)['MemorySize']).toBe(768);
  }
  expect(template.propertiesOf('DoctorLambdaFunction')).toMatchObject({
    MemorySize: 512,
    Environment: { Variables: { WATCHER_MEMORY: '320', PROBER_MEMORY: '768' } },
  });
});

it("gives the stack the tags of the fleets file, also those that the Serverless Framework's schema refuses", () => {
  const state: unknown = JSON.parse(readFileSync(`${packaged('trial').out}/serverless-state.json`, 'utf8'));

  expect(state).toHaveProperty('service.provider.stackTags', {
    app: 'quorate',
    team: 'shop',
    'cost-center': '42',
    'Büro@ort': '東京',
  });
});

it('creates at most four SSM documents at once', () => {
  const documents = new Template(packaged('one').out).ofType('AWS::SSM::Document') as readonly {
    DependsOn?: unknown;
  }[];
  const awaited = documents.flatMap(({ DependsOn }) => DependsOn ?? []);

  // Each of the later documents waits for a different one of the earlier ones.
  expect(awaited).toEqual(['KillDocument', 'FenceDocument', 'StopDocument', 'StartDocument', 'QuarantineDocument']);
  expect(documents).toHaveLength(9);
});
