/** What a rule's target gets of an event: all of it, or the part that its `InputPath` names. */
import { asRecord, optionalText, type Parameters, record } from '../gateway/parameters.ts';

export type TargetInput = (event: string) => string;

/** @throws Error for what the lab does not know. */
export const targetInput = (target: Parameters): TargetInput => {
  if (target['InputTransformer'] !== undefined)
    throw new Error('the lab knows no InputTransformer');
  const path = optionalText(target, 'InputPath');
  if (path === undefined) return (event) => event;
  const [root, ...keys] = path.split('.');
  if (root !== '$') throw new Error(`the lab knows no path ${path}`);
  return (event) =>
    JSON.stringify(
      keys.reduce<Parameters>((from, key) => record(from, key), asRecord(JSON.parse(event))),
    );
};
