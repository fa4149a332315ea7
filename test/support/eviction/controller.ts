/**
 * Runs the real controller as a process that tests can kill. It matches handlers/schedule.ts but has its own probers,
 * because the test hosts are loopback addresses. The argument is the fleet and settings as JSON; the AWS configuration
 * comes from the environment.
 */
import { randomUUID } from 'node:crypto';
import { flushCompileCache } from 'node:module';
import { createClients } from '../../../src/aws/sdk/clients.ts';
import type { Fleet, RuntimeSettings } from '../../../src/config/fleet.ts';
import { runLoop } from '../../../src/controller/loop.ts';
import { evictionDeps } from './deps.ts';

const { fleet, settings } = JSON.parse(process.argv[2] ?? '') as {
  fleet: Fleet;
  settings: RuntimeSettings;
};

// Node writes the compile cache on exit, but tests kill this process, so the cache is written here.
flushCompileCache();

const WATCH_MS = 60_000;
const clients = createClients();
await runLoop(evictionDeps(fleet, settings, clients), {
  fleet: fleet.name,
  policy: fleet.policy,
  id: randomUUID(),
  untilMs: Date.now() + WATCH_MS,
});
clients.destroy();
