/** The user's repository, as `quorate init` generates it. */

import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve, sep } from 'node:path';
import { describe, expect, inject, it } from 'vitest';
import { targetGroupSettingsOf } from '../../../src/aws/inventory/target-group-settings.ts';
import { run } from '../../../src/cli/program.ts';
import { healthCheckOf, proposeHealth } from '../../../src/cli/setup/init/endpoints.ts';
import { discoveryScript, parseHostReport } from '../../../src/cli/setup/init/host.ts';
import { specFor } from '../../../src/cli/setup/init/repository.ts';
import { readFleetsFile } from '../../../src/config/read-fleets.ts';
import { HOME } from '../../../src/deploy/home.ts';
import { NOW_MS } from '../../support/cli/cli.ts';
import { useTranscript } from '../../support/cli/transcript.ts';
import { LISTENER } from '../../support/package/fleets.ts';

const newFolder = (): string => mkdtempSync(join(inject('scratch'), 'init-'));

/** Runs `init` with a user who gives `answers` by question topic, and otherwise presses Enter. */
const init = async (folder: string, answers: Readonly<Record<string, string>> = {}, flags: string[] = []) => {
  const [out, error, asked]: [string[], string[], string[]] = [[], [], []];
  const exit = await run(
    ['init', folder, '--no-aws', ...flags],
    {
      out: (line) => void out.push(line),
      error: (line) => void error.push(line),
      colours: false,
      nowMs: () => NOW_MS,
      ask: async (question) => {
        asked.push(question);
        const about = Object.keys(answers).find((words) => question.includes(words));
        return await Promise.resolve(about === undefined ? '' : (answers[about] ?? ''));
      },
    },
    new AbortController().signal,
  );
  return { exit, asked, out: out.join('\n'), error: error.join('\n') };
};

const STANDBY = {
  'short name': 'shop',
  'Auto Scaling group': 'shop-blue',
  'cluster name (': 'blue',
  'standby group': 'shop-green',
  'cluster name there': 'green',
  'ARN of the listener': LISTENER,
  'Session maps': '_web_My Shop, carts',
};

