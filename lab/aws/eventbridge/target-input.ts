/**
 * Computes the input that a rule's target receives: the whole event, the part that `InputPath` selects, or the output
 * of `InputTransformer`.
 */
import { asRecord, optionalText, type Parameters, record, text } from '../gateway/parameters.ts';

export type TargetInput = (event: string) => string;

/** The returned function throws an Error for a path that does not start with `$`. */
export const targetInput = (target: Parameters): TargetInput => {
  if (target['InputTransformer'] !== undefined) {
    const transformer = record(target, 'InputTransformer');
    const paths = record(transformer, 'InputPathsMap');
    // Like EventBridge, the lab escapes nothing that it puts into the template.
    return (event) =>
      text(transformer, 'InputTemplate').replaceAll(/<(\w+)>/g, (_, name: string) =>
        String(valueAt(text(paths, name), event)),
      );
  }
  const path = optionalText(target, 'InputPath');
  return path === undefined ? (event) => event : (event) => JSON.stringify(valueAt(path, event));
};

const valueAt = (path: string, event: string): unknown => {
  const [root, ...keys] = path.split('.');
  if (root !== '$') throw new Error(`the lab knows no path ${path}`);
  return keys.reduce<unknown>((from, key) => asRecord(from)[key], JSON.parse(event));
};
