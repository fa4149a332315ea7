/** The commands with which a user sets Quorate up: `audit`, `init` and `deploy`. Each throws QuorateError. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { parseDocument } from 'yaml';
import { QuorateError } from '../../src/controller/errors.ts';
import type { SandboxContext } from './context.ts';
import { CONTROLLER_MB } from './measurements.ts';
import { causeOf, quorate, resultOf, succeeded } from './packaged-cli.ts';
import { MINUTE_MS, NotYet, waitFor } from './wait.ts';

const Audit = v.object({
  instances: v.number(),
  reading: v.object({ status: v.string(), problem: v.nullable(v.string()), hosts: v.array(v.unknown()) }),
  changes: v.array(v.object({ name: v.string(), action: v.string() })),
  outlook: v.nullable(v.object({ outages: v.array(v.object({ fault: v.string(), withQuorate: v.unknown() })) })),
});

export interface Audited {
  /** The audit's worst case for a hung member, until requests succeed again. */
  readonly worstCaseMs: number | null;
  readonly notes: readonly string[];
}

export const audit = async (context: SandboxContext): Promise<Audited> => {
  const wait = { what: 'the SSM agents', timeoutMs: 5 * MINUTE_MS, intervalMs: 15_000 };
  const { changes, outlook } = await waitFor(context.terminal, wait, async () => {
    const args = ['audit', '--group', context.sandbox.fleetStack, '--hosts', '--json'];
    const report = resultOf(Audit, await quorate(context, ...args));
    const { status, problem, hosts } = report.reading;
    if (status === 'read' && hosts.length === report.instances) return report;
    if (status !== 'read' && status !== 'no SSM') throw new QuorateError(problem ?? status);
    return new NotYet(problem ?? `${hosts.length} of ${report.instances} hosts were read`);
  });
  const worstCaseS = outlook?.outages.find(({ fault }) => fault === 'a member hangs')?.withQuorate;
  return {
    worstCaseMs: typeof worstCaseS === 'number' ? worstCaseS * 1_000 : null,
    notes: changes.map(({ name, action }) => `audit, ${name}: ${action}`),
  };
};

export const init = async (context: SandboxContext): Promise<void> => {
  const { sandbox, options } = context;
  // A reservation would fail in a new account, and in any other would take concurrency from its functions.
  const flags = ['--staging', '--yes', '--no-reserve-concurrency', '--json'];
  const names = ['--group', sandbox.fleetStack, '--fleet', sandbox.stage];
  const boundary = ['--permissions-boundary', options.permissionsBoundary ?? 'none'];
  succeeded(await quorate(context, 'init', ...flags, ...names, ...boundary));
  const file = join(sandbox.folder, 'fleets.yml');
  const fleets = parseDocument(await readFile(file, 'utf8'));
  const set = (path: string, value: unknown): void =>
    fleets.setIn(['fleets', sandbox.stage, ...path.split('.')], value);
  // These settings complete the recommended set-up.
  set('profile', 'fast');
  fleets.setIn(['deploy', 'watcherMemory'], CONTROLLER_MB);
  await writeFile(file, fleets.toString());
};

/** Waits until all members are healthy, their backups are in sync, and no action is in progress. */
export const awaitReady = async (context: SandboxContext): Promise<void> =>
  void (await waitFor(context.terminal, { what: 'a healthy fleet', timeoutMs: 10 * MINUTE_MS }, async () => {
    // The command itself does not wait for a state such as that before the controller's first tick.
    const finished = await quorate(context, 'status', '--wait', '1m', '--json');
    return finished.exit === 0 ? null : new NotYet(causeOf(finished));
  }));

export const deploy = async (context: SandboxContext): Promise<void> => {
  succeeded(await quorate(context, 'deploy'));
  await awaitReady(context);
};
