/** The table's goal: Quorate mitigates every fault, is never slower beyond the noise, and never loses more sessions. Pure. */
import { seconds } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Figures, figuresOf, runsOfCell, usersLost } from './cells.ts';
import { type Cell, ROWS, rivalOf, SETTINGS } from './layout.ts';

/** Repeated runs of a hang differed by up to 2.5 s on Hazelcast 5.7, and by 3.2 s on 2.6 (version 0.1.0, two cores). */
export const NOISE_MS = 3_000;

/** @returns in which respects `own` is worse than `other`, in words */
const worseThan = (own: Figures, other: Figures | undefined): readonly string[] => {
  if (own.outageMs === null) return ['not mitigated'];
  if (other === undefined) return [];
  return [
    ...(other.outageMs !== null && own.outageMs > other.outageMs + NOISE_MS
      ? [`slower (${seconds(own.outageMs)} against ${seconds(other.outageMs)})`]
      : []),
    ...(usersLost(own) > usersLost(other)
      ? [`more users lost their session (${usersLost(own)} against ${usersLost(other)})`]
      : []),
  ];
};

/** A median must not hide harm, so every run counts. */
const harmIn = (runs: readonly PlayedRun[]): readonly string[] =>
  runs.flatMap(({ result, seed }) => [
    ...(result?.wronglyKilled ? [`a member was wrongly killed in run ${seed}`] : []),
    ...(result?.sessions.lost
      ? [`${result.sessions.lost} sessions with a live copy were lost in run ${seed}`]
      : []),
    ...(result?.railsBroken ?? []).map((rule) => `safety rule ${rule} was violated in run ${seed}`),
  ]);

/** @returns a sentence for each measured cell with Quorate that misses the goal */
export const missesOf = (runs: readonly PlayedRun[]): readonly string[] =>
  ROWS.flatMap(({ fault, scenario }) =>
    SETTINGS.flatMap((settings) => {
      const cell: Cell = { scenario, settings, controller: 'on' };
      const own = figuresOf(runs, cell);
      if (own === undefined) return [];
      const misses = [
        ...worseThan(own, figuresOf(runs, rivalOf(cell))),
        ...harmIn(runsOfCell(runs, cell)),
      ];
      return misses.length === 0 ? [] : `${fault}, ${settings} with Quorate: ${misses.join('; ')}`;
    }),
  );

/** @returns the faults for which tuned Hazelcast without Quorate is no worse than with it */
export const solvedByTuning = (runs: readonly PlayedRun[]): readonly string[] =>
  ROWS.filter(({ scenario }) => {
    const cell: Cell = { scenario, settings: 'tuned', controller: 'aws-only' };
    const [alone, withQuorate] = [figuresOf(runs, cell), figuresOf(runs, rivalOf(cell))];
    return alone && withQuorate && worseThan(alone, withQuorate).length === 0;
  }).map(({ fault }) => fault);
