import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { newFile } from '../../support/cli/cli.ts';
import { useTranscript } from '../../support/cli/transcript.ts';

const { quorate, heading, transcript } = useTranscript();

const FLEETS = newFile(`
fleets:
  tiny:
    group: tiny
    networks: [10.77.0.0/16]
    member: { service: tiny.service }
    policy: { tickEvery: 5s, suspectTickEvery: 1s }
  slow:
    group: slow
    networks: [10.77.0.0/16]
    member: { service: slow.service }
    policy: { tickEvery: 60s, suspectTickEvery: 60s, blindGap: 3m, silenceTolerance: 3m, faultTolerance: 2m }
`);

const lambda = (name: string, memory: number, more: object = {}) => ({
  Type: 'AWS::Lambda::Function',
  Properties: { FunctionName: `quorate-test-${name}`, MemorySize: memory, ...more },
});
const alarm = (dimension: string, value: unknown) => ({
  Type: 'AWS::CloudWatch::Alarm',
  Properties: { Dimensions: [{ Name: dimension, Value: value }] },
});
const template = (alarms: object): string =>
  newFile(
    JSON.stringify({
      Resources: {
        Table: { Type: 'AWS::DynamoDB::Table' },
        Schedule: lambda('schedule', 128),
        ProbeA: lambda('probe-a', 1_024, { VpcConfig: { SubnetIds: ['subnet-1'] } }),
        Courier: lambda('courier', 1_024, { VpcConfig: { SubnetIds: ['subnet-1'] } }),
        Query: lambda('query', 512),
        Dead: alarm('QueueName', { 'Fn::GetAtt': ['DeadLetters', 'QueueName'] }),
        ...alarms,
      },
    }),
  );
const TEMPLATE = template({
  One: alarm('Fleet', 'tiny'),
  Two: alarm('Fleet', 'tiny'),
  Three: alarm('Fleet', 'slow'),
});

const ask = async (...more: readonly string[]) =>
  await quorate('check', FLEETS, '--cost', '--template', TEMPLATE, ...more);

describe('quorate check --cost', () => {
  it('shows every product, its factors and the sum', async () => {
    const { exit } = await ask('--region', 'us-east-1');

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/check/cost.txt');
  });

  it('grows with the fleet: twenty members need a 4 KB row and longer probes', async () => {
    await ask('--nodes', '20');

    await expect(transcript()).toMatchFileSnapshot('golden/check/cost-of-20-members.txt');
  });

  it("prices the load balancer's metrics as configured in the fleets file", async () => {
    const text = readFileSync(FLEETS, 'utf8')
      .replace('group: tiny', 'group: tiny\n    balancerMetrics: false')
      .replace('group: slow', 'group: slow\n    balancerMetrics: true');
    const { out } = await quorate('check', newFile(text), '--cost', '--template', TEMPLATE);

    const [tiny, slow] = out.split('slow  frugal');
    expect(tiny).not.toContain('load balancer metrics');
    expect(slow).toContain('load balancer metrics      1.75');
  });

  it('answers in JSON', async () => {
    const { out } = await ask('--region', 'us-east-1', '--json');

    expect(JSON.parse(out)).toMatchObject({
      region: 'us-east-1',
      pricesAsOf: '2026-11',
      nodes: 3,
      fleets: [
        { fleet: 'tiny', kind: 'watchful', usd: expect.closeTo(10.226, 2) },
        { fleet: 'slow', kind: 'frugal', usd: expect.closeTo(0.94, 2) },
      ],
      deployment: { usd: expect.closeTo(0.1, 6) },
      usd: expect.closeTo(11.266, 2),
    });
  });

  it('refuses a template that was packaged for other fleets, and an invalid one', async () => {
    const templates = {
      'packaged for other fleets': template({ One: alarm('Fleet', 'tiny') }),
      missing: 'none.json',
      invalid: newFile('{'),
    };

    for (const [name, file] of Object.entries(templates)) {
      heading(`the template is ${name}`);
      expect((await quorate('check', FLEETS, '--cost', '--template', file)).exit).toBe(1);
    }

    await expect(transcript()).toMatchFileSnapshot('golden/check/cost-wrong-template.txt');
  });

  it('reports in JSON which file is wrong', async () => {
    const { exit, out } = await ask('--template', 'none.json', '--json');

    expect([exit, JSON.parse(out)]).toMatchObject([1, { ok: false, problems: [{ file: 'none.json', path: null }] }]);
  });

  it.each([
    ['--region', 'eu-west-9', 'there are prices for us-east-1 and eu-central-1, not for eu-west-9'],
    ['--nodes', '0', '--nodes is a number from 1 to 200, not 0'],
    ['--nodes', '201', '--nodes is a number from 1 to 200, not 201'],
  ])('is wrong usage with %s %s', async (option, value, message) => {
    const { exit, error } = await ask(option, value);

    expect([exit, error]).toEqual([2, message]);
  });
});
