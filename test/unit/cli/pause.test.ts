import { hostname, userInfo } from 'node:os';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it } from 'vitest';
import type { Pause } from '../../../src/core/model/observed/commands.ts';
import { createFileStore } from '../../../src/system/file-store.ts';
import {
  NOW_MS,
  newFile,
  quorate,
  quorateAsked,
  quorateInCi,
  save,
  TWO_FLEETS,
  watched,
} from '../../support/cli/cli.ts';
import { startFunctions } from '../../support/cli/functions.ts';

const pauseIn = async (store: string): Promise<Pause | null> => {
  const file = createFileStore(store.slice('file:'.length));
  try {
    return (await file.load('api')).pause;
  } finally {
    file.close();
  }
};

const ANA: Pause = {
  by: 'ana@desk',
  reason: 'replacing the database',
  atMs: NOW_MS - 60_000,
  untilMs: null,
};

/** A store with another operator's pause, in the format of an older version. */
const pausedByAna = async (changes: Partial<Pause> = {}): Promise<string> => {
  const store = await watched();
  const file = createFileStore(store.slice('file:'.length));
  await file.setPause('api', { ...ANA, ...changes });
  file.close();
  return store;
};

const BROKEN = newFile('fleets:\n  api: { gruop: api }\n');

describe('quorate pause', () => {
  it('stores the owner, reason and expiry', async () => {
    const store = await watched();

    const { exit, out } = await quorate('pause', '--reason', 'deploy', '--for', '2h', '--store', store);

    expect(exit).toBe(0);
    expect(out).toBe('fleet api is paused for 2h: Quorate only monitors and notifies');
    expect(await pauseIn(store)).toEqual({
      by: `${userInfo().username}@${hostname()}`,
      reason: 'deploy',
      atMs: NOW_MS,
      untilMs: NOW_MS + 7_200_000,
    });
  });

  it('lasts until it is lifted by default, and status shows it', async () => {
    const store = await watched();

    const paused = await quorate('pause', '--store', store);
    const { exit, out } = await quorate('status', '--store', store);

    expect(paused.out).toContain('is paused until resumed');
    expect(exit).toBe(0);
    expect(out).toContain('pause      until resumed, by ');
    expect(out).toContain('           no reason given');
  });

  it('refuses a fleet that is not watched: a misspelt name would pause nothing', async () => {
    const store = await watched();

    const { exit, error } = await quorate('pause', '--store', store, '--fleets', TWO_FLEETS, '--fleet', 'web');

    expect(exit).toBe(1);
    expect(error).toBe('NOT PAUSED: name another fleet (api): web was never watched');
  });

  it('shortens a long reason, and pauses', async () => {
    const store = await watched();

    const { exit } = await quorate('pause', '--reason', 'x'.repeat(500), '--store', store);

    expect([exit, (await pauseIn(store))?.reason]).toEqual([0, `${'x'.repeat(197)}...`]);
  });
});

describe('quorate resume', () => {
  it('lifts the pause', async () => {
    const store = await watched();
    await quorate('pause', '--store', store);

    const { exit, out } = await quorate('resume', '--store', store);

    expect([exit, out]).toEqual([0, 'fleet api resumed: Quorate acts as its mode says']);
    expect(await pauseIn(store)).toBeNull();
  });

  it('reports when there was no pause, also in JSON', async () => {
    const store = await watched();

    const plain = await quorate('resume', '--store', store);
    const json = await quorate('resume', '--store', store, '--json');

    expect(plain).toMatchObject({ exit: 0, out: expect.stringContaining('was not paused') });
    expect(JSON.parse(json.out)).toEqual({ fleet: 'api', pause: null });
  });
});

describe('two pauses at once', () => {
  it('last until the later one ends: a ten-minute pause does not shorten an indefinite one', async () => {
    const store = await pausedByAna();

    const { exit, out } = await quorate('pause', '--for', '10m', '--store', store);

    expect(exit).toBe(0);
    expect(out.split('\n')).toEqual([
      'fleet api is paused for 10m: Quorate only monitors and notifies',
      'it is also paused by ana@desk until resumed: replacing the database',
    ]);
    // The first pause must stay in the top-level fields, because older versions read only those fields.
    expect(await pauseIn(store)).toMatchObject(ANA);
  });

  it('by one operator for one reason are merged, and never shortened', async () => {
    const store = await watched();
    const again = async (...how: readonly string[]) =>
      await quorate('pause', '--reason', 'deploy', ...how, '--store', store);
    await again('--for', '2h');

    const shorter = await again('--for', '10m');
    const longer = await again();

    expect(shorter.out).toBe('fleet api stays paused for 2h 00m more, as you asked before: no pause is\nshortened');
    expect(longer.out).toContain('is paused until resumed');
    expect(await pauseIn(store)).toMatchObject({ untilMs: null });
    expect(await pauseIn(store)).not.toHaveProperty('others');
  });

  it("without a reason may belong to two scripts, so neither lifts the other's", async () => {
    const store = await watched();
    await quorate('pause', '--store', store);
    await quorate('pause', '--for', '10m', '--store', store);

    const { exit, error } = await quorate('resume', '--store', store);

    expect(exit).toBe(1);
    expect(error).toContain('fleet api stays paused: --yes lifts every pause');
    expect(await pauseIn(store)).toMatchObject({ untilMs: null, others: [{}] });
  });

  it('never exceed the capacity of the row', async () => {
    const store = await watched();
    const reasons = Array.from({ length: 9 }, (_, n) => `reason ${n}`);
    const ran = [];
    for (const reason of reasons) ran.push(await quorate('pause', '--store', store, '--reason', reason));

    expect(ran.map(({ exit }) => exit)).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 1]);
    expect(ran.at(-1)?.error).toMatch(/^NOT PAUSED: resume one first/);
  });
});

