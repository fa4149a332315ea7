/**
 * The name of a Lambda alias. A function that is invoked through this alias only runs checks, and refuses any request
 * that would change something. infra/stack/checks-alias.cjs creates the alias.
 */
const ALIAS = 'checks';

export const withChecksAlias = (functionName: string): string => `${functionName}:${ALIAS}`;

/**
 * Whether a function was invoked through the `checks` alias. The alias is the eighth colon-separated part of the
 * invoked ARN.
 */
export const isChecksAlias = (invokedArn = ''): boolean => invokedArn.split(':')[7] === ALIAS;
