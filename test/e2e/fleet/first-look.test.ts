/**
 * `quorate audit --group` from the installed tarball, in an empty folder, with only the policies of docs/audit.md. The
 * fleet has real members, no tags and no deployment.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CreateRoleCommand, IAMClient, PutRolePolicyCommand } from '@aws-sdk/client-iam';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { PERSON_KEY, ROLE_KEY_PREFIX } from '../../../lab/aws/gateway/clients.ts';
import type { JournalEntry } from '../../../lab/aws/gateway/journal.ts';
import { GROUP } from '../../../lab/aws/world/world.ts';
import { mustRun, run } from '../../../lab/namespaces/command.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import type { AuditReport } from '../../../src/doctor/audit/audit.ts';
import type { FirstLook } from '../../../src/doctor/first-look/first-look.ts';
import { isThorough } from '../hazelcast/selection.ts';
import { startRegion, stopRegion, userEnvironment } from './region.ts';

const STEP_MS = 240_000;
const POLL = { timeout: 120_000, interval: 2_000 };

/** The documented policies of each role. */
const ROLES = { reader: ['first-look'], runner: ['first-look', 'first-look-hosts'] } as const;

const policyOf = (name: string): string => readFileSync(`examples/policies/${name}.json`, 'utf8');

describe.skipIf(!isThorough || missingTools().length > 0)('a first look', { timeout: STEP_MS }, () => {
  const environment = userEnvironment();
  let base = '';
  let folder = '';
  let logs = '';
  let region: ChildProcess | undefined;

  const quorateAs = async (key: string, ...args: readonly string[]) => {
    const options = {
      cwd: folder,
      environment: { ...environment, AWS_ACCESS_KEY_ID: key },
      signal: AbortSignal.timeout(STEP_MS),
    };
    const ran = await run(join(base, 'node_modules/.bin/quorate'), args, options);
    if (!args.includes('--json') && !args.includes('--print-script'))
      console.log(`$ quorate ${args.join(' ')}\n${ran.stderr}${ran.stdout}`);
    return ran;
  };
  const auditAs = async (role: keyof typeof ROLES, ...args: readonly string[]) =>
    await quorateAs(`${ROLE_KEY_PREFIX}${role}`, 'audit', '--group', GROUP, ...args);
  const lookAs = async (role: keyof typeof ROLES, ...args: readonly string[]): Promise<FirstLook> =>
    JSON.parse((await auditAs(role, '--json', ...args)).stdout) as FirstLook;
  const callsOf = (role: keyof typeof ROLES): readonly JournalEntry[] =>
    readFileSync(join(logs, 'calls.jsonl'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as JournalEntry)
      .filter(({ who }) => who === `${ROLE_KEY_PREFIX}${role}`);

  beforeAll(async () => {
    base = mkdtempSync(join(tmpdir(), 'quorate-first-look-'));
    folder = join(base, 'empty');
    mkdirSync(folder);
    const signal = AbortSignal.timeout(STEP_MS);
    await mustRun('npm', ['pack', '--pack-destination', base], { signal });
    const tarball = readdirSync(base).find((name) => name.endsWith('.tgz'));
    writeFileSync(join(base, 'package.json'), '{ "private": true }');
    await mustRun('npm', ['install', '--save-dev', `./${tarball}`], { cwd: base, environment, signal });
    const started = await startRegion('--unprepared');
    ({ region, logs } = started);
    const { AWS_ENDPOINT_URL: endpoint = '', AWS_REGION = '' } = started.told;
    Object.assign(environment, { AWS_ENDPOINT_URL: endpoint, AWS_REGION });
    const iam = new IAMClient({
      endpoint,
      region: AWS_REGION,
      credentials: { accessKeyId: PERSON_KEY, secretAccessKey: 'lab' },
    });
    for (const [RoleName, policies] of Object.entries(ROLES)) {
      await iam.send(new CreateRoleCommand({ RoleName, AssumeRolePolicyDocument: '{}' }));
      for (const PolicyName of policies) {
        await iam.send(new PutRolePolicyCommand({ RoleName, PolicyName, PolicyDocument: policyOf(PolicyName) }));
      }
    }
    iam.destroy();
  }, 2 * STEP_MS);

  afterAll(async () => {
    await stopRegion(region);
    // Delete the folder in the background, because npm has installed thousands of files in it.
    spawn('rm', ['-rf', base], { detached: true, stdio: 'ignore' }).unref();
  }, STEP_MS);

  it('reads only AWS with the first policy, and does not guess the rest', async () => {
    await auditAs('reader');
    const { outlook, unread } = await lookAs('reader');

    expect(outlook?.outages.slice(0, 3).map(({ today }) => today)).toEqual(['unknown', 'unknown', 'never']);
    expect(unread.map(({ why }) => why)).toEqual(['run with --hosts']);
    expect(callsOf('reader').filter(({ action, code }) => !action.startsWith('Describe') || code !== null)).toEqual([]);
    expect((await lookAs('reader', '--hosts')).reading.problem).toContain('AWS denied');
  });

  it('runs the printed script with both policies, and nothing else', async () => {
    const script = (await auditAs('runner', '--print-script')).stdout.replace(/\n$/, '');

    const { exitCode, stdout } = await auditAs('runner', '--hosts', '--html', 'page.html');

    expect(exitCode).toBe(1);
    expect(stdout).toMatch(/a member hangs +315 s .*\n.*Metaspace +never /);
    expect(stdout).toContain('Quorate fits this fleet');
    expect(readdirSync(folder)).toEqual(['page.html']);
    const calls = callsOf('runner');
    expect(calls.filter(({ code }) => code !== null)).toEqual([]);
    const commands = calls.filter(({ action }) => !/^(Describe|List|Get)/.test(action));
    expect(commands.map(({ action }) => action)).toEqual(['SendCommand', 'SendCommand']);
    // The record keeps only the beginning of a call's parameters.
    for (const { parameters } of commands) expect(parameters).toContain(JSON.stringify(script).slice(0, 300));
  });

  it('has the figures of the deployed audit', async () => {
    const first = await lookAs('runner', '--hosts');
    expect([first.unread.filter(({ isAssumed }) => !isAssumed), first.differences]).toEqual([[], []]);
    // The lab's cluster name, with which a client logs in.
    expect(JSON.stringify(first)).not.toContain('"lab"');
    expect(await quorateAs(PERSON_KEY, 'init', '--staging', '--yes')).toMatchObject({ exitCode: 0 });
    expect(await quorateAs(PERSON_KEY, 'deploy')).toMatchObject({ exitCode: 0 });
    await expect.poll(async () => (await quorateAs(PERSON_KEY, 'status', '--json')).exitCode, POLL).toBe(0);

    await quorateAs(PERSON_KEY, 'audit');
    const deployed = JSON.parse((await quorateAs(PERSON_KEY, 'audit', '--json')).stdout) as AuditReport;

    expect(deployed.outlook).toEqual(first.outlook);
    for (const { fault, today } of first.outlook?.outages ?? []) {
      expect(deployed.cases.find((each) => each.fault === fault)).toMatchObject({
        aloneS: today === 'never' ? null : today,
        unknown: [],
      });
    }
  });
});
