/** `npm run sandbox` against a stub, where something is missing or fails. test/e2e/fleet has its runs in the lab. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect, it, onTestFinished } from 'vitest';
import manifest from '../../../package.json' with { type: 'json' };
import { shell } from '../../../src/core/shell.ts';
import { unread } from '../../../src/doctor/context.ts';
import { lookUpAddress } from '../../../tools/sandbox/account.ts';
import { awsEnvironment, listen } from '../../support/aws/listen.ts';
import { ACCOUNT, Refusal, type StubAnswer, type StubCall, startStubAccount } from '../../support/aws/stub-account.ts';
import { newHome } from '../../support/cli/built.ts';
import { startDriver } from '../../support/sandbox/driver.ts';
import { doctorReportOf, type Printed, startStandIn } from '../../support/sandbox/stand-in.ts';

const ADDRESS = ['--address', '203.0.113.7'];
const READS = /^(Get|Describe|List)/;
const NO_STACK = new Refusal('ValidationError', 'Stack with id x does not exist');

type Answers = Readonly<Record<string, (call: StubCall) => StubAnswer>>;

const zonesOf = (...letters: readonly string[]): Answers => ({
  DescribeInstanceTypeOfferings: () => ({
    instanceTypeOfferingSet: letters.map((each) => ({ location: `zone-${each}` })),
  }),
  DescribeAvailabilityZones: () => ({
    availabilityZoneInfo: ['a', 'b', 'c', 'd', 'e'].map((each) => ({
      zoneName: `zone-${each}`,
      zoneType: each === 'a' ? 'local-zone' : 'availability-zone',
      zoneState: 'available',
    })),
  }),
});

const quotaOf = (Value: number): Answers => ({ GetServiceQuota: () => ({ Quota: { Value } }) });

/** A fleet's stack that exists until its deletion. @param existing its name, if it has already been created */
const fleetStack = (stack: object = { StackStatus: 'CREATE_COMPLETE' }, existing?: string): Answers => {
  let name: unknown = existing;
  return {
    CreateStack: ({ input }) => {
      name = input['StackName'];
    },
    DeleteStack: () => {
      name = null;
    },
    DescribeStacks: ({ input }) => ((input['StackName'] ?? name) === name ? { Stacks: [stack] } : NO_STACK),
  };
};

const sandbox = async (args: readonly string[], answers: Answers = {}, { home = newHome(), variables = {} } = {}) => {
  const all: Answers = {
    GetCallerIdentity: () => ({ Account: ACCOUNT }),
    DescribeTable: () => new Refusal('ResourceNotFoundException', 'none'),
    DescribeStacks: ({ input }) => (input['StackName'] === undefined ? { Stacks: [] } : NO_STACK),
    ...zonesOf('a', 'b', 'd', 'e'),
    ...quotaOf(8),
    ...answers,
  };
  const account = await startStubAccount((call) => all[call.action]?.(call));
  const environment = { PATH: process.env['PATH'], HOME: home, ...awsEnvironment(account.endpoint), ...variables };
  const out = join(home, 'out');
  const ended = await startDriver([...args, '--out', out], { ...environment, npm_config_update_notifier: 'false' })
    .ended;
  const changes = account.calls.map(({ action }) => action).filter((action) => !READS.test(action));
  return { ...ended, ...account, changes, folder: out, prose: ended.error.replaceAll(/\s+/g, ' ') };
};

