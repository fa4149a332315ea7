/**
 * The real loop as a process that can be killed: what handlers/schedule.ts runs, with observers of its own, because the
 * hosts of this bench are addresses of the loopback. Argument: fleet and settings as JSON; AWS from the environment.
 */
import { randomUUID } from 'node:crypto';
import { flushCompileCache } from 'node:module';
import { createClients } from '../../../src/aws/sdk/clients.ts';
import type { Fleet, Settings } from '../../../src/config/fleet.ts';
import { runLoop } from '../../../src/controller/loop.ts';
import { ladderDeps } from './deps.ts';

const { fleet, settings } = JSON.parse(process.argv[2] ?? '') as {
  fleet: Fleet;
  settings: Settings;
};

// At its end it would be too late: tests kill it.
flushCompileCache();

const WATCH_MS = 60_000;
const clients = createClients();
await runLoop(ladderDeps(fleet, settings, clients), {
  fleet: fleet.name,
  policy: fleet.policy,
  id: randomUUID(),
  untilMs: Date.now() + WATCH_MS,
});
clients.destroy();
