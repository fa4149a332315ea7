/** Locates a field in a YAML text, including a field that is merged in from another block. */
import { isAlias, isMap, isNode, isScalar, isSeq, type parseDocument, type Scalar } from 'yaml';

export type Path = readonly (string | number)[];
export type Document = ReturnType<typeof parseDocument>;

interface YamlPosition {
  /** The offset of the last existing key on the path. */
  readonly offset: number;
  /** The YAML node at the end of the path. `null`: the path does not exist. */
  readonly node: unknown;
}

export const find = (document: Document, path: Path): YamlPosition => {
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

interface YamlPathEntry {
  /** The node where the entry begins: a key, or a list item. */
  readonly start: unknown;
  readonly value: unknown;
}

/** Finds a field in a block, or else in the blocks that it merges in with `<<`. */
const fieldAt = (document: Document, block: unknown, name: string): YamlPathEntry | null => {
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

/**
 * Whether a key is YAML's merge key `<<`. The yaml library represents that key as a symbol, whereas a quoted "<<" stays
 * a string and is an ordinary field name.
 */
export const isMergeKey = (key: unknown): key is Scalar => isScalar(key) && typeof key.value === 'symbol';

export const mergedBy = (document: Document, value: unknown): readonly unknown[] => {
  const merged = resolved(document, value);
  return isSeq(merged) ? merged.items.map((each) => resolved(document, each)) : [merged];
};