describe('before anything is created', () => {
  it('says that there are no credentials, also without a region', async () => {
    const variables = { AWS_ACCESS_KEY_ID: undefined, AWS_SECRET_ACCESS_KEY: undefined, AWS_REGION: undefined };

    const { exit, error, calls } = await sandbox(ADDRESS, {}, { variables });

    expect([exit, calls]).toEqual([3, []]);
    expect(error).toMatch(/^nothing was created: no AWS credentials were found; set AWS_PROFILE/);
  });

  it('names the account, region, resources and cost, and needs consent', async () => {
    const { exit, prose, changes, folder } = await sandbox(ADDRESS, {}, { variables: { AWS_REGION: undefined } });

    expect([exit, changes, existsSync(folder)]).toEqual([2, [], false]);
    expect(prose).toMatch(
      /123456789012, region us-east-1.* admits only 203.0.113.7.* zone-b, zone-d, zone-e\..* \$0.\d\d an hour.*--yes is required/,
    );
  });

  // The options of `script` are those of util-linux.
  it.runIf(process.platform === 'linux').each(['no\n', '\u0003'])('ends if its question gets %j', async (typed) => {
    const answers: Answers = { GetCallerIdentity: () => ({ Account: ACCOUNT }), ...zonesOf('b', 'c', 'd') };
    const { endpoint, calls } = await startStubAccount((call) => answers[call.action]?.(call));
    const line = shell`${process.execPath} tools/sandbox.ts ${ADDRESS}`;
    const env = { PATH: process.env['PATH'], HOME: newHome(), ...awsEnvironment(endpoint) };
    const child = spawn('script', ['--quiet', '--return', '--command', line, '/dev/null'], { env });
    let out = '';
    child.stdout.setEncoding('utf8').on('data', (chunk: string) => {
      out += chunk;
      if (chunk.includes('Type sandbox')) child.stdin.write(typed);
    });

    await once(child, 'close');

    expect([child.exitCode, out]).toEqual([1, expect.stringContaining('nothing was created')]);
    expect(calls.filter(({ action }) => !READS.test(action))).toEqual([]);
  });

  it('refuses a region without three zones', async () => {
    const { exit, prose, changes } = await sandbox([...ADDRESS, '--yes'], zonesOf('b', 'c'));

    expect([exit, changes, prose]).toEqual([1, [], expect.stringContaining('has 2 zones with t3.small')]);
  });

  it("refuses AWS's default vCPU quota, with the command that asks for more", async () => {
    const { exit, prose, changes, folder } = await sandbox([...ADDRESS, '--yes'], quotaOf(5));

    expect([exit, changes, existsSync(folder)]).toEqual([1, [], false]);
    expect(prose).toMatch(
      /^nothing was created: .* in eu-central-1 is 5, .* needs 8; .*--region.*aws service-quotas request-service-quota-increase --service-code ec2 --quota-code L-1216C47A --desired-value 8 --region eu-central-1/,
    );
  });

  it.each<[Answers, RegExp]>([
    [{ GetServiceQuota: () => new Refusal('AccessDeniedException', 'no') }, /could not be read: AWS denied/],
    [
      { GetMetricData: () => ({ MetricDataResults: ['used', 'quota'].map((Id) => ({ Id, Values: [4] })) }) },
      /is 8, of which 4 were recently in use.*--desired-value 12/,
    ],
  ])('only warns if it cannot tell whether the quota is enough: %#', async (answers, warning) => {
    const { exit, prose } = await sandbox(ADDRESS, answers);

    expect([exit, prose]).toEqual([2, expect.stringMatching(`warning .*${warning.source}.*--yes is required`)]);
  });

  it.each([
    ['DescribeInstanceTypeOfferings', 'UnauthorizedOperation', 1],
    ['GetCallerIdentity', 'InvalidClientTokenId', 3],
  ])('names the region that it chose, and --region, if %s fails with %s', async (action, code, expected) => {
    const answers = { [action]: () => new Refusal(code, 'an explicit deny in a service control policy', 403) };

    const { exit, prose, changes } = await sandbox([...ADDRESS, '--yes'], answers, {
      variables: { AWS_REGION: undefined },
    });

    expect([exit, changes, prose]).toEqual([expected, [], expect.stringMatching(/region us-east-1.*--region/)]);
    expect(prose).not.toContain('administrators');
  });

  it.each([
    [['--address', '0.0.0.0/0']],
    [['--remove', '../..']],
    [['--remove', '--keep']],
    [['--region', 'us-gov-west-1']],
  ])('refuses %j', async (args) => {
    const { exit, calls } = await sandbox(args);

    expect([exit, calls]).toEqual([2, []]);
  });

  it('refuses an option that npm has taken, as it does without --', async () => {
    const { exit, error, calls } = await sandbox(ADDRESS, {}, { variables: { npm_config_remove: 'true' } });

    expect([exit, calls, error]).toEqual([2, [], expect.stringContaining('npm run sandbox -- --remove')]);
  });

  it("takes the caller's address from the lookup only if it is one", async () => {
    const server = createServer(({ url }, response) => response.end(url === '/' ? '203.0.113.7\n' : '<html>Sign in'));
    onTestFinished(() => server.close().closeAllConnections());
    const service = `http://127.0.0.1:${await listen(server)}/`;

    expect(await lookUpAddress(service)).toBe('203.0.113.7');
    await expect(lookUpAddress(`${service}portal`)).rejects.toThrow(/Sign in.*pass --address/);
  });
});

