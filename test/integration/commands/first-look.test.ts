/** `quorate audit --group` over the AWS wire protocol: what it calls, and when it stops. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { FirstLook } from '../../../src/doctor/first-look/first-look.ts';
import { goodAudit } from '../../support/audit/answers.ts';
import { GOOD_HOST, HOST_WITHOUT_UNIT } from '../../support/audit/fleet.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { agentsJson, groupXml, IDS } from '../../support/aws/wire-fleet.ts';
import { json, jsonError, xml, xmlError } from '../../support/aws/wire-server.ts';
import { newFile, quorateAt } from '../../support/cli/cli.ts';

const HOST = `port=5701\nservice=shop.service\nversion=5.7.0\n${GOOD_HOST}`;
const NO_MEMBER = 'failed: no JVM on this host listens on a Hazelcast port';

const { wire, answer, inputsOf } = useWire(goodAudit);

const sentTo = (): readonly string[][] => inputsOf('SendCommand').map((input) => input['InstanceIds'] as string[]);

const hostsPrint = (outputOf: (instanceId: string) => string): void =>
  answer({
    ListCommandInvocations: () =>
      json({
        CommandInvocations: sentTo()
          .at(-1)
          ?.map((InstanceId) => ({
            InstanceId,
            Status: outputOf(InstanceId).includes('failed: ') ? 'Failed' : 'Success',
            CommandPlugins: [{ Output: outputOf(InstanceId) }],
          })),
      }),
  });

const audit = async (...more: readonly string[]) => await quorateAt({}, ['audit', '--group', 'shop-asg', ...more]);
const auditAnswering = async (typed: string, ...args: readonly string[]) =>
  await quorateAt({ ask: async () => typed }, ['audit', ...args]);
const prose = (text: string): string => text.replaceAll('\n', ' ');

describe('quorate audit --group', () => {
  it('only reads AWS by itself, and says what the hosts would add', async () => {
    const { exit, out } = await audit();

    expect(exit).toBe(3);
    expect(wire().calls.filter(({ action }) => !action.startsWith('Describe'))).toEqual([]);
    expect(out).toContain('The hosts would add the heartbeat timeout');
    expect(out).toContain('Next: npx --no-install quorate audit --hosts --group shop-asg');
  });

  it.each(['', 'no', 'yes please, but not now'])('runs nothing after the answer %j', async (typed) => {
    const { error } = await auditAnswering(typed, '--group', 'shop-asg');

    expect(prose(error)).toMatch(/as root through SSM.* connects to Hazelcast as a client/);
    expect(sentTo()).toEqual([]);
  });

  it('runs the printed script after a yes, on one host first', async () => {
    hostsPrint(() => HOST);
    const printed = await audit('--print-script');
    expect(sentTo()).toEqual([]);

    const { exit } = await auditAnswering('y', '--group', 'shop-asg');

    expect([exit, sentTo()]).toEqual([0, [IDS.slice(0, 1), IDS.slice(1)]]);
    for (const input of inputsOf('SendCommand')) {
      expect(input).toMatchObject({ DocumentName: 'AWS-RunShellScript', Parameters: { commands: [printed.out] } });
    }
  });

  it.each([
    [NO_MEMBER, 'No Hazelcast member was found'],
    [
      'member=5701 a.service\nmember=5702 b.service\nfailed: several',
      'ports 5701, 5702: choose one with --member-port',
    ],
  ])('tries no other host after %j', async (output, expected) => {
    hostsPrint(() => output);

    const { exit, out } = await audit('--hosts');

    expect([exit, sentTo()]).toEqual([3, [IDS.slice(0, 1)]]);
    expect(prose(out)).toContain(expected);
  });

  it('reads 20 members in three commands, and sends none after an error in the second', async () => {
    const ids = Array.from({ length: 20 }, (_, index) => `i-${`${index}`.padStart(17, '0')}`);
    const members = ids.map(
      (id) => `<member><InstanceId>${id}</InstanceId><LifecycleState>InService</LifecycleState></member>`,
    );
    const group = groupXml({}) as { body: string };
    answer({
      DescribeAutoScalingGroups: {
        ...group,
        body: group.body.replace(/(<Instances>).*(<\/Instances>)/s, `$1${members.join('')}$2`),
      } as never,
      DescribeInstanceInformation: agentsJson(Object.fromEntries(ids.map((id) => [id, 'Online']))),
    });
    hostsPrint(() => HOST);
    await audit('--hosts');
    hostsPrint((id) => (id === ids[5] ? NO_MEMBER : HOST));

    const { reading, verdict } = JSON.parse((await audit('--hosts', '--json')).out) as FirstLook;

    expect(sentTo().map(({ length }) => length)).toEqual([1, 10, 9, 1, 10]);
    expect([reading.status, reading.hosts.length]).toEqual(['failed', 10]);
    expect(verdict).not.toBe('fine');
  }, 30_000);

  it('names a missing permission for the script, and answers from AWS', async () => {
    answer({ SendCommand: jsonError('AccessDeniedException', 'no') });

    const { exit, out } = await audit('--hosts');

    expect([exit, sentTo().length]).toEqual([3, 1]);
    expect(prose(out)).toContain('AWS denied ssm:SendCommand');
  });

  it('neither asks nor sends without an SSM agent', async () => {
    answer({ DescribeInstanceInformation: agentsJson({}) });

    const { out, error } = await auditAnswering('y', '--group', 'shop-asg');

    expect([error, sentTo()]).toEqual(['', []]);
    expect(prose(out)).toContain('no instance has an SSM agent that is online');
  });

  it('cannot tell if the group may not be read', async () => {
    answer({ DescribeAutoScalingGroups: xmlError('AccessDenied', 'no', 403) });

    expect(await audit()).toMatchObject({ exit: 3, error: expect.stringContaining('DescribeAutoScalingGroups') });
  });

  it('lists the groups without a name, and takes a number on a terminal', async () => {
    expect(await quorateAt({}, ['audit', '--group'])).toMatchObject({
      exit: 2,
      out: expect.stringContaining('1  shop-asg (3 instances)'),
    });
    expect((await auditAnswering('1', '--group', '--no-hosts')).out).toMatch(/^shop-asg /);
  });

  it.each([
    [['--group', 'gone'], 'no Auto Scaling group "gone" in eu-central-1'],
    [['--group', 'gone', '--cluster', "it's"], '--cluster has up to 128'],
    [['--group', 'gone', '--fleet', 'shop'], 'use no fleets file'],
    [['--hosts', '--print-script'], 'cannot be used with'],
  ])('refuses %j', async (args, expected) => {
    answer({ DescribeAutoScalingGroups: xml('DescribeAutoScalingGroups', '<AutoScalingGroups/>') });

    expect(await quorateAt({}, ['audit', ...args])).toMatchObject({
      exit: 2,
      error: expect.stringContaining(expected),
    });
  });

  it.each(['shop -- blue', `it's "new"; echo x`, '$(echo x) `echo y` $HOME *', 'two  spaces & a\\b!', '</pre> 店舗'])(
    'gives the shell the name %s as one word, from the terminal and from the page',
    async (name) => {
      const escaped = name.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
      const more = '<SuspendedProcesses><member><ProcessName>Launch</ProcessName></member></SuspendedProcesses>';
      const group = groupXml({ more }) as { body: string };
      answer({ DescribeAutoScalingGroups: { ...group, body: group.body.replace('shop-asg', () => escaped) } as never });
      const file = newFile();

      const { out } = await quorateAt({}, ['audit', '--group', name, '--html', file]);

      const onPage = /<pre>(aws autoscaling.*?)<\/pre>/.exec(readFileSync(file, 'utf8'))?.[1];
      const commands = [
        /aws autoscaling(.*\\\n)*.*/.exec(out)?.[0],
        /Next: (.*)/.exec(out)?.[1],
        onPage?.replace(/&#(\d+);/g, (_, code: string) => String.fromCodePoint(Number(code))),
      ];
      const stubs = `aws() { printf '%s\\n' "$@"; }; npx() { aws "$@"; }`;
      const words = spawnSync('bash', ['-c', [stubs, ...commands].join('\n')], { encoding: 'utf8' }).stdout.split('\n');
      expect(words.filter((word) => word === name)).toHaveLength(3);
    },
  );

  it('finds a JVM that no unit runs, and can show it restarted with that change', async () => {
    hostsPrint(() => `port=5701\nservice=none\nversion=5.7.0\n${HOST_WITHOUT_UNIT}`);

    const { exit, out } = await audit('--hosts');

    expect(exit).toBe(1);
    expect(out.replace(/\s+/g, ' ')).toMatch(
      /the hung member is .*? restarted .*Run the member as a systemd unit \(high\) Found neither a unit nor a container .* Requires A rolling restart/,
    );
  });

  it('writes the page, or says why it cannot', async () => {
    const file = newFile();

    await audit('--html', file);

    expect(readFileSync(file, 'utf8')).toContain('What a fault in shop-asg would cost');
    expect(await audit('--html', `${file}/page.html`)).toMatchObject({
      exit: 2,
      error: expect.stringContaining('--html: '),
    });
  });
});
