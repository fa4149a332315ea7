/**
 * Builds the conditions that keep clients other than the probers from matching the verification rule, which is
 * evaluated before the team's own rules. ELBv2 allows five condition values per rule. Two are taken by the path and by
 * the fleet's name, which every Quorate version uses to find the rule. The other three are set here: a random token,
 * the method and the source address.
 */
import { randomBytes } from 'node:crypto';
import type { Rule, RuleCondition } from '@aws-sdk/client-elastic-load-balancing-v2';
import { TOKEN_HEADER } from '../../prober/preview-header.ts';
import { TOKEN } from '../../prober/protocol.ts';

const TOKEN_BYTES = 16;

/**
 * @param source the probers' CIDR block, or `null` if it is unknown, in which case the source address is not restricted
 */
export const newGuards = (source: string | null): readonly RuleCondition[] => [
  {
    Field: 'http-header',
    HttpHeaderConfig: {
      HttpHeaderName: TOKEN_HEADER,
      Values: [randomBytes(TOKEN_BYTES).toString('hex')],
    },
  },
  { Field: 'http-request-method', HttpRequestMethodConfig: { Values: ['GET'] } },
  ...(source === null ? [] : [{ Field: 'source-ip', SourceIpConfig: { Values: [source] } }]),
];

/**
 * Reads the random token from the verification rule's header condition. The token is stored nowhere else, so every
 * controller invocation finds the same one.
 */
export const tokenOf = (rule: Rule | undefined): string | undefined =>
  rule?.Conditions?.find(
    ({ HttpHeaderConfig }) => HttpHeaderConfig?.HttpHeaderName?.toLowerCase() === TOKEN_HEADER,
  )?.HttpHeaderConfig?.Values?.find((value) => TOKEN.test(value));

export const limitsSource = ({ Conditions = [] }: Rule): boolean =>
  Conditions.some(({ Field }) => Field === 'source-ip');