it('shows the boot log of a host that did not start, and removes the fleet', async () => {
  const home = newHome();
  const variables = (await startStandIn(() => undefined)).replaceNpm(home);
  const log = ['ci-info: ens5 10.77.1.4', '\u001b[31mcurl: (22) 404\u001b[0m', 'BOOT FAILED in line 14', 'host keys'];
  const answers: Answers = {
    ...fleetStack(),
    DescribeInstances: () => ({ reservationSet: [{ instancesSet: [{ instanceId: 'i-1' }] }] }),
    GetConsoleOutput: () => ({ output: btoa(log.join('\r\n')) }),
  };

  const { exit, out, changes, calls, folder } = await sandbox([...ADDRESS, '--yes'], answers, { home, variables });

  expect([exit, changes]).toEqual([1, ['CreateServiceLinkedRole', 'CreateStack', 'DeleteStack']]);
  expect(out).toMatch(/failed in step boot.*cause +i-1 did not start.*curl: \(22\) 404.*Nothing is left/s);
  expect(out).toMatch(/\nresult failed in step boot: \S+\.txt\nNothing is left/);
  const [evidence = '', file = '', ...others] = readdirSync(folder).toSorted();
  expect([readFileSync(join(folder, file), 'utf8'), others]).toEqual([
    expect.stringMatching(
      new RegExp(`^Quorate ${manifest.version} .*ens5 ADDRESS\n.*line 14\n\nremoval +complete`, 's'),
    ),
    [],
  ]);
  expect(readFileSync(join(folder, evidence), 'utf8')).toContain('"console of i-1","text":"curl: (22) 404"');
  const parameters = Object.values(calls.find(({ action }) => action === 'CreateStack')?.input ?? {});
  const endsAt = String(parameters[parameters.indexOf('EndsAt') + 1]);
  expect(endsAt).toMatch(/^[\d-]{10}T[\d:]{8}Z$/);
  expect(Math.ceil((Date.parse(endsAt) - Date.now()) / 3_600_000)).toBe(3);
});

