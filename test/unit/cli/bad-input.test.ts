/** Common operator mistakes. Each error is one sentence that begins with what did not happen. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { newFile, type Ran } from '../../support/cli/cli.ts';
import { COMMANDS } from '../../support/cli/commands.ts';
import { startFunctions } from '../../support/cli/functions.ts';
import { useTranscript } from '../../support/cli/transcript.ts';

const { quorate, transcript } = useTranscript();

const EVICT = ['evict', 'i-0a1b2c3d4e5f60002', '--reason', 'why', '--yes'] as const;

/** How many lines of the error begin with the words that state what did not happen. */
const countOf = ({ error }: Ran, lead: string): number =>
  error.split('\n').filter((line) => line.startsWith(lead)).length;

it('every command explains how to sign in when the session has expired', async () => {
  await startFunctions(() => ({ status: 403, code: 'ExpiredTokenException' }));

  for (const [lead, ...args] of COMMANDS) {
    const ran = await quorate(...args);
    expect([args, ran.exit, ran.out, countOf(ran, lead)]).toEqual([args, 3, '', 1]);
  }

  await expect(transcript()).toMatchFileSnapshot('golden/bad-input/session-expired.txt');
});

describe('a region without a deployment', () => {
  /**
   * `keep` and `probe --local` are excluded because they need no deployment. `audit` is excluded because it still
   * evaluates the settings without one.
   */
  const others = COMMANDS.filter(([, ...args]) => !/^(keep|audit|probe --local)/.test(args.join(' ')));

  it('is reported with where the deployment may be', async () => {
    await startFunctions(() => ({ status: 404, code: 'ResourceNotFoundException' }));

    for (const [lead, ...args] of others) {
      const ran = await quorate(...args);
      expect([args, ran.exit, ran.out, countOf(ran, lead)]).toEqual([args, 3, '', 1]);
    }

    expect(transcript()).not.toContain('NotFound');
    await expect(transcript()).toMatchFileSnapshot('golden/bad-input/no-deployment.txt');
  });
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
    await startFunctions(() => ({ fails: 'no call is expected' }));

    const { exit, out, error } = await quorate(...args, '--fleets', fleets);

    expect([exit, out]).toEqual([2, '']);
    expect(error).toMatch(/^(NOT PAUSED: )?no fleet was named: --fleet is one of api, pay, web$/);
  });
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
    await vi.waitFor(() => expect(asked).toHaveLength(1), { timeout: 10_000 });
    await vi.advanceTimersByTimeAsync(45_000);
    const { exit, error } = await running;

    expect(exit).toBe(3);
    expect(error).toContain('waiting for the functions of stage prod, 2 s so far');
    expect(error.split('\n').at(-1)).toMatch(words);
  });
});
