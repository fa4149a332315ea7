/** Prints a story as TypeScript, to be pasted into test/simulation/stories/found.ts. */
import { inspect } from 'node:util';
import { at } from '../world/faults.ts';
import type { RandomStory } from './stories.ts';

const literalOf = (value: unknown): string =>
  inspect(value, { depth: null, breakLength: Infinity, compact: true })
    .replaceAll(/\b\d{13}\b/g, (ms) => `at(${(Number(ms) - at()) / 1_000})`)
    .replaceAll(/(?<=Ms: -?\d+)(?=000\b)/g, '_')
    .replaceAll(/(?<=\[) | (?=\])/g, '');

export const printStory = (name: string, { kind, fleet, troubles }: RandomStory): string =>
  [
    `${kind}Story(${literalOf(name)}, ${literalOf(fleet)}, [`,
    ...troubles.map((each) => `  ${literalOf(each)},`),
    ']),',
  ].join('\n');