describe('a run with a stand-in for the CLI', { timeout: 120_000 }, () => {
  const run = async (answers: Answers, cli: (command: string) => Printed | undefined = () => undefined) => {
    const home = newHome();
    const standIn = await startStandIn(([command = '']) => cli(command));
    const ended = await sandbox([...ADDRESS, '--yes'], answers, { home, variables: standIn.replaceNpm(home) });
    const [evidence, result] = readdirSync(ended.folder)
      .toSorted()
      .map((name) => readFileSync(join(ended.folder, name), 'utf8'));
    return { ...ended, commands: standIn.commands, evidence, result };
  };

  /** Three healthy hosts, behind a load balancer that keeps the sessions itself. */
  const startFleet = async (): Promise<Answers> => {
    const hosts = [1, 2, 3].map((n) => ({ instanceId: `i-${n}`, privateIpAddress: `10.77.${n}.10` }));
    const sessions = new Map<string, string>();
    let [serving, turn] = [hosts, 0];
    const balancer = createServer((request, response) => {
      void text(request).then((body) => {
        if (request.method === 'PUT') sessions.set(`${request.url}`, body);
        const Member = serving[turn++ % serving.length]?.privateIpAddress;
        return response.writeHead(200, { Member, Members: '3' }).end(sessions.get(`${request.url}`));
      });
    });
    onTestFinished(() => balancer.close().closeAllConnections());
    const Outputs = [{ OutputKey: 'Url', OutputValue: `http://127.0.0.1:${await listen(balancer)}` }];
    const TargetHealth = { State: 'healthy' };
    return {
      ...fleetStack({ StackStatus: 'CREATE_COMPLETE', Outputs }),
      DescribeInstances: () => ({ reservationSet: [{ instancesSet: hosts }] }),
      DescribeTargetHealth: () => ({
        TargetHealthDescriptions: hosts.map(({ instanceId }) => ({
          Target: { Id: instanceId, Port: 8080 },
          TargetHealth,
        })),
      }),
      DeregisterTargets: () => {
        serving = hosts.slice(1);
      },
      RegisterTargets: () => {
        serving = hosts;
      },
    };
  };

  it('says that load balancers take a support case, and saves every failed event', async () => {
    const eventOf = (LogicalResourceId: string, ResourceStatusReason: string) => ({
      LogicalResourceId,
      ResourceStatusReason,
      ResourceStatus: 'CREATE_FAILED',
    });
    const StackEvents = [
      eventOf('MemberProfile', 'Resource creation cancelled'),
      eventOf('Balancer', 'This AWS account currently does not support creating load balancers.'),
    ];

    const { exit, result, evidence } = await run({
      ...fleetStack({ StackStatus: 'ROLLBACK_COMPLETE' }),
      DescribeStackEvents: () => ({ StackEvents }),
      DescribeEvents: () => ({ OperationEvents: [{ ValidationStatusReason: 'the log group already exists' }] }),
    });

    expect([exit, result]).toEqual([1, expect.stringMatching(/cause +Balancer .*a case with AWS Support/)]);
    expect(evidence).toMatch(/CREATE_FAILED Balancer .*CREATE_FAILED MemberProfile.*the log group already exists/s);
  });

  it('rehearses despite an unread check, and saves why the member was not restarted', async () => {
    const refusal = 'unit api-server.service was stopped, and not by this eviction';
    const outs: Readonly<Record<string, object | string>> = {
      audit: { instances: 0, reading: { status: 'read', problem: null, hosts: [] }, changes: [], outlook: null },
      doctor: doctorReportOf('notify', unread('stack:Alarm', 'AWS denied cloudwatch:DescribeAlarms (AccessDenied)')),
      rehearse: { instanceId: 'i-9', measured: { ssmMs: 900, restartMs: null } },
      history: `10.77.1.10 refused: ${refusal}`,
    };
    const group = { ResourceType: 'AWS::Logs::LogGroup', LogicalResourceId: 'ScheduleLogGroup' };
    const report = { type: 'platform.report', record: { metrics: { maxMemoryUsedMB: 171 } } };
    const events = [report, { level: 'WARN', message: `in ${ACCOUNT}` }].map((each) => ({
      message: JSON.stringify(each),
    }));
    const answers: Answers = {
      ...(await startFleet()),
      ListStackResources: () => ({ StackResourceSummaries: [{ ...group, PhysicalResourceId: 'controller' }] }),
      FilterLogEvents: () => ({ events }),
      DescribeScalingActivities: () => new Refusal('AccessDenied', 'no', 403),
    };

    const { exit, result, evidence, commands } = await run(answers, (command) => ({ out: outs[command] ?? '' }));

    expect([exit, commands.filter((command) => command === 'doctor')]).toEqual([1, ['doctor']]);
    expect(result).toMatch(/171 of 256 MB\n\nnote .*DescribeAlarms.*\n\ncause +i-9 was replaced, and not restarted\n/);
    for (const part of [
      `"quorate history","text":"ADDRESS-1 refused: ${refusal}`,
      '"quorate doctor","text":"not-checked notify/stack:Alarm',
      '"Auto Scaling activities","text":"not read: AWS denied',
      '"console of i-9"',
      'in ACCOUNT',
    ]) {
      expect(evidence).toContain(part);
    }
  });
});

