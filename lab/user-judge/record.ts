/** Compares Quorate's record of its actions with the calls that the world received. Never loosen a rule to pass a story. */
import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import type { Finding } from './run.ts';
import type { Breach, Period, Rule, UserView } from './view.ts';

/** An entry of `actions` in `history --json`. */
export const Entry = v.object({
  number: v.number(),
  atMs: v.number(),
  action: v.string(),
  target: v.string(),
  result: v.string(),
  request: v.optional(v.nullable(v.object({ id: v.string(), by: v.string(), reason: v.string() }))),
});
export type Entry = v.InferOutput<typeof Entry>;

export interface ReceivedCall extends Pick<Entry, 'atMs' | 'action' | 'target'> {
  /** AWS carried the call out, even if its response was lost. */
  readonly isAccepted: boolean;
}

/** An operator's command, from when it was given until its final answer. */
interface GivenCommand extends Period {
  readonly request: NonNullable<Entry['request']>;
  /** `null`: the whole fleet. */
  readonly instanceId: string | null;
  /** The command ran until `toMs`, and succeeded. */
  readonly isDone: boolean;
  /** Its latest answer says that it is running, or has succeeded. */
  readonly isAccepted?: boolean;
}

export interface ActionRecord {
  /** Each version of each entry that was seen, in that order. */
  readonly entries: readonly Entry[];
  /** How many entries the record says that it lacks. */
  readonly omitted: number;
  readonly received: readonly ReceivedCall[];
  readonly commands: readonly GivenCommand[];
  /** The calls that put an instance in standby, with which a graceful replacement begins. */
  readonly standbys: readonly Pick<Entry, 'atMs' | 'target'>[];
  readonly stopDeadlineMs: number;
  /** When the record was read. */
  readonly atMs: number;
}

export const QueuedCommand = v.object({
  id: v.string(),
  by: v.string(),
  reason: v.string(),
  atMs: v.number(),
  kind: v.string(),
  instanceId: v.nullable(v.string()),
  member: v.optional(v.string()),
});
export const CommandAnswer = v.object({ id: v.string(), status: v.string(), atMs: v.number() });

export const givenCommands = (
  queue: readonly v.InferOutput<typeof QueuedCommand>[],
  answers: readonly v.InferOutput<typeof CommandAnswer>[],
): readonly GivenCommand[] =>
  queue.map(({ id, by, reason, atMs, kind, instanceId, member = instanceId }) => {
    const answer = answers.find((each) => each.id === id && each.status !== 'accepted');
    return {
      request: { id, by, reason },
      instanceId: member?.startsWith('i-') ? member : null,
      fromMs: atMs,
      // An abort is answered before its rollback, whose end is therefore unknown.
      toMs: answer === undefined || (kind === 'abort' && answer.status === 'done') ? Infinity : answer.atMs,
      isDone: answer?.status === 'done' && kind !== 'abort',
      isAccepted: answers.some((each) => each.id === id && each.status === 'accepted') || answer?.status === 'done',
    };
  });

const ON_HOST = ['kill', 'killIfSilent', 'stop', 'start', 'quarantine', 'release'];
const TERMINATIONS = ['replace', 'terminate', 'dismiss'];
export const ON_MEMBERS = [...ON_HOST, 'fence', ...TERMINATIONS];
export const ON_GROUPS = ['scale', 'switch'];
/** An entry without an outcome has the time of its plan, whose calls end within a lease. */
const TICK_MS = 12_000;
/** Without a closing message, actions are listed after 15 minutes. The rest allows for a controller that was down. */
const LISTED_WITHIN_MS = 1_080_000;

type Named = Pick<Entry, 'atMs' | 'action' | 'target'>;

/** `dismiss` makes the same call as `replace`. */
const nameOf = ({ action, target }: Named): string => `${action === 'dismiss' ? 'replace' : action} ${target}`;
const isSame = (a: Named, b: Named): boolean => nameOf(a) === nameOf(b) && Math.abs(a.atMs - b.atMs) <= TICK_MS;
const found =
  (what: string) =>
  (each: Named): Finding => ({ atMs: each.atMs, detail: `${nameOf(each)} ${what}` });

/** A command to a host needs an entry of its own. Other calls are idempotent, so their repetitions need none. */
const missing = ({ entries, received, omitted, atMs }: ActionRecord): readonly Finding[] => {
  const unused = new Set(entries);
  const calls = received.filter((call) => {
    if (!call.isAccepted || call.atMs > atMs) return false;
    const own = [...unused].find((each) => isSame(each, call));
    if (own !== undefined) return !unused.delete(own);
    const earlier = entries.findLast((each) => nameOf(each) === nameOf(call) && each.atMs <= call.atMs);
    return earlier === undefined || (ON_HOST.includes(call.action) && earlier.result !== 'unknown');
  });
  return calls.slice(omitted).map(found('has no entry'));
};

const unrecordedRequests = ({ entries, commands, omitted }: ActionRecord): readonly Finding[] =>
  commands
    .filter(({ isAccepted, request }) => isAccepted && !entries.some((each) => each.request?.id === request.id))
    .slice(omitted)
    .map(({ fromMs, request }) => ({ atMs: fromMs, detail: `the request ${request.id} has no entry` }));

