/** The applications that the lab's hosts can run. */
import { PLAN } from '../run/interfaces.ts';

export const APP_NAMES = ['plain', 'spring'] as const;
export type AppName = (typeof APP_NAMES)[number];

/** The session map's `in-memory-format`. */
export const SESSION_FORMATS = ['BINARY', 'OBJECT'] as const;
export type SessionFormat = (typeof SESSION_FORMATS)[number];

/** How lab/apps/spring differs from the plain API server in lab/apps/member. */
export const SPRING = {
  sessionMap: 'spring:session:sessions',
  health: { port: PLAN.managementPort, path: '/actuator/health' },
  metrics: { port: PLAN.managementPort, path: '/actuator/prometheus' },
  /** A page on the users' port that needs no login. */
  publicPath: '/about',
  /**
   * The limit on requests per second. A request takes 7 ms of CPU time (measured), and at 100 per second the six
   * servers of a failover overload two cores.
   */
  maxPerSecond: 60,
  /** Read by hosts/bin/api-server. */
  environment: {
    MAIN_CLASS: 'quorate.lab.SpringShop',
    WARM_UP: 'on',
    // Spring's classes do not fit into the plain server's 64 MB of Metaspace.
    METASPACE_MB: '160',
    // The heap has a fixed size, because growing it pauses a healthy member (measured: 0.35 s). It would grow when
    // another member hangs and Tomcat's 200 threads take 40 MB. Bytecode verification is off to shorten the startup.
    APP_OPTS:
      '-Xms384m -Xmx384m -Xmn192m -XX:MetaspaceSize=128m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote',
  },
} as const;