describe('quorate init', () => {
  it('writes a fleet in shadow mode, the package file, and the git ignore file', async () => {
    const folder = newFolder();

    const { exit } = await init(folder);

    expect(exit).toBe(0);
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      { name: 'api', policy: { mode: 'shadow', failover: 'tell', restart: true } },
    ]);
    expect(readFileSync(join(folder, '.gitignore'), 'utf8')).toBe('node_modules/\n.quorate/\n.quorate-recordings/\n');
    const { devDependencies } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as {
      devDependencies: { quorate: string };
    };
    expect(resolve(folder, devDependencies.quorate.replace('file:', ''))).toBe(process.cwd());
  });

  it('neither proposes nor writes a cluster name that it has not read', async () => {
    const folder = newFolder();

    const { asked, out } = await init(folder);

    expect(asked.filter((question) => question.includes('cluster name'))).toEqual([expect.not.stringContaining('[')]);
    expect(readFileSync(join(folder, 'fleets.yml'), 'utf8')).not.toMatch(/^ +member:.*cluster/m);
    expect(out).toContain('the cluster name is not known: set member.cluster');
  });

  it('leaves it to the hosts whether a member can be restarted', async () => {
    const folder = newFolder();

    await init(folder, { 'systemd unit': 'none' });

    expect(readFleetsFile(join(folder, 'fleets.yml'))[0]?.policy.restartFollowsHosts).toBe(true);
  });

  it('recommends automatic failover when there is a standby', async () => {
    const folder = newFolder();

    const { exit, asked } = await init(folder, STANDBY);

    expect(exit).toBe(0);
    expect(asked.find((question) => question.includes('may Quorate'))).toMatch(
      /may Quorate fail over automatically\?.* \[yes, recommended\]: $/,
    );
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      {
        name: 'shop',
        group: 'shop-blue',
        member: { cluster: 'blue' },
        standby: { group: 'shop-green', cluster: 'green' },
        routing: { arn: LISTENER },
        sessions: { maps: ['_web_My Shop', 'carts'] },
        policy: { failover: 'act' },
      },
    ]);
  });

  it('does not recommend it for a standby without session maps', async () => {
    const folder = newFolder();

    const { asked } = await init(folder, { ...STANDBY, 'Session maps': 'none' });

    expect(asked.find((question) => question.includes('may Quorate'))).toMatch(/without its sessions.* \[no\]: $/);
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([{ policy: { failover: 'tell' } }]);
  });

  it('configures manual failover when the user chooses it', async () => {
    const folder = newFolder();

    await init(folder, { ...STANDBY, 'automatically?': 'no' });

    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([{ policy: { failover: 'tell' } }]);
  });

  it('explains each line of the fleet, whose tag has its name', async () => {
    const folder = newFolder();
    await init(folder, STANDBY);

    const lines = readFileSync(join(folder, 'fleets.yml'), 'utf8').split('\n');

    const unexplained = lines.filter((line, at) => /^ {4}\w/.test(line) && !/^ +#/.test(lines[at - 1] ?? ''));
    expect(unexplained).toEqual([]);
    expect(lines.join('\n')).toContain('the tag quorate:fleet=shop on');
  });

  it('reports an invalid answer immediately, and where to fix it', async () => {
    const { exit, error } = await init(newFolder(), { 'IPv4 block': '10.77.3.0/16' });

    expect(exit).toBe(1);
    expect(error).toMatch(/fleets\.yml:\d+: fleets\.api\.networks\.0: found "10\.77\.3\.0\/16"/);
  });

  it.each(['package.json', 'staging.yml'])('asks nothing when given the file %s', async (file) => {
    const { exit, asked, error } = await init(file);

    expect([exit, asked]).toEqual([2, []]);
    expect(error).toContain('name the folder');
  });

  it("writes nothing into Quorate's own folder", async () => {
    const { exit, asked, error } = await init('.');

    expect([exit, asked]).toEqual([2, []]);
    expect(error).toContain('name a folder, as in ../our-quorate');
  });

  it('adds a fleet to a fleets file, and changes nothing else', async () => {
    const folder = newFolder();
    writeFileSync(join(folder, 'package.json'), '{}');
    writeFileSync(join(folder, '.gitignore'), 'dist/\n.quorate/');
    await init(folder);
    const fleets = readFileSync(join(folder, 'fleets.yml'), 'utf8');

    const { exit, asked, error } = await init(folder, STANDBY);

    expect([exit, asked.filter((question) => /region|subnets|security group|Email/.test(question))]).toEqual([0, []]);
    expect(error).toContain('fleets.yml, which has api.');
    expect(readFileSync(join(folder, 'fleets.yml'), 'utf8').slice(0, fleets.length)).toBe(fleets);
    expect(readFleetsFile(join(folder, 'fleets.yml'))).toMatchObject([
      { name: 'api' },
      { name: 'shop', group: 'shop-blue', standby: { group: 'shop-green' }, policy: { mode: 'shadow' } },
    ]);
    expect(readFileSync(join(folder, 'package.json'), 'utf8')).toBe('{}');
    expect(readFileSync(join(folder, '.gitignore'), 'utf8')).toBe(
      'dist/\n.quorate/\nnode_modules/\n.quorate-recordings/\n',
    );
  });

  it.each<[Record<string, string>, string[], string]>([
    [{}, [], 'api-servers belongs to fleet api already'],
    [{ 'Auto Scaling group': 'web', 'short name': 'api' }, [], 'has fleet api already'],
    [{ 'Auto Scaling group': 'web', 'IPv4 blocks': 'ten' }, [], 'nothing was written'],
    [{}, ['--yes'], 'pass --group to add a fleet'],
    [{}, ['--stage', 'test'], 'leave out --stage'],
    [{}, ['--staging'], 'leave out --staging'],
    [{}, ['--region', 'us-east-1'], 'leave out --region'],
    [{}, ['--no-reserve-concurrency'], 'leave out --no-reserve-concurrency'],
  ])('adds no fleet for %j %j', async (answers, flags, problem) => {
    const folder = newFolder();
    await init(folder);
    const fleets = readFileSync(join(folder, 'fleets.yml'), 'utf8');

    const { exit, error } = await init(folder, answers, flags);

    expect([exit === 0, error.replaceAll(/\s+/g, ' ')]).toEqual([false, expect.stringContaining(problem)]);
    expect(readFileSync(join(folder, 'fleets.yml'), 'utf8')).toBe(fleets);
  });
});

