/** Policy documents as the template has them, after its intrinsic functions are resolved. */
import { isRecord, optionalText, type Parameters } from '../gateway/parameters.ts';
import { type Condition, parseConditions } from './conditions.ts';

export interface Statement {
  /** The policy's owner: a role's logical id, or a function's ARN. */
  readonly owner: string;
  /** The policy's name; roles may share one. */
  readonly policy: string;
  /** The statement's `Sid`, or its position in the policy. */
  readonly sid: string;
  readonly effect: 'Allow' | 'Deny';
  /** The service principals; empty in role policies, and when the statement applies to all principals. */
  readonly services: readonly string[];
  readonly actions: readonly string[];
  readonly resources: readonly string[];
  readonly conditions: readonly Condition[];
}

/** Any other element is an error, because `NotAction` and similar elements would invert the meaning. */
const ELEMENTS = new Set(['Sid', 'Effect', 'Principal', 'Action', 'Resource', 'Condition']);

/** @throws Error on an element, effect or operator that the lab does not know. */
export const parsePolicy = (owner: string, policy: string, document: unknown): readonly Statement[] => {
  if (!isRecord(document)) throw new Error(`${owner}: a policy is not an object`);
  return [document['Statement']].flat().map((given, index) => {
    if (!isRecord(given)) throw new Error(`${owner}: a statement is not an object`);
    return { owner, policy, ...parseStatement(owner, index, given) };
  });
};

const parseStatement = (owner: string, index: number, given: Parameters): Omit<Statement, 'owner' | 'policy'> => {
  const sid = optionalText(given, 'Sid') ?? `${index + 1}`;
  const where = `${owner}/${sid}`;
  const unknown = Object.keys(given).find((name) => !ELEMENTS.has(name));
  if (unknown !== undefined) throw new Error(`${where}: the lab knows no element ${unknown}`);
  const effect = given['Effect'];
  if (effect !== 'Allow' && effect !== 'Deny') {
    throw new Error(`${where}: Effect is Allow or Deny, found ${String(effect)}`);
  }
  return {
    sid,
    effect,
    services: servicesOf(given['Principal'], where),
    actions: textsOf(given['Action'], `${where}, Action`),
    // A trust policy has no `Resource`, because it applies to its own role.
    resources: given['Resource'] === undefined ? ['*'] : textsOf(given['Resource'], where),
    conditions: parseConditions(given['Condition'], where),
  };
};

const textsOf = (value: unknown, where: string): readonly string[] =>
  [value].flat().map((each) => {
    if (typeof each !== 'string') throw new Error(`${where}: text expected`);
    return each;
  });

const servicesOf = (principal: unknown, where: string): readonly string[] => {
  if (principal === undefined) return [];
  if (isRecord(principal) && principal['AWS'] === '*') return [];
  const service = isRecord(principal) ? principal['Service'] : undefined;
  if (service === undefined) {
    throw new Error(`${where}: the lab knows services and * as principals, and no others`);
  }
  return textsOf(service, where);
};
