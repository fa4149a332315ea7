/** Rewrites a source text, so that it drops operands or notes when dropping them would change a result. */
import type { Operand } from './operands.ts';

/** The text to insert before and after an operand. */
type Wrapper = (operand: Operand) => readonly [string, string];

/** Operands may contain each other, so the text only grows: an outer wrapper opens first and closes last. */
const wrap = (source: string, operands: readonly Operand[], wrapper: Wrapper): string => {
  const insertions = operands
    .flatMap((operand) => {
      const { start, end } = operand;
      const [before, after] = wrapper(operand);
      return [
        { at: start, order: start - end, text: before },
        { at: end, order: end - start, text: after },
      ];
    })
    .toSorted((a, b) => a.at - b.at || a.order - b.order);
  const pieces = insertions.map(({ at, text }, index) => source.slice(insertions[index - 1]?.at ?? 0, at) + text);
  return pieces.join('') + source.slice(insertions.at(-1)?.at ?? 0);
};

/** A dropped operand is not evaluated, and counts as `true` for `&&` and as `false` for `||`. */
export const withDropped = (source: string, operands: readonly Operand[]): string =>
  wrap(source, operands, ({ operator }) => [operator === '&&' ? '(true || (' : '(false && (', '))']);

/** The name of the global function that a watched source calls. */
export const WATCH = 'watchOperand';

export const withWatched = (source: string, operands: readonly Operand[]): string =>
  wrap(source, operands, ({ id, operator, rest }) => [
    `${WATCH}('${id}', ${operator === '&&'}, (`,
    `), ${rest === null ? 'null' : `() => ${rest}`})`,
  ]);

export type Watch = (id: string, neutral: boolean, value: unknown, rest: (() => unknown) | null) => unknown;

/**
 * Creates the function `WATCH`. It returns the operand's value, and adds the operand to `decisive` if the chain would
 * have another result without it. The core is pure, so evaluating the rest of a condition changes nothing. A chain of
 * other values, such as `list && table.shared(list)`, may fill a local cache, so its rest is not evaluated.
 */
export const createWatch = (decisive: Set<string>): Watch => {
  let isEvaluatingRest = false;
  const differs = (rest: () => unknown, value: unknown): boolean => {
    isEvaluatingRest = true;
    try {
      return !Object.is(rest(), value);
    } catch {
      return true;
    } finally {
      isEvaluatingRest = false;
    }
  };
  return (id, neutral, value, rest) => {
    const endsChain = rest === null ? value !== neutral : Boolean(value) !== neutral;
    if (!endsChain || isEvaluatingRest || decisive.has(id)) return value;
    if (rest === null || typeof value !== 'boolean' || differs(rest, value)) decisive.add(id);
    return value;
  };
};
