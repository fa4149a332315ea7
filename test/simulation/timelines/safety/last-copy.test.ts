/** Stories of the last-copy rule (I13). test/unit/core/safety/last-copy.test.ts tests when it spares a member. */
import { describe, expect, it } from 'vitest';
import type { Instance } from '../../../../src/core/model/observed/inventory.ts';
import { afterAction, command, FAULTS, once, processFault } from '../../stories/faults.ts';
import { FIRST_STEPS } from '../../stories/first-steps.ts';
import { actionsOf, lastBlocksOf, play, secondOf } from '../../stories/play.ts';
import type { Script } from '../../world/drive.ts';
import { at, type Trouble } from '../../world/faults.ts';
import { runningAs, severed } from './support.ts';

const { hang, stall } = FAULTS;
const evict = command('evict');
const FIVE = { nodes: 5, failover: 'tell' } as const;
/** Members that cannot report on backups count as in sync only after 5 min. */
const UNCONFIRMED = { reportsBackups: false, failover: 'tell' } as const;

describe('a stalled member that may hold the last copy', () => {
  it('is quarantined with another member that hangs, when their wait ends', async () => {
    const played = await play(1.5, FIVE, [hang(2), stall(3)]);
    expect(actionsOf(played, 'kill', 'quarantine').toSorted()).toEqual(['quarantine i-2', 'quarantine i-3']);
    expect(secondOf(played, 'quarantine')).toBeGreaterThanOrEqual(60);
  });

  it('is evicted when its host reports that it is out of memory', async () => {
    const played = await play(0.3, { ...UNCONFIRMED, adapt: runningAs('exhausted') }, [stall(3)]);
    expect(actionsOf(played, 'kill')).toEqual(['kill i-3']);
  });

  it("is evicted by an operator's command, which the status offers", async () => {
    const whenOffered = once(({ state }) => state?.summary?.accepted?.evict?.includes('i-3') === true, evict(10, 3));
    const played = await play(0.6, UNCONFIRMED, [stall(3), whenOffered]);
    expect(actionsOf(played)).toEqual(['deregister i-3', 'kill i-3', 'replace i-3']);
    expect(secondOf(played, 'kill')).toBeGreaterThan(10);
  });

  it("is evicted by an operator's command also during the graceful replacement of another", async () => {
    const played = await play(0.4, FIVE, [command('replace')(0, 1), stall(3, 4), stall(4, 4), evict(19, 3)]);
    expect(actionsOf(played, 'enterStandby', 'kill')).toEqual(['enterStandby i-1', 'kill i-3']);
  });
});

it('an island is evicted when it left alone while backups were in sync', async () => {
  const played = await play(0.5, { heartbeatMs: 1_000 }, [severed(3)]);
  expect(actionsOf(played)).toEqual(['deregister i-3', 'kill i-3', 'replace i-3']);
});

it('a new instance that never joined is evicted, and counts as a failed launch until its successor joins', async () => {
  const played = await play(1.2, { policy: { startupGraceMs: 15_000 } }, [
    { at: at(), what: 'discovery', lastsMs: 28_000 },
    { at: at(), what: 'scaleOut', size: 4 },
    once(({ state }) => state?.failedLaunches?.count === 1),
  ]);
  expect(actionsOf(played, 'kill', 'replace')).toEqual(['kill i-4', 'replace i-4']);
  expect(played.state?.failedLaunches).toBeUndefined();
});

it('two islands are deregistered and spared, and registered when they have merged', async () => {
  const played = await play(1.2, { ...FIVE, heartbeatMs: 1_000 }, [severed(4, 0, 40), severed(5, 0, 40)]);
  expect(actionsOf(played)).toEqual(['deregister i-4', 'deregister i-5', 'register i-4', 'register i-5']);
});

describe.each(FIRST_STEPS)('an eviction whose %s failed', (first, fleet) => {
  const killFails: Trouble = { at: at(), what: 'agentDown', nodes: [2], lastsMs: Infinity };
  const troubles = [killFails, stall(3), afterAction(first, hang(2))];

  it('is blocked when another member fails meanwhile, and does not delay that eviction', async () => {
    const outOfMemory = processFault({ kind: 'zombie', goodIn10: 0, isExhausted: true });
    const played = await play(0.9, { ...FIVE, ...fleet }, [killFails, stall(3), afterAction(first, outOfMemory(2))]);
    expect(actionsOf(played, 'quarantine', 'kill', 'fence', 'replace')).toEqual([
      `${first} i-3`,
      'kill i-2',
      'replace i-2',
    ]);
    expect(lastBlocksOf(played)).toEqual(['I13 i-3']);
  });

  it("continues on an operator's command", async () => {
    const played = await play(0.8, { ...FIVE, ...fleet }, [...troubles, evict(25, 3)]);
    expect(secondOf(played, 'replace i-3')).toBeGreaterThan(25);
  });
});

describe('a graceful replacement before a scheduled retirement, whose stop systemd may turn into a kill', () => {
  const impairments = [{ kind: 'scheduledEvent', code: 'instance-retirement', atMs: null }] as const;
  const retiring = (each: Instance) => (each.instanceId === 'i-3' ? { ...each, impairments } : each);
  const adapt: Script['adapt'] = (deps) => ({
    ...deps,
    inventory: {
      read: async (...args) => {
        const read = await deps.inventory.read(...args);
        return read.ok ? { ...read, value: { ...read.value, instances: read.value.instances.map(retiring) } } : read;
      },
    },
  });

  it('stops a member whose data has a backup', async () => {
    expect(actionsOf(await play(0.3, { adapt }, []))).toContain('stop i-3');
  });

  it('waits while the member may hold the last copy', async () => {
    const played = await play(1.2, { ...UNCONFIRMED, adapt }, []);
    expect(actionsOf(played)).toEqual(['enterStandby i-3']);
    expect(lastBlocksOf(played)).toEqual(['I13 i-3']);
  });
});
