import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it } from 'vitest';
import type { Pause } from '../../../src/core/model/observed/commands.ts';
import { createFileStore } from '../../../src/system/file-store.ts';
import { NOW_MS, newFile, quorateInCi, save, TWO_FLEETS, watched } from '../../support/cli/cli.ts';
import { startFunctions } from '../../support/cli/functions.ts';
import { OPERATOR, useTranscript } from '../../support/cli/transcript.ts';

const { quorate, quorateAsked, heading, transcript } = useTranscript();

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

/** A store with another operator's pause. */
const pausedByAna = async (changes: Partial<Pause> = {}): Promise<string> => {
  const store = await watched();
  const file = createFileStore(store.slice('file:'.length));
  await file.setPause('api', { ...ANA, ...changes });
  file.close();
  return store;
};

const BROKEN = newFile('fleets:\n  api: { gruop: api }\n');

describe('quorate pause', () => {
  it.each([
    ['a newer schema', 'state', '{"schema":2}'],
    ['a corrupt state', 'state', '{'],
    ['an unknown command', 'orders', '[{"kind":"new"}]'],
  ])('and resume work beside %s, and leave it as it is', async (_, column, text) => {
    const store = await watched();
    const database = new DatabaseSync(store.slice('file:'.length));
    database.prepare(`UPDATE fleets SET ${column} = ?`).run(text);
    const stored = () => database.prepare(`SELECT pause, ${column} AS other FROM fleets`).get();

    expect((await quorate('pause', '--store', store, '--reason', 'deploy')).exit).toBe(0);
    expect(stored()).toMatchObject({ pause: expect.stringContaining('deploy'), other: text });
    expect((await quorate('resume', '--store', store)).exit).toBe(0);
    expect(stored()).toMatchObject({ pause: null, other: text });
    database.close();
  });

  it('stores the owner, reason and expiry', async () => {
    const store = await watched();

    const { exit, out } = await quorate('pause', '--reason', 'deploy', '--for', '2h', '--store', store);

    expect(exit).toBe(0);
    expect(out).toBe('fleet api is paused for 2h: Quorate only monitors and notifies');
    expect(await pauseIn(store)).toEqual({
      by: OPERATOR,
      reason: 'deploy',
      atMs: NOW_MS,
      untilMs: NOW_MS + 7_200_000,
    });
  });

  it('lasts until it is lifted by default, and status shows it', async () => {
    const store = await watched();

    await quorate('pause', '--store', store);
    const { exit } = await quorate('status', '--store', store);

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/pause/until-resumed.txt');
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

    expect(plain.exit).toBe(0);
    expect(JSON.parse(json.out)).toEqual({ fleet: 'api', pause: null });
    await expect(transcript()).toMatchFileSnapshot('golden/pause/nothing-to-resume.txt');
  });
});

describe('two pauses at once', () => {
  it('last until the later one ends: a ten-minute pause does not shorten an indefinite one', async () => {
    const store = await pausedByAna();

    const { exit } = await quorate('pause', '--for', '10m', '--store', store);

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/pause/two-operators.txt');
    // The first pause must stay in the top-level fields, because older versions read only those fields.
    expect(await pauseIn(store)).toMatchObject(ANA);
  });

  it('by one operator for one reason are merged, and never shortened', async () => {
    const store = await watched();
    const again = async (...how: readonly string[]) =>
      await quorate('pause', '--reason', 'deploy', ...how, '--store', store);
    await again('--for', '2h');

    await again('--for', '10m');
    await again();

    await expect(transcript()).toMatchFileSnapshot('golden/pause/merged.txt');
    expect(await pauseIn(store)).toMatchObject({ untilMs: null });
    expect(await pauseIn(store)).not.toHaveProperty('others');
  });

  it("without a reason may belong to two scripts, so neither lifts the other's", async () => {
    const store = await watched();
    await quorate('pause', '--store', store);
    await quorate('pause', '--for', '10m', '--store', store);

    const { exit } = await quorate('resume', '--store', store);

    expect(exit).toBe(1);
    await expect(transcript()).toMatchFileSnapshot('golden/pause/two-scripts.txt');
    expect(await pauseIn(store)).toMatchObject({ untilMs: null, others: [{}] });
  });

  it('never exceed the capacity of the row', async () => {
    const store = await watched();
    const reasons = Array.from({ length: 9 }, (_, n) => `reason ${n}`);
    const ran = [];
    for (const reason of reasons) ran.push(await quorate('pause', '--store', store, '--reason', reason));

    expect(ran.map(({ exit }) => exit)).toEqual([0, 0, 0, 0, 0, 0, 0, 0, 1]);
    expect(ran.at(-1)?.error).toBe('NOT PAUSED: resume one first: fleet api has the maximum number of pauses');
  });
});

