/** Predicts whether a listener rule matches the verification request (ALB guide, "Condition types for listener rules"). */
import type { Rule, RuleCondition } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { VerificationRequest } from '../../prober/verification-request.ts';

/**
 * The condition that limits the verification rule to the request's path. That rule comes before the team's own, so without
 * it the header would open pages that those rules block, or allow for some clients only. Empty: the path cannot be matched safely.
 */
export const onlyPathOf = ({ path }: VerificationRequest): readonly RuleCondition[] => {
  const [pathname = ''] = path.split('?');
  return PLAIN_PATH.test(pathname) && pathname.length <= PATTERN_LENGTH_MAX
    ? [{ Field: 'path-pattern', PathPatternConfig: { Values: [pathname] } }]
    : [];
};

/** The load balancer normalizes other paths before it matches them, and a request that misses the rule reaches the old group. */
const PLAIN_PATH = /^(\/(?!\.\.?(\/|$))[\w.~-]+)*\/?$/;
/** ELBv2's limit for a path pattern. */
const PATTERN_LENGTH_MAX = 128;

/** A condition that cannot be evaluated here, such as a source address or a regular expression, counts as a match. */
export const mayMatch = ({ Conditions = [] }: Rule, request: VerificationRequest): boolean =>
  Conditions.every((condition) => mayHold(condition, request));

const mayHold = (condition: RuleCondition, { path, headers }: VerificationRequest): boolean => {
  const [pathname = '', query] = path.split('?');
  switch (condition.Field ?? '') {
    case 'path-pattern':
      return mayBeAmong(condition.PathPatternConfig ?? condition, pathname, '');
    case 'host-header':
      return mayBeAmong(condition.HostHeaderConfig ?? condition, headers['host'] ?? ANY_ADDRESS, 'i');
    case 'http-request-method':
      return mayBeAmong(condition.HttpRequestMethodConfig ?? {}, 'GET', '');
    case 'http-header': {
      const { HttpHeaderConfig = {} } = condition;
      const value = headers[HttpHeaderConfig.HttpHeaderName?.toLowerCase() ?? ''];
      return value !== undefined && mayBeAmong(HttpHeaderConfig, value, 'i');
    }
    case 'query-string':
      return query !== undefined;
    default:
      return true;
  }
};

/** Stands for the load balancer's address. A host pattern ends in letters or a wildcard, so it treats all addresses alike. */
const ANY_ADDRESS = '10.0.0.1';

const mayBeAmong = (
  { Values = [], RegexValues = [] }: Pick<RuleCondition, 'Values' | 'RegexValues'>,
  text: string,
  flags: '' | 'i',
): boolean => RegexValues.length > 0 || Values.some((pattern) => toRegExp(pattern, flags).test(text));

/** `*` matches any number of characters, and `?` exactly one. */
const toRegExp = (pattern: string, flags: string): RegExp => {
  const escaped = pattern.replaceAll(/[.+^${}()|[\]\\]/g, String.raw`\$&`);
  return new RegExp(`^${escaped.replaceAll('*', '.*').replaceAll('?', '.')}$`, flags);
};
