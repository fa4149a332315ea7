import { describe, expect, it } from 'vitest';
import { EMPTY_TALLY, emptied, metricsOf, tallied } from '../../../../src/aws/telemetry/report-metrics.ts';
import type { TickReport } from '../../../../src/controller/ports.ts';
import { BLOCKED, QUIET } from '../../../support/aws/reports.ts';

const valuesOf = (reports: readonly TickReport[], isLowCost = false): Record<string, unknown> => {
  const tally = reports.reduce(tallied, EMPTY_TALLY);
  const last = reports.at(-1) ?? QUIET;
  return Object.fromEntries(
    metricsOf(last, tally, isLowCost).map(({ MetricName, Value, Values }) => [MetricName, Value ?? Values]),
  );
};

const judged = (condition: TickReport['cluster']['condition'], core: readonly string[], seats: number): TickReport => ({
  ...QUIET,
  seats,
  cluster: { condition, because: '', core },
});

describe('the metrics of a fleet', () => {
  it.each<[string, TickReport, number | undefined]>([
    ['all three of three', judged('Quorate', ['a', 'b', 'c'], 3), undefined],
    ['two of three', judged('Degraded', ['a', 'b'], 3), 1],
    ['four of five', judged('Degraded', ['a', 'b', 'c', 'd'], 5), undefined],
    ['three of five', judged('Degraded', ['a', 'b', 'c'], 5), 1],
    ['both of two', judged('Quorate', ['a', 'b'], 2), undefined],
    ['one of two', judged('Degraded', ['a'], 2), 1],
    ['one of three, which cannot be judged', judged('Unknown', ['a'], 3), 1],
    ['no node seen', judged('Blind', [], 3), undefined],
    ['a fleet that was never formed', judged('Unknown', [], 0), undefined],
  ])('report that one more loss would break quorum: %s', (_, report, risk) => {
    expect(valuesOf([report])['QuorumAtRisk']).toBe(risk);
  });

  it('include a heartbeat only if at least one tick could observe and evaluate the fleet', () => {
    const blind = judged('Blind', [], 3);
    expect(valuesOf([blind, judged('Unknown', [], 3)])['Heartbeat']).toBe(0);
    expect(valuesOf([blind, QUIET, blind])['Heartbeat']).toBe(1);
  });

  it("report the longest delay from a tick's due time to its observation", () => {
    const at = (ms: number): TickReport => ({
      ...QUIET,
      atMs: ms,
      plan: { kind: 'watch', nextCheckAtMs: ms + 2_500 },
    });
    expect(valuesOf([at(0), at(2_600), at(8_100), at(10_650)])['TickDelayMs']).toEqual([3_000]);
    // A long gap does not count as a delay, because another invocation may have run the ticks in between.
    expect(valuesOf([at(0), at(120_000)])['TickDelayMs']).toEqual([0]);
  });

  it('report the age of the latest snapshot, and do not count taking one as an action', () => {
    expect(valuesOf([QUIET])).not.toHaveProperty('VaultAgeS');
    const word = { takenAtMs: QUIET.atMs - 90_000, entries: 3, bytes: 9, tookMs: 4, error: null };
    const kept: TickReport = { ...QUIET, vault: { askedAtMs: 1, word } };
    expect([valuesOf([kept])['VaultAgeS'], valuesOf([kept], true)['VaultAgeS']]).toEqual([90, 90]);
    const none: TickReport = { ...QUIET, vault: { askedAtMs: 1, word: { ...word, takenAtMs: null } } };
    expect(valuesOf([none])).not.toHaveProperty('VaultAgeS');
    const outcome = {
      instanceId: null,
      startedAtMs: 1,
      finishedAtMs: 2,
      detail: '',
      commandId: null,
    } as const;
    const asked = { ...outcome, kind: 'keep', outcome: 'done', fence: null, hosts: [] } as const;
    const acted: TickReport = {
      ...kept,
      outcome: { kind: 'acted', confirmed: false, outcomes: [asked] },
    };
    expect(valuesOf([acted])).not.toHaveProperty('ActsStarted');
  });

  it("keep the next tick's due time after they are sent", () => {
    const sent = emptied(tallied(EMPTY_TALLY, QUIET));
    expect(tallied(sent, { ...QUIET, atMs: QUIET.atMs + 3_500 }).delayMs).toBe(1_000);
  });

  it('of a low-cost fleet are only the heartbeat, plus the relevant metrics during trouble', () => {
    expect(valuesOf([QUIET], true)).toEqual({ Heartbeat: 1 });
    expect(valuesOf([BLOCKED], true)).toEqual({
      Heartbeat: 1,
      WorkingNodes: 3,
      CoreSize: 3,
      Holds: 1,
    });
  });
});
