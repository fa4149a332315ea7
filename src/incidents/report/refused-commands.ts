/** The operators' commands that Quorate refused, as the recorded states show them. */
import * as v from 'valibot';
import type { RecordedTick } from '../recording/format.ts';
import { itemsOf } from './actions.ts';
import { timeOf } from './failure-texts.ts';
import type { TimelineEvent } from './model.ts';
import { sentence } from './units.ts';

const RefusedCommand = v.object({
  id: v.string(),
  kind: v.string(),
  instanceId: v.nullable(v.string()),
  by: v.string(),
  status: v.literal('refused'),
  detail: v.string(),
  atMs: v.pipe(v.number(), v.finite()),
});

const AnyCommand = v.object({ id: v.string() });

/**
 * A state lists a command for many ticks, so only those that the previous tick lacks are news. That also leaves out an
 * accepted command, which gets the same status if it is given up.
 */
export const refusalEvents = (tick: RecordedTick, previous: RecordedTick | null): readonly TimelineEvent[] => {
  const known = new Set(itemsOf(AnyCommand, previous?.state['orders']).map(({ id }) => id));
  return itemsOf(RefusedCommand, tick.state['orders'])
    .filter(({ id }) => !known.has(id))
    .map(({ kind, instanceId, by, status, detail, atMs }) => ({
      atMs,
      type: 'command',
      name: kind,
      instanceId,
      outcome: status,
      text: sentence(`Refused the ${kind} command of ${by}: ${detail}`),
    }));
};

export const refusalSentences = (events: readonly TimelineEvent[], sinceMs: number): readonly string[] => {
  const [first, ...more] = events.filter(({ type }) => type === 'command');
  if (first === undefined) return [];
  const others = more.length === 0 ? '' : ` It refused ${more.length} more after that.`;
  return [`At ${timeOf(first.atMs, sinceMs)}, Quorate ${first.text.replace(/^R/, 'r')}${others}`];
};
