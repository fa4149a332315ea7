/** The command line of the benchmark. */
import { parseArgs } from 'node:util';
import { PROFILES } from '../../lab/measure/result.ts';
import { CONTROLLERS, type Controller } from '../../lab/run/controllers.ts';
import { findScenario, SCENARIOS } from '../../lab/scenarios/all.ts';
import { SECTIONS, type Section } from './plan.ts';
import { SETTINGS, type Settings, WATCH_S } from './table/layout.ts';

export const USAGE = `npm run bench -- [OPTION]...
Measures the comparison table, startup and the recorder, and writes docs/benchmarks.md and its chart. A part is printed instead.
Exit 1 when a goal was not met. To fill the table, or to resume: npm run bench -- --section table --publish --missing

  --plan            say what would be played, and for how long
  --runs N          of each scenario with a goal, outside the table (default 5)
  --section NAME    play only that: ${SECTIONS.join(', ')}
  --only SCENARIO   play only that: its row of the table, if it has one (npm run lab -- list)
  --controller WHO  play only that: ${CONTROLLERS.join(', ')}
  --settings NAME   play only that, of the table: ${SETTINGS.join(', ')}
  --profile NAME    play only that, of the table: ${PROFILES.join(', ')}
  --publish         add to the runs that the page is made of, and write it after each run
  --json FILE       write all that was measured
  --from FILE       take the runs of such a file, newest last; play only what is named
  --missing         play only what --publish or --from has no result of
  --since TIME      as --missing, but also replace results from before that date or time (ISO 8601, UTC)
  --limit N         stop after N runs
  --watch S         watch each run of the table for at most S seconds (default ${WATCH_S}); shorter runs cannot be published
  --recorder        measure only the recorder and reports; needs no lab
  --size            measure only the controller with 20 to 200 members; needs Linux, but no lab
  --soak            measure only its memory over 10,000 ticks
  --start, --test   also time npm start, npm test`;

export interface Options {
  readonly json: string | undefined;
  /** Earlier reports, the newest last. */
  readonly from: readonly string[];
  readonly runs: number;
  readonly limit: number;
  readonly watchS: number;
  readonly only: readonly string[];
  readonly sections: readonly Section[];
  readonly controllers: readonly Controller[];
  readonly settings: readonly Settings[];
  readonly profiles: readonly (typeof PROFILES)[number][];
  readonly recorder: boolean;
  readonly size: boolean;
  readonly soak: boolean;
  readonly start: boolean;
  readonly test: boolean;
  /** Runs only what has no result in any earlier report. */
  readonly missing: boolean;
  /** Earlier results count only if their benchmark began at or after this time, in ms since the epoch. */
  readonly sinceMs: number;
  /** Only prints the planned runs. */
  readonly plan: boolean;
  /** Adds to the published runs, and writes the page even if some runs are missing. */
  readonly publish: boolean;
  readonly help: boolean;
}

/** @throws Error that states the problem and the allowed values */
export const readOptions = (argv: readonly string[]): Options => {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'string' },
      from: { type: 'string', multiple: true, default: [] },
      runs: { type: 'string', default: '5' },
      limit: { type: 'string' },
      watch: { type: 'string', default: String(WATCH_S) },
      only: { type: 'string', multiple: true, default: [] },
      section: { type: 'string', multiple: true, default: [] },
      controller: { type: 'string', multiple: true, default: [] },
      settings: { type: 'string', multiple: true, default: [] },
      profile: { type: 'string', multiple: true, default: [] },
      since: { type: 'string' },
      missing: { type: 'boolean', default: false },
      recorder: { type: 'boolean', default: false },
      size: { type: 'boolean', default: false },
      soak: { type: 'boolean', default: false },
      start: { type: 'boolean', default: false },
      test: { type: 'boolean', default: false },
      plan: { type: 'boolean', default: false },
      publish: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  const watchS = countOf(values.watch, '--watch');
  if (values.publish && watchS !== WATCH_S) {
    throw new Error(`--watch ${watchS}: published runs are watched for ${WATCH_S} s; use --json instead of --publish`);
  }
  const unknown = values.only.find((name) => findScenario(name) === undefined);
  if (unknown !== undefined) {
    const names = SCENARIOS.map(({ name }) => name).join(', ');
    throw new Error(`--only ${unknown}: there are ${names}`);
  }
  const { section, controller, settings, profile, since, json, runs, limit, watch: _, ...others } = values;
  return {
    ...others,
    json,
    runs: countOf(runs, '--runs'),
    limit: limit === undefined ? Infinity : countOf(limit, '--limit'),
    watchS,
    sections: section.map((name) => oneOf(SECTIONS, name, '--section')),
    controllers: controller.map((name) => oneOf(CONTROLLERS, name, '--controller')),
    settings: settings.map((name) => oneOf(SETTINGS, name, '--settings')),
    profiles: profile.map((name) => oneOf(PROFILES, name, '--profile')),
    missing: values.missing || since !== undefined,
    sinceMs: since === undefined ? 0 : pastTimeOf(since, '--since'),
  };
};

const countOf = (text: string, option: string): number => {
  const count = Number(text);
  if (!Number.isInteger(count) || count < 1) throw new Error(`${option} ${text}: 1 or more`);
  return count;
};

/** A time in the future is refused, because the benchmark would take its own results for outdated when it resumes. */
const pastTimeOf = (text: string, option: string): number => {
  const atMs = /^\d{4}-\d\d-\d\d(T[\d:.]+Z)?$/.test(text) ? Date.parse(text) : Number.NaN;
  if (atMs <= Date.now()) return atMs;
  throw new Error(`${option} ${text}: a past date or time, such as 2026-11-23 or 2026-11-23T10:00Z`);
};

const oneOf = <Name extends string>(names: readonly Name[], requested: string, option: string): Name => {
  const name = names.find((each) => each === requested);
  if (name === undefined) throw new Error(`${option} ${requested}: there are ${names.join(', ')}`);
  return name;
};

/** The command that repeats the benchmark, without machine-specific paths. */
export const commandOf = ({ runs, only, sections, controllers, settings, profiles, watchS }: Options): string =>
  [
    `npm run bench -- --runs ${runs}`,
    ...sections.map((name) => `--section ${name}`),
    ...only.map((name) => `--only ${name}`),
    ...controllers.map((name) => `--controller ${name}`),
    ...settings.map((name) => `--settings ${name}`),
    ...profiles.map((name) => `--profile ${name}`),
    ...(watchS === WATCH_S ? [] : [`--watch ${watchS}`]),
  ].join(' ');
