import { hostname, userInfo } from 'node:os';
import { describe, expect, it } from 'vitest';
import { NOW_MS, quorate, quorateAsked, watched } from '../../support/cli/cli.ts';
import { type Answer, startFunctions, TARGET } from '../../support/cli/functions.ts';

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
      inFlight:
        rungs.length === 0
          ? null
          : {
              fence: 8,
              instanceId: VICTIM,
              startedAtMs: 1,
              isOut: rungs.length > 2,
              rungs: rungs.map(([rung, outcome]) => ({ rung, outcome, detail: '' })),
            },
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

    const { exit, out, error } = await quorate(...EVICT, '--yes');

    expect([exit, out]).toEqual([0, 'done: eviction 8 is over']);
    expect(error.split('\n')).toEqual([
      `asking fleet api (${TARGET}) to evict ${VICTIM}, request id r-1`,
      'accepted: eviction 8 has begun',
      'eviction 8: deregister done',
      'eviction 8: kill pending',
      'eviction 8: kill done',
      'eviction 8: replace pending',
      'eviction 8: removed from all member lists',
      'done: eviction 8 is over',
    ]);
    expect(asked[0]).toEqual({
      functionName: 'quorate-prod-command',
      event: {
        kind: 'evict',
        fleet: 'api',
        instanceId: VICTIM,
        reason: 'disk is full',
        by: `${userInfo().username}@${hostname()}`,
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

  const refusals = {
    'is refused by a rail': ['refused', 1, 'refused: I3: no majority is left'],
    'is not decided in time': ['unknown', 3, 'cannot tell: I3: no majority is left'],
    'is wrong': ['wrong', 2, 'wrong: I3: no majority is left'],
  } as const;
  it.each(Object.entries(refusals))('that %s', async (_, [why, exit, words]) => {
    await startFunctions(() => ({
      returns: { ok: false, why, message: 'I3: no majority is left' },
    }));

    const ran = await quorate(...EVICT, '--yes');

    expect([ran.exit, ran.out, ran.error.split('\n').at(-1)]).toEqual([exit, '', words]);
  });

  it('whose response is lost has an unknown outcome, and may be retried', async () => {
    await startFunctions(() => ({ fails: 'timed out' }));

    const { exit, error } = await quorate(...EVICT, '--yes');

    expect(exit).toBe(3);
    expect(error).toContain('request id r-1');
    expect(error).toContain('quorate-prod-command failed (Unhandled)');
  });

  it('that no function continues is reported instead of being waited for', async () => {
    await startWith(ordersWith('accepted', [['kill', 'pending']], NOW_MS - 200_000));

    const { exit, error } = await quorate(...EVICT, '--yes');

    expect([exit, error.split('\n').at(-1)]).toEqual([
      3,
      'cannot tell: the fleet is no longer monitored: see npx --no-install quorate status',
    ]);
  });

  it('that began and is no longer in progress is reported instead of being waited for', async () => {
    await startWith(ordersWith('accepted', [['kill', 'pending']]), ordersWith('accepted'));

    const { exit, error } = await quorate(...EVICT, '--yes');

    expect([exit, error.split('\n').at(-1)]).toEqual([
      3,
      'cannot tell: the action is no longer in progress: see npx --no-install quorate explain',
    ]);
  });

  it('keeps following when one poll fails', async () => {
    await startWith({ fails: 'throttled' }, ordersWith('done'));

    const { exit, error } = await quorate(...EVICT, '--yes');

    expect(exit).toBe(0);
    expect(error).toContain('waiting: quorate-prod-query failed');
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
    expect(after).not.toContain('order');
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
    expect(right.error).toContain(
      `evict ${VICTIM} of fleet api (${TARGET}): this kills its member and replaces its instance`,
    );
    expect(wrong.error).toContain('Expected loss: unknown');
    expect(wrong.error).toContain('refused: not confirmed');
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
  const cases: Readonly<Record<string, readonly [readonly string[], RegExp]>> = {
    'without a reason': [['evict', VICTIM, '--yes'], /--reason is required unless/],
    'with an empty reason': [['evict', VICTIM, '--yes', '--reason', ' '], /needs a reason/],
    'with shell characters for an id': [
      ['evict', 'i-1;reboot', '--yes', '--reason', 'x'],
      /needs an instance id such as i-0a1b2c3d4e5f60002, not "i-1;reboot"/,
    ],
    'with control characters in the reason': [['evict', VICTIM, '--yes', '--reason', 'a\u001b[2Jb'], /needs a reason/],
    'with a request id of spaces': [
      ['evict', VICTIM, '--yes', '--reason', 'x', '--request-id', 'a b'],
      /needs a request id/,
    ],
    'without a node': [['evict', '--yes', '--reason', 'x'], /missing required argument 'node'/],
  };

  it.each(Object.entries(cases))('%s exits with 2 and sends no request', async (_, [args, words]) => {
    const asked = await startWith();

    const { exit, out, error } = await quorate(...args);

    expect([exit, out, error]).toEqual([2, '', expect.stringMatching(words)]);
    expect(asked).toEqual([]);
  });
});
