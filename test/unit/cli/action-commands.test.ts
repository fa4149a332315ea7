import { describe, expect, it } from 'vitest';
import { NOW_MS, watched } from '../../support/cli/cli.ts';
import { type Answer, startFunctions, TARGET } from '../../support/cli/functions.ts';
import { OPERATOR, useTranscript } from '../../support/cli/transcript.ts';

const { quorate, quorateAsked, heading, transcript } = useTranscript();

const VICTIM = 'i-0a1b2c3d4e5f60002';
const EVICT = ['evict', VICTIM, '--reason', 'disk is full', '--request-id', 'r-1'] as const;

const ACCEPTED: Answer = {
  returns: { ok: true, answer: 'accepted', requestId: 'r-1', message: 'eviction 8 has begun' },
};

/** The command as stored in the row, with the eviction steps completed so far. */
const ordersWith = (
  status: string,
  rungs: readonly (readonly [rung: string, outcome: string])[] = [],
  lastTickMs = NOW_MS,
): Answer => ({
  returns: {
    ok: true,
    kind: 'orders',
    report: {
      fleet: 'api',
      orders: [
        {
          id: 'r-1',
          kind: 'evict',
          instanceId: VICTIM,
          by: 'ops',
          status,
          detail: 'eviction 8 is over',
          atMs: 1,
        },
      ],
      restarts: [],
      failover: null,
      evictions:
        rungs.length === 0
          ? []
          : [
              {
                fence: 8,
                instanceId: VICTIM,
                startedAtMs: 1,
                isOut: rungs.length > 2,
                rungs: rungs.map(([rung, outcome]) => ({ rung, outcome, detail: '' })),
              },
            ],
      retirement: null,
      lastTickMs,
    },
  },
});

/** The command function accepts the command, and the query function returns `answers` in turn. */
const startWith = async (...answers: readonly Answer[]) => {
  const left = [...answers];
  return await startFunctions(({ functionName }) =>
    functionName.endsWith('-command') ? ACCEPTED : (left.shift() ?? ordersWith('done')),
  );
};

describe('quorate evict', () => {
  it('invokes the deployed function, and follows the eviction until it ends', async () => {
    const asked = await startWith(
      ordersWith('accepted', [
        ['deregister', 'done'],
        ['kill', 'pending'],
      ]),
      ordersWith('accepted', [
        ['deregister', 'done'],
        ['kill', 'done'],
        ['replace', 'pending'],
      ]),
      ordersWith('done'),
    );

    const { exit, out } = await quorate(...EVICT, '--yes');

    expect([exit, out]).toEqual([0, 'done: eviction 8 is over']);
    await expect(transcript()).toMatchFileSnapshot('golden/evict/followed.txt');
    expect(asked[0]).toEqual({
      functionName: 'quorate-prod-command',
      event: {
        kind: 'evict',
        fleet: 'api',
        instanceId: VICTIM,
        reason: 'disk is full',
        by: OPERATOR,
        requestId: 'r-1',
      },
    });
    expect(asked.slice(1).map(({ functionName }) => functionName)).toEqual(
      Array.from({ length: 3 }, () => 'quorate-prod-query'),
    );
  });

  it('does not follow with --no-wait, and answers in JSON', async () => {
    const asked = await startWith();

    const { exit, out } = await quorate(...EVICT, '--yes', '--no-wait', '--json');

    expect([exit, JSON.parse(out)]).toEqual([
      0,
      { ok: true, answer: 'accepted', requestId: 'r-1', message: 'eviction 8 has begun' },
    ]);
    expect(asked).toHaveLength(1);
  });

  it('generates a new request id each time', async () => {
    const asked = await startWith();
    const plain = EVICT.slice(0, 4);

    await quorate(...plain, '--yes', '--no-wait');
    await quorate(...plain, '--yes', '--no-wait');

    const ids = asked.map(({ event }) => String(event['requestId']));
    expect(new Set(ids).size).toBe(2);
    expect(ids[0]).toMatch(/^[0-9a-f-]{36}$/);
  });

  it('exits with the code of each kind of refusal', async () => {
    for (const [why, code] of Object.entries({ refused: 1, wrong: 2, unknown: 3 })) {
      await startFunctions(() => ({ returns: { ok: false, why, message: 'I3: no majority is left' } }));

      heading(`the function answers ${why}`);
      expect(await quorate(...EVICT, '--yes')).toMatchObject({ exit: code, out: '' });
    }

    await expect(transcript()).toMatchFileSnapshot('golden/evict/refused.txt');
  });

  it('whose response is lost has an unknown outcome, and may be retried', async () => {
    await startFunctions(() => ({ fails: 'timed out' }));

    const { exit } = await quorate(...EVICT, '--yes');

    expect(exit).toBe(3);
    await expect(transcript()).toMatchFileSnapshot('golden/evict/response-lost.txt');
  });

  it('that no function continues is reported instead of being waited for', async () => {
    await startWith(ordersWith('accepted', [['kill', 'pending']], NOW_MS - 200_000));

    const { exit } = await quorate(...EVICT, '--yes');

    expect(exit).toBe(3);
    await expect(transcript()).toMatchFileSnapshot('golden/evict/not-monitored.txt');
  });

  it('that began and is no longer in progress is reported instead of being waited for', async () => {
    await startWith(ordersWith('accepted', [['kill', 'pending']]), ordersWith('accepted'));

    const { exit } = await quorate(...EVICT, '--yes');

    expect(exit).toBe(3);
    await expect(transcript()).toMatchFileSnapshot('golden/evict/not-in-progress.txt');
  });

  it('keeps following when one poll fails', async () => {
    await startWith({ fails: 'throttled' }, ordersWith('done'));

    const { exit } = await quorate(...EVICT, '--yes');

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/evict/poll-fails.txt');
  });
});

