/**
 * Handles operator commands. A command to evict, replace, restart, release, fail over or abort is added to the fleet's row in
 * the state table, and the control loop accepts or refuses it under all safety rules. This file validates the command
 * and waits for that decision. A pause is written to the row immediately.
 *
 * Every request may be repeated: a command is identified by its request id, and pauses are idempotent as described in
 * pauses.ts. A test notification is sent again.
 */

import * as v from 'valibot';
import { QuorateError } from '../controller/errors.ts';
import { loadRow, type Watchable } from '../controller/evaluate-once.ts';
import type { Row } from '../controller/ports.ts';
import { followedIn } from '../core/group-by-tag.ts';
import type { OperatorCommand } from '../core/model/observed/commands.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import { quarantineOf } from '../core/model/quarantines.ts';
import { activeGroupState, INITIAL_STATE, type State } from '../core/model/state.ts';
import { type DecideContext, decide } from './decide.ts';
import { PauseRequest, pause, ResumeRequest, resume } from './pauses.ts';
import { type ApiRefusal, type CommandReply, fleetIn, invalidRequest, refusal, storeRefusal } from './reply.ts';
import { By, FleetName, InstanceName, Reason, RequestId } from './text-fields.ts';

const commonFields = { fleet: FleetName, by: By, requestId: RequestId };

const CommandSchema = v.variant('kind', [
  v.strictObject({
    kind: v.picklist(['evict', 'replace', 'release']),
    ...commonFields,
    instanceId: InstanceName,
    reason: Reason,
  }),
  v.strictObject({
    kind: v.literal('restart'),
    ...commonFields,
    instanceId: InstanceName,
    reason: Reason,
    onlyIfHealthy: v.optional(v.boolean()),
  }),
  v.strictObject({
    kind: v.picklist(['failover', 'move']),
    ...commonFields,
    reason: Reason,
    allowEmptyMaps: v.optional(v.boolean()),
  }),
  v.strictObject({ kind: v.picklist(['abort', 'retire']), ...commonFields, reason: Reason }),
  v.strictObject({ kind: v.literal('notify'), ...commonFields }),
  PauseRequest,
  ResumeRequest,
]);
export type CommandRequest = v.InferOutput<typeof CommandSchema>;

/** Handles one command. It throws only on a programming error: an unavailable store is returned as a refusal. */
export const handleCommand = async (
  event: unknown,
  fleets: readonly Watchable[],
  context: DecideContext,
): Promise<CommandReply> => {
  const parsed = v.safeParse(CommandSchema, event);
  if (!parsed.success) return invalidRequest(parsed.issues);
  const command = parsed.output;
  const fleet = fleetIn(fleets, command.fleet);
  if ('ok' in fleet) return fleet;
  try {
    switch (command.kind) {
      case 'evict':
      case 'replace':
      case 'restart':
      case 'release':
      case 'failover':
      case 'move':
      case 'abort':
      case 'retire': {
        const { kind, requestId: id, by, reason } = command;
        const instanceId = 'instanceId' in command ? command.instanceId : null;
        const more = {
          ...('allowEmptyMaps' in command && command.allowEmptyMaps === true && { allowsEmptyMaps: true as const }),
          ...('onlyIfHealthy' in command && command.onlyIfHealthy === true && { onlyIfHealthy: true as const }),
        };
        const operatorCommand = { id, kind, instanceId, ...more, by, reason, atMs: fleet.deps.clock.nowMs() };
        return (await enqueueCommand(fleet, operatorCommand)) ?? (await decide(fleet, operatorCommand, context));
      }
      case 'notify':
        return await notify(fleet, command);
      case 'pause':
        return commandReplyOfPause(fleet.name, command.requestId, await pause(command, fleet.deps));
      case 'resume':
        return commandReplyOfPause(fleet.name, command.requestId, await resume(command, fleet.deps));
    }
  } catch (error) {
    return storeRefusal(error);
  }
};

const TEST_NOTIFICATION_SENT = 'a test notification was sent to every configured channel. It arrives within a minute';

