/** Predicts whether a listener rule matches the verification request (ALB guide, "Condition types for listener rules"). */
import type { Rule, RuleCondition } from '@aws-sdk/client-elastic-load-balancing-v2';
import type { VerificationRequest } from '../../prober/verification-request.ts';

/**
 * Builds the condition that limits the verification rule to the path of the verification request. The rule is evaluated
 * before the team's own rules. Without this condition, the verification header would give access to pages that those
 * rules block or allow only for some clients. Returns an empty list if the path cannot be matched safely.
 */
export const onlyPathOf = ({ path }: VerificationRequest): readonly RuleCondition[] => {
  const [pathname = ''] = path.split('?');
  return PLAIN_PATH.test(pathname) && pathname.length <= PATTERN_LENGTH_MAX
    ? [{ Field: 'path-pattern', PathPatternConfig: { Values: [pathname] } }]
    : [];
};

/**
 * Matches paths that the load balancer leaves unchanged. It normalizes other paths before it evaluates rules, so the
 * verification request could miss its rule and reach the old group.
 */
const PLAIN_PATH = /^(\/(?!\.\.?(\/|$))[\w.~-]+)*\/?$/;
/** ELBv2's limit for the length of a path pattern, in characters. */
const PATTERN_LENGTH_MAX = 128;

/**
 * Whether the rule may match the verification request. A condition that cannot be evaluated here, such as a source
 * address or a regular expression, is assumed to match.
 */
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

/**
 * A placeholder for the `Host` header of a request that is sent to the load balancer's IP address. Any address will do:
 * a host pattern ends in letters or a wildcard, so it treats all IP addresses alike.
 */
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