describe('--remove', () => {
  const withRecord = (region = 'eu-central-1'): { home: string } => {
    const home = newHome();
    mkdirSync(join(home, 'out/abc123'), { recursive: true });
    writeFileSync(join(home, 'out/abc123/sandbox.json'), JSON.stringify({ account: ACCOUNT, region }));
    return { home };
  };

  it('lists what CloudFormation cannot delete, and keeps the record', async () => {
    const failed = {
      ResourceType: 'AWS::EC2::Subnet',
      PhysicalResourceId: 'subnet-1',
      ResourceStatus: 'DELETE_FAILED',
    };
    const answers: Answers = {
      DescribeStacks: ({ input: { StackName } }) =>
        StackName === 'quorate-sandbox-abc123' ? NO_STACK : { Stacks: [{ StackStatus: 'DELETE_FAILED' }] },
      ListStackResources: () => ({ StackResourceSummaries: [{ ...failed, ResourceStatusReason: 'has dependencies' }] }),
    };

    const { exit, out, count, folder } = await sandbox(['--remove', '--yes'], answers, withRecord());

    expect([exit, count('DeleteStack'), readdirSync(folder)]).toEqual([1, 3, ['abc123']]);
    expect(out).toMatch(/left +AWS::EC2::Subnet subnet-1: has dependencies\n.*--remove abc123 --region eu-central-1/);
  });

  it.each([{}, new Refusal('AccessDenied', 'no', 403)])('empties the group first, and goes on: %#', async (answer) => {
    const deleted = new Set<unknown>();
    const group = { ResourceType: 'AWS::AutoScaling::AutoScalingGroup', PhysicalResourceId: 'own' };
    const answers: Answers = {
      DescribeStacks: ({ input }) =>
        deleted.has(input['StackName']) ? NO_STACK : { Stacks: [{ StackStatus: 'CREATE_COMPLETE' }] },
      ListStackResources: () => ({ StackResourceSummaries: [group] }),
      UpdateAutoScalingGroup: () => answer,
      DeleteStack: ({ input }) => {
        deleted.add(input['StackName']);
        return {};
      },
    };

    const { exit, changes, calls } = await sandbox(['--remove', '--yes'], answers, withRecord());

    expect([exit, changes]).toEqual([0, ['UpdateAutoScalingGroup', 'DeleteStack', 'DeleteStack']]);
    expect(calls.find(({ action }) => action === changes[0])?.input).toMatchObject({
      AutoScalingGroupName: 'own',
      MinSize: '0',
      MaxSize: '0',
      DesiredCapacity: '0',
    });
  });

  describe("GuardDuty's resources", () => {
    const removeWith = async (own: Answers) => {
      const vpc = { ResourceType: 'AWS::EC2::VPC', PhysicalResourceId: 'vpc-own' };
      const stack = fleetStack(undefined, 'quorate-sandbox-abc123-fleet');
      const answers = { ...stack, ListStackResources: () => ({ StackResourceSummaries: [vpc] }), ...own };
      return await sandbox(['--remove', '--yes'], answers, withRecord());
    };

    it('are deleted before the stack, and only in its VPC', async () => {
      const states = ['available', 'deleting', 'deleted'];

      const { exit, changes, calls } = await removeWith({
        DescribeVpcEndpoints: () => ({ vpcEndpointSet: [{ vpcEndpointId: 'vpce-1', state: states.shift() }] }),
        DescribeSecurityGroups: () => ({ securityGroupInfo: [{ groupId: 'sg-1' }] }),
      });

      expect([exit, changes]).toEqual([0, ['DeleteVpcEndpoints', 'DeleteSecurityGroup', 'DeleteStack']]);
      const listings = calls.filter(({ action }) => /^Describe(VpcEndpoints|SecurityGroups)$/.test(action));
      expect(
        new Set(
          listings.map(({ input }) =>
            Object.keys(input)
              .filter((key) => key.startsWith('Filter'))
              .toSorted()
              .map((key) => input[key])
              .join(' '),
          ),
        ),
      ).toEqual(new Set(['vpc-id vpc-own tag:GuardDutyManaged true']));
    });

    it('do not stop the removal if they cannot be read', async () => {
      const { exit, out, changes } = await removeWith({
        DescribeVpcEndpoints: () => new Refusal('UnauthorizedOperation', 'no', 403),
      });

      expect([exit, changes, out]).toEqual([0, ['DeleteStack'], expect.stringMatching(/note +AWS denied ec2:Desc/)]);
    });
  });

  it('does not call a stack gone that it may not read', async () => {
    const DescribeStacks = ({ input }: StubCall) => (input['StackName'] ? new Refusal('AccessDenied', 'no', 403) : {});

    const { exit, out } = await sandbox(['--remove', '--yes'], { DescribeStacks }, withRecord());

    expect([exit, out]).toEqual([1, expect.stringContaining('left   perhaps stack quorate-sandbox-abc123-fleet')]);
  });

  it('names the region of a sandbox that is elsewhere', async () => {
    const { exit, out, changes } = await sandbox(['--remove', '--yes'], {}, withRecord('eu-west-1'));

    expect([exit, changes, out]).toEqual([1, [], expect.stringContaining('--remove abc123 --region eu-west-1')]);
  });

  it("does not touch a stack that has a sandbox's name, but not its tag", async () => {
    const Stacks = [{ StackName: 'quorate-sandbox-abc123-fleet', StackStatus: 'CREATE_COMPLETE' }];

    const { out, changes } = await sandbox(['--remove', 'abc123', '--yes'], { DescribeStacks: () => ({ Stacks }) });

    expect([changes, out]).toEqual([[], expect.stringContaining('Found nothing to remove')]);
  });

  it('needs consent', async () => {
    const { exit, changes } = await sandbox(['--remove'], {}, withRecord());

    expect([exit, changes]).toEqual([2, []]);
  });
});
