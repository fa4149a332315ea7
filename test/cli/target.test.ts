/** A command reaches the deployment that was meant, or none. */
import { describe, expect, it } from 'vitest';
import { wrapped } from '../../src/cli/shared/layout.ts';
import { newFile, quorate, quorateAt, watched } from './cli.ts';
import { ACCOUNT, startFunctions } from './functions.ts';

const fleet = (name: string): string =>
  `  ${name}: { group: ${name}, networks: [10.77.0.0/16], member: { service: a.service } }\n`;
const fileWith = (deploy: string): string =>
  newFile(`deploy: { ${deploy} }\nfleets:\n${fleet('api')}`);

const STAGING = 'region: us-east-1, stage: staging';
const PINNED = ['--stage', 'staging', '--region', 'us-east-1'] as const;
const FAILOVER = ['failover', '--planned', '--fleet', 'api', '--reason', 'x', '--yes', '--no-wait'];

/** One reply that both the pause function and the command function may give. */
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

  it('is none when there is a typo under deploy, and the error names the way out', async () => {
    const asked = await startDeployment();
    const file = fileWith(`${STAGING}, dashbord: true`);

    const { exit, error } = await quorate('pause', '--fleet', 'api', '--fleets', file);

    expect([exit, asked]).toEqual([2, []]);
    expect(error).toMatch(/^NOT PAUSED.*deploy\.dashbord.*pass both --stage and --region$/s);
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

  it('is named before a command is sent, and printed commands lead to it', async () => {
    await startDeployment();
    const file = fileWith(STAGING);

    const { error } = await quorate(...FAILOVER, '--fleets', file);

    expect(error).toContain(`(account ${ACCOUNT}, region us-east-1, stage staging)`);
    expect(error).toContain(`npx quorate status --fleet api --fleets ${file}`);
  });

  it.each([FAILOVER, ['pause'], ['resume'], ['status']])(
    'is none with credentials of another account than the file names: %s',
    async (...args) => {
      const asked = await startDeployment();

      const { exit, error } = await quorate(
        ...args,
        '--fleets',
        fileWith('account: "999999999999"'),
      );

      expect([exit, asked]).toEqual([2, []]);
      expect(error).toContain(`but the credentials are for account ${ACCOUNT}`);
    },
  );

  it('survives the wrapping of a printed command', () => {
    expect(wrapped('run npx quorate pause --fleet api --fleets staging.yml (why)', 32)).toEqual([
      'run',
      'npx quorate pause --fleet api \\',
      '--fleets staging.yml',
      '(why)',
    ]);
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
    ['more than 32 levels of nesting', `fleets: ${'['.repeat(500_000)}`],
    ['more than 32 levels of nesting', `fleets:\n${'- '.repeat(200_000)}x`],
  ])('refuse one that is %s', async (words, text) => {
    const { exit, error } = await quorate('check', newFile(text));

    expect([exit, error]).toEqual([1, expect.stringContaining(words)]);
  });
});
