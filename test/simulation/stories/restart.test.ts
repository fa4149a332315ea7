/**
 * Assertions on the stories in which Quorate deregisters a member early or restarts it. Unlike the golden files in
 * pinned/, these assertions do not depend on exact times.
 */
import { describe, expect, it } from 'vitest';
import { T0 } from '../../support/core/observations.ts';
import { drive, failuresOf, type Played, type Script } from '../world/drive.ts';
import { NAMED } from './named.ts';

const scriptOf = (name: string): Script => NAMED.find((each) => each.name === name)!.script;
const play = async (name: string): Promise<Played> => await drive(scriptOf(name));
/** The distinct kinds of action, in order of first occurrence. */
const kinds = ({ acts }: Played): readonly string[] => [
  ...new Set(acts.map(({ act }) => act.kind).filter((kind) => kind !== 'ask')),
];
const firstS = ({ acts }: Played, kind: string): number =>
  ((acts.find(({ act }) => act.kind === kind)?.atMs ?? Infinity) - T0) / 1_000;

describe('the early drain', () => {
  it('ends by itself, and a pause of 8 s only notifies', async () => {
    const played = await play('restart: gc');
    expect(kinds(played)).toEqual(['deregister', 'register']);
    expect(played.messages.map(({ kind }) => kind)).toEqual(['notice', 'closing']);
  });

  it('waits until ELB health checks are suspended', async () => {
    const played = await play('restart: hang, ELB checks');
    expect(firstS(played, 'suspend')).toBeLessThan(firstS(played, 'deregister') - 0.5);
    expect(firstS(played, 'deregister')).toBeLessThan(firstS(played, 'kill') - 3);
  });

  it('does not register a member again while it pauses repeatedly', async () => {
    expect(kinds(await play('restart: waves'))).toEqual(['deregister', 'stop', 'start', 'register']);
  });

  it('leaves a hung member to Auto Scaling when Quorate may not kill it', async () => {
    const played = await play('a hang that the rate limit leaves to ELB checks');
    expect(played.reports.at(-1)?.cluster.condition).toBe('Quorate');
  });

  it.each([5, 10])('does not hide that its peers have dropped a host after %i s', async (s) => {
    // The host may be rebooting, so the replacement waits for the startup grace period of 300 s.
    expect(firstS(await play(`host-gone of 3, dropped after ${s} s`), 'replace')).toBeLessThan(330);
  });

  it('keeps traffic away from an island, so its eviction sends no page', async () => {
    const played = await play('a drained member wakes as an island');
    expect(kinds(played)).toContain('kill');
    expect(played.messages.map(({ subject }) => subject).join()).not.toContain('needs you');
  });

  it('comes too late for an island that has served users, so its eviction pages', async () => {
    const { messages } = await play('a member wakes as an island before it is drained');
    expect(messages.map(({ subject }) => subject)).toContain('api needs you: some sessions were lost');
  });

  it('does not apply to two members that fail together', async () => {
    const played = await play('fast: two hang');
    expect(firstS(played, 'deregister')).toBeGreaterThan(10);
  });
});

