/** Checks that the sizes in the cost model match the current state row and log line. */
import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { packed, unpacked } from '../../../../src/aws/store/packed-text.ts';
import { createReporter } from '../../../../src/aws/telemetry/reporter.ts';
import { textOfState } from '../../../../src/controller/state-row.ts';
import { activeGroupState, type State, withGroupState, withNode } from '../../../../src/core/model/state.ts';
import { lineBytes, roundMs, rowBytes } from '../../../../src/deploy/cost/measured.ts';
import { QUIET } from '../../../support/aws/reports.ts';
import { useWire } from '../../../support/aws/use-wire.ts';
import { FLEET, SETTINGS } from '../../../support/aws/wire-fleet.ts';
import { json } from '../../../support/aws/wire-server.ts';
import { inSync, play, T0 } from '../../../support/core/observations.ts';

const { clients } = useWire(() => ({ PutMetricData: json({}) }));

/** Returns a unique hexadecimal string of fixed length, like a real AWS or Hazelcast ID. */
const hexOf = (text: string, length: number): string =>
  createHash('sha256').update(text).digest('hex').slice(0, length);
const instanceId = (n: number): string => `i-${hexOf(`instance ${n}`, 17)}`;
const uuid = (n: number): string => hexOf(`member ${n}`, 32).replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');

const COUNTS = [
  { fromMs: T0 - 300_000, requests: 48_213, errors: 17, responseMs: 142 },
  { fromMs: T0 - 240_000, requests: 51_976, errors: 3, responseMs: 98 },
  { fromMs: T0 - 180_000, requests: 49_504, errors: 26, responseMs: 115 },
];

/** Adds each host's backup configuration, and the counts of five maps. */
const withCopies = (state: State): State => {
  const { core, backups } = activeGroupState(state);
  const backupConfig = { askedAtMs: T0 - 1, readAtMs: T0 - 1, answer: 'backups=2 groups=no' };
  const names = ['spring:session:sessions', 'carts', 'shop.domain.Product', 'rate-limits', 'login-tickets'];
  const largest = names.map((name, at) => ({ name, owned: 481_937 >> at, backupCount: 2 }));
  const counts = { atMs: T0 - 1, times: 3, copies: 3, short: [], largest };
  const members = backups!.members.map((each, at) => ({ ...each, group: core[at]! }));
  const read = core.reduce((next, id) => withNode(next, id, { backupConfig }), state);
  return withGroupState(read, state.active, { backups: { ...backups!, members, counts, copies: 3 } });
};

/** The state of a fleet that has been healthy for a while, each member since a different time. */
const stateOf = (nodes: number): string => {
  const all = Array.from({ length: nodes }, (_, index) => index + 1);
  const sights = Object.fromEntries(all.map((n) => [n, inSync(...all)]));
  const state = withCopies(play([{ fromMs: T0 - 20_000, scene: { sights } }], T0).at(-1)!.state);
  let times = 0;
  const summary = { ...state.summary, counts: COUNTS, countsRead: { atMs: T0 - 1_234 } };
  // Fill the list of the longest unresponsive periods, as in a fleet whose members pause occasionally.
  const longest = [9_214, 7_530, 5_871, 3_406, 2_093, 1_048].map((lastedMs, at) => ({
    instanceId: `i-${(at % nodes) + 1}`,
    endedAtMs: T0 - 1,
    lastedMs,
  }));
  const silences = { watchedSinceMs: T0 - 1, longest, recent: [] };
  return textOfState({ ...state, summary, silences } as State)
    .replaceAll(/i-(\d+)/g, (_, n) => instanceId(Number(n)))
    .replaceAll(/10\.0\.0\.(\d+)/g, (_, n) => `10.77.${Number(n) % 3}.${(Number(n) * 37) % 250}`)
    .replaceAll(/uuid-(\d+)/g, (_, n) => uuid(Number(n)))
    .replaceAll(/\b1799999\d{6}\b/g, () => {
      times += 1;
      return String(T0 - (Number.parseInt(hexOf(`${times}`, 8), 16) % 86_400_000));
    });
};

/** The size of the row's attribute names, key, lease and successor. */
const ROW_OVERHEAD_BYTES = 200;
/** The overhead that CloudWatch adds to each log event. */
const LOG_OVERHEAD_BYTES = 26;
/** The fields that the logger adds (src/system/log.ts). */
const ENVELOPE = {
  level: 'INFO',
  timestamp: '2026-11-25T23:50:29.635Z',
  service: 'quorate',
  sampling_rate: 0,
  xray_trace_id: '1-5759e988-bd862e3fe1be46a994272793',
};
const SENTENCE = 'Healthy: 3 of 3 members healthy (quorum: 2); watching.';

describe('the measured sizes', () => {
  it.each([3, 10, 20])('of the row, with %i members', (nodes) => {
    const bytes = (packed(stateOf(nodes)).B?.length ?? 0) + ROW_OVERHEAD_BYTES;
    expect(bytes).toBeLessThanOrEqual(rowBytes(nodes));
    expect(bytes).toBeGreaterThan(rowBytes(nodes) / 2);
  });

  it('of the row fit in an item, which can be read back, with the maximum number of members', () => {
    const names = Array.from({ length: 1_000 }, (_, n) => `10.77.${n >> 8}.${n & 255}`);
    const text = JSON.stringify(names.map((name) => ({ name, view: names, lastView: names })));
    const row = packed(text);
    expect(row.B?.length).toBeLessThan(400 * 1024);
    expect(unpacked(row)).toBe(text);
  });

  it.each([3, 20])("of a quiet tick's log line, with %i members", async (nodes) => {
    const lines: string[] = [];
    const note = (message: string, fields: Readonly<Record<string, unknown>>): void => {
      lines.push(JSON.stringify({ ...ENVELOPE, message, ...fields }));
    };
    const log = { info: note, warn: () => {} };
    const clock = { nowMs: () => T0, sleep: async () => {} };
    const all = QUIET.nodes
      .slice(0, 1)
      .flatMap((node) => Array.from({ length: nodes }, (_, n) => ({ ...node, instanceId: instanceId(n) })));
    const reporter = createReporter({
      fleet: FLEET,
      settings: SETTINGS,
      clients: clients(),
      clock,
      log,
    });
    await reporter.report({ ...QUIET, nodes: all, sentence: SENTENCE }, AbortSignal.abort());
    const bytes = Buffer.byteLength(lines[0] ?? '') + LOG_OVERHEAD_BYTES;
    expect(bytes).toBeLessThanOrEqual(lineBytes(nodes));
    expect(bytes).toBeGreaterThan(lineBytes(nodes) * 0.8);
  });

  it('of a round grow with the members, and shrink as more memory adds CPU', () => {
    expect(roundMs(3, 512)).toBeGreaterThan(roundMs(3, 1_024));
    expect(roundMs(10, 512)).toBeGreaterThan(roundMs(3, 512));
    // The round must stay below the probe deadline (policy.ts), or a slow CPU would cause false timeouts.
    expect(roundMs(10, 512)).toBeLessThan(500);
  });
});