describe('a resume while another operator has paused', () => {
  it('names that pause and asks', async () => {
    const store = await pausedByAna();

    const no = await quorateAsked('no', 'resume', '--store', store);
    const left = await pauseIn(store);
    const yes = await quorateAsked('api', 'resume', '--store', store);

    expect(no.exit).toBe(1);
    expect(no.error.split('\n')).toEqual([
      'fleet api is paused by ana@desk until resumed: replacing the database',
      'refused: not confirmed: fleet api stays paused',
    ]);
    expect(left).toEqual(ANA);
    expect([yes.exit, yes.out]).toEqual([0, 'fleet api resumed: Quorate acts as its mode says']);
    expect(await pauseIn(store)).toBeNull();
  });

  it.each([[], ['--json']])('names the flag where no question can be asked %j', async (...more) => {
    const store = await pausedByAna();
    const args = ['resume', '--store', store, ...more];

    const refused = more.length > 0 ? await quorateAsked('api', ...args) : await quorate(...args);
    const left = await pauseIn(store);
    const { exit } = await quorate(...args, '--yes');

    expect(refused.exit).toBe(1);
    expect(refused.out + refused.error).toContain('--yes lifts every pause');
    expect(left).toEqual(ANA);
    expect(exit).toBe(0);
    expect(await pauseIn(store)).toBeNull();
  });

  it('lifts one of several pauses from one machine by its reason alone', async () => {
    const store = await watched();
    const reasons = ['replacing the database', 'nightly backup'];
    for (const reason of reasons) await quorate('pause', '--store', store, '--reason', reason);

    const any = await quorate('resume', '--store', store);
    const one = await quorate('resume', '--store', store, '--reason', 'nightly backup');

    expect([any.exit, one.exit]).toEqual([1, 0]);
    expect(any.error.split('\n')).toEqual([
      ...reasons.toReversed().map((reason) => expect.stringMatching(`^fleet api is paused by .*${reason}$`)),
      expect.stringMatching(/^refused: fleet api stays paused: --yes lifts every pause/),
    ]);
    expect(one.out).toMatch(/^fleet api stays paused by .*: replacing the database$/);
    expect(await pauseIn(store)).toMatchObject({ reason: 'replacing the database' });
  });

  it("still lifts the caller's own pause, as a script that pauses and resumes expects", async () => {
    const store = await pausedByAna();
    await quorate('pause', '--reason', 'nightly backup', '--for', '10m', '--store', store);

    const { exit, out } = await quorate('resume', '--store', store);

    expect(exit).toBe(0);
    expect(out).toBe('fleet api stays paused by ana@desk until resumed: replacing the database');
    expect(await pauseIn(store)).toEqual(ANA);
  });
});

describe('a fleets file with a mistake', () => {
  it.each([['--fleet', 'api'], ['--all']])('does not prevent a pause with %s', async (...which) => {
    const store = await watched();

    const paused = await quorate('pause', ...which, '--store', store, '--fleets', BROKEN);
    const pause = await pauseIn(store);
    const resumed = await quorate('resume', ...which, '--store', store, '--fleets', BROKEN);

    expect([paused.exit, resumed.exit]).toEqual([0, 0]);
    expect(pause).not.toBeNull();
  });

  it('leaves the fleet ambiguous, and the error begins with the workaround', async () => {
    const store = await watched();

    const { exit, error } = await quorate('pause', '--store', store, '--fleets', BROKEN);

    expect(exit).toBe(2);
    expect(error).toMatch(/^NOT PAUSED: to pause without a fleets file, pass --stage/);
  });
});

