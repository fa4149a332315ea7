/**
 * Runs one invocation of handlers/command.ts as a separate process, against the hosts of the eviction tests. The
 * argument is JSON with the fleet, settings and command; the AWS settings come from the environment. The last output
 * line is the reply.
 */
import { randomUUID } from 'node:crypto';
import { handleCommand } from '../../../src/api/command.ts';
import { createClients } from '../../../src/aws/sdk/clients.ts';
import type { Fleet, RuntimeSettings } from '../../../src/config/fleet.ts';
import { evictionDeps } from '../../support/eviction/deps.ts';

const { fleet, settings, command } = JSON.parse(process.argv[2] ?? '') as {
  fleet: Fleet;
  settings: RuntimeSettings;
  command: unknown;
};

/** Longer than the function's own deadline, to allow for a busy machine. */
const DECISION_DEADLINE_MS = 60_000;
const clients = createClients();
const { name, policy } = fleet;
const fleets = [{ name, policy, sessions: null, deps: evictionDeps(fleet, settings, clients) }];
const context = { id: randomUUID(), untilMs: Date.now() + DECISION_DEADLINE_MS };
console.log(JSON.stringify(await handleCommand(command, fleets, context)));
clients.destroy();
