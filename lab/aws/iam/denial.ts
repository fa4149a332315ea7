/**
 * Builds AWS's access denied errors. All services share one message format (IAM user guide, "Troubleshoot access denied
 * error messages"), but the error code depends on the service.
 */
import { AwsError } from '../gateway/aws-error.ts';
import type { Call } from '../gateway/wire.ts';
import type { Request, Verdict } from './evaluate.ts';
import type { Statement } from './policy.ts';

export type Refusal = Exclude<Verdict, { readonly kind: 'allowed' }>;

/** The policy name that the lab gives to every resource-based policy, to distinguish it from role policies. */
export const OF_RESOURCE = 'resource';
const isOfResource = ({ policy }: Statement): boolean => policy === OF_RESOURCE;

/** @param user ARN of the caller's session. */
export const sentenceOf = (
  user: string,
  { action, resource }: Pick<Request, 'action' | 'resource'>,
  verdict: Refusal,
): string => {
  const on = resource === '*' ? '' : ` on resource: ${resource}`;
  const why =
    verdict.kind === 'denied'
      ? `with an explicit deny in ${verdict.by.some(isOfResource) ? 'a resource' : 'an identity'}-based policy`
      : `because no identity-based policy allows the ${action} action`;
  return `User: ${user} is not authorized to perform: ${action}${on} ${why}`;
};

export const denialOf = ({ service, protocol }: Call, sentence: string): AwsError => {
  if (protocol === 'ec2') {
    const message = `You are not authorized to perform this operation. ${sentence}`;
    return new AwsError('UnauthorizedOperation', message, 403);
  }
  if (protocol === 'query' || protocol === 's3') return new AwsError('AccessDenied', sentence, 403);
  return new AwsError('AccessDeniedException', sentence, service === 'lambda' ? 403 : 400);
};

/**
 * An error code that exists only in the lab. The lab returns it, instead of allowing the call, when it cannot determine
 * the call's resources.
 */
export const CANNOT_JUDGE = 'LabCannotJudge';

const CODES: ReadonlySet<string | null> = new Set([
  'AccessDenied',
  'AccessDeniedException',
  'UnauthorizedOperation',
  CANNOT_JUDGE,
]);

/** Whether an error code means that a permission was missing, or could not be evaluated. */
export const isDenial = (code: string | null): boolean => CODES.has(code);
