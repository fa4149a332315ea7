/**
 * IAM cannot look into a request, but it can allow one alias of a function. Through this alias the functions that change
 * something answer only checks (src/wiring/middleware.ts), so the doctor, query and scheduler roles cannot cause an action.
 */
/** @import { TemplateResources, TemplateString } from './types.d.ts' */

/** The same name is in src/config/checks-alias.ts. */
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
