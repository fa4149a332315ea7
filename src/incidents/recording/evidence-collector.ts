/**
 * Fetches the output of SSM kill commands in the background. The output holds the evidence that the host gathered
 * before the kill. The control loop may never see it, because it stops polling a command as soon as the member has left
 * the cluster.
 */

import type { Clock, TickRecord } from '../../controller/ports.ts';
import { evictionsOf } from '../../core/model/state.ts';
import { evictionStepOf } from '../../core/model/stored/eviction.ts';
import { parseEvidence } from './evidence.ts';
import type { EvidenceLine } from './format.ts';

export interface KillCommand {
  readonly commandId: string;
  readonly instanceId: string;
}

/** The standard output of a command that has ended, or why it is not available yet. Never rejects. */
export type ReadOutput = (command: KillCommand) => Promise<{ readonly output: string } | { readonly waiting: string }>;

export interface EvidenceCollector {
  /** Tracks the tick's kill commands, and polls those that have not ended. Returns at once. */
  follow(tick: TickRecord): void;
  /** Waits a few seconds for commands that have not ended, and records the others as missing. */
  finish(): Promise<void>;
}

/**
 * How long after a kill command was sent its output is still awaited. SSM gives up delivering the command after 30 s,
 * and the script then runs for 30 s at most.
 */
const OUTPUT_TIMEOUT_MS = 60_000;
/**
 * How long `finish` waits for the output of pending kill commands. SSM reports the result about 4 s after a kill was
 * sent, and the Lambda invocation still has 20 s left when it stops monitoring.
 */
const FINISH_MS = 6_000;
const POLL_MS = 1_000;

interface PendingKillCommand extends KillCommand {
  readonly atMs: number;
  waiting: string;
}

export const createEvidenceCollector = (
  clock: Clock,
  readOutput: ReadOutput,
  store: (line: EvidenceLine) => void,
): EvidenceCollector => {
  const pending = new Map<string, PendingKillCommand>();
  const settled = new Set<string>();
  let polling: Promise<unknown> | null = null;

  const settle = (command: PendingKillCommand, output: string | null): void => {
    const { commandId, instanceId, atMs, waiting } = command;
    if (!pending.delete(commandId)) return;
    settled.add(commandId);
    const evidence = output === null ? null : parseEvidence(output);
    const missing = output === null ? waiting : 'the kill command gathered none';
    store({
      type: 'evidence',
      atMs,
      instanceId,
      commandId,
      evidence,
      ...(!evidence && { missing }),
    });
  };
  const fetchOutput = async (command: PendingKillCommand): Promise<void> => {
    const result = await readOutput(command);
    if ('output' in result) settle(command, result.output);
    else command.waiting = result.waiting;
    if (clock.nowMs() - command.atMs > OUTPUT_TIMEOUT_MS) settle(command, null);
  };
  const poll = async (): Promise<void> => {
    polling ??= Promise.allSettled([...pending.values()].map(fetchOutput));
    await polling;
    polling = null;
  };

  return {
    follow: (tick) => {
      if (pending.size > 0) void poll();
      for (const command of killsIn(tick)) {
        if (!settled.has(command.commandId) && !pending.has(command.commandId)) {
          pending.set(command.commandId, { ...command, waiting: 'the host has not answered' });
        }
      }
    },
    finish: async () => {
      const untilMs = clock.nowMs() + FINISH_MS;
      while (pending.size > 0 && clock.nowMs() < untilMs) {
        await poll();
        if (pending.size > 0) await clock.sleep(POLL_MS);
      }
      for (const command of pending.values()) settle(command, null);
      settled.clear();
    },
  };
};

/**
 * Returns the kill commands that this tick sent, and the recent ones that the state lists. The latter are included
 * because the Lambda invocation that sent them may have ended before the host answered.
 */
const killsIn = ({ before, report }: TickRecord): readonly Omit<PendingKillCommand, 'waiting'>[] => {
  const outcomes = report.outcome?.kind === 'acted' ? report.outcome.outcomes : [];
  const inherited = evictionsOf(before).flatMap((eviction) => {
    const kill = evictionStepOf(eviction, 'kill');
    return kill === undefined ? [] : [{ ...kill, instanceId: eviction.instanceId }];
  });
  return [...outcomes.filter(({ kind }) => kind === 'kill'), ...inherited].flatMap(
    ({ commandId, instanceId, startedAtMs: atMs }) =>
      commandId === null || instanceId === null || report.atMs - atMs > OUTPUT_TIMEOUT_MS
        ? []
        : [{ commandId, instanceId, atMs }],
  );
};
