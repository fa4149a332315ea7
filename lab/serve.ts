/** `npm run lab -- cloud`: the lab's region with a fleet in it, for any program of this machine, until it is interrupted. */
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Conditions } from './conditions.ts';
import { enter } from './enter.ts';
import type { HostKind } from './host/kinds.ts';
import { conditionsOf, type LabOptions } from './options.ts';
import { PATHS } from './paths.ts';
import { prepare } from './prepare.ts';
import { canRehearse } from './rehearse.ts';
import { startRelay } from './relay.ts';

/** What `serve-inside.ts` is told. */
export interface Served {
  readonly logs: string;
  /** Its end of the way in; a path is short enough for a socket in the machine's own folder only. */
  readonly socket: string;
  /** As programs outside write it. */
  readonly endpoint: string;
  /** A fleet whose settings nobody has looked at. */
  readonly isUntuned: boolean;
  /** A fleet without tags, whose security groups do not admit the probers. */
  readonly isUnprepared: boolean;
  readonly host: HostKind;
  readonly conditions?: Conditions;
}

/** By number: the SDK then names buckets in the path. */
const HOST = '127.0.0.1';

/** @returns the exit code. @throws Error when the port is taken. */
export const serve = async (options: LabOptions): Promise<number> => {
  const { port, untuned: isUntuned = false, unprepared: isUnprepared = false } = options;
  if (!canRehearse()) return 2;
  await prepare();
  await mkdir(PATHS.logs, { recursive: true });
  const logs = await mkdtemp(join(PATHS.logs, 'cloud-'));
  const folder = await mkdtemp(join(tmpdir(), 'quorate-lab-'));
  const socket = join(folder, 'aws');
  // What is inside ends by itself then, and this process after it, with the folder.
  process.once('SIGINT', () => {});
  try {
    const bound = await startRelay({ host: HOST, port }, { path: socket });
    const endpoint = `http://${HOST}:${bound}`;
    const told: Served = {
      logs,
      socket,
      endpoint,
      isUntuned,
      isUnprepared,
      host: options.host ?? 'unit',
      ...conditionsOf(options),
    };
    return await enter(join(PATHS.lab, 'serve-inside.ts'), [JSON.stringify(told)]);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
};
