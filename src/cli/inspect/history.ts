/**
 * `quorate history`: lists past incidents and actions. It reads only the state table, so it works while everything else is down.
 */

import { refusal } from '../../api/reply.ts';
import { parseDuration } from '../../config/duration.ts';
import { activeGroupState } from '../../core/model/state.ts';
import { isStale, statusOf } from '../../views/status.ts';
import { printResult } from '../shared/answer.ts';
import { fleetNames, type GlobalOptions, openStore, WrongUsage } from '../shared/options.ts';
import { withProgress } from '../shared/progress.ts';
import { printRefusal } from '../shared/refusal.ts';
import { EXIT, type Exit, type Terminal } from '../shared/terminal.ts';
import { type FleetHistory, historyLines } from './history-lines.ts';
import { type HistorySummary, historySummaryOf } from './history-summary.ts';
import { readActions, readIncidents } from './incidents.ts';

export interface HistoryOptions extends GlobalOptions {
  readonly since: string;
}

const DAY_MS = 86_400_000;
/** The retention period of incidents. */
const DAYS_MAX = 90;

export const history = async (options: HistoryOptions, terminal: Terminal): Promise<Exit> => {
  const nowMs = terminal.nowMs();
  const sinceMs = parseSince(options.since, nowMs);
  const { store, close } = await openStore(options.store, false);
  try {
    const read = (await fleetNames(options)).map(
      async (fleet): Promise<(FleetHistory & { summary: HistorySummary }) | string> => {
        const row = await store.load(fleet);
        const { state } = row;
        if (state === null) return fleet;
        const incidents = await readIncidents(store, { fleet, state }, sinceMs, nowMs);
        const fromMs = Math.min(sinceMs, incidents[0]?.sinceMs ?? sinceMs);
        const actions = await readActions(store, { fleet, state }, fromMs, nowMs);
        const { lastTickMs } = activeGroupState(state);
        const unwatchedSinceMs = isStale(statusOf(fleet, row, nowMs)) ? lastTickMs : null;
        return { fleet, sinceMs, summary: historySummaryOf(incidents), incidents, ...actions, unwatchedSinceMs };
      },
    );
    const found = await withProgress(options.store, Promise.all(read), terminal);
    const unknownFleets = found.filter((each) => typeof each === 'string');
    if (unknownFleets.length > 0) {
      const why = `nothing is known: fleet ${unknownFleets.join(', ')} was never watched`;
      return printRefusal(refusal('unknown', why), terminal);
    }
    const histories = found.filter((each) => typeof each !== 'string');
    const [only, ...others] = histories;
    const answer = others.length === 0 && only !== undefined ? only : { fleets: histories };
    printResult(answer, terminal, (shown) =>
      ('fleets' in shown ? shown.fleets : [shown]).flatMap((fleetHistory, index) => [
        ...(index === 0 ? [] : ['']),
        ...historyLines(fleetHistory, nowMs, terminal),
      ]),
    );
    return EXIT.fine;
  } finally {
    close();
  }
};

/** @throws WrongUsage */
const parseSince = (text: string, nowMs: number): number => {
  const [, days] = /^(\d{1,3})d$/.exec(text) ?? [];
  const forMs = days === undefined ? parseDuration(text) : Number(days) * DAY_MS;
  const sinceMs = forMs === null ? Date.parse(text) : nowMs - forMs;
  if (Number.isNaN(sinceMs) || sinceMs > nowMs) {
    throw new WrongUsage(`--since is 12h, 7d or a time such as 2026-11-23T20:00Z, not ${text}`);
  }
  if (nowMs - sinceMs > DAYS_MAX * DAY_MS) {
    throw new WrongUsage(`--since goes back ${DAYS_MAX} days at most: older incidents are deleted`);
  }
  return sinceMs;
};
