/**
 * DynamoDB limits an item to 400 KB. This test builds the largest row that operators and AWS can cause: every text is
 * distinct, has its maximum length, and takes three bytes per character.
 */

import { createHash } from 'node:crypto';
import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { withPause } from '../../../src/api/pause-list.ts';
import { BY_MAX, By, REASON_MAX, Reason } from '../../../src/api/text-fields.ts';
import { packed } from '../../../src/aws/store/packed-text.ts';
import { withQueuedCommand } from '../../../src/controller/command-queue.ts';
import { EMPTY_ROW, rowOf, textOfState } from '../../../src/controller/state-row.ts';
import { loggedActions, withActionLog } from '../../../src/core/alerting/action-log.ts';
import { inFlightOf } from '../../../src/core/model/evictions.ts';
import type { OperatorCommand, Pause } from '../../../src/core/model/observed/commands.ts';
import {
  activeGroupState,
  type OperatorCommandRecord,
  type State,
  withGroupState,
} from '../../../src/core/model/state.ts';
import { SYMPTOMS } from '../../../src/core/model/symptoms.ts';
import { T0 } from '../../support/core/observations.ts';
import { stateWith } from '../../support/region/states.ts';

/** Random Chinese characters, which deflate cannot compress. */
const textOf = (length: number, seed: string): string => {
  let text = '';
  for (let n = 0; text.length < length; n += 1) {
    const bytes = createHash('sha256').update(`${seed} ${n}`).digest();
    for (let at = 0; at < bytes.length; at += 2) {
      text += String.fromCharCode(0x4e00 + (bytes.readUInt16BE(at) % 0x5000));
    }
  }
  return text.slice(0, length);
};

const operators = Array.from({ length: 30 }, (_, n) => ({
  by: textOf(BY_MAX, `by ${n}`),
  reason: textOf(REASON_MAX, `reason ${n}`),
}));

/**
 * One refused command per operator, each with a very long `detail`, as a version without a size limit could have
 * stored.
 */
const refused = operators.map(
  ({ by }, n): OperatorCommandRecord => ({
    id: `${n}`.padEnd(64, 'x'),
    kind: 'evict',
    instanceId: `i-${textOf(40, `${n}`)}`,
    by,
    status: 'refused',
    detail: textOf(129_000, `detail ${n}`),
    atMs: T0,
  }),
);

const bytesOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value));

const NODES = 200;
/** The members of one of three zones. */
const VICTIMS = 67;

const hex = (seed: string): string => createHash('sha256').update(seed).digest('hex');
const idOf = (n: number, side = 'green'): string => `i-${hex(`${side} ${n}`).slice(0, 17)}`;

/** The free-text fields of evictions, replacements and failovers: reasons and AWS responses. */
const TEXTS = new Set(['because', 'detail', 'expected', 'undoneFor', 'abortedFor']);

/**
 * The worst-case state: every field is set, each external text has its maximum length, both groups have the largest
 * size, every member has a list of its own, and a whole zone is fenced.
 */
const worstState = (): State => {
  let texts = 0;
  const state = JSON.parse(JSON.stringify(stateWith(1)), (key, value: unknown) => {
    texts += 1;
    return TEXTS.has(key) ? textOf(129_000, `${key} ${texts}`) : value;
  }) as State;
  const { fences } = state;
  const inFlight = inFlightOf(state);
  const { nodes } = activeGroupState(state);
  const [rung] = inFlight?.rungs ?? [];
  const [fence] = fences;
  const [node] = Object.values(nodes);
  if (inFlight === null || rung === undefined || fence?.hosts[0] === undefined || !node)
    throw new Error('something is missing');
  const [host] = fence.hosts;
  const many = <T>(count: number, one: (n: number) => T): readonly T[] =>
    Array.from({ length: count }, (_, n) => one(n));
  const groupOf = (side: string) => {
    const ids = many(NODES, (n) => idOf(n, side));
    const addresses = many(NODES, (n) => `10.77.${Number.parseInt(hex(`${side} at ${n}`).slice(0, 2), 16)}.${n}`);
    const members = addresses.map((address, n) => {
      const uuid = hex(`${side} uuid ${n}`).slice(0, 32);
      const msOf = (seed: string): number => Number.parseInt(hex(`${side} ${n} ${seed}`).slice(0, 4), 16);
      const times = SYMPTOMS.map((each) => [
        each,
        { spentMs: msOf(each), sinceMs: T0 - msOf(`${each} since`), atMs: T0, exhaustedAtMs: T0 },
      ]);
      return [
        ids[n],
        {
          ...node,
          failingTime: Object.fromEntries(times),
          slowCheck: { isDue: true, result: 'failed', atMs: T0 - msOf('repeat') },
          checkFailure: { sinceMs: T0 - msOf('check'), seenAtMs: T0, isError: true, idleSinceMs: T0 - msOf('idle') },
          stopErrorsSinceMs: T0 - msOf('stop'),
          address,
          uuid,
          coreUuid: uuid,
          view: addresses,
          lastView: addresses.toSpliced(n, 1),
        },
      ];
    });
    return {
      nodes: Object.fromEntries(members),
      core: ids,
      seats: ids.map((instanceId, seat) => ({ seat, instanceId })),
    };
  };
  const peers = many(NODES - VICTIMS, (n) => idOf(VICTIMS + n));
  const outputs = many(NODES, (n) => textOf(300, `host ${n}`));
  return {
    ...withGroupState(withGroupState(state, 'green', groupOf('green')), 'blue', groupOf('blue')),
    evictions: [
      {
        ...inFlight,
        rungs: many(5, (n) => ({ ...rung, detail: textOf(2_000, `rung ${n}`) })),
      },
      ...many(VICTIMS - 1, (n) => ({
        ...inFlight,
        instanceId: idOf(n),
        isFinishing: true as const,
        rungs: many(5, (at) => ({ ...rung, detail: 'done', commandId: hex(`${n} ${at}`).slice(0, 32) })),
      })),
    ],
    fences: many(VICTIMS, (n) => ({
      ...fence,
      instanceId: idOf(n),
      // A host's last output is truncated when it is read (src/aws/ssm/command-results.ts).
      hosts: peers.map((instanceId, at) => ({
        ...host,
        instanceId,
        commandId: hex(`${n} ${Math.floor(at / 50)}`).slice(0, 32),
        detail: outputs[at] ?? '',
      })),
    })),
    failover: { ...state.failover!, oldMembers: { healthy: [], uncopied: many(NODES, (n) => idOf(n, 'blue')) } },
    orders: refused.slice(-20),
    incident: {
      sinceMs: T0,
      endedMs: null,
      quietSinceMs: null,
      mode: 'act',
      cluster: 'Down',
      because: textOf(200, 'incident'),
      feltMs: 1,
      exits: many(8, (n) => ({ instanceId: idOf(n), atMs: T0 + n, signal: 9 })),
      members: many(8, (n) => ({
        instanceId: `i-${textOf(40, `member ${n}`)}`,
        condition: 'Zombie',
        because: textOf(200, `member ${n}`),
        sinceMs: T0,
        fate: 'evicted',
        fateAtMs: T0,
        askedBy: textOf(BY_MAX + REASON_MAX, `asked ${n}`),
      })),
    },
  };
};

