/** Finds the operands of `&&` and `||` in the core, and draws samples of them. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type ESTree, parseSync, Visitor } from 'rolldown/utils';
import { seededDraw } from '../../test/simulation/world/draw.ts';
import { CHECKOUT } from '../test/projects.ts';

export const CORE = 'src/core';

export interface Operand {
  /** `FILE:LINE:COLUMN`. Of two operands that begin at the same column, the inner one has a `+` appended. */
  readonly id: string;
  readonly file: string;
  readonly line: number;
  /** Offsets in the file's text. */
  readonly start: number;
  readonly end: number;
  readonly text: string;
  readonly operator: '&&' | '||';
  /** The operands that follow in the same chain, as one expression. `null`: this operand is the last. */
  readonly rest: string | null;
}

/** `a && b && c` has three operands, although the parser nests it as `(a && b) && c`. */
const chainOf = (node: ESTree.Expression, operator: string): readonly ESTree.Expression[] =>
  node.type === 'LogicalExpression' && node.operator === operator
    ? [...chainOf(node.left, operator), ...chainOf(node.right, operator)]
    : [node];

export const operandsOf = (file: string, source: string): readonly Operand[] => {
  const operands = new Map<string, Operand>();
  const visited = new Set<ESTree.Expression>();
  const textOf = ({ start, end }: ESTree.Span): string => source.slice(start, end);
  new Visitor({
    LogicalExpression: (node) => {
      const { operator } = node;
      if (operator === '??') return;
      const chain = chainOf(node, operator).filter((each) => !visited.has(each));
      for (const [index, each] of chain.entries()) {
        visited.add(each);
        const { start, end } = each;
        const before = source.slice(0, start).split('\n');
        const line = before.length;
        let id = `${file}:${line}:${(before.at(-1)?.length ?? 0) + 1}`;
        while (operands.has(id)) id += '+';
        const later = chain.slice(index + 1).map((next) => `(${textOf(next)})`);
        const rest = later.length === 0 ? null : later.join(operator);
        operands.set(id, { id, file, line, start, end, text: textOf(each), operator, rest });
      }
    },
  }).visit(parseSync(file, source, { preserveParens: false }).program);
  return [...operands.values()].toSorted((a, b) => a.start - b.start);
};

/** @param place a folder or a file of the core, `FILE:LINE`, or an operand's id */
export const operandsAt = (place: string): readonly Operand[] => {
  const [path = '', line, column] = place.replace(/\/$/, '').split(':');
  return globSync(`${CORE}/**/*.ts`, { cwd: CHECKOUT })
    .map((file) => file.replaceAll('\\', '/'))
    .filter((file) => file === path || file.startsWith(`${path}/`))
    .toSorted()
    .flatMap((file) => operandsOf(file, readFileSync(join(CHECKOUT, file), 'utf8')))
    .filter(
      (operand) => line === undefined || (column === undefined ? operand.line === Number(line) : operand.id === place),
    );
};

/** Draws without replacement, and keeps the order of `items`. */
export const drawSample = <T>(items: readonly T[], count: number, seed: number): readonly T[] => {
  const draw = seededDraw(seed);
  const left = [...items];
  const drawn = new Set<T>();
  while (drawn.size < count && left.length > 0) for (const each of left.splice(draw(left.length), 1)) drawn.add(each);
  return items.filter((each) => drawn.has(each));
};
