/** Where the lab keeps what it downloads, builds and logs. All of it can be deleted at any time. */
import { dirname, join } from 'node:path';
import type { Line } from '../apps/release-lines.ts';

const LAB = dirname(import.meta.dirname);
const WORK = join(dirname(LAB), '.lab');

export const PATHS = {
  lab: LAB,
  work: WORK,
  /** Quorate's CLI. The lab runs it as a process and never imports it. */
  cli: join(dirname(LAB), 'bin/quorate.js'),
  /** The API server for a Hazelcast release line: `member.jar` and `lib/`. */
  member: (line: Line): string => join(WORK, `member-${line}`),
  /** The Spring Boot application, in the same layout. */
  spring: join(WORK, 'spring'),
  /** Apereo CAS, in the same layout, with its settings in `config/`. */
  cas: join(WORK, 'cas'),
  /** Python with moto. */
  venv: join(WORK, 'venv'),
  /** OpenTofu in `bin/`, and the AWS provider in `plugins/`. */
  terraform: join(WORK, 'terraform'),
  /** A clean Debian 12, for the boot script of the example fleet. */
  debian: join(WORK, 'debian'),
  /** What the runs deploy, in a folder for each process. */
  packages: join(WORK, 'packages'),
  logs: join(WORK, 'logs'),
  /** A link to the socket on which the `cloud` of this port takes the commands of `npm run drill`. */
  drill: (port: number): string => join(WORK, `drill-${port}`),
} as const;

/** The name that osls gives the template in a package. */
export const TEMPLATE = 'cloudformation-template-update-stack.json';

/** The fleets file from which the package in this folder was built. */
export const fleetsFileOf = (build: string): string => `${build}.yml`;
