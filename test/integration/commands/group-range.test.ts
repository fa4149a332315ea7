/** Audit and doctor judge every size that a group of three can have, over the AWS wire protocol. */
import { describe, expect, it } from 'vitest';
import { readGroupSettings } from '../../../src/aws/inventory/group-settings.ts';
import { memoryFor } from '../../../src/deploy/memory.ts';
import { readHostText } from '../../../src/doctor/audit/host-text.ts';
import { readAroundGroup } from '../../../src/doctor/audit/read.ts';
import type { CheckContext, MemberSettings } from '../../../src/doctor/context.ts';
import { isStep } from '../../../src/doctor/first-look/changes.ts';
import { checkRange } from '../../../src/doctor/fleet/group-range.ts';
import { goodAudit } from '../../support/audit/answers.ts';
import { GOOD_FACTS, GOOD_HOST, goodFactsWith } from '../../support/audit/fleet.ts';
import { lookWith } from '../../support/audit/outputs.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { groupXml } from '../../support/aws/wire-fleet.ts';
import { json, xml, xmlError } from '../../support/aws/wire-server.ts';
import { quorateAt } from '../../support/cli/cli.ts';

const { answer, clients, inputsOf } = useWire(goodAudit);

interface Group {
  readonly min?: number;
  readonly max?: number;
  /** A letter for each instance's zone. */
  readonly zones?: string;
  readonly policy?: readonly [number, number];
  readonly action?: Readonly<Record<string, number>> | 'denied' | 'failing';
}

const elements = (fields: object): string =>
  Object.entries(fields)
    .map(([name, value]) => `<${name}>${value}</${name}>`)
    .join('');

const setGroup = ({ min = 3, max = 3, zones = 'abc', policy = [-1, -1], action = {} }: Group): void => {
  const InstanceMaintenancePolicy = elements({ MinHealthyPercentage: policy[0], MaxHealthyPercentage: policy[1] });
  const group = groupXml({ more: elements({ HealthCheckGracePeriod: 300, InstanceMaintenancePolicy }) });
  if (typeof group === 'string') throw new Error('the group has no body');
  const body = group.body
    .replace('MinSize>3', `MinSize>${min}`)
    .replace('MaxSize>4', `MaxSize>${max}`)
    .replaceAll(/[abc](?=<\/AvailabilityZone>)/g, (zone) => zones.charAt('abc'.indexOf(zone)));
  const member = typeof action === 'string' ? null : elements({ ScheduledActionName: 'nightly', ...action });
  answer({
    DescribeAutoScalingGroups: { ...group, body },
    DescribeScheduledActions:
      member === null
        ? xmlError(action === 'denied' ? 'AccessDenied' : 'ValidationError', 'no', 403)
        : xml('DescribeScheduledActions', elements({ ScheduledUpdateGroupActions: elements({ member }) })),
  });
};

const { fleet } = GOOD_FACTS;
const { signal } = new AbortController();

const readGroup = async (group: Group) => {
  setGroup(group);
  return await readGroupSettings(clients().retried.autoScaling, fleet, signal);
};

const ABRUPT = GOOD_HOST.replace('GRACEFUL', 'TERMINATE');
const stoppedAfter = (timeout: string): string => GOOD_HOST.replace('1min 30s', timeout);
const NIGHTLY = { MinSize: 1, DesiredCapacity: 1 };
const END = { MinSize: 0, MaxSize: 0, DesiredCapacity: 0 };

