/** The commands `report`, `replay` and `demo`, run as an operator would. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import { beforeAll, describe, expect, it } from 'vitest';
import { DEMOS } from '../../../src/cli/incidents/commands.ts';
import { run } from '../../../src/cli/program.ts';
import { segmentName } from '../../../src/incidents/recording/segments.ts';
import type { IncidentReport } from '../../../src/incidents/report/model.ts';
import { isoSecond } from '../../../src/incidents/report/units.ts';
import { createFileStore } from '../../../src/system/file-store.ts';
import { createRecordingFolder } from '../../../src/system/recording-folder.ts';
import { FLEETS, newFile } from '../../support/cli/cli.ts';
import { T0 } from '../../support/core/observations.ts';
import { EVICTION, linesIn, packed, type Recorded, record } from '../../support/recorded.ts';

let recorded: Recorded;
let store: string;
let file: string;
let startedAt: string;

/** Creates a watcher's state file, with `segments` as the recordings next to it. @returns the value for `--store` */
const createStoreWith = async (segments: Recorded['segments']): Promise<string> => {
  const path = newFile();
  const states = createFileStore(path);
  await states.save('api', { expectedVersion: 0, state: recorded.state!, lease: null });
  states.close();
  const folder = createRecordingFolder(`${path}.recordings`);
  for (const [name, bytes] of segments) await folder.put(name, bytes);
  return `file:${path}`;
};

beforeAll(async () => {
  recorded = await record(EVICTION);
  store = await createStoreWith(recorded.segments);
  file = newFile();
  writeFileSync(file, recorded.bytes);
  startedAt = isoSecond(recorded.state!.incident!.sinceMs);
});

const quorate = async (...args: readonly string[]) => {
  const [out, errors]: [string[], string[]] = [[], []];
  const terminal = {
    out: (line: string) => void out.push(line),
    error: (line: string) => void errors.push(line),
    colours: false,
    nowMs: () => recorded.truth.nowMs,
    ask: null,
  };
  const given = ['--fleets', FLEETS, '--store', store, ...args];
  const exit = await run(given, terminal, new AbortController().signal);
  return { exit, out: out.join('\n'), errors };
};

const jsonReport = async (...args: readonly string[]): Promise<IncidentReport> =>
  JSON.parse((await quorate('report', '--json', ...args)).out) as IncidentReport;

