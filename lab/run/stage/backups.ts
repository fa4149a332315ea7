/**
 * Waits until Quorate has seen the cluster's backups in sync. Until then Quorate does not kill a responsive member, so
 * an earlier fault would measure the first seconds after a deployment instead of normal operation.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { inflateRawSync } from 'node:zlib';
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import * as v from 'valibot';
import { FLEET } from '../../aws/world/world-balancing.ts';
import type { Stage } from './stage.ts';

/** Quorate normally sees the backups in sync within 5 s, and saves its state every 5 s. */
const DEADLINE_MS = 60_000;
const POLL_EVERY_MS = 500;
const ROW = { TableName: 'quorate-prod-state', Key: { pk: { S: `fleet#${FLEET}` } } };

/** The part of the stored state that lists the members whose backups were in sync. */
const Stored = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ backups: v.object({ members: v.array(v.unknown()), askingSinceMs: v.null() }) }),
);

const membersInSync = async ({ region }: Stage): Promise<number> => {
  const { Item } = await region.clients.dynamodb.send(new GetItemCommand(ROW));
  const { B: packed, S: plain } = Item?.['state'] ?? {};
  const stored = v.safeParse(Stored, packed ? inflateRawSync(packed).toString() : plain);
  return stored.success ? stored.output.backups.members.length : 0;
};

/** @throws Error when Quorate has not seen the backups of `size` members in sync in time. */
export const untilBackupsSeen = async (stage: Stage, size: number): Promise<void> => {
  const deadlineMs = Date.now() + DEADLINE_MS;
  while ((await membersInSync(stage)) < size) {
    if (Date.now() > deadlineMs) throw new Error('Quorate did not see backups in sync in time');
    await sleep(POLL_EVERY_MS);
  }
};
