/** The request that verifies a group through the load balancer. The probers send it, and the controller predicts its route. */
import type { Fleet, FleetRouting } from '../config/fleet.ts';
import { PREVIEW_HEADER, TOKEN_HEADER } from './preview-header.ts';

export interface VerificationRequest {
  readonly path: string;
  /** The names are in lower case. Without `host`, the Host header holds the load balancer's address. */
  readonly headers: Readonly<Record<string, string>>;
}

/** The rule `NoUserAgent_HEADER` of AWS WAF's core rule set blocks requests without this header. */
const USER_AGENT = 'Quorate';

export const verificationRequestOf = (
  { name, application }: Fleet,
  { verify = {} }: Extract<FleetRouting, { kind: 'application' }>,
  token?: string,
): VerificationRequest => ({
  path: verify.path ?? application?.path ?? '/',
  headers: {
    [PREVIEW_HEADER]: name,
    ...(token !== undefined && { [TOKEN_HEADER]: token }),
    'user-agent': USER_AGENT,
    ...(verify.host !== undefined && { host: verify.host }),
  },
});
