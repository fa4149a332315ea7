/**
 * Runs this version's commands under the IAM policies that each release's manual gave to operators. Operators upgrade
 * the CLI without touching their roles, so a call that a later release added must be optional.
 */
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { CreateOrUpdateTagsCommand } from '@aws-sdk/client-auto-scaling';
import { CreateTagsCommand } from '@aws-sdk/client-ec2';
import { CreateRoleCommand, IAMClient, PutRolePolicyCommand } from '@aws-sdk/client-iam';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PERSON_KEY, ROLE_KEY_PREFIX } from '../../../lab/aws/gateway/clients.ts';
import { GROUP } from '../../../lab/aws/world/world.ts';
import { createDynamoStore } from '../../../src/aws/store/dynamo-store.ts';
import type { Row } from '../../../src/controller/ports.ts';
import type { AuditReport } from '../../../src/doctor/audit/audit.ts';
import { GOOD_HOST } from '../../support/audit/fleet.ts';
import { newFile, quorate } from '../../support/cli/cli.ts';
import { checkoutOf, RELEASE_COMMITS } from '../../support/package/releases.ts';
import { type CliOutput, PREFIX, runQuorate } from '../../support/region/packaged-fixture.ts';
import { type PackagedFleet, startPackagedFleet } from '../../support/region/packaged-fleet.ts';
import { skipWithoutMoto, until } from '../../support/region/region-fixture.ts';

/** Long enough, on a busy machine, to build and package this version. */
const SETUP_MS = 900_000;
/** The fixture's members have no requests to drain, and no service that could stop them gracefully. */
const NO_WAITING = '      drain: 1s\n      stopDeadline: 5s\n';
const CONFIRMED = ['--reason', 'for the test', '--yes'] as const;

interface Grant {
  readonly Effect: string;
  readonly Action: string | readonly string[];
  readonly Resource: string | readonly string[];
}

/** The operator policies of a checkout's manual, as JSON by name. Up to 0.5.0, they were part of its pages. */
const policiesIn = (checkout: string): ReadonlyMap<string, string> => {
  const read = (file: string): string => readFileSync(join(checkout, file), 'utf8');
  const files = globSync('examples/policies/*.json', { cwd: checkout });
  if (files.length > 0) return new Map(files.map((file) => [basename(file, '.json'), read(file)]));
  const pages = globSync('docs/*.md', { cwd: checkout }).map(read).join('\n');
  const blocks = pages.matchAll(/<!-- policy: ([\w-]+) -->\n```json\n(.*?)```/gs);
  return new Map(Array.from(blocks, ([, name = '', json = '']) => [name, json]));
};

const allow = (Action: Grant['Action'], Resource = '*'): string =>
  JSON.stringify({ Statement: [{ Effect: 'Allow', Action, Resource }] });

/** The manuals give these permissions in prose. They are those of 0.2.0, to which later manuals have only added. */
const IN_PROSE: ReadonlyMap<string, string> = new Map([
  ['doctor', allow('lambda:InvokeFunction', `arn:aws:lambda:*:*:function:${PREFIX}-doctor`)],
  [
    'init',
    allow([
      ...['autoscaling', 'ec2', 'elasticloadbalancing'].map((service) => `${service}:Describe*`),
      'ssm:DescribeInstanceInformation',
      'ssm:SendCommand',
      'ssm:ListCommandInvocations',
      'autoscaling:CreateOrUpdateTags',
      'ec2:CreateTags',
      'elasticloadbalancing:AddTags',
    ]),
  ],
]);

/** The lab begins a generated bucket name with `lab`, where CloudFormation has the stack's name. */
const withLabNames = (policy: string): string =>
  policy.replaceAll('s3:::quorate-prod', 's3:::lab').replaceAll('quorate-prod', PREFIX);

/** One statement for each action and resource of a policy, as JSON. */
const grantsIn = (policy: string): readonly string[] =>
  (JSON.parse(withLabNames(policy)) as { Statement: readonly Grant[] }).Statement.flatMap((each) =>
    [each.Action]
      .flat()
      .flatMap((Action) => [each.Resource].flat().map((Resource) => JSON.stringify({ ...each, Action, Resource }))),
  );

/** What each manual that has all these policies grants with them, oldest first. */
const grantsByRelease = (names: readonly string[]): readonly (readonly string[])[] =>
  [...Object.values(RELEASE_COMMITS).toReversed().map(checkoutOf), '.'].flatMap((checkout) => {
    const manual = new Map([...IN_PROSE, ...policiesIn(checkout)]);
    return names.every((name) => manual.has(name)) ? [names.flatMap((name) => grantsIn(manual.get(name) ?? ''))] : [];
  });

const policyNames = [...policiesIn('.').keys()];

