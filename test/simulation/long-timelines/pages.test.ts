/**
 * Pages for faults that Quorate must not remediate, and the commands that those pages recommend. The tests run the
 * whole controller loop.
 */
import { describe, expect, it } from 'vitest';
import { remind } from '../../../src/core/alerting/reminders.ts';
import type { OperatorCommand } from '../../../src/core/model/observed/commands.ts';
import { activeGroupState } from '../../../src/core/model/state.ts';
import { advisoryOf } from '../../../src/views/advisory.ts';
import { writeMessage } from '../../../src/views/message.ts';
import {
  hung,
  inSync,
  instance,
  killed,
  NO_ANSWER,
  POLICY,
  type Scene,
  T0,
  works,
} from '../../support/core/observations.ts';
import type { FakeFleet } from '../../support/fakes/fleet.ts';
import { appliesActions, HUNG, LOST, messagesFor, messagesIn, reportsOf, type Script } from '../../support/messages.ts';

type MemberResponses = Scene['sights'][number];

const answering = (tookMs: number, ...lists: number[]): MemberResponses => ({
  ...inSync(...lists),
  canary: { answer: 'ok', partition: 7, tookMs },
});
const stalled = (...lists: number[]): MemberResponses => ({
  ...works(...lists),
  canary: { answer: 'silent', partition: 7, forMs: 6_000 },
  application: NO_ANSWER,
});
const ALL = [1, 2, 3];
const fast = answering(2, ...ALL);
const slow = answering(340, ...ALL);

const ALL_STALLED: Scene = {
  sights: { 1: stalled(...ALL), 2: stalled(...ALL), 3: stalled(...ALL) },
  instances: ALL.map((n) => instance(n, { target: 'unhealthy' })),
  inventory: { isCheckedByBalancer: true },
};

/** A poison call: Hazelcast retries the call that stalled member 3 on member 2. */
const POISON: Script = {
  scene: { sights: { 1: fast, 2: fast, 3: stalled(...ALL) } },
  onAct: (fleet) => (act) => {
    if (act.kind === 'kill') fleet.scene = { sights: { 1: answering(2, 1, 2), 2: answering(2, 1, 2), 3: killed } };
  },
  later: {
    1: (fleet) => {
      fleet.scene = {
        sights: { 1: answering(2, 1, 2, 4), 2: answering(2, 1, 2, 4), 4: answering(2, 1, 2, 4) },
      };
    },
    1.5: (fleet) => {
      fleet.scene = {
        sights: { 1: answering(2, 1, 2, 4), 2: stalled(1, 2, 4), 4: answering(2, 1, 2, 4) },
      };
    },
  },
  minutes: 3,
};

/** Builds a script in which a fourth member has joined, and backups have not been confirmed in sync since then. */
const withUnconfirmedBackups = (scene: Scene): Script => ({
  scene: { sights: Object.fromEntries([1, 2, 3, 4].map((n) => [n, works(1, 2, 3, 4)])) },
  later: {
    1: (fleet) => {
      fleet.scene = scene;
    },
  },
  minutes: 3,
});
const FOUR = works(1, 2, 3, 4);
const LAST_COPY = withUnconfirmedBackups({
  sights: { 1: FOUR, 2: FOUR, 3: FOUR, 4: stalled(1, 2, 3, 4) },
});
const ISLAND = withUnconfirmedBackups({
  sights: { 1: works(...ALL), 2: works(...ALL), 3: works(...ALL), 4: works(4) },
});

describe('a page', () => {
  it.each(['act', 'tell'] as const)(
    'for a stalled cluster points at a shared dependency (failover: %s)',
    async (failover) => {
      const messages = await messagesFor({ scene: ALL_STALLED, policy: { failover }, minutes: 2 });

      expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
      expect(messages[1]?.afterMs).toBeLessThan(30_000);
      expect(messages[1]?.text).toContain('all members respond and all are waiting');
      expect(messages[1]?.text).toContain('First step: check what the members share');
      expect(messages[1]?.text).toContain('HealthCheck and ReplaceUnhealthy stay suspended');
      expect(messages[1]?.text).not.toMatch(/rebuild|quorate failover|no member responds/);
    },
  );

  it('names the partition when the fault follows the data', async () => {
    const page = (await messagesFor(POISON)).at(-1);

    expect(page?.moment).toBe('person');
    expect(page?.subject).toContain('I14');
    expect(page?.text).toMatch(/partition 7.*follows the data/);
  });

  it('also names the partition when the next owner stalls at once and quorum is lost', async () => {
    const blocked = {
      ...stalled(1, 2),
      canary: { answer: 'silent', partition: 7, forMs: 6_000, fastestMs: 2 },
    } as const;
    const onAct: Script['onAct'] = (fleet) => (act) => {
      if (act.kind === 'kill') fleet.scene = { sights: { 1: answering(2, 1, 2), 2: blocked, 3: killed } };
    };
    const messages = await messagesFor({ scene: POISON.scene, onAct, minutes: 2 });
    const pages = messages.filter(({ moment }) => moment === 'person');

    expect(messages.at(-1)?.text).toMatch(/partition 7.*follows the data/);
    expect(pages).toHaveLength(1);
  });

  it.each([
    ['a stalled member', LAST_COPY],
    ['an island', ISLAND],
  ])('is sent once when the last-copy rule spares %s', async (_, script) => {
    const messages = await messagesFor(script);

    expect(messages.map(({ moment }) => moment)).toEqual(['begun', 'person']);
    expect(messages[1]?.text).toContain('i-4 responds and may hold the only copy');
    expect(messages[1]?.text).toMatch(/You: npx --no-install quorate evict --fleet api i-4 .*may lose data/);
  });
});

