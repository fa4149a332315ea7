import { homedir } from 'node:os';
import { describe, expect, it } from 'vitest';
import { timeToJoin } from '../../../tools/sandbox/boot-time.ts';
import { trafficAfter } from '../../../tools/sandbox/deregistration.ts';
import { rowsOf } from '../../../tools/sandbox/measurements.ts';
import { redact } from '../../../tools/sandbox/redact.ts';
import { shareableText } from '../../../tools/sandbox/result.ts';
import type { Sent } from '../../../tools/sandbox/users.ts';

/** A request every 50 ms. */
const requests = (untilMs: number, answer: (atMs: number) => Partial<Sent>): readonly Sent[] =>
  Array.from({ length: untilMs / 50 }, (_, n) => ({
    atMs: n * 50,
    isOk: true,
    member: 'b',
    members: 3,
    ...answer(n * 50),
  }));

describe('the table', () => {
  it('counts each failed request once, for the hang that it fell into', () => {
    const sent = requests(30_000, (atMs) => ({ isOk: atMs !== 500 && (atMs < 2_000 || atMs > 6_000) }));
    const measured = { ssmMs: 2_100, restartMs: 12_000 };
    const hangs = [
      { fromMs: 1_000, toMs: 10_950, rehearsal: { instanceId: 'i-1', isRestarted: true, measured } },
      { fromMs: 20_000, toMs: Number.POSITIVE_INFINITY },
    ];

    const rows = rowsOf({ sent, hangs, worstCaseMs: 17_000, deregisteredTrafficMs: 0, peakMb: 150 });

    expect(rows.map((row) => [row.id, row.assumed, row.measured])).toEqual([
      ['ssm', '3 s', '2.1 s'],
      ['deregistration', '5 s', '0 s'],
      ['restart', '15 s', '12 s'],
      ['boot', '105 s', null],
      ['first-hang', 'for up to 17 s', 'for 4 s: 81 of 200'],
      ['second-hang', 'for up to 17 s', '0 of 200'],
      ['other-requests', 'none', '1 of 200'],
      ['sessions', 'all', null],
      ['memory', 'under 192 MB', '150 of 256 MB'],
    ]);
  });

  it('has no measurement of a run that never began', () => {
    expect(new Set(rowsOf({ sent: [], hangs: [] }).map(({ measured }) => measured))).toEqual(new Set([null]));
  });
});

describe('the traffic to a deregistered target', () => {
  const untilSeven = (atMs: number): Partial<Sent> => (atMs <= 7_000 ? { member: 'a' } : {});

  it('ends with its last answer, once the others have long answered alone', () => {
    expect(trafficAfter(requests(12_000, untilSeven), 'a', 2_000)).toBeNull();
    expect(trafficAfter(requests(20_000, untilSeven), 'a', 2_000)).toBe(5_000);
  });

  it('has not ended just because all requests fail', () => {
    const sent = requests(60_000, () => ({ isOk: false, member: null }));

    expect(trafficAfter(sent, 'a', 2_000)).toBeNull();
  });
});

it('times a boot until the cluster is whole again, and not by requests that failed', () => {
  const sent = requests(60_000, (atMs) => ({ members: atMs <= 40_000 ? 2 : atMs === 50_000 ? null : 3 }));

  expect([timeToJoin(sent, 10_000), timeToJoin(sent, 45_000)]).toEqual([30_000, null]);
});

describe('the shared text', () => {
  it.each([
    ['User: arn:aws:sts::123456789012:assumed-role/dev/ann.lee is not', 'User: arn:aws:sts::ACCOUNT:NAME is not'],
    ['arn:aws:ec2:eu-west-1:123456789012:vpc/vpc-1', 'arn:aws:ec2:eu-west-1:ACCOUNT:vpc/vpc-1'],
    ['[10.77.1.4]:5701, from 203.0.113.7.', '[ADDRESS]:5701, from ADDRESS.'],
    ['ip-10-77-1-4 login: ec2-3-4-5-6.compute', 'HOST login: HOST.compute'],
    ['| fe80::4a:1ff:fe02:3/64 | 02:4a:01:02:00:03 |', '| ADDRESS/64 | ADDRESS |'],
    ['ENOTFOUND quorat-Balan-1-23.eu-west-1.elb.amazonaws.com', 'ENOTFOUND BALANCER'],
    ['paused by ann@example.com with ASIAABCDEFGHIJKLMNOP', 'paused by EMAIL with KEY'],
    ['caller AROAABCDEFGHIJKLMNOPQ', 'caller KEY'],
    ['run quorate status --profile ann-lee, then', 'run quorate status --profile NAME, then'],
    [`${homedir()}/quorate/.sandbox`, '~/quorate/.sandbox'],
    ['/mnt/c/Users/ann/quorate/.sandbox', '~/quorate/.sandbox'],
    ['connect ETIMEDOUT 2a05:d014:1:2:3:4:5:6:80', 'connect ETIMEDOUT ADDRESS'],
    ['arn:aws:iam::123456789012:user/Lee,Ann, who', 'arn:aws:iam::ACCOUNT:NAME, who'],
  ])('hides what %s identifies', (text, shared) => {
    expect(redact(text)).toBe(shared);
  });

  it("has none of a console's control characters", () => {
    expect(shareableText(['  \u001B[!p\u0007\0 10%\b99%', 'BOOT FAILED'])).toMatch(/^[\P{Cc}\n]*99%\nBOOT FAILED\n$/u);
  });

  it('keeps versions, times and types', () => {
    const text = 'Quorate 0.6.0, 12:30:45 Hazelcast 5.7.0, AWS::EC2::VPC ec2:DescribeInstances for 4.5 s: 81 of 200';

    expect(redact(text)).toBe(text);
  });
});
