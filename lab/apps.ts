/** The applications that the lab's hosts can run. */
import { PLAN } from './parts.ts';

export const APP_NAMES = ['plain', 'spring'] as const;
export type AppName = (typeof APP_NAMES)[number];

/** The session map's `in-memory-format`. */
export const SESSION_FORMATS = ['BINARY', 'OBJECT'] as const;
export type SessionFormat = (typeof SESSION_FORMATS)[number];

/** How lab/spring differs from the plain API server in lab/member. */
export const SPRING = {
  sessionMap: 'spring:session:sessions',
  health: { port: PLAN.managementPort, path: '/actuator/health' },
  metrics: { port: PLAN.managementPort, path: '/actuator/prometheus' },
  /** A page on the users' port that needs no login. */
  publicPath: '/about',
  /** For host/bin/api-server. Spring's classes do not fit into the plain server's 64 MB of Metaspace. */
  environment: { MAIN_CLASS: 'quorate.lab.SpringShop', METASPACE_MB: '160' },
} as const;
