/** Where in a YAML text a field stands, also one that is taken over from another block. */
import { isAlias, isMap, isNode, isScalar, isSeq, type parseDocument, type Scalar } from 'yaml';

export type Path = readonly (string | number)[];
export type Document = ReturnType<typeof parseDocument>;

interface Place {
  /** Of the last key on the way that exists. */
  readonly offset: number;
  /** What stands at the end of the way; `null` when the way ends before. */
  readonly node: unknown;
}

export const find = (document: Document, path: Path): Place => {
  let node: unknown = document.contents;
  let offset = document.contents?.range?.[0] ?? 0;
  for (const segment of path) {
    const block = resolved(document, node);
    const item = isSeq(block) ? block.items[Number(segment)] : undefined;
    const next = item === undefined ? fieldAt(document, block, String(segment)) : { start: item, value: item };
    if (next === null || !isNode(next.start)) return { offset, node: null };
    offset = next.start.range?.[0] ?? offset;
    node = next.value;
  }
  return { offset, node: resolved(document, node) };
};

const resolved = (document: Document, node: unknown): unknown => (isAlias(node) ? node.resolve(document) : node);

interface Step {
  /** Where it begins: a key, or an item of a list. */
  readonly start: unknown;
  readonly value: unknown;
}

/** The field of a block: its own one, else the one that it takes over by `<<`. */
const fieldAt = (document: Document, block: unknown, name: string): Step | null => {
  if (!isMap(block)) return null;
  const own = block.items.find(({ key }) => isScalar(key) && String(key.value) === name);
  if (own !== undefined) return { start: own.key, value: own.value };
  for (const { key, value } of block.items) {
    for (const merged of isMergeKey(key) ? mergedBy(document, value) : []) {
      const found = fieldAt(document, merged, name);
      if (found !== null) return found;
    }
  }
  return null;
};

/** The library makes a symbol of it, so that a quoted "<<" is a name like any other. */
export const isMergeKey = (key: unknown): key is Scalar => isScalar(key) && typeof key.value === 'symbol';

export const mergedBy = (document: Document, value: unknown): readonly unknown[] => {
  const merged = resolved(document, value);
  return isSeq(merged) ? merged.items.map((each) => resolved(document, each)) : [merged];
};
