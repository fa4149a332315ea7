/** Splits the deployer's policy into managed policies if it is too large to be a role's inline policy. */
import type { PolicyDocument, PolicyStatement } from './deployer-policy.ts';
import { ROLE_CHARS_MAX } from './role-sizes.ts';

/** The limit for one managed policy, not counting whitespace (IAM quotas). */
export const MANAGED_CHARS_MAX = 6_144;

const fits = (policy: PolicyDocument, limit: number): boolean => JSON.stringify(policy).length <= limit;

/** @returns policies that together allow exactly what `policy` allows; none if `policy` fits into a role as it is */
export const splitPolicy = (policy: PolicyDocument): readonly PolicyDocument[] => {
  if (fits(policy, ROLE_CHARS_MAX)) return [];
  const fitsManaged = (...Statement: readonly PolicyStatement[]): boolean =>
    fits({ ...policy, Statement }, MANAGED_CHARS_MAX);
  // A statement grows with the fleets only by its resources.
  const piecesOf = (statement: PolicyStatement): readonly PolicyStatement[] => {
    const { Resource } = statement;
    if (Resource.length === 1 || fitsManaged(statement)) return [statement];
    const half = Math.ceil(Resource.length / 2);
    return [Resource.slice(0, half), Resource.slice(half)].flatMap((some) =>
      piecesOf({ ...statement, Resource: some }),
    );
  };
  const parts: PolicyStatement[][] = [];
  for (const piece of policy.Statement.flatMap(piecesOf)) {
    const part = parts.find((each) => fitsManaged(...each, piece));
    if (part === undefined) parts.push([piece]);
    else part.push(piece);
  }
  return parts.map((Statement) => ({ ...policy, Statement }));
};
