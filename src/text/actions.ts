/** The words for an entry of the action log, which messages, `history` and reports share. */
import type { ActionEntry } from '../core/model/stored/action-log.ts';

const NAMES = new Map([
  ['killIfSilent', 'kill if silent'],
  ['replace', 'terminate'],
  ['dismiss', 'terminate'],
  ['terminate', 'force terminate'],
  ['switch', 'route traffic'],
]);

export const actionName = ({ action, desired, result }: ActionEntry): string => {
  if (action === 'killIfSilent' && result === 'done') return 'kill';
  return desired === undefined ? (NAMES.get(action) ?? action) : `scale to ${desired}`;
};

export const isOnMember = ({ target }: ActionEntry): boolean => target !== 'blue' && target !== 'green';

export const targetName = (entry: ActionEntry): string => (isOnMember(entry) ? entry.target : `${entry.target} group`);

export const requesterName = ({ request }: ActionEntry): string =>
  request === null ? 'Quorate' : (request?.by ?? 'unknown');

export const describeReason = ({ because, request }: ActionEntry): string =>
  request ? `${because}; reason: "${request.reason}"` : because;

export const describeResult = ({ result, detail = result }: ActionEntry): string =>
  detail === result ? result : `${result}: ${detail}`;

export const describeOmitted = (count: number): string =>
  count === 1 ? '1 action is left out' : `${count} actions are left out`;

/** Merges copies of the same entries, oldest first. A copy with the host's answer replaces one without. */
export const mergedEntries = (entries: readonly ActionEntry[]): readonly ActionEntry[] =>
  [
    ...new Map(
      [...entries, ...entries.filter(({ result }) => result !== 'sent')].map((each) => [keyOfEntry(each), each]),
    ).values(),
  ].toSorted((a, b) => a.atMs - b.atMs || a.number - b.number);

/** The numbers begin again if a fleet's row is deleted. */
export const keyOfEntry = ({ atMs, number }: ActionEntry): string => `${Math.floor(atMs)}_${number}`;

/** How many entries are missing between these. */
export const gapsAmong = (entries: readonly Pick<ActionEntry, 'number'>[]): number =>
  entries.reduce((sum, { number }, index) => sum + Math.max(0, number - 1 - (entries[index - 1]?.number ?? number)), 0);