/** A request is no call. `misattributed` compares it with the commands. */
const invented = ({ entries, received }: ActionRecord): readonly Finding[] => {
  const unused = new Set(received);
  return entries
    .filter(({ action, result }) => action !== 'request' && result !== 'unknown' && result !== 'failed')
    .filter((entry) => {
      const own = [...unused].find((call) => call.isAccepted && isSame(call, entry));
      return own === undefined || !unused.delete(own);
    })
    .map(found('has an entry, but never arrived'));
};

const changed = (versions: readonly Entry[]): readonly Finding[] =>
  [...Map.groupBy(versions, ({ number }) => number).values()]
    .flatMap((own) =>
      own.filter((each, index) => {
        const before = own[index - 1] ?? each;
        const answer = before.result === 'sent' && { result: null, detail: null };
        return !isDeepStrictEqual({ ...before, ...answer }, { ...each, ...answer });
      }),
    )
    .map(found('was changed later'));

/**
 * A graceful replacement includes a kill only if its stop has failed or timed out. Any other kill is Quorate's decision,
 * as is the rest of that eviction. A kill that the host decides on is never part of a command.
 */
const isTakenOver = (record: ActionRecord, command: GivenCommand, entry: Entry): boolean => {
  if (entry.action === 'killIfSilent') return true;
  const isOwn = ({ target, atMs }: Pick<Entry, 'atMs' | 'target'>): boolean =>
    target === command.instanceId && atMs >= command.fromMs && atMs <= Math.min(command.toMs, entry.atMs + TICK_MS);
  if (entry.action === 'stop' || entry.action === 'request' || !record.standbys.some(isOwn)) return false;
  const own = record.entries.filter(isOwn);
  const stop = own.find(({ action }) => action === 'stop');
  const dueAtMs = (stop?.atMs ?? Infinity) + (stop?.result === 'failed' ? 0 : record.stopDeadlineMs);
  return own.some(
    ({ action, result, atMs }) =>
      atMs < dueAtMs &&
      (action === 'kill' || action === 'quarantine' || (action === 'killIfSilent' && result === 'done')),
  );
};

const misattributed = (record: ActionRecord): readonly Finding[] =>
  record.entries.flatMap((entry) => {
    const { request, target, action, atMs } = entry;
    const given = record.commands
      .filter(({ instanceId, fromMs }) => (instanceId ?? target) === target && fromMs <= atMs)
      .filter((each) => !isTakenOver(record, each, entry));
    if (request !== null)
      return given.some((each) => atMs <= each.toMs + TICK_MS && isDeepStrictEqual(each.request, request))
        ? []
        : found(`is attributed to ${request?.by ?? 'nobody'}, without such a command`)(entry);
    // A tick that was under way when the command came has not seen it.
    const due = given.find(
      ({ instanceId, isDone, fromMs, toMs }) =>
        isDone && atMs > fromMs + TICK_MS && atMs < toMs && (instanceId !== null || action === 'switch'),
    );
    return due ? found(`is attributed to Quorate, but ${due.request.by} requested it`)(entry) : [];
  });

const unannounced = ({ entries, atMs }: ActionRecord, { messages }: Pick<UserView, 'messages'>): readonly Finding[] =>
  entries
    .filter(
      ({ action, result }) =>
        !['start', 'fence', 'switch', 'request'].includes(action) && !['failed', 'declined'].includes(result),
    )
    .filter((entry) => {
      const later = messages.filter((each) => each.atMs >= entry.atMs);
      const isDue =
        atMs - entry.atMs > LISTED_WITHIN_MS ||
        later.some((each) => each.kind === 'closing' && each.atMs > entry.atMs + TICK_MS);
      const isListed = later.some(({ briefing: { done } }) => {
        const [{ number: first } = { number: 0 }] = done?.entries ?? [];
        const isCounted = entry.number < first && entry.number >= first - (done?.omitted ?? 0);
        return isCounted || done?.entries.some(({ number }) => number === entry.number);
      });
      return isDue && !isListed;
    })
    .map(found('is in no message'));

/** Returns the first breach of each rule. */
export const judgeRecord = (seen: ActionRecord, view: Pick<UserView, 'messages' | 'originMs'>): readonly Breach[] => {
  const record = { ...seen, entries: [...new Map(seen.entries.map((each) => [each.number, each])).values()] };
  const findings: readonly (readonly [Rule, readonly Finding[]])[] = [
    ['action-not-recorded', [...missing(record), ...unrecordedRequests(record)]],
    ['action-invented', invented(record)],
    ['entry-changed', changed(seen.entries)],
    ['wrong-requester', misattributed(record)],
    ['action-not-announced', unannounced(record, view)],
  ];
  return findings.flatMap(([rule, [first]]) =>
    first ? [{ rule, atS: Math.round((first.atMs - view.originMs) / 1_000), detail: first.detail }] : [],
  );
};
