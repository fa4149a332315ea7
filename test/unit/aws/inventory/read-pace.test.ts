import { expect, it } from 'vitest';
import { createReadPace, type DueParts } from '../../../../src/aws/inventory/read-pace.ts';

const TARGETS = 'elasticloadbalancing:DescribeTargetHealth';

const paceOf = ({ random = 1, needsBalancer = false } = {}) => {
  const throttled: string[] = [];
  let nowS = 0;
  const pace = createReadPace({
    throttled: (actions) => throttled.filter((each) => actions.test(each)).length,
    nowMs: () => nowS * 1_000,
    needsBalancer,
    random: () => random,
  });
  /** Tries a read each second, and returns the seconds at which the part was due. */
  const turnsOf = (part: keyof DueParts, seconds: number, throttles?: string): readonly number[] =>
    Array.from({ length: seconds }).flatMap(() => {
      const isDue = pace.takeTurn()[part];
      if (isDue && throttles !== undefined) throttled.push(throttles);
      nowS += 1;
      return isDue ? [nowS - 1] : [];
    });
  return { pace, throttled, turnsOf };
};

it('backs off while a read is throttled, up to the interval of a healthy fleet, and recovers afterwards', () => {
  const { pace, turnsOf } = paceOf();

  expect(turnsOf('balancer', 45, TARGETS)).toEqual([0, 12, 27, 42]);
  expect(turnsOf('balancer', 50)).toEqual([57, 71, 84]);
  turnsOf('balancer', 120);
  expect(turnsOf('balancer', 10)).toHaveLength(10);
  expect(pace.beforeAction().balancer).toBe(true);
});

it('lets fleets that were throttled together return at different times', () => {
  expect([0, 1].map((random) => paceOf({ random }).turnsOf('balancer', 13, TARGETS))).toEqual([
    [0, 6],
    [0, 12],
  ]);
});

it.each<[string, keyof DueParts]>([
  [TARGETS, 'balancer'],
  ['elasticloadbalancing:DeregisterTargets', 'balancer'],
  ['ec2:DescribeInstanceStatus', 'impairments'],
  ['ssm:DescribeInstanceInformation', 'agents'],
])('after a throttled %s, leaves out only %s, also before an action', (action, part) => {
  const { pace, turnsOf } = paceOf();
  turnsOf(part, 1, action);

  const others = { group: true, balancer: true, impairments: true, agents: true, [part]: false };
  expect([pace.takeTurn(), pace.beforeAction()]).toEqual([others, others]);
});

it.each([
  ['autoscaling:DescribeAutoScalingGroups', false],
  ['ec2:DescribeInstances', false],
  [TARGETS, true],
])('after a throttled %s, postpones the group briefly, but never before an action', (action, needsBalancer) => {
  const { pace, turnsOf } = paceOf({ needsBalancer });

  expect(turnsOf('group', 7, action)).toEqual([0, 3, 6]);
  expect(pace.beforeAction().group).toBe(true);
  expect(turnsOf('group', 5)).toEqual([9, 10, 11]);
});

it('gives a read its turn however often actions are throttled', () => {
  const { throttled, turnsOf } = paceOf();
  const turns = Array.from({ length: 31 }).flatMap(() => {
    throttled.push('elasticloadbalancing:RegisterTargets');
    return turnsOf('balancer', 1);
  });

  expect(turns).toEqual([0, 15, 30]);
});