const notify = async (
  { deps: { reporter } }: Watchable,
  { by, requestId }: { readonly by: string; readonly requestId: string },
): Promise<CommandReply> => {
  try {
    if (reporter.notify === undefined) return refusal('refused', 'notifications are not available here');
    await reporter.notify(by);
    return { ok: true, answer: 'done', requestId, message: TEST_NOTIFICATION_SENT };
  } catch (error) {
    if (!(error instanceof QuorateError)) throw error;
    return { ...refusal('unknown', `nobody was told: ${error.message}`), statesOutcome: true };
  }
};

/**
 * Converts the result of a pause or resume request into a reply. A fleet that the control loop has never watched is
 * refused, because a fleet that is not deployed yet would otherwise appear to be paused.
 */
const commandReplyOfPause = (
  fleet: string,
  requestId: string,
  reply: Awaited<ReturnType<typeof pause>>,
): CommandReply => {
  if (reply === 'unwatched') return refusal('refused', `fleet ${fleet} has never been watched`);
  return reply.ok ? { ok: true, answer: 'done', requestId, message: reply.message } : reply;
};

const INVENTORY_DEADLINE_MS = 5_000;
const STORE_DEADLINE_MS = 5_000;

/**
 * Validates a command and adds it to the row. Idempotent: a repeated request refers to the same command.
 * @returns `null` if the row contains the command, whether added now or earlier.
 * @throws StoreUnavailable, StateUnreadable
 */
const enqueueCommand = async (fleet: Watchable, operatorCommand: OperatorCommand): Promise<ApiRefusal | null> => {
  const row = await loadRow(fleet);
  const known = matchByRequestId(row, operatorCommand);
  if (known !== 'new') return known === 'same' ? null : refusalForReusedId(operatorCommand);
  const { instanceId } = operatorCommand;
  const foreign =
    instanceId === null ? null : await refusalForForeignInstance(fleet, row.state ?? INITIAL_STATE, instanceId);
  if (foreign !== null) return foreign;
  await fleet.deps.store.addOrder(fleet.name, operatorCommand, AbortSignal.timeout(STORE_DEADLINE_MS));
  // Checks the row again, because another request may have stored a different command under the same id in the
  // meantime. If so, the stored command stays and this one is refused.
  return matchByRequestId(await loadRow(fleet), operatorCommand) === 'other'
    ? refusalForReusedId(operatorCommand)
    : null;
};

/**
 * Whether the command's request id is new, or was already used for the same command or for another one. The comparison
 * uses the queued command, which has all fields, or else the record of its decision.
 */
const matchByRequestId = ({ orders, state }: Row, operatorCommand: OperatorCommand): 'new' | 'same' | 'other' => {
  const waiting = orders.find(({ id }) => id === operatorCommand.id);
  const decided = state?.orders.find(({ id }) => id === operatorCommand.id);
  const known = waiting ?? decided;
  if (known === undefined) return 'new';
  const isSame =
    known.kind === operatorCommand.kind &&
    known.instanceId === operatorCommand.instanceId &&
    (waiting === undefined || waiting.reason === operatorCommand.reason);
  return isSame ? 'same' : 'other';
};

const refusalForReusedId = ({ id }: OperatorCommand): ApiRefusal =>
  refusal('refused', `request id ${id} was used for another command: choose a new one`);

/**
 * Refuses an instance id that is neither in the group nor was detached from it. The target identity rule (I12) allows
 * actions only on instance ids that come from AWS.
 */
const refusalForForeignInstance = async (
  { name, deps }: Watchable,
  state: State,
  instanceId: InstanceId,
): Promise<ApiRefusal | null> => {
  // A quarantined instance may be in the old group.
  if (quarantineOf(state, instanceId) !== undefined) return null;
  const signal = AbortSignal.timeout(INVENTORY_DEADLINE_MS);
  const known = Object.keys(activeGroupState(state).nodes);
  const inventory = await deps.inventory.read(state.active, signal, known, followedIn(state));
  if (!inventory.ok) return refusal('unknown', `is it in the group? ${inventory.error}`);
  const ids = inventory.value.instances.map((instance) => instance.instanceId);
  return ids.includes(instanceId)
    ? null
    : refusal(
        'refused',
        `${instanceId} is not in the group of fleet ${name}, which has: ${ids.join(', ') || 'no instances'}`,
      );
};
