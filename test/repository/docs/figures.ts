/**
 * The figures that the manual takes from the code and from pinned stories. A comment after a figure names its source:
 *
 *   10 s<!--=silenceTolerance-->      a field of `policy`, or of a profile as in `careful.silenceTolerance`
 *   12 s<!--=restart.STOP_MS-->       a constant, or a sum as in `A_MS+B_MS`. The file is needed if two have that name.
 *   2 minutes<!--=budget.hurt-->      a multiple of the failure budget; `spent.link` is when a symptom has spent it
 *   12 s<!--@hang:kill-->             a story's first action or message of that kind, its `outage`, or what is `lost`
 *   is lost<!--@hang:no-loss-->       a claim that the story has no `loss`, no `action`, or no event of that kind
 *
 * The stories are in test/simulation/stories/manual.ts.
 */
import { globSync } from 'node:fs';
import { basename } from 'node:path';
import { DEFAULT_POLICY, FAST, PROFILES } from '../../../src/core/policy.ts';
import { pinnedLineOf } from '../../simulation/stories/sample.ts';
import { PRODUCTION } from '../../simulation/world/fleet.ts';
import { read } from './manual.ts';

const SOURCES = [...globSync('src/core/**/*.ts'), 'test/simulation/world/unended.ts'].map((path) => ({
  file: basename(path, '.ts'),
  text: read(path),
}));

/** Most constants are private to their module, so this reads them from the source. */
const numberIn = (file: string | undefined, before: string): number => {
  const found = SOURCES.filter((each) => file === undefined || each.file === file).flatMap(
    ({ text }) => new RegExp(String.raw`${before}([\d_.]+)\b[,; ]`).exec(text)?.[1] ?? [],
  );
  if (found.length !== 1) throw new Error(`${found.length} files have a number after ${before}`);
  return Number(found.join().replaceAll('_', ''));
};

const constantOf = (file: string | undefined, name: string): number =>
  numberIn(file, `const ${name} = `) * (name.endsWith('_S') ? 1_000 : 1);

const POLICIES: Readonly<Record<string, object>> = { balanced: DEFAULT_POLICY, careful: PROFILES.careful, fast: FAST };

/** @returns milliseconds, or a count */
const codeValueOf = (source: string): number => {
  const [name = '', scope] = source.split('.').toReversed();
  if (/^[A-Z]/.test(name)) return name.split('+').reduce((sum, each) => sum + constantOf(scope, each), 0);
  if (name === 'boot') return PRODUCTION.bootMs;
  if (scope === 'budget') return DEFAULT_POLICY.failureBudgetMs * numberIn('checks', `\\n  ${name}: `);
  if (scope === 'spent') return DEFAULT_POLICY.failureBudgetMs / numberIn('failure-budget', `RATES = .*\\b${name}: `);
  const fields = new Map(Object.entries(POLICIES[scope ?? 'balanced'] ?? {}));
  const value: unknown = fields.get(`${name}Ms`) ?? fields.get(name);
  if (typeof value !== 'number') throw new Error(`no policy has the field ${source}`);
  return value;
};

const pinnedOf = (source: string): { readonly line: string; readonly what: string } => {
  const [story = '', what = ''] = source.split(':');
  const line = pinnedLineOf('manual', story);
  if (line === undefined) throw new Error(`the story ${story} is not pinned`);
  return { line, what };
};

const patternOf = (what: string): RegExp =>
  ({ outage: /outage (\d+) s/, lost: /LOST (\d+)/, loss: /LOST (\d+)/, action: /^[^|]+\| (\d)/ })[what] ??
  new RegExp(String.raw`(\d+\.\d) ${what}\b`);

/** @returns milliseconds, or a percentage */
const storyValueOf = (source: string): number => {
  const { line, what } = pinnedOf(source);
  const [, found] = patternOf(what).exec(line) ?? [];
  if (found === undefined) throw new Error(`the example needs new words, because it has no ${what}: ${line}`);
  return Math.round(Number(found)) * (what === 'lost' ? 1 : 1_000);
};

const UNITS: Readonly<Record<string, number>> = { s: 1_000, minute: 60_000, hour: 3_600_000 };
const FIGURE = /\d[\d.]*(?: (ms|s|%|minute|hour)s?)?<!--([=@])(\S+?)-->/g;

/** The text with the present value of each figure, in the unit that its author chose. */
export const withFigures = (text: string): string =>
  text.replaceAll(FIGURE, (_, unit: string | undefined, kind: string, source: string) => {
    const value = (kind === '=' ? codeValueOf(source) : storyValueOf(source)) / (UNITS[unit ?? ''] ?? 1);
    const plural = (unit === 'minute' || unit === 'hour') && value !== 1 ? 's' : '';
    return `${Number(value.toFixed(1))}${unit === undefined ? '' : ` ${unit}${plural}`}<!--${kind}${source}-->`;
  });

/** The sources that follow no figure, unless they are claims that hold. */
export const falseClaimsIn = (text: string): readonly string[] =>
  [...text.replaceAll(FIGURE, '').matchAll(/<!--[=@](\S+?)-->/g)].flatMap(([, source = '']) => {
    const { line, what } = pinnedOf(source);
    return what.startsWith('no-') && !patternOf(what.slice(3)).test(line) ? [] : [`${source}: ${line}`];
  });
