/** Tests whether another listener rule could match the verification request before the verification rule does. */
import type { RuleCondition } from '@aws-sdk/client-elastic-load-balancing-v2';
import { expect, it } from 'vitest';
import { mayMatch } from '../../../../src/aws/routing/rule-match.ts';

const path = (...Values: string[]): RuleCondition => ({
  Field: 'path-pattern',
  PathPatternConfig: { Values },
});
const host = (...Values: string[]): RuleCondition => ({
  Field: 'host-header',
  HostHeaderConfig: { Values },
});
const header = (HttpHeaderName: string, ...Values: string[]): RuleCondition => ({
  Field: 'http-header',
  HttpHeaderConfig: { HttpHeaderName, Values },
});

it.each<[RuleCondition[], boolean]>([
  [[path('/api/*', '/h?alth')], true],
  [[path('/api/*', '/HEALTH', '/h.alth')], false],
  [[{ Field: 'path-pattern', Values: ['/*'] }], true],
  [[{ Field: 'path-pattern', PathPatternConfig: { RegexValues: ['^/api'] } }], true],
  [[host('*.EXAMPLE.com')], true],
  [[host('admin.example.com')], false],
  [[path('/*'), host('admin.example.com')], false],
  [[header('User-Agent', 'quo*')], true],
  [[header('X-Customer', '*')], false],
  [[{ Field: 'http-request-method', HttpRequestMethodConfig: { Values: ['POST'] } }], false],
  [[{ Field: 'query-string', QueryStringConfig: { Values: [{ Value: 'a' }] } }], false],
  [[{ Field: 'source-ip', SourceIpConfig: { Values: ['10.0.0.0/8'] } }], true],
])('%j: %s', (Conditions, expected) => {
  const headers = { host: 'shop.example.com', 'user-agent': 'Quorate' };
  expect(mayMatch({ Conditions }, { path: '/health', headers })).toBe(expected);
});

it('matches no host name while the request names an address', () => {
  const request = { path: '/health', headers: {} };
  expect(mayMatch({ Conditions: [host('*.example.com')] }, request)).toBe(false);
});