describe('the row of a fleet', () => {
  const state = worstState();

  it('can be saved whatever operators and AWS wrote', () => {
    const orders = operators.reduce<readonly OperatorCommand[]>(
      (known, { by, reason }, n) =>
        withQueuedCommand(known, {
          id: `${n}`.padEnd(64, 'x'),
          kind: 'evict',
          instanceId: 'i-1',
          by,
          reason,
          atMs: T0,
        }) ?? known,
      [],
    );
    const pause = operators.reduce<Pause | null>((known, one) => {
      const next = withPause(known, { ...one, atMs: T0, untilMs: null });
      return next === 'tooMany' ? known : next;
    }, null);
    const stateBytes = packed(textOfState(state)).B?.length ?? 0;
    const all = stateBytes + bytesOf(orders) + bytesOf(pause);

    expect(operators.every(({ by, reason }) => v.is(By, by) && v.is(Reason, reason))).toBe(true);
    // The measured size is 351,477 bytes, below DynamoDB's limit of 400 KB.
    expect(all).toBeLessThan(355_000);
    expect(all).toBeGreaterThan(345_000);
  });

  it('has room for a full action log', () => {
    const entries = Array.from({ length: 200 }, (_, n) => {
      const request = { id: `${n}`, by: textOf(BY_MAX, `who ${n}`), reason: textOf(REASON_MAX, `what ${n}`) };
      return { number: n, atMs: T0, action: 'kill', target: 'i-1', fence: n, because: '', request, result: 'done' };
    });
    const full = withActionLog(state, { entries, count: 200, notified: 0, closed: 0 });
    const tick = { before: full, state: full, nodes: [], observation: { nowMs: T0, orders: [] } };
    const log = loggedActions(tick, [{ kind: 'switch', side: 'green' }], null);

    expect(log?.entries.at(-1)).toMatchObject({ number: 201, action: 'switch' });
    // The rest of the row has under 350,000 bytes.
    expect(bytesOf(log)).toBeLessThan(38_400);
  });

  it('truncates a reason that an older version accepted, before any decision uses it', () => {
    const long = { by: 'x'.repeat(9_000), reason: textOf(129_000, ''), atMs: T0, untilMs: null };
    const columns = {
      version: 1,
      state: null,
      leaseHolder: null,
      leaseUntilMs: null,
      watcherId: null,
    };
    const { pause } = rowOf('api', {
      ...columns,
      watcherSinceMs: null,
      orders: null,
      pause: JSON.stringify({ ...long, others: [long] }),
    });

    expect(EMPTY_ROW.pause).toBeNull();
    expect(pause?.reason).toMatch(/^.{397}\.\.\.$/);
    expect(pause?.others?.[0]?.by).toMatch(/^x{197}\.\.\.$/);
    expect(pause).toMatchObject({ atMs: T0, untilMs: null });
  });

  it("does not truncate Quorate's own messages", () => {
    const detail = `${'I5: paused by ana@desk: replacing the database; '.repeat(8)}I2: no observer can see`;
    const [record] = refused;
    const saved = textOfState({
      ...state,
      orders: record === undefined ? [] : [{ ...record, detail }],
    });

    expect(saved).toContain(detail);
  });
});