describe('a resume while another operator has paused', () => {
  it('names that pause and asks', async () => {
    const store = await pausedByAna();

    const no = await quorateAsked('no', 'resume', '--store', store);
    const left = await pauseIn(store);
    const yes = await quorateAsked('api', 'resume', '--store', store);

    expect([no.exit, yes.exit]).toEqual([1, 0]);
    await expect(transcript()).toMatchFileSnapshot('golden/pause/resume-asks.txt');
    expect(left).toEqual(ANA);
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
    await expect(transcript()).toMatchFileSnapshot('golden/pause/resume-by-reason.txt');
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
  it.each([['--fleet', 'api'], ['--all'], []])('does not prevent a pause with %s', async (...which) => {
    const store = await watched();

    const paused = await quorate('pause', ...which, '--store', store, '--fleets', BROKEN);
    const pause = await pauseIn(store);
    const resumed = await quorate('resume', ...which, '--store', store, '--fleets', BROKEN);

    expect([paused.exit, resumed.exit]).toEqual([0, 0]);
    expect(pause).not.toBeNull();
  });

  it('may hide the names of the fleets, and the error then begins with the workaround', async () => {
    const store = await watched();

    const { exit } = await quorate('pause', '--store', store, '--fleets', newFile('fleets:\n  api: [\n'));

    expect(exit).toBe(2);
    await expect(transcript()).toMatchFileSnapshot('golden/pause/invalid-fleets-file.txt');
  });
});

describe('a pause that failed', () => {
  it('reports the failure before the mistake in its options', async () => {
    const store = await watched();

    for (const args of [
      ['--for', 'soon'],
      ['--resaon', 'x'],
      ['--all', '--fleet', 'api'],
    ]) {
      expect((await quorate('pause', ...args, '--store', store)).exit).toBe(2);
    }

    expect(await pauseIn(store)).toBeNull();
    await expect(transcript()).toMatchFileSnapshot('golden/pause/wrong-usage.txt');
  });

  it('explains what to do when the store does not exist', async () => {
    const store = `file:${newFile()}`;

    const { exit } = await quorate('pause', '--store', store);

    expect(exit).toBe(3);
    await expect(transcript()).toMatchFileSnapshot('golden/pause/no-store.txt');
  });

  it('fails with --all and names the fleet, whether the first or the last is not paused', async () => {
    for (const broken of ['api', 'web']) {
      const store = await watched();
      await save(store, 'web', {});
      const file = new DatabaseSync(store.slice('file:'.length));
      file.exec(`CREATE TRIGGER broken BEFORE UPDATE ON fleets WHEN new.fleet = '${broken}'
        BEGIN SELECT raise(ABORT, 'disk full'); END`);
      file.close();

      heading(`the row of ${broken} cannot be written`);
      expect((await quorate('pause', '--all', '--store', store)).exit).toBe(3);
    }

    await expect(transcript()).toMatchFileSnapshot('golden/pause/all-but-one.txt');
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

    const { exit } = await quorate('pause');

    expect(exit).toBe(0);
    await expect(transcript()).toMatchFileSnapshot('golden/pause/deployed.txt');
    expect(asked).toEqual([
      {
        functionName: 'quorate-prod-pause',
        event: {
          kind: 'pause',
          fleet: 'api',
          by: OPERATOR,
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

  it.each([
    ['without the mark, in CI', OPERATOR, quorateInCi],
    ['with the mark in its name, in CI', `${OPERATOR} (CI)`, quorateInCi],
    ['with the mark in its name, outside CI', `${OPERATOR} (CI)`, quorate],
  ])("resume lifts one's own pause that an earlier version stored %s", async (_, by, run) => {
    const store = await pausedByAna({ by });

    expect((await run('resume', '--store', store)).exit).toBe(0);
    expect(await pauseIn(store)).toBeNull();
  });

  it('stores the mark in the name, where people see it, and beside the name', async () => {
    const store = await watched();

    await quorateInCi('pause', '--store', store);

    expect(await pauseIn(store)).toMatchObject({ by: `${OPERATOR} (CI)`, isCi: true });
    expect((await quorate('resume', '--store', store)).exit).toBe(0);
  });

  it('an operator is still prompted before a CI pause is lifted', async () => {
    const store = await pausedByAna(OTHER_RUNNER);

    expect((await quorate('resume', '--store', store)).exit).toBe(1);
  });
});
