import { expect, it } from 'vitest';
import { remedyFor } from '../../../src/deploy/remedies.ts';

it.each([
  ['AWS provider credentials not found. Learn how to set up: <https://a.b>', 'found; set AWS_PROFILE'],
  ['The security token included in the request is expired', 'sign in again'],
  ['Stack is in ROLLBACK_COMPLETE state and can not be updated.', 'npx --no-install quorate remove'],
  [
    "1 validation error detected: Value at 'templateBody' failed to satisfy constraint: Member must have length less than or equal to 51200",
    'made by other means',
  ],
  [
    `Configuration error at 'provider.region': must be one of [${'us-east-1, '.repeat(40)}us-west-1]`,
    'such as eu-central-1',
  ],
  ['User x is not authorized to perform: cloudformation:CreateStack', 'allow that'],
])('%s: gives the remedy', (reason, remedy) => {
  expect(remedyFor(reason)).toMatch(/^[^;]*[^.;]; /);
  expect(remedyFor(reason)).toContain(remedy);
});

it.each([
  'StateTable: quorate-prod-state already exists',
  "Resource of type 'AWS::DynamoDB::Table' with identifier 'quorate-prod-state' already exists.",
])('%s: gives the remedy first, and states when it does not apply', (reason) => {
  expect(remedyFor(reason)).toMatch(
    /^quorate-prod-state already exists. After a remove, .*remove --state. If another stack .*-id quorate-prod-state$/,
  );
});

it('leaves a reason that it does not know as it is', () => {
  expect(remedyFor('Something new.')).toBe('Something new');
});
