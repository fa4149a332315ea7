/**
 * Defines the `checks` alias of the functions that can make changes. Invoked through this alias, a function answers
 * only read-only checks (src/wiring/middleware.ts). IAM cannot restrict a request's payload, but it can restrict a role
 * to one alias, so the doctor, query and scheduler roles cannot cause an action.
 */
/** @import { TemplateResources, TemplateString } from './types.d.ts' */

/** The alias name, which must match the one in src/config/checks-alias.ts. */
const NAME = 'checks';

/** @param {string} name the prefix of the function's logical id, such as `Command` */
const aliasIdOf = (name) => `${name}ChecksAlias`;

/** @type {(name: string) => TemplateString} */
const aliasArnOf = (name) => ({ Ref: aliasIdOf(name) });

/** @type {(names: readonly string[]) => TemplateResources} */
const aliasesOf = (names) =>
  Object.fromEntries(
    names.map((name) => [
      aliasIdOf(name),
      {
        Type: 'AWS::Lambda::Alias',
        Properties: {
          Name: NAME,
          Description: 'Answers only checks',
          FunctionName: { Ref: `${name}LambdaFunction` },
          FunctionVersion: '$LATEST',
        },
      },
    ]),
  );

module.exports = { aliasArnOf, aliasesOf };
