/**
 * Evaluates the policy of a topic or key for one caller. IAM's simulator cannot do that for a service or a role. A
 * condition that cannot be evaluated counts in the caller's favour, so that only a certain denial is reported.
 */
import { field } from '../../config/field.ts';
import { parseJson } from '../../text/parse-json.ts';

export interface Access {
  /** Every name under which a policy may list the caller: a service, or ARNs. */
  readonly principals: readonly string[];
  readonly action: string;
  /** The values of the condition keys that are known, by lower-case key. */
  readonly context: Readonly<Record<string, string>>;
}

/** `null`: unknown. */
type Truth = boolean | null;

export const policyAllows = (policy: string, access: Access): boolean => {
  const statements = [field(parseJson(policy), 'Statement') ?? []].flat();
  const truthsOf = (effect: string): readonly Truth[] =>
    statements.filter((each) => field(each, 'Effect') === effect).map((each) => applies(each, access));
  return !truthsOf('Deny').includes(true) && truthsOf('Allow').some((truth) => truth !== false);
};

const textsOf = (value: unknown): readonly string[] => [value ?? []].flat().map(String);

const entriesOf = (value: unknown): readonly (readonly [string, unknown])[] =>
  typeof value === 'object' && value !== null ? Object.entries(value) : [];

const matches = (pattern: string, text: string): boolean => {
  const escaped = pattern.replaceAll(/[\\^$.|+()[\]{}]/g, String.raw`\$&`);
  return new RegExp(`^${escaped.replaceAll('*', '.*').replaceAll('?', '.')}$`, 'i').test(text);
};

const applies = (statement: unknown, { principals, action, context }: Access): Truth => {
  const principal = field(statement, 'Principal');
  const named = principal === '*' ? ['*'] : entriesOf(principal).flatMap(([, names]) => textsOf(names));
  const actions = field(statement, 'Action');
  // A statement without one of these elements has `NotPrincipal` or `NotAction` instead.
  const truths = [
    principal === undefined ? null : named.some((name) => name === '*' || principals.includes(name)),
    actions === undefined ? null : textsOf(actions).some((pattern) => matches(pattern, action)),
    ...entriesOf(field(statement, 'Condition')).flatMap(([operator, keys]) =>
      entriesOf(keys).map(([key, wanted]) => holds(operator, textsOf(wanted), context[key.toLowerCase()])),
    ),
  ];
  if (truths.includes(false)) return false;
  return truths.includes(null) ? null : true;
};

const OPERATOR = /^(?:Bool|(?:String|Arn)(?<not>Not)?(?:Equals|Like)(?:IgnoreCase)?)(?:IfExists)?$/;

const holds = (operator: string, wanted: readonly string[], value: string | undefined): Truth => {
  const known = OPERATOR.exec(operator);
  if (known === null || value === undefined) return null;
  return wanted.some((pattern) => matches(pattern, value)) === (known.groups?.['not'] === undefined);
};