describe('slowness sends no page', () => {
  it('on one member, and the notification explains how to replace it', async () => {
    const messages = await messagesFor({ scene: { sights: { 1: fast, 2: fast, 3: slow } }, minutes: 3 });

    expect(messages).toMatchObject([{ moment: 'begun', subject: 'api: slow responses from i-3' }]);
    expect(messages[0]?.text).toContain('You: npx --no-install quorate replace --fleet api i-3 --reason "..."');
  });

  it('on all members', async () => {
    const messages = await messagesFor({ scene: { sights: { 1: slow, 2: slow, 3: slow } }, minutes: 3 });

    expect(messages).toMatchObject([{ moment: 'begun', subject: 'api: all members are slow' }]);
  });
});

describe('a page has ten short lines and one command, which is read-only or accepted by the decision code', () => {
  const READ_ONLY = /^(explain|plan|probe|history|status)\b|--dry-run/;
  const paused = ({ store }: FakeFleet): void =>
    store.put('api', { pause: { by: 'ana@desk', reason: 'patching', atMs: T0, untilMs: null } });
  const secondHang: Script = {
    scene: HUNG,
    onAct: appliesActions,
    policy: { fleetKillsMax: 1 },
    later: {
      1.2: (fleet) => {
        fleet.scene = { sights: { ...fleet.scene.sights, 1: hung } };
      },
    },
  };
  const inStandby = ALL.map((n) => instance(n, n === 3 ? { lifecycle: 'Standby' } : {}));

  it.each<readonly [string, Script, string]>([
    ['lost quorum', { scene: LOST }, 'failover'],
    ['lost quorum in shadow mode', { scene: LOST, policy: { mode: 'shadow' } }, 'plan'],
    ['lost quorum during a pause', { scene: LOST, later: { 0.2: paused } }, 'resume'],
    [
      'lost quorum that only the probers see',
      { scene: { sights: LOST.sights }, policy: { failover: 'act' } },
      'failover',
    ],
    ['a split brain', { scene: { sights: { 1: works(1), 2: works(2), 3: works(3) } } }, 'explain'],
    ['a stalled cluster', { scene: ALL_STALLED }, 'explain'],
    ['the rate limit', secondHang, 'evict'],
    ['the last copy', LAST_COPY, 'evict'],
    ['a spared island', ISLAND, 'evict'],
    ['a fault that follows the data', POISON, 'evict'],
    ['a hung member in standby', { scene: { ...HUNG, instances: inStandby, inventory: { desired: 2 } } }, 'evict'],
    ['an untagged group', { scene: { ...HUNG, inventory: { groupTagged: false } } }, 'plan'],
    [
      'a hung member in standby of an untagged group',
      { scene: { ...HUNG, instances: inStandby, inventory: { desired: 2, groupTagged: false } } },
      'explain',
    ],
    ['an eviction that does not help', { scene: HUNG }, 'explain'],
  ])('for %s', async (_, given, expected) => {
    const script = { ...given, minutes: 3 };
    const page = messagesIn(await reportsOf(script)).findLast(({ moment }) => moment === 'person');
    const [, command = ''] = /^You: npx --no-install quorate (.*) \(/m.exec(page?.text ?? '') ?? [];
    const [kind, , , instanceId] = command.split(' ');

    const lines = page!.text.split('\n');

    expect(lines.length).toBeLessThanOrEqual(10);
    expect(lines.filter((line) => line.length > 220 || line.endsWith('...'))).toEqual([]);
    expect(page!.text.match(/npx /g)).toHaveLength(1);
    expect(lines.at(-1)).toMatch(/^Runbook: docs\/runbook.md#/);
    expect(kind).toBe(expected);
    if (READ_ONLY.test(command) || kind === 'resume') return;
    // Runs the same scene again, with an operator who runs the recommended command two seconds after the page.
    const afterMs = page!.afterMs + 22_000;
    const operatorCommand = {
      id: 'paged',
      kind: kind as OperatorCommand['kind'],
      instanceId: kind === 'failover' ? null : instanceId!,
      by: 'ana@desk',
      reason: 'the page says so',
      atMs: T0 + afterMs,
    };
    let store: FakeFleet['store'] | undefined;
    const submitCommand = (fleet: FakeFleet): void => {
      store = fleet.store;
      store.put('api', { orders: [operatorCommand] });
    };
    await reportsOf({ ...script, later: { ...script.later, [afterMs / 60_000]: submitCommand } });

    expect(store?.row('api').state?.orders).toMatchObject([
      { id: 'paged', status: expect.stringMatching(/accepted|done/) },
    ]);
  });
});

it('a retained group is named in the closing message and in a reminder', async () => {
  const [report] = (await reportsOf({ scene: HUNG, onAct: appliesActions, minutes: 2 })).filter(
    ({ message }) => message?.moment === 'over',
  );
  const retained = {
    side: 'green',
    sinceMs: T0,
    processes: ['ReplaceUnhealthy'],
    untilMs: T0,
  } as const;
  const state = { ...report!.message!.state, retained };
  const at = (nowMs: number) => ({ policy: POLICY, observation: { nowMs, pause: null } });
  const first = remind(at(T0), state);
  const { message } = remind(at(T0 + 900_000), first.state);
  const RETIRE = 'You: npx --no-install quorate retire --fleet api --reason "..."';

  expect(first.message).toBeNull();
  expect(writeMessage(report!, message!, '--fleet api').text).toContain(RETIRE);
  expect(writeMessage(report!, { ...report!.message!, state }, '--fleet api').text).toContain(RETIRE);
  const status = {
    fleet: 'api',
    nowMs: activeGroupState(state).lastTickMs,
    state,
    pause: null,
    lease: null,
    orders: [],
  };
  expect(advisoryOf(status).you?.command).toBe('retire --reason "..."');
});
