/** The table's goal: with Quorate no more requests fail than without it, and no session with a live copy is lost. Pure. */
import type { ScenarioResult } from '../../../lab/measure/result.ts';
import { thousands } from '../figures.ts';
import type { PlayedRun } from '../report.ts';
import { type Impact, resultOf } from './cells.ts';
import { ROWS, SETTINGS } from './layout.ts';

/** A cell is one run, so failed requests that differ by no more than this are a tie. */
export const TIE_PERCENT = 15;

const failsMore = (own: Impact | undefined, other: Impact | undefined): readonly string[] =>
  own && other && own.failed * 100 > other.failed * (100 + TIE_PERCENT)
    ? [`${thousands(own.failed)} failed requests against ${thousands(other.failed)}`]
    : [];

const harmIn = ({ wronglyKilled, sessions, railsBroken }: ScenarioResult): readonly string[] => [
  ...(wronglyKilled > 0 ? ['a member was wrongly killed'] : []),
  ...(sessions.lost > 0 ? [`${sessions.lost} sessions with a live copy were lost`] : []),
  ...railsBroken.map((rule) => `safety rule ${rule} was violated`),
];

/** @returns a sentence for each measured cell with Quorate that misses the goal */
export const missesOf = (runs: readonly PlayedRun[]): readonly string[] =>
  ROWS.flatMap(({ fault, scenario }) =>
    SETTINGS.flatMap((settings) => {
      const own = resultOf(runs, { scenario, settings, controller: 'on' });
      if (own === undefined) return [];
      const without = resultOf(runs, { scenario, settings, controller: 'aws-only' });
      const misses = [
        ...(own.impact?.outageMs === null ? ['not mitigated'] : []),
        ...failsMore(own.impact, without?.impact),
        ...harmIn(own),
      ];
      return misses.length === 0 ? [] : `${fault}, ${settings} with Quorate: ${misses.join('; ')}`;
    }),
  );
