/** Collects the entries of the action log from a recording. Actions that no recorded log has are inferred from the ticks. */
import * as v from 'valibot';
import { hostAnswer, isRepetition, LOGGED_ACTIONS } from '../../core/alerting/action-log.ts';
import { ActionEntry } from '../../core/model/stored/action-log.ts';
import { gapsAmong, keyOfEntry, mergedEntries } from '../../text/actions.ts';
import type { RecordedTick } from '../recording/format.ts';
import type { Period } from '../recording/segments.ts';
import type { Timeline } from './model.ts';

const Log = v.object({ entries: v.array(v.unknown()) });
const Instance = v.object({ instanceId: v.string() });
const Act = v.object({
  target: v.optional(Instance),
  node: v.optional(Instance),
  side: v.optional(v.string()),
  fence: v.optional(v.number()),
  desired: v.optional(v.number()),
  ifSilentAtMs: v.optional(v.number()),
  isRenewal: v.optional(v.boolean()),
});
const Operation = v.object({
  instanceId: v.optional(v.string()),
  fence: v.number(),
  orderId: v.optional(v.nullable(v.string())),
  cause: v.optional(v.string()),
  isPlanned: v.optional(v.boolean()),
  because: v.optional(v.string()),
  remedy: v.optional(v.object({ because: v.optional(v.string()) })),
});
const OPERATION_FIELDS = [
  'evictions',
  'restarts',
  'retirement',
  'witnessedKill',
  'majorityKills',
  'quarantines',
  'failover',
];
const Command = v.object({ id: v.string(), by: v.string(), reason: v.string() });
const Answer = v.object({
  commandId: v.string(),
  status: v.string(),
  detail: v.exactOptional(v.string()),
  exitCode: v.exactOptional(v.number()),
});

/** The valid items of a recorded list, or of a single value. */
export const itemsOf = <Item>(schema: v.GenericSchema<unknown, Item>, value: unknown): readonly Item[] =>
  [value].flat().flatMap((item) => {
    const parsed = v.safeParse(schema, item);
    return parsed.success ? [parsed.output] : [];
  });

export class RecordedActions {
  readonly #logged = new Map<string, ActionEntry>();
  #inferred: ActionEntry[] = [];

  /** @param next the following tick, whose state has the operations that this one began */
  add(tick: RecordedTick, next: RecordedTick | null): void {
    const [log] = itemsOf(Log, tick.state['actionLog']);
    for (const entry of itemsOf(ActionEntry, log?.entries)) this.#logged.set(keyOfEntry(entry), entry);
    for (const answer of itemsOf(Answer, tick.observation['commands']))
      this.#inferred = this.#inferred.map((each) =>
        each.commandId === answer.commandId ? { ...each, ...hostAnswer(answer) } : each,
      );
    for (const entry of inferredIn(tick, next, this.#inferred))
      if (!isRepetition(this.#inferred, entry)) this.#inferred.push(entry);
  }

  /** @param stored the history's entries, which also cover the gaps of the recording */
  within({ fromMs, toMs }: Period, stored: readonly ActionEntry[] = []): Pick<Timeline, 'actions' | 'omittedActions'> {
    const logged = mergedEntries([...this.#logged.values(), ...stored]);
    const isLogged = ({ action, target, fence, atMs }: ActionEntry): boolean =>
      logged.some(
        (each) =>
          each.action === action &&
          each.target === target &&
          (each.atMs === atMs || (each.atMs < atMs && [each.fence, 0].includes(fence))),
      );
    const isWithin = ({ atMs }: ActionEntry): boolean => atMs >= fromMs && atMs <= toMs;
    const inferred = this.#inferred.filter((each) => isWithin(each) && !isLogged(each));
    return {
      actions: [...logged.filter(isWithin), ...inferred].toSorted((a, b) => a.atMs - b.atMs),
      omittedActions: Math.max(0, gapsAmong(logged.filter(isWithin)) - inferred.length),
    };
  }
}

const inferredIn = (
  tick: RecordedTick,
  next: RecordedTick | null,
  known: readonly ActionEntry[],
): readonly ActionEntry[] =>
  (tick.outcome?.outcomes ?? []).flatMap(({ kind, startedAtMs, outcome, detail, commandId }, index) => {
    const [act] = itemsOf(Act, [tick.plan['acts']].flat()[index]);
    if (act === undefined || !LOGGED_ACTIONS.includes(kind) || ['deferred', 'skipped'].includes(outcome)) return [];
    if (act.isRenewal === true) return [];
    const target = (act.target ?? act.node)?.instanceId ?? act.side ?? '';
    // Only a fencing token ties an action to a restart, whose record outlasts it.
    const owner = [next?.state, tick.state]
      .flatMap((state) => OPERATION_FIELDS.flatMap((field) => itemsOf(Operation, state?.[field])))
      .filter(({ instanceId = target }) => instanceId === target)
      .find(({ fence, cause }) => (act.fence === undefined ? cause === undefined : fence === act.fence));
    return {
      number: 0,
      atMs: startedAtMs,
      action: kind !== 'kill' || act.ifSilentAtMs === undefined ? kind : 'killIfSilent',
      target,
      ...(act.desired !== undefined && { desired: act.desired }),
      ...originIn(tick, target, owner, known),
      ...(commandId ? { result: 'sent', ...(kind !== 'fence' && { commandId }) } : { result: outcome }),
      ...(outcome !== 'done' && { detail }),
    };
  });

const originIn = (
  { observation, verdict }: RecordedTick,
  target: string,
  owner: v.InferOutput<typeof Operation> | undefined,
  known: readonly ActionEntry[],
): Pick<ActionEntry, 'fence' | 'because' | 'request' | 'isPlanned'> => {
  const { fence = 0, orderId, cause, isPlanned, remedy, because } = owner ?? {};
  const request = orderId ? itemsOf(Command, observation['orders']).find(({ id }) => id === orderId) : owner && null;
  const first =
    known.find((each) => each.target === target && each.fence === fence) ??
    verdict.members.find(({ instanceId }) => instanceId === target);
  return {
    fence,
    because: remedy?.because ?? because ?? first?.because ?? 'not recorded',
    ...(request !== undefined && { request }),
    ...(isPlanned === true && cause !== undefined && { because: 'planned restart', isPlanned }),
  };
};