describe('a member is restarted on its host', () => {
  it.each([
    ['restart: hang', ['deregister', 'quarantine', 'kill', 'start', 'register']],
    ['restart: crash', ['deregister', 'start', 'register']],
    ['restart: all crash', ['start']],
    ['restart: on command', ['deregister', 'stop', 'start', 'register']],
    ['restart: a hung member on command', ['deregister', 'kill', 'start', 'register']],
  ])('%s', async (name, acts) => {
    const played = await play(name);
    expect(kinds(played)).toEqual(acts);
    expect(played.reports.at(-1)?.cluster.condition).toBe('Quorate');
    expect(played.state?.aside).toEqual([]);
  });

  it.each([
    'restart: hangs again',
    'restart: the service fails again',
    'restart: the start is refused',
    'restart: all crash, and again',
    'restart: on command, and the start is refused',
  ])('and then replaced: %s', async (name) => {
    const played = await play(name);
    expect(firstS(played, 'start')).toBeLessThan(firstS(played, 'replace'));
    expect(firstS(played, 'replace')).toBeLessThan(150);
  });

  it.each([
    'restart: host-gone',
    'restart: stop',
    'restart: evict still replaces',
    'restart: two crash while the third hangs',
  ])('but not in %s', async (name) => {
    expect(kinds(await play(name))).not.toContain('start');
  });

  it.each(['restart: hang', 'fast: hang', 'restart: on command'])(
    'although the controller dies at any step: %s',
    async (name) => {
      const script = scriptOf(name);
      const { acts } = await drive(script);
      for (const { atMs } of acts.filter(({ act }) => act.kind !== 'ask')) {
        for (const when of ['act', 'settle'] as const) {
          const troubles = [...script.troubles, { at: atMs - 200, what: 'die', when } as const];
          const played = await drive({
            ...script,
            troubles,
            untilMs: T0 + 420_000,
            quietFromMs: T0 + 120_000,
          });
          expect(failuresOf(played).filter(({ rule }) => rule === 'harm')).toEqual([]);
          expect([played.reports.at(-1)?.cluster.core.length, played.state?.aside, played.users.lostShare]).toEqual([
            3,
            [],
            0,
          ]);
        }
      }
    },
  );
});

it.each(['restart: two crash', 'restart: all crash'])(
  '%s: no other remedy is announced while the restarts run',
  async (name) => {
    const sentences = (await play(name)).reports.map(({ sentence }) => sentence);
    expect(sentences.filter((each) => /is needed|Fail over/.test(each))).toEqual([]);
  },
);

it('restarted members do not count towards a quorum that would kill the only survivor', async () => {
  expect(kinds(await play('restart: two crash, and the survivor pauses'))).not.toContain('kill');
});

describe('the profile fast', () => {
  it.each(['fast: hang', 'fast: host-gone'])('%s: halves the outage', async (name) => {
    const failed = ({ users }: Played): number => users.requests.reduce((sum, each) => sum + each.failed, 0);
    expect(failed(await play(name))).toBeLessThan(0.65 * failed(await play(name.replace('fast', 'restart'))));
  });

  it.each(['fast: gc', 'fast: a pause of 2 s'])(
    '%s: the host refuses the kill, and no kill is counted',
    async (name) => {
      const played = await play(name);
      const pages = played.messages.filter(({ kind }) => kind === 'page');
      expect([played.state?.kills, pages, played.state?.silences?.longest.length]).toEqual([[], [], 1]);
    },
  );

  it('keeps the usual tolerance while backups are not known to be in sync', async () => {
    expect(firstS(await play('fast: hang, no backup reports'), 'kill')).toBeGreaterThan(10);
  });
});

describe('without target health, being dropped', () => {
  it('by a quorum confirms a failure', async () => {
    expect(kinds(await play('host-gone 2, dropped, without target health'))).toContain('replace');
  });

  it('by a minority destroys nothing, because the others may still serve', async () => {
    const done = kinds(await play('host-gone 2 and 3, dropped, without target health'));
    expect(done.filter((kind) => ['kill', 'fence', 'replace'].includes(kind))).toEqual([]);
  });
});

describe('members that hang outside the cluster during a failover', () => {
  it.each(['mitigation', 'data'])(
    "are killed before the switch of an operator's failover, if the survivor misses probes: prefer %s",
    async (prefer) => {
      const played = await play(`two dropped, the survivor pauses, prefer ${prefer}`);
      expect(kinds(played).filter((kind) => ['kill', 'switch'].includes(kind))).toEqual(['kill', 'switch']);
    },
  );

  it('are distinguished from members that are only cut off, whose return cancels the failover', async () => {
    const played = await play('two cut off while SSM works, the survivor pauses');
    expect(kinds(played)).toEqual(['scale', 'suspend', 'unsuspend']);
  });

  it('are spared if the survivor misses no probe', async () => {
    const done = kinds(await play('two dropped, failover'));
    expect(done).toContain('switch');
    expect(done).not.toContain('kill');
  });
});