describe('a pause that failed', () => {
  it.each([
    [['--for', 'soon'], 2, 'NOT PAUSED: --for is a duration such as 30m or 2h, not soon'],
    [['--resaon', 'x'], 2, "NOT PAUSED: unknown option '--resaon'"],
    [['--all', '--fleet', 'api'], 2, 'NOT PAUSED: use --fleet or --all, not both'],
  ])('reports the failure first: %j', async (args, code, words) => {
    const store = await watched();

    const { exit, error } = await quorate('pause', ...args, '--store', store);

    expect(exit).toBe(code);
    expect(error.startsWith(words)).toBe(true);
    expect(await pauseIn(store)).toBeNull();
  });

  it('explains what to do when the store does not exist', async () => {
    const store = `file:${newFile()}`;

    const { exit, error } = await quorate('pause', '--store', store);

    expect(exit).toBe(3);
    expect(error).toMatch(
      /^NOT PAUSED: there is no file .*\nWithout this command: docs\/runbook.md, "Pause with the AWS CLI"$/,
    );
  });

  it.each([
    ['first', 'api', 'web'],
    ['last', 'web', 'api'],
  ])('fails with --all and names the fleet, if the %s is not paused', async (_, broken, other) => {
    const store = await watched();
    await save(store, 'web', {});
    const file = new DatabaseSync(store.slice('file:'.length));
    file.exec(`CREATE TRIGGER broken BEFORE UPDATE ON fleets WHEN new.fleet = '${broken}'
      BEGIN SELECT raise(ABORT, 'disk full'); END`);
    file.close();

    const { exit, out, error } = await quorate('pause', '--all', '--store', store);

    expect(exit).toBe(3);
    expect(out).toMatch(new RegExp(`^fleet ${other} is paused`));
    expect(error).toMatch(new RegExp(`^NOT PAUSED: fleet ${broken}: .*disk full\\nWithout`));
  });
});

describe('a reason', () => {
  it('may be in any language, up to 200 characters', async () => {
    const store = await watched();
    // The flame emoji is one character but two UTF-16 code units.
    const reason = '過負荷 Überlast 🔥'.padEnd(201, 'ü');

    const { exit } = await quorate('pause', '--reason', reason, '--store', store);

    expect(exit).toBe(0);
    expect(await pauseIn(store)).toMatchObject({ reason });
  });
});

describe('the deployed function', () => {
  const PAUSE = { by: 'x', reason: 'no reason given', atMs: NOW_MS, untilMs: null };

  it('is invoked, so the caller needs no permission on the row', async () => {
    const asked = await startFunctions(({ event }) => ({
      returns: { ok: true, message: '', pause: { ...PAUSE, by: event['by'] }, lifted: [] },
    }));

    const { exit, out } = await quorate('pause');

    expect([exit, out]).toEqual([
      0,
      expect.stringMatching(/^fleet api is paused \(account 123456789012, .*\)\suntil resumed/),
    ]);
    expect(asked).toEqual([
      {
        functionName: 'quorate-prod-pause',
        event: {
          kind: 'pause',
          fleet: 'api',
          by: `${userInfo().username}@${hostname()}`,
          reason: 'no reason given',
          untilMs: null,
          requestId: expect.any(String),
        },
      },
    ]);
  });
});

describe('in CI', () => {
  const OTHER_RUNNER = { by: 'runner@job-1 (CI)', reason: 'deploy' };

  it('resume lifts the pauses of CI, from whichever runner and for whatever reason', async () => {
    const store = await pausedByAna(OTHER_RUNNER);
    await quorateInCi('pause', '--reason', 'migration', '--store', store);
    await quorateInCi('pause', '--reason', 'smoke test', '--store', store);

    expect((await quorateInCi('resume', '--store', store)).exit).toBe(0);
    expect(await pauseIn(store)).toBeNull();
  });

  it('resume with a reason leaves the pause of another pipeline', async () => {
    const store = await pausedByAna(OTHER_RUNNER);
    await quorateInCi('pause', '--reason', 'migration', '--store', store);

    await quorateInCi('resume', '--reason', 'deploy', '--store', store);

    expect(await pauseIn(store)).toEqual(expect.objectContaining({ reason: 'migration' }));
  });

  it("resume leaves an operator's pause", async () => {
    const store = await pausedByAna();
    await quorateInCi('pause', '--store', store);

    await quorateInCi('resume', '--store', store);

    expect(await pauseIn(store)).toEqual(ANA);
    expect((await quorateInCi('resume', '--store', store)).exit).toBe(1);
  });

  const ME = `${userInfo().username}@${hostname()}`;

  it.each([
    ['without the mark, in CI', ME, quorateInCi],
    ['with the mark in its name, in CI', `${ME} (CI)`, quorateInCi],
    ['with the mark in its name, outside CI', `${ME} (CI)`, quorate],
  ])("resume lifts one's own pause that an earlier version stored %s", async (_, by, run) => {
    const store = await pausedByAna({ by });

    expect((await run('resume', '--store', store)).exit).toBe(0);
    expect(await pauseIn(store)).toBeNull();
  });

  it('stores the owner as every version compares it, and the mark beside it', async () => {
    const store = await watched();

    await quorateInCi('pause', '--store', store);

    expect(await pauseIn(store)).toMatchObject({ by: ME, isCi: true });
    expect((await quorate('resume', '--store', store)).exit).toBe(0);
  });

  it('an operator is still prompted before a CI pause is lifted', async () => {
    const store = await pausedByAna(OTHER_RUNNER);

    expect((await quorate('resume', '--store', store)).exit).toBe(1);
  });
});