describe('the audit', () => {
  const audit = async (group: Group, host: string) => {
    setGroup(group);
    const CommandPlugins = [{ Output: `port=5701\nservice=a.service\nversion=5.7.0\n${host}` }];
    const asked = () => inputsOf('SendCommand').at(-1)!['InstanceIds'] as string[];
    answer({
      ListCommandInvocations: () =>
        json({ CommandInvocations: asked().map((InstanceId) => ({ InstanceId, Status: 'Success', CommandPlugins })) }),
    });
    const { exit, out } = await quorateAt({}, ['audit', '--group', 'shop-asg', '--hosts', '--verbose']);
    return { exit, out: out.replaceAll(/\s+/g, ' ') };
  };

  it.each<[string, Group, string, string[]]>([
    ['good settings in a wide range', { max: 60, policy: [100, 200] }, GOOD_HOST, []],
    ['a group at its minimum', { max: 12 }, ABRUPT, ['shutdown policy']],
    ['room for one spare', { max: 4 }, ABRUPT, []],
    ['a scheduled maximum', { action: { MaxSize: 12 } }, ABRUPT, ['shutdown policy']],
    ['a scheduled single member', { action: NIGHTLY }, GOOD_HOST, ['scheduled single member']],
    ['a scheduled end', { action: END }, ABRUPT, []],
    ['zones that fill up', { max: 6 }, GOOD_HOST.replace('ZONE_AWARE', 'no'), ['copies in one zone']],
    [
      'protection at the minimum',
      { min: 2 },
      GOOD_HOST.replace('rest=', 'protection=all 2\nrest='),
      ['split-brain protection'],
    ],
    ['batches of two', { policy: [33, 100] }, ABRUPT, ['shutdown policy', 'large refresh batches']],
    [
      'launches before terminations',
      { max: 11, policy: [100, 110] },
      ABRUPT,
      ['shutdown policy', 'large refresh batches'],
    ],
    ['a batch of all', { policy: [0, 100] }, GOOD_HOST, ['large refresh batches']],
    ['a short stop timeout', { min: 1, max: 6 }, stoppedAfter('10s'), ['short stop timeout']],
    ['a container that is killed at once', { max: 6 }, stoppedAfter('0s'), ['short stop timeout']],
    ['a sufficient stop timeout', { max: 6 }, stoppedAfter('30s'), []],
    ['no stop timeout', { max: 6 }, stoppedAfter('infinity'), []],
  ])('judges %s', async (_, group, host, names) => {
    const value = await readGroup(group);
    const around = await readAroundGroup(clients(), value, signal);
    const { changes } = lookWith({ ...around, group: { ok: true, value }, ...goodFactsWith.hosts(GOOD_HOST, host) });
    expect(changes.filter((each) => !isStep(each)).map(({ name }) => name)).toEqual(names);
  });

  it.each<[string, Group, string, number]>([
    ['the group can have 3 to 12 instances', { max: 12 }, ABRUPT, 1],
    ['TimeoutStopSec=90', { max: 6 }, stoppedAfter('10s'), 1],
    ['no unit or container reported a stop timeout', { max: 6 }, GOOD_HOST.replace(/TimeoutStop.*\n/, ''), 0],
    ['autoscaling:DescribeScheduledActions', { action: 'denied' }, GOOD_HOST, 3],
    ['AWS denied autoscaling:DescribeScheduledActions', { action: 'denied', max: 12 }, ABRUPT, 1],
    ['cannot tell', { action: 'failing' }, GOOD_HOST, 3],
  ])('says "%s"', async (text, group, host, exit) => {
    expect(await audit(group, host)).toEqual({ exit, out: expect.stringContaining(text) });
  });
});

const doctor = async (group: Group, settings: Partial<MemberSettings> | null) =>
  await checkRange({
    fleet,
    signal,
    clients: clients(),
    group: await readGroup(group),
    members: [],
    own: { memory: memoryFor(200) },
    memberSettings: Promise.resolve(
      settings && { backups: 1, isZoneAware: true, isGraceful: false, cutShort: [], ...settings },
    ),
  } as unknown as CheckContext);

it('doctor says that two zones give one backup, and what to do', async () => {
  expect(await doctor({ zones: 'aab' }, { backups: 2 })).toMatchObject([
    { detail: expect.stringMatching(/two zones give only one backup, although backup-count is 2: .* three zones/) },
  ]);
});

it.each<[Group, Partial<MemberSettings> | null, string[]]>([
  [{ min: 2 }, {}, []],
  [{ min: 1 }, {}, ['warning minimum-size']],
  [{ action: { MinSize: 1 } }, {}, ['warning minimum-size']],
  [{ action: NIGHTLY }, {}, ['failed scheduled-size']],
  [{ action: END }, {}, ['warning scheduled-stop']],
  [{ action: { MaxSize: 300 } }, { isGraceful: true }, ['warning maximum-size']],
  [{ action: 'denied', min: 1 }, {}, ['could-not-check scheduled-size', 'warning minimum-size']],
  [{ max: 10 }, {}, []],
  [{ max: 11 }, {}, ['warning refresh-batches']],
  [{ max: 19, policy: [90, 100] }, {}, []],
  [{ max: 20 }, {}, ['warning refresh-batches']],
  [{ max: 20 }, null, ['warning refresh-batches']],
  [{ max: 20 }, { backups: 2 }, []],
  [{ zones: 'aab' }, { backups: 2 }, ['warning backup-zones']],
  [{ zones: 'aaa' }, { backups: 2 }, ['warning backup-zones']],
  [{ zones: 'aab' }, { backups: 1 }, []],
  [{ zones: 'aab', max: 20 }, { backups: 2 }, ['warning backup-zones', 'warning refresh-batches']],
  [{ zones: 'aab', max: 20 }, { backups: 2, isZoneAware: false }, []],
  [{ max: 20 }, { isGraceful: true }, []],
  [{ policy: [0, 100] }, { isGraceful: true }, ['warning refresh-batches']],
  [{}, { cutShort: [readHostText('i-1', stoppedAfter('10s'))] }, ['warning stop-timeout']],
])('doctor judges the group %j (%#)', async (group, settings, expected) => {
  const checks = await doctor(group, settings);

  expect(checks.map(({ kind, status, id }) => `${kind ?? status} ${id}`)).toEqual(expected);
});