describe('quorate report', () => {
  it("counts the load balancer's requests, also from ticks after the period", async () => {
    const [header, ...lines] = linesIn(recorded.bytes);
    const tick = lines.find((line) => line.type === 'tick');
    const atMs = T0 + 240_000;
    const value = [{ fromMs: T0, requests: 6_000, errors: 412, responseMs: 2_300 }];
    const late = { ...tick, atMs, observation: { counts: { ok: true, value } } };
    const name = segmentName('api', { fromMs: atMs, toMs: atMs }, 'late');
    const own = await createStoreWith(new Map([...recorded.segments, [name, packed([header!, late])]]));
    const period = ['--from', isoSecond(T0), '--to', isoSecond(T0 + 120_000)];
    const { counts, summary, moments } = await jsonReport('--store', own, ...period);

    expect(counts).toEqual(value);
    expect(summary.impact.join(' ')).toMatch(/412 of 6,000 requests in 1 minute; unknown for 1 more.*2,300 ms/);
    expect(summary.figures).toContainEqual({
      label: '5xx responses',
      value: '≥ 412',
      note: 'of 6,000; 1 min unknown',
    });
    expect(moments.filter(({ fromMs }) => fromMs === atMs)).toEqual([]);
  });

  it("reports the number of failed requests as unknown without the load balancer's counts", async () => {
    const { counts, summary } = await jsonReport();
    expect(counts).toEqual([]);
    expect(summary.impact.join(' ')).toContain('failed requests is unknown');
  });

  it('writes the latest incident, and prints its cause and the path', async () => {
    const page = newFile();
    const { exit, out } = await quorate('report', '--out', page);
    expect(exit).toBe(0);
    expect(out).toContain('Metaspace 63 of 64 MB, 41 full collections');
    expect(out.endsWith(page)).toBe(true);
    expect(readFileSync(page, 'utf8')).toContain('<h1>A member ran out of Metaspace');
  });

  it('finds an incident by its time, a period by --from, and a recording by its file', async () => {
    for (const args of [[startedAt], ['--from', isoSecond(T0)], [file]]) {
      expect((await jsonReport(...args)).summary.causes).toMatchObject([{ kind: 'metaspace' }]);
    }
  });

  it('finds an incident of last month in the history', async () => {
    const path = newFile();
    const states = createFileStore(path);
    const { incident, ...calm } = recorded.state!;
    const sinceMs = T0 - 30 * 86_400_000;
    await states.save('api', { expectedVersion: 0, state: calm, lease: null });
    await states.history?.note('api', { ...incident!, sinceMs, endedMs: sinceMs + 60_000 });
    states.close();
    for (const subject of ['latest', isoSecond(sinceMs + 30_000)]) {
      const { summary } = await jsonReport(subject, '--store', `file:${path}`);
      expect(summary).toMatchObject({ startedAtMs: sinceMs, durationMs: 60_000 });
    }
  });

  it('prints a post-mortem draft', async () => {
    const { out } = await quorate('report', '--format', 'markdown');
    expect(out).toMatch(/^# Post-mortem: A member ran out of Metaspace[\s\S]*## Timeline/);
  });

  it('exports a recording that gives the same report', async () => {
    const exported = newFile();
    await quorate('report', '--format', 'recording', '--out', exported);
    expect(await jsonReport(exported)).toEqual(await jsonReport());
  });

  it('reports from the history alone when nothing was recorded, with a caveat', async () => {
    const { summary } = await jsonReport('--store', await createStoreWith(new Map()));
    expect(summary.causes).toMatchObject([{ kind: 'unknown' }]);
    expect(summary.caveats.join()).toContain('No tick was recorded');
  });

  it('refuses bad input in one line, and leaves the recording alone', async () => {
    const [newer, folder] = [newFile(), newFile()];
    writeFileSync(newer, packed([{ type: 'header', format: 'quorate-recording', version: 9 }]));
    mkdirSync(folder);
    const cases = [
      [[newer], 1, /upgrade Quorate/],
      [[FLEETS], 1, /not a Quorate recording/],
      [['yesterday'], 2, /neither a file nor the time of an incident/],
      [['2020-01-01T00:00Z'], 3, /had no incident at 2020/],
      [['--from', 'noon'], 2, /--from is a time such as/],
      [['--recordings', newFile()], 2, /a folder or s3:\/\/BUCKET/],
      [[file, '--out', folder], 2, /cannot be written/],
      [[file, '--out', file], 2, /is the recording itself/],
    ] as const;
    for (const [args, exit, message] of cases) {
      expect(await quorate('report', ...args)).toEqual({
        exit,
        out: '',
        errors: [expect.stringMatching(message)],
      });
    }
    expect(readFileSync(file).equals(recorded.bytes)).toBe(true);
  });
});

describe('quorate replay', () => {
  it('exits with 0 when no decision differs', async () => {
    for (const subject of [file, startedAt]) {
      const { exit, out } = await quorate('replay', subject);
      expect({ exit, out }).toEqual({ exit: 0, out: expect.stringContaining('No difference') });
    }
  });

  it('exits with 3 when ticks are missing from the recording', async () => {
    const lines = gunzipSync(recorded.bytes).toString().split('\n');
    const cut = newFile();
    writeFileSync(cut, gzipSync(lines.toSpliced(3, 4).join('\n')));

    const { exit, out } = await quorate('replay', cut);

    expect({ exit, out }).toEqual({ exit: 3, out: expect.stringContaining('Incomplete') });
  });

  it('shows the first difference under another profile, and does not take it for an AWS profile', async () => {
    const { exit, out } = await quorate('replay', file, '--profile', 'eager');
    expect(exit).toBe(1);
    expect(out).toMatch(/replayed .*quarantine i-3[\s\S]*earlier +by [\s\S]*Nothing after this tick can be known/);
    expect(process.env['AWS_PROFILE']).not.toBe('eager');
  });
});

describe('quorate demo', () => {
  it('shows stuck threads by default, which end only with Quorate', async () => {
    const { out } = await quorate('demo', '--out', newFile());
    expect(out).toContain('Partition threads were stuck');
    // In the recording, the member looks healthy for one tick between its kill and its restart.
    expect(out.match(/^failure /gm)).toHaveLength(1);
    expect(out).toMatch(/^without Quorate {2}X.*\n.* requests failed, and it had not ended$/m);
    expect(out).toMatch(/^with Quorate {5}X.*\.{10}\n.* requests failed, none after \d+ s$/m);
  });

  it.each(DEMOS)('%s states that it is a recording, and writes its report', async (scenario) => {
    const page = newFile();
    const { exit, out } = await quorate('demo', scenario, '--out', page);
    expect(exit).toBe(0);
    expect(out).toMatch(/^This is a recording/);
    // If a change to the decision code makes this fail, record the demos again with `npm run demo:record`.
    expect(out).toContain('No difference');
    expect(out).toContain('UTC, recovered;');
    expect(out).toContain('Sent the closing notification.');
    expect(readFileSync(page, 'utf8')).toContain(`Lab run ${scenario}`);
  });
});
