/** The fields of a message or a status that the judge reads: `briefing` in the event `Message` and in `status --json`. */
import * as v from 'valibot';

const list = <Item extends v.GenericSchema>(item: Item) => v.pipe(v.array(item), v.readonly());

const Sign = v.object({
  kind: v.string(),
  instanceIds: list(v.string()),
  count: v.number(),
  onlyBy: v.exactOptional(v.string()),
});

export const Briefing = v.object({
  problem: v.nullable(
    v.object({
      section: v.string(),
      topic: v.string(),
      title: v.string(),
      unhealthy: v.exactOptional(list(v.string())),
      riskPercent: v.exactOptional(v.number()),
    }),
  ),
  users: v.object({
    state: v.string(),
    signs: v.exactOptional(list(Sign)),
    agoMs: v.exactOptional(v.number()),
    counts: v.exactOptional(v.object({ errors: v.number() })),
  }),
  data: v.nullable(
    v.object({
      state: v.string(),
      percent: v.exactOptional(v.number()),
      isMeasured: v.exactOptional(v.boolean()),
      ifOneBackup: v.exactOptional(v.boolean()),
      sinceMs: v.exactOptional(v.number()),
    }),
  ),
  activity: v.object({
    kind: v.string(),
    text: v.string(),
    evicts: v.exactOptional(v.object({ instanceId: v.string(), inMs: v.number() })),
    forecastPercent: v.exactOptional(v.number()),
  }),
  step: v.nullable(v.object({ text: v.string(), command: v.string() })),
  done: v.exactOptional(v.object({ entries: list(v.object({ number: v.number() })), omitted: v.number() })),
});
export type Briefing = v.InferOutput<typeof Briefing>;

/** What a text without fields says, such as an error. */
export const NOTHING_STATED: Briefing = {
  problem: null,
  users: { state: 'noFailureSeen' },
  data: null,
  activity: { kind: 'idle', text: 'monitoring' },
  step: null,
};
