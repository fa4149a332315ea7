/** `quorate keep` against a mock EC2 endpoint. */
import { hostname, userInfo } from 'node:os';
import { describe, expect, it } from 'vitest';
import { useWire } from '../../support/aws/use-wire.ts';
import { ec2Error, ec2Xml, type WireAnswer } from '../../support/aws/wire-server.ts';
import { NOW_MS, quorate } from '../../support/cli/cli.ts';

const ID = 'i-0a1b2c3d4e5f60002';

const instance = (tags: Readonly<Record<string, string>>, state = 'running'): WireAnswer => {
  const set = Object.entries(tags).map(([key, value]) => `<item><key>${key}</key><value>${value}</value></item>`);
  return ec2Xml(
    'DescribeInstances',
    `<reservationSet><item><instancesSet><item><instanceId>${ID}</instanceId><instanceState><name>${state}</name></instanceState><tagSet>${set.join('')}</tagSet></item></instancesSet></item></reservationSet>`,
  );
};

const { inputsOf, answer } = useWire(() => ({
  DescribeInstances: instance({ 'quorate:fleet': 'api' }),
  CreateTags: ec2Xml('CreateTags', '<return>true</return>'),
  DeleteTags: ec2Xml('DeleteTags', '<return>true</return>'),
}));

const BY = `${userInfo().username}@${hostname()}`;

describe('quorate keep', () => {
  it('tags the instance with the expiry, owner and reason', async () => {
    const { exit, out } = await quorate('keep', ID, '--for', '30m', '--reason', 'heap dump');

    expect([exit, out]).toEqual([0, `${ID} is kept for 30m: Quorate does not kill, fence or replace it`]);
    expect(inputsOf('CreateTags')).toEqual([
      expect.objectContaining({
        'ResourceId.1': ID,
        'Tag.1.Key': 'quorate:keep-until',
        'Tag.1.Value': new Date(NOW_MS + 1_800_000).toISOString(),
        'Tag.2.Key': 'quorate:keep-reason',
        'Tag.2.Value': `${BY}: heap dump`,
      }),
    ]);
  });

  it('removes both tags with --end', async () => {
    answer({
      DescribeInstances: instance({ 'quorate:fleet': 'api', 'quorate:keep-until': 'soon' }),
    });

    const { exit, out } = await quorate('keep', ID, '--end');

    expect([exit, out]).toEqual([0, `${ID} is no longer kept: Quorate treats it like the others`]);
    expect(inputsOf('DeleteTags')).toEqual([
      expect.objectContaining({
        'Tag.1.Key': 'quorate:keep-until',
        'Tag.2.Key': 'quorate:keep-reason',
      }),
    ]);
  });

  it('answers in JSON', async () => {
    const kept = await quorate('keep', ID, '--reason', 'heap dump', '--json');
    const ended = await quorate('keep', ID, '--end', '--json');

    const untilMs = NOW_MS + 7_200_000;
    expect(JSON.parse(kept.out)).toEqual({
      fleet: 'api',
      instanceId: ID,
      kept: { untilMs, until: new Date(untilMs).toISOString(), reason: `${BY}: heap dump` },
    });
    expect(JSON.parse(ended.out)).toEqual({ fleet: 'api', instanceId: ID, kept: null });
  });
});

describe('a failed keep command', () => {
  it.each([
    [[ID], 2, '--reason is required: it tells your team why an unhealthy member is left alone'],
    [[ID, '--reason', ' '], 2, /^--reason is required/],
    [[ID, '--reason', 'x', '--for', 'soon'], 2, '--for is a duration such as 30m or 2h, not soon'],
    [[ID, '--reason', 'x', '--for', '169h'], 2, /^--for is at most 168h, not 169h/],
    [['api-1', '--reason', 'x'], 2, /^it takes an instance id such as .*, not "api-1"$/],
    [[ID, '--resaon', 'x'], 2, "unknown option '--resaon'"],
  ])('reports the failure first: %j', async (args, code, words) => {
    const { exit, error } = await quorate('keep', ...args);

    const [first = ''] = error.split('\n');
    expect(exit).toBe(code);
    expect(first).toMatch(/^NOT KEPT: /);
    expect(first.slice('NOT KEPT: '.length)).toMatch(words);
    expect(inputsOf('CreateTags')).toEqual([]);
  });

  it.each([
    [ec2Xml('DescribeInstances', '<reservationSet/>'), 1, 'is not an instance in this account'],
    [instance({ 'quorate:fleet': 'web' }), 1, 'belongs to fleet web, not api'],
    [instance({}), 1, 'belongs to no fleet (no tag quorate:fleet): Quorate never touches it'],
    [instance({ 'quorate:fleet': 'api' }, 'terminated'), 1, 'is terminated'],
    [ec2Error('UnauthorizedOperation', 'no', 403), 3, 'AWS denied ec2:DescribeInstances'],
  ])('reports the reason, case %#', async (found, code, words) => {
    answer({ DescribeInstances: found });

    const { exit, error } = await quorate('keep', ID, '--reason', 'x', '--fleet', 'api');

    expect(exit).toBe(code);
    expect(error).toMatch(/^NOT KEPT: [^\n]+$/);
    expect(error).toContain(words);
    expect(inputsOf('CreateTags')).toEqual([]);
  });

  it('may leave the instance protected', async () => {
    answer({
      DescribeInstances: instance({ 'quorate:fleet': 'api', 'quorate:keep-until': 'soon' }),
      DeleteTags: ec2Error('UnauthorizedOperation', 'no', 403),
    });

    const { exit, error } = await quorate('keep', ID, '--end');

    expect(exit).toBe(3);
    expect(error).toMatch(/^STILL KEPT: AWS denied ec2:DeleteTags/);
  });
});