describe('the dialogue of init', () => {
  const { quorateAsked, transcript } = useTranscript();

  it('proposes an answer to each question, and ends with the next steps', async () => {
    await quorateAsked('', 'init', 'ours', '--no-aws');

    const text = transcript().replaceAll(HOME, 'CHECKOUT').replaceAll(sep, '/');
    await expect(text).toMatchFileSnapshot('golden/init/defaults.txt');
  });
});

it('copies a tarball from outside into the repository, so that a clone installs', async () => {
  const base = newFolder();
  const folder = join(base, 'ours');
  const spec = 'file:../quorate-0.2.0.tgz';
  mkdirSync(folder);
  writeFileSync(join(base, 'quorate-0.2.0.tgz'), 'tarball');
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ devDependencies: { quorate: spec } }));
  writeFileSync(join(folder, 'package-lock.json'), JSON.stringify({ resolved: spec }));

  await init(folder);

  const read = (file: string): string => readFileSync(join(folder, file), 'utf8');
  expect(read('vendor/quorate-0.2.0.tgz')).toBe('tarball');
  expect(read('package.json')).toContain('"file:vendor/quorate-0.2.0.tgz"');
  expect(read('package-lock.json')).toContain('"file:vendor/quorate-0.2.0.tgz"');
});

it.each([
  ['https://example.com/quorate-0.4.0.tgz', 'https://example.com/quorate-0.4.0.tgz'],
  ['git+ssh://git@example.com/quorate.git#1234', 'git+ssh://git@example.com/quorate.git#1234'],
  ['https://ana:p@ss@example.com/quorate.tgz?X-Amz-Signature=1', 'https://example.com/quorate.tgz'],
  ['git+https://token@example.com/quorate.git?key=1#1234', 'git+https://example.com/quorate.git#1234'],
  ['git+ssh://git:secret@example.com:ours/quorate.git#1234', 'git+ssh://git@example.com:ours/quorate.git#1234'],
  ['file:quorate-0.4.0.tgz', 'file:../quorate-0.4.0.tgz'],
  [undefined, 'file:../node_modules/quorate'],
])(
  'depends on the source of the installed package (%s), without credentials, and never on a version in the registry',
  (resolved, spec) => {
    const base = newFolder();
    const home = join(base, 'node_modules/quorate');
    mkdirSync(home, { recursive: true });
    const packages = { 'node_modules/quorate': { resolved } };
    writeFileSync(join(base, 'node_modules/.package-lock.json'), JSON.stringify({ packages }));

    expect(specFor(join(base, 'ours'), home)).toBe(spec);
  },
);

describe('the proposed health endpoint', () => {
  const group = { Protocol: 'HTTP', Port: 8080, HealthCheckPath: '/up' } as const;
  const redirects = { Matcher: { HttpCode: '200,302' } };

  it.each([
    [{ HealthCheckPort: 'traffic-port' }, undefined, 'http:8080/up', 0],
    [{ HealthCheckPort: '8081', HealthCheckProtocol: 'HTTPS' }, 'none', 'https:8081/up', 0],
    [redirects, 'http:8080/actuator/health', 'http:8080/actuator/health', 0],
    [redirects, 'none', 'none', 1],
    [redirects, undefined, 'http:8080/up', 1],
    [{ HealthCheckPort: '5701', HealthCheckPath: '/hazelcast/health' }, undefined, 'none', 1],
  ] as const)('for %j, where the host found %s, is %s', (own, answering, proposal, noted) => {
    const notes: string[] = [];

    expect(proposeHealth(healthCheckOf(targetGroupSettingsOf({ ...group, ...own })), answering, notes)).toBe(proposal);
    expect(notes).toHaveLength(noted);
  });
});

describe('the command on a host', () => {
  it('gets no value that could be code', () => {
    const script = discoveryScript(['10.0.0.1'], { endpoints: ['http:80'], path: "/it's" });

    expect(script.split('\n').slice(1, 4)).toEqual(["peers='10.0.0.1'", "endpoints='http:80'", "path=''"]);
    expect(script).not.toContain('{{');
  });

  it('proposes no map whose name SSM has cut', () => {
    const output = `port=5701\n${'map=7 spring:session:sessions\n'.repeat(100)}`.slice(0, 2_500);

    expect(new Set(parseHostReport(output).maps.map(({ name }) => name))).toEqual(new Set(['spring:session:sessions']));
  });
});
