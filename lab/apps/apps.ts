/** The applications that the lab's hosts can run. */
import { PLAN } from '../run/interfaces.ts';

export const APP_NAMES = ['plain', 'spring', 'cas'] as const;
export type AppName = (typeof APP_NAMES)[number];

/** The session map's `in-memory-format`. */
export const SESSION_FORMATS = ['BINARY', 'OBJECT'] as const;
export type SessionFormat = (typeof SESSION_FORMATS)[number];

/** Fields of the fleet's entry in the fleets file, by their dotted path. */
type FleetFields = Readonly<Record<string, unknown>>;

/** How an application differs from the plain API server in member/. */
export interface App {
  /** The load balancer's health check. */
  readonly health?: { readonly port: number; readonly path: string };
  readonly fleetFields?: FleetFields;
  /** Further fields, for a fleet with a standby group. */
  readonly standbyFields?: FleetFields;
  /** The members have no REST API, whatever the options. */
  readonly isRestOff?: true;
  /** The number of members in each group, if the scenario has a standby group. */
  readonly sizeWithStandby?: number;
  readonly maxUsers?: number;
  /** The limit on requests per second of all users together. */
  readonly maxPerSecond?: number;
  /** The limit on concurrent logins, because a server that has just started cannot answer more within the timeout. */
  readonly loginsAtOnce?: number;
  /** It has none of the switches with which the lab injects faults into a JVM. */
  readonly lacksSwitches?: true;
  /** The scenarios that it supports; all when absent. */
  readonly scenarios?: readonly string[];
  /** Read by hosts/bin/api-server. */
  readonly environment?: Readonly<Record<string, string>>;
}

/** Bytecode verification is off to shorten the startup. */
const UNVERIFIED = '-XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote';

export const SPRING = {
  mainClass: 'quorate.lab.SpringShop',
  sessionMap: 'spring:session:sessions',
  health: { port: PLAN.managementPort, path: '/actuator/health' },
  /** A health check that needs a thread of the users' request pool. */
  readiness: { port: PLAN.applicationPort, path: '/readyz' },
  /** A page on the users' port that needs no login. */
  publicPath: '/about',
} as const;

const spring: App = {
  health: SPRING.health,
  fleetFields: { application: SPRING.health, memory: { port: PLAN.managementPort, path: '/actuator/prometheus' } },
  standbyFields: { 'sessions.maps': [SPRING.sessionMap], 'routing.verify': { path: SPRING.publicPath } },
  // A request takes 7 ms of CPU time (measured), and at 100 per second the six servers of a failover overload two cores.
  maxPerSecond: 60,
  loginsAtOnce: 4,
  environment: {
    MAIN_CLASS: SPRING.mainClass,
    WARM_UP: 'on',
    // Spring's classes do not fit into the plain server's 64 MB of Metaspace.
    METASPACE_MB: '160',
    // The heap has a fixed size, because growing it pauses a healthy member (measured: 0.35 s). It would grow when
    // another member hangs and Tomcat's 200 threads take 40 MB.
    APP_OPTS: `-Xms384m -Xmx384m -Xmn192m -XX:MetaspaceSize=128m ${UNVERIFIED}`,
  },
};

const CAS_HEALTH = { port: PLAN.applicationPort, path: '/cas/actuator/health' };

/** The fields are the recipe of docs/frameworks.md. */
const cas: App = {
  health: CAS_HEALTH,
  fleetFields: {
    'member.cluster': 'dev',
    application: CAS_HEALTH,
    memory: { port: PLAN.applicationPort, format: 'actuator', path: '/cas/actuator/metrics' },
  },
  standbyFields: {
    // The lab's listener is HTTP, and CAS redirects such a request for Actuator to HTTPS.
    'routing.verify': { status: 302 },
    'sessions.maps': [
      'ticketGrantingTicketsCache',
      'serviceTicketsCache',
      'proxyGrantingTicketsCache',
      'proxyTicketsCache',
      'transientSessionTicketsCache',
    ],
  },
  isRestOff: true,
  // A start takes 48 s of CPU time (measured), and six servers overload two cores.
  sizeWithStandby: 2,
  // Each user returns every 5 s, and so repeats a request that a hung member still blocks.
  maxUsers: 20,
  maxPerSecond: 4,
  loginsAtOnce: 2,
  lacksSwitches: true,
  // Other scenarios need the switches.
  scenarios: ['hung-member', 'planned-move'],
  environment: {
    MAIN_CLASS: 'quorate.lab.CasServer',
    WARM_UP: 'on',
    METASPACE_MB: '320',
    // The old generation must outlast a run. With 256 MB it fills after three minutes, and the full collection pauses a
    // healthy member for 1.7 s (measured), which fails a request.
    APP_OPTS: `-Xms1024m -Xmx1024m -Xmn256m -XX:MetaspaceSize=192m ${UNVERIFIED}`,
  },
};

const APPS: Readonly<Record<AppName, App>> = { plain: {}, spring, cas };

export const appOf = (name: AppName = 'plain'): App => APPS[name];
