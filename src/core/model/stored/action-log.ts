/** The record of what Quorate has done (alerting/action-log.ts). No decision reads it. */
import * as v from 'valibot';
import { InstanceId } from '../observed/identity.ts';
import { type DataOf, Integer, Ms, OptionalTrue } from './fields.ts';

/** The operator's command that an action belongs to. */
const Request = v.looseObject({ id: v.string(), by: v.string(), reason: v.string() });
export type Request = DataOf<typeof Request>;

/** One action, or an operator's request for actions. Only the result `sent` is ever replaced. */
export const ActionEntry = v.looseObject({
  /** A fleet's entries are numbered from 1, so a gap shows that some were left out. */
  number: Integer,
  atMs: v.pipe(Ms, v.minValue(0), v.maxValue(8.64e15)),
  /** `kill`, `killIfSilent`, `quarantine`, `release`, `stop`, `start`, `fence`, `replace`, `terminate`, `dismiss`, `scale`, `switch` or `request`. */
  action: v.string(),
  /** An instance id, or `blue` or `green` for an action on a group. */
  target: v.string(),
  /** The desired capacity that `scale` set. */
  desired: v.exactOptional(v.number()),
  /** The fencing token of the action's operation; 0: it has none. */
  fence: Integer,
  because: v.string(),
  /** `null`: Quorate decided by itself. Absent only where an earlier version's record does not show who decided. */
  request: v.exactOptional(v.nullable(Request)),
  /** The action is part of the restart of a healthy member. */
  isPlanned: OptionalTrue,
  /**
   * `sent` until the host answers, and then `done`, `failed`, `declined` (the host spared the member) or `unknown`. A
   * request is `accepted` or `refused`.
   */
  result: v.string(),
  detail: v.exactOptional(v.string()),
  /** The SSM command to the member's own host. */
  commandId: v.exactOptional(v.string()),
});
export type ActionEntry = DataOf<typeof ActionEntry>;

export const isRequest = ({ action }: ActionEntry): boolean => action === 'request';

export const isAcceptedRequest = (entry: ActionEntry): boolean => isRequest(entry) && entry.result !== 'refused';

export const ActionLog = v.looseObject({
  /** The recent entries, oldest first. The history keeps them for longer. */
  entries: v.array(ActionEntry),
  /** The number of the latest entry. */
  count: Integer,
  /** The last entry that any message has listed, and the last one that no closing message needs to list. */
  notified: Integer,
  closed: Integer,
});
export type ActionLog = DataOf<typeof ActionLog>;

export const EMPTY_ACTION_LOG: ActionLog = { entries: [], count: 0, notified: 0, closed: 0 };

/** An announced restart of one healthy member, or of all in turn (alerting/planned-restart.ts). */
export const PlannedRestart = v.looseObject({
  request: Request,
  sinceMs: Ms,
  total: Integer,
  remaining: v.array(InstanceId),
  /** When the restart of a member last began or ended. */
  progressAtMs: Ms,
});
export type PlannedRestart = DataOf<typeof PlannedRestart>;
