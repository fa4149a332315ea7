/** What the load balancer answers itself before it forwards a request: AWS WAF's block, and the redirect to a login. */
import type { IncomingMessage } from 'node:http';
import type { BalancerSpec, WebAclSpec } from '../../run/interfaces.ts';
import { LOGIN_COOKIE } from './cookie.ts';
import { matchingRule } from './routing.ts';

export type Rejection = { readonly status: 403 } | { readonly status: 302; readonly location: string };

/** @returns `null` if the request is forwarded. AWS WAF is evaluated before the listener's rules. */
export const rejectionOf = (spec: BalancerSpec, incoming: IncomingMessage): Rejection | null => {
  const { headers, socket } = incoming;
  if (spec.webAcl !== undefined && isBlocked(spec.webAcl, incoming)) return { status: 403 };
  const rule = matchingRule(spec, {
    headers,
    source: socket.remoteAddress,
    ...(socket.localPort && { port: socket.localPort }),
  });
  const isLoggedIn = headers.cookie?.split(/;\s*/).includes(LOGIN_COOKIE) === true;
  return rule?.loginUrl === undefined || isLoggedIn ? null : { status: 302, location: rule.loginUrl };
};

/** Of the core rule set, only `NoUserAgent_HEADER` is emulated. */
const isBlocked = ({ allowedSources }: WebAclSpec, { headers, socket }: IncomingMessage): boolean =>
  (headers['user-agent'] ?? '') === '' || allowedSources?.includes(socket.remoteAddress ?? '') === false;
