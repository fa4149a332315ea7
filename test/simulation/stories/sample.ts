/**
 * `STORIES=sample`, as in `npm test`, runs only the shortest pinned story of each outcome, and `STORIES=rest` runs only
 * the others. A story that does not run keeps its pinned line.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';

const FOLDER = join(import.meta.dirname, 'pinned');

/** Each pinned line, by its file and its story's name. */
const PINNED: ReadonlyMap<string, string> = new Map(
  readdirSync(FOLDER).flatMap((file) =>
    readFileSync(join(FOLDER, file), 'utf8')
      .trimEnd()
      .split('\n')
      .map((line) => [`${basename(file, '.txt')} ${line.split(' | ')[0]}`, line] as const),
  ),
);

/**
 * A story's outcome: the kinds of action, the loss, the blocking rules and the final state, without times, counts,
 * targets or messages.
 */
const outcomeOf = (line: string): string => {
  const [, actions = '', , , ...rest] = line.split(' | ');
  const kinds = new Set(actions.match(/(?<=\d )[a-z]\w+(?= )/g));
  return [...[...kinds].toSorted(), ...rest.map((each) => each.replace(/\d+ [s%]/g, ''))].join();
};

/** The time of the story's last action or message. */
const secondsOf = (line: string): number => Math.max(0, ...(line.match(/\d+\.\d(?= )/g) ?? []).map(Number));

/** Sorted longest first, because a `Map` keeps the last of several entries with the same key. */
const shortestOfOutcome = new Map(
  [...PINNED.values()].toSorted((a, b) => secondsOf(b) - secondsOf(a)).map((line) => [outcomeOf(line), line]),
);

export const pinnedLineOf = (file: string, name: string): string | undefined => PINNED.get(`${file} ${name}`);

/** A new story has no pinned line yet, and always runs. */
export const isSelected = (file: string, name: string): boolean => {
  const line = pinnedLineOf(file, name);
  const part = process.env['STORIES'];
  if (line === undefined || (part !== 'sample' && part !== 'rest')) return true;
  const isInSample = shortestOfOutcome.get(outcomeOf(line)) === line;
  return isInSample === (part === 'sample');
};
