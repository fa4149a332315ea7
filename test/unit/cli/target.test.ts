/** Tests that a CLI command reaches the intended deployment or fails, and never reaches another deployment. */
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { wrapped } from '../../../src/cli/shared/layout.ts';
import { findFleetsFile } from '../../../src/cli/shared/target.ts';
import { readFleetsText } from '../../../src/config/fleets-text.ts';
import { newFile, quorate, quorateAt, watched } from '../../support/cli/cli.ts';
import { COMMANDS } from '../../support/cli/commands.ts';
import { ACCOUNT, startFunctions } from '../../support/cli/functions.ts';
import { useTranscript } from '../../support/cli/transcript.ts';

const fleet = (name: string): string =>
  `  ${name}: { group: ${name}, networks: [10.77.0.0/16], member: { service: a.service } }\n`;
const fileWith = (deploy: string): string => newFile(`deploy: { ${deploy} }\nfleets:\n${fleet('api')}`);

const STAGING = 'region: us-east-1, stage: staging';
const PINNED = ['--stage', 'staging', '--region', 'us-east-1'] as const;
const FAILOVER = ['failover', '--planned', '--fleet', 'api', '--reason', 'x', '--yes', '--no-wait'];

/** Mocks a deployment whose reply is valid for both the pause function and the command function. */
const startDeployment = async () =>
  await startFunctions(() => ({
    returns: { ok: true, answer: 'accepted', requestId: 'r', message: '', pause: null, lifted: [] },
  }));

describe('the deployment of a command', () => {
  it.each([FAILOVER, ['pause', '--fleet', 'api'], ['pause', '--fleet', 'api', ...PINNED]])(
    'is none when the named file is missing: %s',
    async (...args) => {
      const asked = await startDeployment();

      const { exit, error } = await quorate(...args, '--fleets', 'stagng.yml');

      expect([exit, asked]).toEqual([2, []]);
      expect(error).toContain('stagng.yml: no such file');
    },
  );

  it.each(['fleets.yaml', 'fleets.yml.txt'])("is not a parent folder's if this folder has a %s", (name) => {
    const folder = join(dirname(newFile('')), `misnamed-${name}`, 'staging');
    mkdirSync(folder, { recursive: true });
    copyFileSync(fileWith('stage: prod'), join(folder, '..', 'fleets.yml'));
    writeFileSync(join(folder, name), '');

    expect(() => readFleetsText(findFleetsFile(folder))).toThrow(`${name}: rename it`);
  });

  it.each([
    ['a broken file', ['--fleets', newFile('deploy: ["')]],
    ['no file', []],
  ])('is that of --stage and --region with %s', async (_, more) => {
    const asked = await startDeployment();

    const { exit, out } = await quorateAt({}, ['pause', '--fleet', 'api', ...PINNED, ...more]);

    expect([exit, asked[0]?.functionName]).toEqual([0, 'quorate-staging-pause']);
    expect(out).toContain(`account ${ACCOUNT}, region us-east-1, stage staging`);
  });

  it('is that of the fleets file above, in a subfolder', async () => {
    const asked = await startDeployment();
    const repository = newFile();
    mkdirSync(join(repository, 'a/b'), { recursive: true });
    copyFileSync(fileWith(STAGING), join(repository, 'fleets.yml'));
    const before = process.cwd();
    onTestFinished(() => process.chdir(before));
    process.chdir(join(repository, 'a/b'));

    const { exit, out } = await quorateAt({}, ['pause']);

    expect([exit, asked[0]?.functionName]).toEqual([0, 'quorate-staging-pause']);
    expect(out).not.toContain('--fleets');
    expect((await quorateAt({}, ['check'])).exit).toBe(0);
  });

  it('survives the wrapping of a printed command', () => {
    expect(wrapped('run npx --no-install quorate pause --fleet api --fleets staging.yml (why)', 45)).toEqual([
      'run',
      'npx --no-install quorate pause --fleet api \\',
      '--fleets staging.yml',
      '(why)',
    ]);
  });

  it.each([20, 30, 40, 50])('fits the width, and keeps its words, with a path of %i characters', (length) => {
    const command = `npx --no-install quorate evict --fleets /${'p'.repeat(length - 1)} i-0123456789abcdef0 --yes`;
    const lines = wrapped(command, 53);
    expect(lines.filter((line) => line.length > 53)).toEqual([]);
    expect(lines.join('\n').replaceAll('\\\n', '')).toBe(command);
  });
});

