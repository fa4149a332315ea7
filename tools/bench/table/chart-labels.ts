/** The words behind the chart's bars, for a reader who has not seen the manual. Pure. */
import { DEFAULT_USERS } from '../../../lab/traffic/clients/clients.ts';
import { thousands } from '../figures.ts';
import { type Cell, type Range, stillFailingSuffix } from './cells.ts';
import { WATCH_S } from './layout.ts';

export interface Label {
  readonly figure: string;
  /** Harm that the bar's length does not show. */
  readonly warnings: readonly string[];
}

/** A mean above 0 is never shown as 0. */
const meanOf = ({ mean }: Range): string => (mean < 1 ? mean.toFixed(1) : thousands(Math.round(mean)));

const warningOf = (count: Range | null, describe: (mean: string) => string): readonly string[] =>
  count === null || count.most === 0 ? [] : [describe(meanOf(count))];

const plural = (count: string, noun: string): string => `${count} ${noun}${count === '1' ? '' : 's'}`;

export const failuresLabelOf = (cell: Cell): Label => ({
  figure: thousands(Math.round(cell.failed.mean)) + stillFailingSuffix(cell),
  warnings: [
    ...warningOf(cell.loggedOut, (users) => `${users} of ${DEFAULT_USERS} users logged out`),
    ...warningOf(cell.lostWrites, (writes) => `${plural(writes, 'write')} lost`),
  ],
});

const timeOf = (seconds: Range | null): string => {
  if (seconds === null) return 'does not apply';
  if (seconds.most < Infinity) return `${Math.round(seconds.mean)} s`;
  return `${seconds.least < Infinity ? `${Math.round(seconds.least)} s to ` : ''}over ${WATCH_S} s`;
};

export const recoveryLabelOf = ({ recoveryS, needlessKills }: Cell): Label => ({
  figure: timeOf(recoveryS),
  warnings: warningOf(needlessKills, (kills) => plural(kills, 'needless kill')),
});
