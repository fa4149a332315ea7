/**
 * The conditions that keep other clients out of the verification rule, which comes before the team's own rules. ELBv2 allows a rule
 * five values: the fleet's name, by which every version finds the rule, the path, and the three here.
 */
import { randomBytes } from 'node:crypto';
import type { Rule, RuleCondition } from '@aws-sdk/client-elastic-load-balancing-v2';
import { TOKEN_HEADER } from '../../prober/preview-header.ts';
import { TOKEN } from '../../prober/protocol.ts';

const TOKEN_BYTES = 16;

/** @param source the probers' address block; `null`: it is not known */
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

/** The rule itself is the only store of its token, so every invocation of the controller finds the same one. */
export const tokenOf = (rule: Rule | undefined): string | undefined =>
  rule?.Conditions?.find(
    ({ HttpHeaderConfig }) => HttpHeaderConfig?.HttpHeaderName?.toLowerCase() === TOKEN_HEADER,
  )?.HttpHeaderConfig?.Values?.find((value) => TOKEN.test(value));

export const limitsSource = ({ Conditions = [] }: Rule): boolean =>
  Conditions.some(({ Field }) => Field === 'source-ip');
