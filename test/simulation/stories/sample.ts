/**
 * Selects the stories to run. `STORIES=sample`, which `npm test` uses, runs only the shortest story for each outcome,
 * and `STORIES=rest` runs only the others. A skipped story keeps its line in the golden file.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

/** The entries of the golden files in a folder, keyed by file and story name. Each entry begins with that name. */
const entriesIn = (folder: string, separator: string): ReadonlyMap<string, string> =>
  new Map(
    readdirSync(join(import.meta.dirname, folder)).flatMap((file) =>
      readFileSync(join(import.meta.dirname, folder, file), 'utf8')
        .trimEnd()
        .split(separator)
        .map((entry) => [`${basename(file, '.txt')} ${entry.split(/ \| |\n/)[0]}`, entry] as const),
    ),
  );

const PINNED = entriesIn('pinned', '\n');
const TRACES = entriesIn('traces', '\n\n');

/** The actions that only undo an earlier one. Whether a story lasts until them makes no other outcome. */
const UNDOING = ['register', 'unsuspend', 'lift', 'exitStandby', 'endPreview', 'endCarry'];

/** A story's outcome: its other kinds of action, and whether data was lost. */
const outcomeOf = (line: string): string => {
  const [, actions = '', , , loss = ''] = line.split(' | ');
  const kinds = new Set(actions.match(/(?<=\d )[a-z]\w+(?= )/g)?.filter((kind) => !UNDOING.includes(kind)));
  return [...[...kinds].toSorted(), loss.replace(/\d+ %/, '')].join();
};

/** The time of the story's last action or message. */
const secondsOf = (line: string): number => Math.max(0, ...(line.match(/\d+\.\d(?= )/g) ?? []).map(Number));

/**
 * The shortest story for each outcome. The lines are sorted longest first, because a `Map` keeps the last entry for a
 * key.
 */
const shortestOfOutcome = new Map(
  [...PINNED.values()].toSorted((a, b) => secondsOf(b) - secondsOf(a)).map((line) => [outcomeOf(line), line]),
);

export const pinnedLineOf = (file: string, name: string): string | undefined => PINNED.get(`${file} ${name}`);
export const pinnedTraceOf = (file: string, name: string): string | undefined => TRACES.get(`${file} ${name}`);

/** Whether the story runs. A new story, which has no line in the golden file yet, always runs. */
export const isSelected = (file: string, name: string): boolean => {
  const line = pinnedLineOf(file, name);
  const part = process.env['STORIES'];
  if (line === undefined || (part !== 'sample' && part !== 'rest')) return true;
  const isInSample = shortestOfOutcome.get(outcomeOf(line)) === line;
  return isInSample === (part === 'sample');
};
