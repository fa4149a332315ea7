/** Compares the loss that Quorate states with the partitions whose loaded sessions are gone. */
import { Client } from 'hazelcast-client';
import { CLUSTER } from '../aws/world/world.ts';
import { memberPortOf } from '../hosts/kinds.ts';
import { missingSessions } from '../measure/bulk-sessions.ts';
import { intactBulk } from '../run/stage/bulk-sessions.ts';
import type { Stage } from '../run/stage/stage.ts';
import { messagesOf } from '../user-view/watch.ts';

/** With this many loaded sessions, each of the 271 partitions has one. */
const ENOUGH_SESSIONS = 3_000;
const STATED = /(\d+)\s+of\s+\d+\s+partitions\s+were\s+lost/;

const emptyPartitions = async (stage: Stage): Promise<number> => {
  const missing = missingSessions(stage.sessions, await intactBulk(stage, stage.sessions));
  const client = await Client.newHazelcastClient({
    clusterName: CLUSTER,
    network: { clusterMembers: stage.truth.cluster().map((address) => `${address}:${memberPortOf(stage.host)}`) },
    properties: { 'hazelcast.logging.level': 'OFF' },
  });
  try {
    // The keys are those of BulkSessions.java.
    return new Set(missing.map((number) => client.getPartitionService().getPartitionId(`bulk-${number}`))).size;
  } finally {
    await client.shutdown();
  }
};

/** Checks that the last stated loss is a measurement, and exact. A run without enough loaded sessions cannot tell. */
export const lossMeasured = async (stage: Stage): Promise<readonly string[]> => {
  if (stage.sessions < ENOUGH_SESSIONS) return [];
  const empty = await emptyPartitions(stage);
  const message = messagesOf(stage).findLast(({ text }) => STATED.test(text));
  const stated = Number(STATED.exec(message?.text ?? '')?.[1] ?? 0);
  console.log(`Lost partitions: ${stated} stated, ${empty} found empty.`);
  return [
    ...(stated === empty ? [] : [`${stated} partitions were stated as lost, but ${empty} are`]),
    ...(message === undefined || message.briefing.data?.isMeasured === true ? [] : ['the loss was not measured']),
  ];
};