describe('quorate evict --local', () => {
  it('calls AWS directly, and stores no command while the inventory cannot be read', async () => {
    const asked = await startFunctions(() => ({ status: 500, code: 'InternalFailure' }));
    const store = await watched();

    const { exit, out, error } = await quorate(...EVICT, '--yes', '--local', '--store', store);
    const { out: after } = await quorate('status', '--store', store);

    expect([exit, out]).toEqual([3, '']);
    expect(error.split('\n').at(-1)).toMatch(/^cannot tell: is it in the group\? /);
    expect(after).not.toMatch(/^command/m);
    expect(asked.map(({ functionName }) => functionName)).not.toContain('quorate-prod-command');
  });
});

describe('quorate replace', () => {
  it('sends the same request with another kind', async () => {
    const asked = await startWith();

    const { exit } = await quorate('replace', VICTIM, '--reason', 'old', '--yes', '--no-wait');

    expect([exit, asked[0]?.event['kind']]).toEqual([0, 'replace']);
  });
});

describe('confirmation', () => {
  it('is the instance id, typed', async () => {
    const asked = await startWith();

    const right = await quorateAsked(` ${VICTIM}\n`, ...EVICT, '--no-wait');
    const wrong = await quorateAsked('yes', ...EVICT, '--no-wait');

    expect([right.exit, wrong.exit]).toEqual([0, 1]);
    await expect(transcript()).toMatchFileSnapshot('golden/evict/confirmation.txt');
    expect(asked.filter(({ functionName }) => functionName.endsWith('-command'))).toHaveLength(1);
  });

  it.each([
    ['Enter alone', ''],
    ['blanks', ' \t'],
    ['the start of the id', VICTIM.slice(0, -1)],
    ['more than the id', `${VICTIM}0`],
  ])('is not %s', async (_, typed) => {
    const asked = await startWith();

    const { exit, error } = await quorateAsked(typed, ...EVICT, '--no-wait');

    expect(exit).toBe(1);
    expect(error).toContain('refused: not confirmed');
    expect(asked.map(({ functionName }) => functionName)).not.toContain('quorate-prod-command');
  });

  describe.each([
    ['paused by kim (heap dump)', { mode: 'act', pause: { by: 'kim', reason: 'heap dump' } }],
    ['in shadow mode', { mode: 'shadow', pause: null }],
  ])('in a fleet that is %s', (text, report) => {
    const status = { returns: { ok: true, report: { isStale: false, ...report } } };

    it.each([`evict ${VICTIM}`, `replace ${VICTIM}`, `restart ${VICTIM}`, 'restart --all', 'failover'])(
      'is not asked for by %s',
      async (command) => {
        const asked = await startWith(status);

        const { exit, error } = await quorateAsked(VICTIM, ...command.split(' '), '--reason', 'why');

        expect([exit, error]).toEqual([1, expect.stringContaining(`refused: the fleet is ${text}`)]);
        expect(transcript()).not.toContain('to continue');
        expect(asked).toHaveLength(1);
      },
    );

    it('follows a warning if the request may be a repeated one', async () => {
      await startWith(status);

      const { exit } = await quorateAsked(VICTIM, ...EVICT, '--no-wait');

      expect([exit, transcript().split('to continue')[0]]).toEqual([0, expect.stringContaining(text)]);
    });
  });

  it('in a pipe is --yes and nothing else', async () => {
    const asked = await startWith();

    const { exit, error } = await quorate(...EVICT);

    expect([exit, error]).toEqual([
      2,
      `--yes is required when there is no terminal: this would evict ${VICTIM} of fleet api (${TARGET})`,
    ]);
    expect(asked).toEqual([]);
  });
});

describe('a malformed command', () => {
  const cases = {
    'without a reason': [VICTIM],
    'with an empty reason': [VICTIM, '--reason', ' '],
    'with shell characters for an id': ['i-1;reboot', '--reason', 'x'],
    'with control characters in the reason': [VICTIM, '--reason', 'a\u001b[2Jb'],
    'with a request id of spaces': [VICTIM, '--reason', 'x', '--request-id', 'a b'],
    'without a node': ['--reason', 'x'],
  };

  it('exits with 2 and sends no request', async () => {
    const asked = await startWith();

    for (const [name, args] of Object.entries(cases)) {
      heading(name);
      expect(await quorate('evict', ...args, '--yes')).toMatchObject({ exit: 2, out: '' });
    }

    expect(asked).toEqual([]);
    await expect(transcript()).toMatchFileSnapshot('golden/evict/malformed.txt');
  });
});
