/** The Lambda alias through which a function answers only checks. infra/stack/checks-alias.cjs creates it. */
const ALIAS = 'checks';

export const withChecksAlias = (functionName: string): string => `${functionName}:${ALIAS}`;

/** The qualifier is the eighth part of a function's ARN. */
export const isChecksAlias = (invokedArn = ''): boolean => invokedArn.split(':')[7] === ALIAS;
