/**
 * IAM cannot look into a request, but it can allow one alias of a function. Through this alias the functions that change
 * something answer only checks (src/wiring/middleware.ts), so the doctor, query and scheduler roles cannot cause an action.
 */

/** The same name is in src/config/checks-alias.ts. */
const NAME = 'checks';

/** @param name as the function's logical id begins, such as `Command` */
const aliasIdOf = (name) => `${name}ChecksAlias`;

const aliasArnOf = (name) => ({ Ref: aliasIdOf(name) });

/** @returns resources by logical id */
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
