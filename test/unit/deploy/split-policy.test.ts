import { expect, it } from 'vitest';
import type { PolicyDocument, PolicyStatement } from '../../../src/deploy/deployer-policy.ts';
import { MANAGED_CHARS_MAX, splitPolicy } from '../../../src/deploy/split-policy.ts';

const statementOf = (action: string, resources: number): PolicyStatement => ({
  Effect: 'Allow',
  Action: [action],
  Resource: Array.from({ length: resources }, (_, n) => `arn:aws:ec2:eu-central-1:123456789012:security-group/sg-${n}`),
  Condition: { StringEquals: { key: action } },
});

const policyOf = (...Statement: readonly PolicyStatement[]): PolicyDocument => ({ Version: '2012-10-17', Statement });

const grantsOf = ({ Statement }: PolicyDocument): readonly string[] =>
  Statement.flatMap(({ Resource, ...rest }) => Resource.map((arn) => JSON.stringify([arn, rest])));

it('leaves a policy whole that fits into a role, although not into a managed policy', () => {
  expect(splitPolicy(policyOf(statementOf('a', 150)))).toEqual([]);
});

it('splits a larger policy into managed policies that allow the same, even if one statement is too large', () => {
  const policy = policyOf(statementOf('a', 3), statementOf('b', 250), statementOf('c', 60));

  const parts = splitPolicy(policy);

  expect(Math.max(...parts.map((part) => JSON.stringify(part).length))).toBeLessThanOrEqual(MANAGED_CHARS_MAX);
  expect(parts.flatMap(grantsOf).toSorted()).toEqual(grantsOf(policy).toSorted());
});
