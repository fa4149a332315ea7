import { runInNewContext } from 'node:vm';
import { describe, expect, it } from 'vitest';
import { drawSample, operandsAt, operandsOf } from '../../../tools/mutations/operands.ts';
import { createWatch, WATCH, withDropped, withWatched } from '../../../tools/mutations/rewrite.ts';

const SOURCE = "(a && (b || 'é' === c) && d) || (e ?? false)";
const OPERANDS = operandsOf('sample.ts', SOURCE);
const BOTH = [false, true];
const INPUTS = BOTH.flatMap((a) =>
  BOTH.flatMap((b) => ['é', 'x'].flatMap((c) => BOTH.flatMap((d) => BOTH.map((e) => ({ a, b, c, d, e }))))),
);
const evaluate = (source: string, input: object, watch?: unknown): unknown =>
  runInNewContext(source, { ...input, [WATCH]: watch });

it('finds each operand of a chain, and those inside it', () => {
  expect(OPERANDS.map(({ id, text }) => `${id} ${text}`)).toEqual([
    "sample.ts:1:2 a && (b || 'é' === c) && d",
    'sample.ts:1:2+ a',
    "sample.ts:1:8 b || 'é' === c",
    'sample.ts:1:8+ b',
    "sample.ts:1:13 'é' === c",
    'sample.ts:1:27 d',
    'sample.ts:1:34 e ?? false',
  ]);
});

it.each([
  [['a'], "((b || 'é' === c) && d) || e"],
  [['b'], "(a && 'é' === c && d) || e"],
  [['e ?? false', 'd'], "a && (b || 'é' === c)"],
  [["b || 'é' === c", 'b'], '(a && d) || e'],
])('dropping %j leaves %s', (texts, expected) => {
  const dropped = withDropped(
    SOURCE,
    OPERANDS.filter(({ text }) => texts.includes(text)),
  );
  expect(INPUTS.map((input) => evaluate(dropped, input))).toEqual(INPUTS.map((input) => evaluate(expected, input)));
});

describe('a watched source', () => {
  const watch = (source: string, input: object) => {
    const decisive = new Set<string>();
    const result = evaluate(withWatched(source, operandsOf('sample.ts', source)), input, createWatch(decisive));
    return { result, decisive };
  };

  it('has the same result, and notes every operand without which it would have another', () => {
    for (const input of INPUTS) {
      const { result, decisive } = watch(SOURCE, input);
      const needed = OPERANDS.filter((operand) => evaluate(withDropped(SOURCE, [operand]), input) !== result);
      expect(result).toBe(evaluate(SOURCE, input));
      expect([...decisive]).toEqual(expect.arrayContaining(needed.map(({ id }) => id)));
    }
  });

  it('notes an operand that prevents an error, but none that a later one repeats', () => {
    expect(watch('a !== null && a.b', { a: null }).decisive).toEqual(new Set(['sample.ts:1:1']));
    expect(watch('a && b', { a: false, b: false }).decisive).toEqual(new Set());
  });
});

it('draws the same sample for the same seed, and no operand twice', () => {
  const all = operandsAt('src/core/safety');
  expect(drawSample(all, 20, 1)).toEqual(drawSample(all, 20, 1));
  expect(drawSample(all, 20, 2)).not.toEqual(drawSample(all, 20, 1));
  expect(new Set(drawSample(all, 20, 1)).size).toBe(20);
  expect(drawSample(all, 1e6, 1)).toEqual(all);
});
