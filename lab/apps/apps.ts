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
  /** A request takes 7 ms of processor time (measured). At 100 a second, six servers in a failover overload two cores. */
  maxPerSecond: 60,
  /** Read by hosts/bin/api-server. */
  environment: {
    MAIN_CLASS: 'quorate.lab.SpringShop',
    WARM_UP: 'on',
    // Spring's classes do not fit into the plain server's 64 MB of Metaspace.
    METASPACE_MB: '160',
    // When a member hangs, Tomcat's 200 threads take 40 MB. A heap that must grow for them pauses a healthy member (measured: 0.35 s).
    // Skipping the verification of classes shortens the startup.
    APP_OPTS:
      '-Xms384m -Xmx384m -Xmn192m -XX:MetaspaceSize=128m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote',
  },
} as const;
