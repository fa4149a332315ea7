/**
 * Waits until Quorate knows about the cluster's backups. An earlier fault would measure the first seconds after a
 * deployment instead of normal operation.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { inflateRawSync } from 'node:zlib';
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import * as v from 'valibot';
import { FLEET } from '../../aws/world/world-balancing.ts';
import type { Stage } from './stage.ts';

/** Quorate normally sees the backups in sync within 5 s, and saves its state every 5 s. */
const IN_SYNC_WITHIN_MS = 60_000;
/** A host that was too busy to read its member's configuration is asked again only after 5 min. */
const COUNTED_WITHIN_MS = 300_000 + IN_SYNC_WITHIN_MS;

const POLL_EVERY_MS = 500;
const ROW = { TableName: 'quorate-prod-state', Key: { pk: { S: `fleet#${FLEET}` } } };

/** The fleet's state and its queue of commands, as JSON. */
export const storedRow = async ({ region }: Stage): Promise<Record<'state' | 'orders', string | undefined>> => {
  const { Item } = await region.clients.dynamodb.send(new GetItemCommand(ROW));
  const { B: packed, S: plain } = Item?.['state'] ?? {};
  return { state: packed ? inflateRawSync(packed).toString() : plain, orders: Item?.['orders']?.S };
};

/** Waits until the stored state matches `schema`. @throws Error when it does not match in time */
const untilStored = async (
  stage: Stage,
  schema: v.GenericSchema,
  { withinMs, what }: { readonly withinMs: number; readonly what: string },
): Promise<void> => {
  const deadlineMs = Date.now() + withinMs;
  const stored = v.pipe(v.string(), v.parseJson(), schema);
  for (;;) {
    if (v.safeParse(stored, (await storedRow(stage)).state).success) return;
    if (Date.now() > deadlineMs) throw new Error(`Quorate did not see ${what} in time`);
    await sleep(POLL_EVERY_MS);
  }
};

/** Until Quorate has seen the backups of `size` members in sync, it does not kill a responsive member. */
export const untilBackupsSeen = async (stage: Stage, size: number): Promise<void> => {
  const backups = v.object({ members: v.pipe(v.array(v.unknown()), v.minLength(size)), askingSinceMs: v.null() });
  await untilStored(stage, v.object({ backups }), { withinMs: IN_SYNC_WITHIN_MS, what: 'backups in sync' });
};

/**
 * Until the hosts have reported the backup count and the entries confirm it, Quorate restarts no hung majority, and
 * begins no eviction with a quarantine.
 */
export const untilBackupsCounted = async (stage: Stage): Promise<void> =>
  await untilStored(stage, v.object({ backups: v.object({ copies: v.number(), counts: v.object({}) }) }), {
    withinMs: COUNTED_WITHIN_MS,
    what: 'the backup count',
  });

/** Waits until `status` and `audit` would name a map that lacks copies, which takes three counts. */
export const untilShortfallSeen = async (stage: Stage): Promise<void> => {
  const short = v.looseTuple([v.object({ times: v.literal(3) })]);
  const backups = v.object({ counts: v.object({ short }) });
  await untilStored(stage, v.object({ backups }), { withinMs: IN_SYNC_WITHIN_MS, what: 'the missing backups' });
};