describe('what a command says of its deployment', () => {
  const recorder = useTranscript();

  it('is the workaround, when a typo under deploy stops the command', async () => {
    const asked = await startDeployment();
    const file = fileWith(`${STAGING}, acount: 1`);

    const { exit } = await recorder.quorate('pause', '--fleet', 'api', '--fleets', file);

    expect([exit, asked]).toEqual([2, []]);
    await expect(recorder.transcript()).toMatchFileSnapshot('golden/target/typo.txt');
  });

  it('is its name before anything is sent, and the flags that lead to it', async () => {
    await startDeployment();

    await recorder.quorate(...FAILOVER, '--fleets', fileWith(STAGING));

    await expect(recorder.transcript()).toMatchFileSnapshot('golden/target/named.txt');
  });
});

describe('credentials of another account', () => {
  const OTHER = '999999999999';
  const NODE = 'i-0a1b2c3d4e5f60002';
  const CALLING_AWS: readonly (readonly string[])[] = [
    ...COMMANDS.map(([, ...args]) => args),
    ['doctor'],
    ['deploy'],
    ['deploy', '--dry-run'],
    ['remove', '--yes'],
    ['replace', NODE, '--reason', 'x', '--yes'],
    ['evict', NODE, '--dry-run'],
    ['restart', NODE, '--dry-run'],
    ['report'],
    ['replay', 'latest'],
    ['init', '--standby', '--yes'],
    [...FAILOVER, '--store', 'file:none'],
  ];
  const OFFLINE = ['check', 'package', 'demo', 'help'];
  const file = newFile(`deploy: { ${STAGING}, account: "${OTHER}" }
fleets:
  api: { group: api, networks: [10.77.0.0/16], member: { service: a.service }, application: { port: 80, path: / } }`);

  it('are tested with every command', async () => {
    const { out } = await quorate('--help');
    const all = Array.from(out.matchAll(/^ {2}([a-z]+) {2,}\S/gm), ([, name]) => name);

    expect(new Set([...CALLING_AWS.map(([name]) => name), ...OFFLINE])).toEqual(new Set(all));
  });

  it.each(CALLING_AWS.map((args) => [args.join(' '), args] as const))(
    'stop %s before its first call',
    async (_, args) => {
      const asked = await startDeployment();
      const others = newFile(readFileSync(file, 'utf8').replace(OTHER, ACCOUNT));

      for (const flags of [
        ['--fleets', file],
        ['--fleets', file, ...PINNED],
        ['--fleets', others, ...PINNED, '--account', OTHER],
      ]) {
        const { exit, error } = await quorate(...args, ...flags);

        expect([exit, asked]).toEqual([2, []]);
        expect(error).toContain(`account ${OTHER}, but the credentials are for account ${ACCOUNT}`);
      }
    },
  );

  it('stop init, which has only --account to go by', async () => {
    const asked = await startDeployment();

    const { exit } = await quorateAt({}, ['init', newFile(), '--yes', '--account', OTHER]);

    expect([exit, asked]).toEqual([2, []]);
  });

  it.each([
    ['--account names theirs', ['--account', ACCOUNT]],
    ['--account is any', ['--account', 'any']],
    ['the file is for another stage', ['--stage', 'prod']],
    ['the file is for another region', ['--region', 'eu-west-1']],
  ])('are accepted when %s', async (_, flags) => {
    await startDeployment();

    const { exit, error } = await quorate(...FAILOVER, '--fleets', file, ...flags);

    expect(exit).toBe(0);
    expect(error).toContain(flags.join(' '));
  });
});

describe('the limits of a fleets file', () => {
  it('keep 21 fleets from being packaged, but not from status and pause', async () => {
    const others = Array.from({ length: 20 }, (_, index) => fleet(`f${index}`));
    const file = newFile(`fleets:\n${fleet('api')}${others.join('')}`);
    const args = ['--fleets', file, '--fleet', 'api', '--store', await watched()];

    expect((await quorate('status', ...args)).exit).toBe(0);
    expect((await quorate('pause', ...args)).exit).toBe(0);
    expect((await quorate('package', ...args)).error).toContain('found 21 fleets');
  });

  it.each([
    ['larger than 1 MB', `# ${'x'.repeat(1024 * 1024)}`],
    ['more than 100000 YAML tokens', '#\n'.repeat(500_000)],
    ['stopped after 100 unknown fields', Array.from({ length: 1_000 }, (_, at) => `f${at}: 1\n`).join('')],
    ['more than 32 levels of nesting', `fleets: ${'['.repeat(500_000)}`],
    ['more than 32 levels of nesting', `fleets:\n${'- '.repeat(200_000)}x`],
  ])('refuse one that is %s', async (words, text) => {
    const { exit, error } = await quorate('check', newFile(text));

    expect([exit, error]).toEqual([1, expect.stringContaining(words)]);
  });
});
