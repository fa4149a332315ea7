/** Plays one cell of the grid, and lists its findings. The result is plain data. */
import { T0 } from '../../support/core/observations.ts';
import { type ClassedFinding, classify, exceptionOf, LOSES_MORE } from '../search/classes.ts';
import { type Judged, judge } from '../search/findings.ts';
import { type Losses, lossesForMeanOf } from '../search/mean-loss.ts';
import { lineOf } from '../stories/line.ts';
import { traceOf } from '../stories/trace.ts';
import type { World } from '../world/twin.ts';
import { OUTAGE_SHARE } from '../world/unended.ts';
import { GRID, scriptOfCell } from './cells.ts';

const OUTAGE_MAX_S = 300;

export interface Cost {
  /** The time of failed requests, weighted by the share that fails. */
  readonly failedS: number;
  /** The time in which over 5 % of the requests fail. */
  readonly outageS: number;
  readonly destroyedShare: number;
}

export interface Row {
  readonly name: string;
  readonly findings: readonly ClassedFinding[];
  /** Absent if the cell is empty, or its story has thrown. */
  readonly story?: {
    readonly quorate: Cost;
    readonly twin: Cost;
    readonly losses: Losses | undefined;
    /** The actions, messages and outage, as in a pinned line. */
    readonly line: string;
  };
}

const costOf = ({ users }: World): Cost => {
  const failing = users.requests.filter(({ failed, total }) => failed > OUTAGE_SHARE * total);
  return {
    failedS: users.failedMs / 1_000,
    outageS: failing.reduce((sum, { total }) => sum + total, 0) / 1_000,
    destroyedShare: users.destroyedShare,
  };
};

/** A long outage and destroyed entries are findings even where the manual has an exception, which could hide many. */
const findingsOf = (judged: Judged): readonly ClassedFinding[] => {
  const { destroysMore, detail } = judged.comparison!;
  const { outageS } = costOf(judged.played);
  const long = `over 5 % of the requests fail for ${Math.round(outageS)} s`;
  return [
    ...classify(judged).filter(({ name }) => !(destroysMore && name.startsWith(LOSES_MORE))),
    ...(outageS > OUTAGE_MAX_S ? [{ name: 'long-outage', standing: 'breach', detail: long } as const] : []),
    ...(destroysMore ? [{ name: 'destroys-more', standing: 'breach', detail } as const] : []),
  ];
};

export const playCell = async (name: string): Promise<Row> => {
  try {
    const script = await scriptOfCell(GRID.get(name)!);
    if (script === null) return { name, findings: [] };
    const judged = await judge(script);
    const { played, comparison } = judged;
    const costs = { quorate: costOf(played), twin: costOf(comparison!.twin), losses: lossesForMeanOf(judged) };
    return { name, findings: findingsOf(judged), story: { ...costs, line: lineOf(name, played) } };
  } catch (error) {
    return { name, findings: [exceptionOf(error)] };
  }
};

/** Plays the cell, and says all that happens in it. */
export const describeCell = async (name: string): Promise<string> => {
  const script = await scriptOfCell(GRID.get(name)!);
  if (script === null) return `${name} is empty: its first fault alone leads to no such action.`;
  const judged = await judge(script);
  const { played, comparison } = judged;
  const secondOf = (atMs: number): string => ((atMs - T0) / 1_000).toFixed(1);
  const [, actions, , ...outcome] = lineOf(name, played).split(' | ');
  return [
    traceOf(`${name}, with the second fault at ${secondOf(script.troubles[1]!.at)} s`, played),
    `  actions: ${actions}`,
    ...played.messages.map(({ atMs, kind, subject }) => `  ${secondOf(atMs)} ${kind}: ${subject}`),
    `  outcome: ${outcome.join(', ')}`,
    `  ${comparison!.verdict} with Quorate: ${comparison!.detail}`,
    ...findingsOf(judged).map((each) => `  ${each.standing}, ${each.name}: ${each.detail}`),
  ].join('\n');
};
