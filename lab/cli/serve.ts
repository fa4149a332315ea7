/**
 * `npm run lab -- cloud`: serves the emulated region, with a running fleet, to any program on this machine until it is
 * interrupted.
 */
import { mkdir, mkdtemp, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { enter } from '../namespaces/enter.ts';
import { startRelay } from '../namespaces/relay.ts';
import { canRehearse, type RunOptions } from '../run/launch.ts';
import { PATHS } from '../setup/paths.ts';
import { prepareFleet } from '../setup/prepare.ts';
import { type LabOptions, runOptionsOf } from './options.ts';

/** The argument of `serve-inside.ts`. */
export interface Served {
  readonly logs: string;
  /**
   * The Unix socket to which the relay forwards requests. It is in the system's temporary folder, because socket paths
   * must be short.
   */
  readonly socket: string;
  /** The socket for `npm run drill`, in the same folder. */
  readonly drillSocket: string;
  /** The endpoint's URL for programs outside the lab. */
  readonly endpoint: string;
  /** A fleet with unreviewed default settings. */
  readonly isUntuned: boolean;
  /** A fleet without tags, whose security groups do not admit the probers. */
  readonly isUnprepared: boolean;
  readonly requiresBoundary: boolean;
  /** The application and its settings, as a scenario would get them. */
  readonly fleet: Omit<RunOptions, 'build'>;
  /** Present for an account without a fleet, whose load balancer programs outside the lab must reach. */
  readonly balancer?: BalancerRelay;
}

export interface BalancerRelay {
  readonly socket: string;
  /** The address and port outside the lab. */
  readonly host: string;
}

/**
 * The host is an IP address, because the AWS SDK then puts S3 bucket names in the URL path instead of the host name.
 */
const HOST = '127.0.0.1';

const relayBalancer = async (socket: string): Promise<BalancerRelay> => ({
  socket,
  host: `${HOST}:${await startRelay({ host: HOST, port: 0 }, { path: socket })}`,
});

/** @returns the exit code. @throws Error when the port is taken. */
export const serve = async (options: LabOptions): Promise<number> => {
  const { port, untuned: isUntuned = false, unprepared: isUnprepared = false } = options;
  if (!canRehearse()) return 2;
  await prepareFleet(options.app);
  await mkdir(PATHS.logs, { recursive: true });
  const logs = await mkdtemp(join(PATHS.logs, 'cloud-'));
  const folder = await mkdtemp(join(tmpdir(), 'quorate-lab-'));
  const socket = join(folder, 'aws');
  // On SIGINT the inner processes exit by themselves. This process then removes the folder and exits.
  process.once('SIGINT', () => {});
  const drillSocket = join(folder, 'drill');
  let link: string | undefined;
  try {
    const bound = (await startRelay({ host: HOST, port }, { path: socket })) ?? port;
    link = PATHS.drill(bound);
    // A lab that was killed leaves its link behind.
    await rm(link, { force: true });
    await symlink(drillSocket, link);
    const endpoint = `http://${HOST}:${bound}`;
    const told: Served = {
      logs,
      socket,
      drillSocket,
      endpoint,
      isUntuned,
      isUnprepared,
      requiresBoundary: options.boundary === true,
      fleet: runOptionsOf('cloud', options, 0),
      ...(options.empty && { balancer: await relayBalancer(join(folder, 'balancer')) }),
    };
    return await enter(join(PATHS.lab, 'cli/serve-inside.ts'), [JSON.stringify(told)]);
  } finally {
    if (link !== undefined) await rm(link, { force: true });
    await rm(folder, { recursive: true, force: true });
  }
};
