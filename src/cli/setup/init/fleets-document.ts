/** Edits a fleets file as a YAML document, so that its comments are preserved. */
import { type Document, isCollection, isMap, isScalar } from 'yaml';
import type { StandbyAnswers } from './standby-questions.ts';

export type Field = readonly [name: string, value: unknown, comment: string];

/** Lists and small blocks are written on one line, as in the example. */
export const inline = (document: Document, value: unknown): unknown => {
  const node = document.createNode(value);
  if (isCollection(node)) node.flow = true;
  return node;
};

/** Appends a field to a block, with its comment above it. */
export const addField = (document: Document, path: readonly string[], [name, value, comment]: Field): void => {
  const block = document.getIn(path);
  if (!isMap(block)) throw new Error(`the fleets file has no block ${path.join('.')}`);
  const pair = document.createPair(name, inline(document, value));
  if (isScalar(pair.key)) pair.key.commentBefore = ` ${comment}`;
  block.add(pair);
};

export const standbyFields = ({ standby, routing, maps, discard }: StandbyAnswers): readonly Field[] => {
  const sessions: Field =
    discard.length === 0
      ? ['sessions', { maps }, 'Maps that are copied to the new cluster.']
      : [
          'sessions',
          { maps, discard },
          'Maps that are copied to the new cluster, and those whose entries a failover may destroy.',
        ];
  return [
    ['standby', standby, 'The failover target: an empty group whose members use a different cluster name.'],
    ['routing', routing, 'The listener or rule that routes traffic to the active group.'],
    ...(maps.length === 0 ? [] : [sessions]),
  ];
};

export const textOf = (document: Document): string =>
  document.toString({ lineWidth: 0 }).replaceAll(/: \[ (.*) \]/g, ': [$1]');
