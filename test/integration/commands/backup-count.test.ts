/** The backup count on its way from the hosts to `status`. */
import { beforeEach, describe, expect, it } from 'vitest';
import { createInventory } from '../../../src/aws/inventory/inventory.ts';
import { backupCountLines } from '../../../src/cli/inspect/backup-lines.ts';
import { loadBackupReading } from '../../../src/controller/backup-reading.ts';
import { activeGroupState, type State, withGroupState } from '../../../src/core/model/state.ts';
import { refreshBackupCount } from '../../../src/doctor/fleet/backup-count.ts';
import { statusOf } from '../../../src/views/status.ts';
import { goodAudit, outputOf } from '../../support/audit/answers.ts';
import { GOOD_FACTS, GOOD_HOST } from '../../support/audit/fleet.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { IDS } from '../../support/aws/wire-fleet.ts';
import { xmlError } from '../../support/aws/wire-server.ts';
import { quorate } from '../../support/core/observations.ts';
import { MemoryStore } from '../../support/fakes/memory-store.ts';

const { clients, answer, inputsOf } = useWire(() => ({
  ...goodAudit(),
  ListCommandInvocations: outputOf(GOOD_HOST.replace('sessions 1 0', 'sessions 0 1')),
}));
const { fleet } = GOOD_FACTS;
const healthy = quorate();
const { nodes, lastTickMs: READ_AT_MS } = activeGroupState(healthy);
const HOUR_MS = 3_600_000;

/** The members of the wire fleet, of which the first `restarted` have another process since the reading. */
const stateWith = (restarted: number): State => {
  const members = Object.values(nodes).map((node, at) => [
    IDS[at],
    at < restarted ? { ...node, uuidSinceMs: READ_AT_MS + 1 } : node,
  ]);
  return withGroupState(healthy, 'blue', { nodes: Object.fromEntries(members) });
};

describe('the backup count', () => {
  let store: MemoryStore;
  beforeEach(() => {
    store = new MemoryStore();
    store.put(fleet.name, { state: stateWith(0) });
  });

  const refresh = async (): ReturnType<typeof refreshBackupCount> => {
    const clock = { nowMs: () => READ_AT_MS, sleep: async () => await Promise.resolve() };
    const inventory = createInventory({ fleet, clock, clients: clients() });
    return await refreshBackupCount({
      fleet,
      clients: clients(),
      deps: { clock, store, inventory },
      own: { stage: 'prod' },
    });
  };
  const shown = async (hoursLater: number, state = stateWith(0)): Promise<string> => {
    const status = statusOf(fleet.name, store.row(fleet.name), READ_AT_MS + hoursLater * HOUR_MS);
    const backupReading = await loadBackupReading(store, fleet.name);
    return backupCountLines({ ...status, backupReading }, state, '--fleet api')
      .join(' ')
      .replaceAll(/ +/g, ' ');
  };

  it('is known from the reading until it is old, or every member has restarted', async () => {
    expect(await shown(0)).toMatch(/unknown, assuming one: not read yet; .* quorate doctor --fleet api$/);
    await refresh();

    expect(await shown(3, stateWith(2))).toMatch(/^ backup count 0, read 3 h/);
    expect(await shown(3, stateWith(3))).toMatch(/unknown.*every member has changed/);
    expect(await shown(49)).toMatch(/unknown.*last read/);
  });

  it.each([
    ['GRACEFUL', '1min 30s', true],
    ['GRACEFUL', '10s', false],
    ['GRACEFUL', 'unknown', false],
    ['TERMINATE', '1min 30s', false],
  ])('with the policy %s and a stop timeout of %s notes a graceful shutdown: %s', async (policy, timeout, isNoted) => {
    answer({ ListCommandInvocations: outputOf(GOOD_HOST.replace('GRACEFUL', policy).replace('1min 30s', timeout)) });
    await refresh();

    expect('isGraceful' in (await loadBackupReading(store, fleet.name))!).toBe(isNoted);
  });

  it.each([
    ['ZONE_AWARE', true],
    ['no', false],
  ])('with the partition groups %s is limited by the zones: %s', async (type, isZoneAware) => {
    answer({ ListCommandInvocations: outputOf(GOOD_HOST.replace('ZONE_AWARE', type)) });

    expect(await refresh()).toMatchObject({ isZoneAware });
  });

  it('is unknown if the hosts cannot be asked', async () => {
    answer({ SendCommand: xmlError('AccessDenied', 'not authorized', 403) });
    await refresh();

    expect(await shown(0)).toMatch(/unknown.*SendCommand/);
  });

  it('is not read during an incident', async () => {
    store.put(fleet.name, { state: withGroupState(healthy, 'blue', { cluster: 'QuorumLost' }) });
    await refresh();

    expect(inputsOf('SendCommand')).toEqual([]);
    expect(await loadBackupReading(store, fleet.name)).toBeNull();
  });
});