it.each(policyNames)('each manual only adds to the policy %s, so the oldest stands for all', (name) => {
  const [oldest = [], ...later] = grantsByRelease([name]);

  expect(later.length).toBeGreaterThan(0);
  for (const grants of later) expect(grants).toEqual(expect.arrayContaining([...oldest]));
  expect(later.flat().filter((grant) => (JSON.parse(grant) as Grant).Effect !== 'Allow')).toEqual([]);
});

it('finds the policies of every release', () => {
  expect(grantsByRelease(['watch'])).toHaveLength(Object.keys(RELEASE_COMMITS).length + 1);
});

describe.skipIf(skipWithoutMoto)('under the oldest policies', () => {
  let fleet: PackagedFleet;
  let fleetsFile = '';
  const roles = new Set<string>();
  const commands = new Set<string>();

  beforeAll(async () => {
    fleet = await startPackagedFleet((fleets) => {
      fleetsFile = newFile(`${fleets}${NO_WAITING}`);
      return `${fleets}${NO_WAITING}`;
    });
    await fleet.whole();
    // The fixture's hosts have no JVM, and a script that searches for one would see the processes of the whole machine.
    const { hosts } = fleet;
    const run = hosts.run.bind(hosts);
    const stdout = `port=${hosts.port}\nservice=member.service\nversion=5.7.0\n${GOOD_HOST}`;
    hosts.run = async (id, script, environment, signal) =>
      'SSM_Port' in environment && !script.includes('TimeoutStopUSec=')
        ? await run(id, script, environment, signal)
        : { exitCode: 0, stdout, stderr: '' };
  }, SETUP_MS);
  afterAll(async () => await fleet?.stop());

  const roleWith = async (policies: readonly string[]): Promise<string> => {
    const RoleName = policies.join('-');
    if (roles.has(RoleName)) return RoleName;
    roles.add(RoleName);
    // Each policy is taken from the first manual that has it.
    const Statement = policies.flatMap((name) => grantsByRelease([name])[0] ?? []).map((each) => JSON.parse(each));
    const credentials = { accessKeyId: PERSON_KEY, secretAccessKey: 'x' };
    const iam = new IAMClient({ endpoint: fleet.bench.endpoint, region: 'eu-central-1', credentials });
    await iam.send(new CreateRoleCommand({ RoleName, AssumeRolePolicyDocument: '{}' }));
    const PolicyDocument = JSON.stringify({ Version: '2012-10-17', Statement });
    await iam.send(new PutRolePolicyCommand({ RoleName, PolicyName: 'manual', PolicyDocument }));
    iam.destroy();
    return RoleName;
  };

  /** Runs a command in a role with these policies. `denied` has the calls that the policies do not allow. */
  const runWith = async (
    policies: readonly string[],
    ...args: readonly string[]
  ): Promise<CliOutput & { readonly denied: readonly string[] }> => {
    const role = await roleWith(policies);
    const calls = () => fleet.bench.journal.find({ who: `${ROLE_KEY_PREFIX}${role}` });
    const before = calls().length;
    const ran = await runQuorate(fleet.bench.endpoint, args, { role, isWithoutFleet: args.includes('--group') });
    const denials = calls()
      .slice(before)
      .filter(({ code }) => /AccessDenied|Unauthorized|AuthorizationError/.test(code ?? ''));
    commands.add(args[0] ?? '');
    return { ...ran, denied: [...new Set(denials.map(({ action }) => action))].toSorted() };
  };

  /**
   * Every operator has the policy `watch`.
   * @param outcome shows that the command has done its work
   */
  const expectAllowed = async (
    policies: readonly string[],
    args: readonly string[],
    outcome: Partial<CliOutput> = { status: 0 },
  ): Promise<void> => {
    const ran = await runWith(['watch', ...policies], ...args);
    expect(ran, `${ran.stdout}${ran.stderr}`).toMatchObject({ ...outcome, denied: [] });
  };
  /** For a command whose exit code depends on the fixture. Without a denied call, it cannot depend on the role. */
  const printing = (text: RegExp): Partial<CliOutput> => ({ stdout: expect.stringMatching(text) });
  const loadState = async (): Promise<Row['state']> => {
    const table = { dynamo: fleet.aws.dynamodb };
    const store = createDynamoStore({ table: `${PREFIX}-state`, clients: { once: table, retried: table } });
    return (await store.load('api')).state;
  };
  /** The second-oldest member, which is not the master. */
  const member = (): string => fleet.members()[1] ?? '';

  it('status keeps its exit code, although it cannot check that the stack exists', async () => {
    expect(await runWith(['watch'], 'status')).toMatchObject({ status: 0, denied: ['GetFunctionConcurrency'] });
  });

  it.each(['history', 'plan', 'explain', 'probe'])('%s needs no further permission', async (name) => {
    await expectAllowed([], [name]);
  });

  it.each([
    ['a fleet', ['watch', 'audit'], () => ['--fleets', fleetsFile]],
    ['a group', ['first-look'], () => ['--group', GROUP]],
    ['a group and its hosts', ['first-look', 'first-look-hosts'], () => ['--group', GROUP, '--hosts']],
  ])('audit of %s keeps its verdict, and names what it has not checked', async (_, policies, flags) => {
    const args = ['audit', ...flags(), '--json'];
    const full = await runQuorate(fleet.bench.endpoint, args, { isWithoutFleet: args.includes('--group') });
    const ran = await runWith(policies, ...args);
    const [expected, { unread }] = [JSON.parse(full.stdout) as AuditReport, JSON.parse(ran.stdout) as AuditReport];

    expect(ran).toMatchObject({ status: full.status, denied: ['DescribeScheduledActions'] });
    expect(unread.filter(({ isOptional }) => !isOptional)).toEqual(expected.unread);
    expect(unread.filter(({ isOptional }) => isOptional)).toMatchObject([
      { what: 'its scheduled actions', why: expect.stringContaining('autoscaling:DescribeScheduledActions') },
    ]);
  });

  it('doctor needs no further permission', async () => {
    await expectAllowed(['doctor'], ['doctor', '--json'], printing(/"capabilities"/));
  });

  it('init writes the fleets file without the quota and the permissions boundary', async () => {
    const ran = await runWith(['init'], 'init', newFile(), '--group', GROUP, '--yes', '--service', 'member.service');

    expect(ran, `${ran.stdout}${ran.stderr}`).toMatchObject({ status: 0, denied: ['GetAccountSettings', 'GetUser'] });
  });

  it('pause, resume, keep and notify need no further permission', async () => {
    await expectAllowed(['pause'], ['pause', '--reason', 'for the test']);
    await expectAllowed(['pause'], ['resume']);
    await expectAllowed(['keep'], ['keep', member(), '--reason', 'for the test']);
    await expectAllowed(['keep'], ['keep', member(), '--end']);
    await expectAllowed(['order'], ['notify', '--test']);
  });

  // A rehearsal is refused for minutes after an incident, so it comes before the other actions.
  it('rehearse passes without its label, and without timing the deregistration', async () => {
    const tag = { Key: 'quorate:rehearsal', Value: 'yes' };
    const ofGroup = { ...tag, ResourceId: GROUP, ResourceType: 'auto-scaling-group', PropagateAtLaunch: true };
    await fleet.aws.autoScaling.send(new CreateOrUpdateTagsCommand({ Tags: [ofGroup] }));
    await fleet.aws.ec2.send(new CreateTagsCommand({ Resources: [member()], Tags: [tag] }));
    const args = ['rehearse', 'hung-member', member(), '--for', '1m', '--yes', '--fleets', fleetsFile];
    const ran = await runWith(['watch', 'rehearse'], ...args);

    expect(ran, `${ran.stdout}${ran.stderr}`).toMatchObject({
      status: 0,
      denied: ['CreateTags', 'DescribeTargetHealth'],
      stderr: expect.stringContaining('will not be labelled as a rehearsal'),
    });
    await fleet.whole();
  });

  it('report and replay need no further permission', async () => {
    await expectAllowed(['report'], ['report', '--out', newFile()]);
    await expectAllowed(['report'], ['replay', 'latest'], printing(/^Replayed fleet api/));
  });

  it('the dry runs need no further permission', async () => {
    for (const args of [['evict', member()], ['restart', member()], ['failover']]) {
      await expectAllowed(['doctor'], [...args, '--dry-run', '--json'], printing(/"verdict"/));
    }
  });

  // The fixture's members never confirm their backups, so a safety rule refuses a restart and blocks a replacement.
  it('restart, replace and evict need no further permission', async () => {
    const id = member();
    await expectAllowed(['order'], ['restart', id, ...CONFIRMED], { status: 1 });
    await expectAllowed(['order'], ['replace', id, ...CONFIRMED, '--no-wait']);
    await until(async () => (await loadState())?.summary?.holds.some(({ rail }) => rail === 'I13'));
    await expectAllowed(['order'], ['evict', id, ...CONFIRMED]);
    await until(async () => await Promise.resolve(fleet.bench.instances.find(id)?.state === 'terminated'));
    await until(async () => (await loadState())?.retirement === null);
    await fleet.whole();
  });

  it('failover, abort and retire need no further permission', async () => {
    await expectAllowed(['order'], ['failover', ...CONFIRMED, '--no-wait']);
    await expectAllowed(['order'], ['abort', ...CONFIRMED, '--no-wait']);
    await until(async () => (await loadState())?.failover === null);
    // No group was kept running.
    await expectAllowed(['order'], ['retire', ...CONFIRMED], { status: 1 });
  });

  it('every command that has an operator policy has run', async () => {
    // The deployer's policy is generated for each template, and `watch` has the controller's. The others call no AWS.
    const others = ['deploy', 'remove', 'watch', 'check', 'package', 'demo', 'help'];
    const names = Array.from((await quorate('--help')).out.matchAll(/^ {2}([a-z]+) {2,}\S/gm), ([, name]) => name);

    expect(new Set(names)).toEqual(new Set([...commands, ...others]));
  });
});
