/** Common operator mistakes. Each error is one sentence that begins with what did not happen. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { newFile, quorate, type Ran } from '../../support/cli/cli.ts';
import { COMMANDS } from '../../support/cli/commands.ts';
import { startFunctions } from '../../support/cli/functions.ts';

const EVICT = ['evict', 'i-0a1b2c3d4e5f60002', '--reason', 'why', '--yes'] as const;

const linesOf = ({ error }: Ran, lead: string): readonly string[] =>
  error.split('\n').filter((line) => line.startsWith(lead));

describe('a session that has expired', () => {
  it.each(COMMANDS)('"%s" begins the error of %s %s, which explains how to sign in', async (lead, ...args) => {
    await startFunctions(() => ({ status: 403, code: 'ExpiredTokenException' }));

    const ran = await quorate(...args);

    expect([ran.exit, ran.out]).toEqual([3, '']);
    expect(linesOf(ran, lead)).toEqual([
      expect.stringMatching(/: the AWS session has expired; sign in again, .*`aws sso login`$/),
    ]);
  });
});

describe('a region without a deployment', () => {
  /**
   * `keep` and `probe --local` are excluded because they need no deployment. `audit` is excluded because it still
   * evaluates the settings without one.
   */
  const others = COMMANDS.filter(([, ...args]) => !/^(keep|audit|probe --local)/.test(args.join(' ')));

  it.each(others)(
    '"%s" begins the error of %s %s, which suggests where the deployment may be',
    async (lead, ...args) => {
      await startFunctions(() => ({ status: 404, code: 'ResourceNotFoundException' }));

      const ran = await quorate(...args);

      expect([ran.exit, ran.out]).toEqual([3, '']);
      expect(linesOf(ran, lead)).toEqual([
        expect.stringMatching(/: there is no (table|function) quorate-prod-.* in this region; --region/),
      ]);
      expect(ran.error).not.toContain('NotFound');
    },
  );
});

describe('three fleets and no name', () => {
  const entry = (name: string): string =>
    `  ${name}: { group: ${name}, networks: [10.77.0.0/16], member: { service: ${name}.service } }`;
  const fleets = newFile(['fleets:', ...['api', 'pay', 'web'].map(entry)].join('\n'));
  /**
   * The commands that require `--fleet`. `status` and `history` report on all fleets, and `keep` uses the instance's
   * fleet.
   */
  const others = COMMANDS.filter(([, ...args]) => !/^(status|history|keep)|--all/.test(args.join(' ')));

  it.each(others)('%s%s %s names them', async (_, ...args) => {
    const { exit, out, error } = await quorate(...args, '--fleets', fleets);

    expect([exit, out]).toEqual([2, '']);
    expect(error).toMatch(/^(NOT PAUSED: )?no fleet was named: --fleet is one of api, pay, web$/);
  });
});

it('a command whose response is lost may have been accepted, and can be retried', async () => {
  await startFunctions(() => ({ fails: 'out of memory' }));

  const { exit, error } = await quorate(...EVICT, '--request-id', 'r-1');

  expect(exit).toBe(3);
  expect(error).toMatch(/the command may have been accepted: retry with --request-id r-1$/);
});

describe('a function that does not answer', () => {
  afterEach(() => {
    vi.useRealTimers();
  });

  it.each([
    [['plan'], /^cannot tell: function quorate-prod-query gave no answer in time: try again; /],
    [['notify', '--test'], /quorate-prod-command gave no answer in time; it may have been sent$/],
    [EVICT, /gave no answer in time; the command may have been accepted: retry with --request-id /],
  ] as const)('times out: %s', async (args, words) => {
    const asked = await startFunctions(() => 'silent');
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });

    const running = quorate(...args);
    await vi.waitFor(() => expect(asked).toHaveLength(1));
    await vi.advanceTimersByTimeAsync(45_000);
    const { exit, error } = await running;

    expect(exit).toBe(3);
    expect(error).toContain('waiting for the functions of stage prod, 2s so far');
    expect(error.split('\n').at(-1)).toMatch(words);
  });
});
