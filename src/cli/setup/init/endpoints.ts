/**
 * The application's health and metrics endpoints: their syntax in answers, and defaults derived from the load
 * balancer's health check.
 */
import type { TargetEndpoint, TargetGroupSettings } from '../../../aws/inventory/target-group-settings.ts';
import type { GroupResources } from './aws-groups.ts';
import { NONE, type Syntax } from './dialogue.ts';

export interface Application {
  readonly port: number;
  readonly path: string;
  readonly https?: true;
}

export interface Metrics {
  readonly format: string;
  readonly port: number;
  readonly path: string;
}

export const HEALTH: Syntax<Application> = {
  example: 'http:8080/health',
  parse: (text) => {
    const [, secure, port, path] = /^http(s)?:(\d{1,5})(\/[!-~]*)$/i.exec(text) ?? [];
    if (path === undefined) return null;
    return { port: Number(port), path, ...(secure !== undefined && { https: true }) };
  },
};

export const METRICS: Syntax<Metrics> = {
  example: 'prometheus:8080/metrics',
  parse: (text) => {
    const [, format = '', port, path] = /^(prometheus|actuator|jolokia):(\d{1,5})(\/[!-~]*)$/.exec(text) ?? [];
    return path === undefined ? null : { format, port: Number(port), path };
  },
};

/** The target group that serves user requests. */
export const mainTargetGroup = ({ routes, targetGroups }: GroupResources): TargetGroupSettings | undefined =>
  targetGroups.find(({ arn }) => arn === routes[0]?.targetGroups[0]) ?? targetGroups[0];

export interface HealthCheck {
  /**
   * The target group's endpoints as `PROTOCOL:PORT`: first the one for health checks, then the one for user traffic if
   * it differs.
   */
  readonly endpoints: readonly string[];
  /** Empty if Quorate cannot use the health check. */
  readonly path: string;
  /** The statuses that the load balancer accepts. */
  readonly matcher: string;
}

export const healthCheckOf = (group: TargetGroupSettings | undefined): HealthCheck => {
  if (!group?.traffic || !group.checked) return { endpoints: [], path: '', matcher: '' };
  const endpoint = ({ protocol, port }: TargetEndpoint): string =>
    `${protocol === 'HTTPS' || protocol === 'TLS' ? 'https' : 'http'}:${port}`;
  const checked = endpoint(group.checked);
  const traffic = endpoint(group.traffic);
  const path = group.path ?? '';
  // Hazelcast's own health path is not used as the application's health endpoint. It hangs on every member while any
  // one member is unresponsive, so it says nothing about the application.
  if (path.startsWith('/hazelcast/')) return { endpoints: [traffic], path: '', matcher: '' };
  return {
    endpoints: [...new Set([checked, traffic])],
    path: group.description.ProtocolVersion === 'GRPC' ? '' : path,
    matcher: group.description.Matcher?.HttpCode ?? '200',
  };
};

/**
 * Proposes the application's health endpoint. The load balancer's health check is preferred if it accepts only 2xx, as
 * Quorate does. A check that also accepts other statuses may be passing on a redirect to the login page.
 * @param answering an endpoint that returned 2xx on the host; `none` if no endpoint did, `undefined` if the host was
 * not queried
 */
export const proposeHealth = (
  { endpoints, path, matcher }: HealthCheck,
  answering: string | undefined,
  notes: string[],
): string => {
  const checked = path === '' ? NONE : `${endpoints[0]}${path}`;
  if (checked !== NONE && /^2\d\d([,-]2\d\d)*$/.test(matcher)) return checked;
  const proposal = answering ?? checked;
  if (proposal === NONE) {
    notes.push('no health endpoint that returns 2xx was found: set application in the fleets file');
  } else if (answering === undefined) {
    notes.push(`the load balancer accepts ${matcher} from ${path}: check that it returns 2xx`);
  }
  return proposal;
};
