/**
 * Rules that apply to every string in a fleets file, so that a new field is covered automatically. They reject variable
 * syntax, because some strings end up in the CloudFormation template, where it would be expanded: `${...}` by the
 * Serverless Framework, CloudFormation and IAM, and `{{resolve:...}}` by CloudFormation.
 */
import { field } from './field.ts';
import { found, NO_VARIABLES } from './wording.ts';
import type { Path } from './yaml-place.ts';
import type { UnlocatedProblem } from './yaml-source.ts';

interface Text {
  readonly path: Path;
  readonly text: string;
}

/** All strings in a value, including its field names. */
const textsIn = (value: unknown, path: Path = []): readonly Text[] => {
  if (typeof value === 'string') return [{ path, text: value }];
  if (typeof value !== 'object' || value === null) return [];
  if (Array.isArray(value)) return value.flatMap((item, at) => textsIn(item, [...path, at]));
  return Object.entries(value).flatMap(([name, inner]) => {
    const fieldPath = [...path, name];
    // YAML parses an unquoted `{{ name }}` as a block with one field, whose name is `{ name }`. The outer braces are
    // restored here, so that the text is recognised as a variable.
    const own = /^\{[^{]/.test(name) ? { path, text: `{${name}}` } : { path: fieldPath, text: name };
    return [own, ...textsIn(inner, fieldPath)];
  });
};

/**
 * The variable syntax of shells, Windows and template languages. `$` alone may be part of a name, as in `Order$Item`.
 */
const VARIABLE = /\$[{(]|\{\{|^\$[A-Z_][A-Z0-9_]*$|^%\w+%$/;

/**
 * Patterns of values that are probably mistakes, each with the advice for its error message. Variables are among them
 * because a fleets file has no variable substitution: a variable would be taken for a name, or be expanded unexpectedly
 * later.
 */
const PLACEHOLDER_PATTERNS: readonly (readonly [what: RegExp, allowed: string])[] = [
  [VARIABLE, NO_VARIABLES],
  [/^<[^<>]+>$/, 'the value itself in place of this'],
  [/^(["'`]).*\1$/, 'quotes once, or none'],
  [/.[,;]$/, 'the same without the sign at its end'],
];

/** Reports variables, placeholders and stray punctuation that would otherwise be taken for names. */
export const placeholderProblems = (file: unknown): readonly UnlocatedProblem[] =>
  textsIn(file).flatMap(({ path, text }) => {
    const [, allowed] = PLACEHOLDER_PATTERNS.find(([what]) => what.test(text)) ?? [];
    return allowed === undefined ? [] : [{ path, message: found(text, allowed) }];
  });

const ARN = /^arn:[^:]+:[^:]+:([^:]+):([^:]+):/;

/** All resources of a fleet must be in one region of one account, because the deployment can reach no other. */
export const foreignArns = (fleet: string, raw: unknown): readonly UnlocatedProblem[] => {
  const arns = textsIn(raw).flatMap(({ path, text }) => {
    const [, region, account] = ARN.exec(text) ?? [];
    return region === undefined ? [] : [{ path, place: `region ${region} of account ${account}` }];
  });
  const [first, ...others] = arns;
  return others
    .filter(({ place }) => place !== first?.place)
    .map(({ path, place }) => ({
      path: ['fleets', fleet, ...path],
      message: `found ${place}; allowed: ${first?.place}, as in ${first?.path.join('.')}`,
    }));
};

/**
 * Reports ARNs outside the deployment's account or region. Deploying rejects them too, but this check finds them before
 * a change is merged.
 */
export const arnsElsewhere = (file: unknown): readonly UnlocatedProblem[] =>
  textsIn(field(file, 'fleets'), ['fleets']).flatMap(({ path, text }) => {
    const [, region, account] = ARN.exec(text) ?? [];
    return Object.entries({ region, account }).flatMap(([name, place]) => {
      const configured = field(field(file, 'deploy'), name);
      return place === undefined || typeof configured !== 'string' || configured === place
        ? []
        : [{ path, message: `found ${name} ${place}; allowed: ${configured}, as in deploy.${name}` }];
    });
  });
