/** What `npm run drill` asks of a running `npm run lab -- cloud`, and what it gets back. */
import * as v from 'valibot';

export const DrillRequest = v.variant('kind', [
  v.object({ kind: v.picklist(['status', 'traffic', 'revoke', 'restore']) }),
  v.object({ kind: v.literal('fault'), name: v.string(), members: v.array(v.string()), forS: v.optional(v.number()) }),
  /** `from` is the number of entries to skip. */
  v.object({ kind: v.literal('log'), from: v.number() }),
]);
export type DrillRequest = v.InferOutput<typeof DrillRequest>;

const Entry = v.object({
  atMs: v.number(),
  source: v.picklist(['drill', 'users', 'email', 'page', 'webhook']),
  text: v.string(),
});
/** One event of the drill, or one answer to a command. */
export type Entry = v.InferOutput<typeof Entry>;

export const DrillReply = v.union([v.object({ entries: v.array(Entry) }), v.object({ error: v.string() })]);
export type DrillReply = v.InferOutput<typeof DrillReply>;

/** @throws Error with a message for the person who gave the command */
export type Drill = (request: DrillRequest) => Promise<readonly Entry[]>;
