/**
 * Fetches the output of kill and stop commands in the background. It holds the evidence that the host gathered
 * beforehand. The control loop may never see it, because it stops polling a command as soon as the member has left
 * the cluster.
 */

import type { Clock, TickRecord } from '../../controller/ports.ts';
import type { State } from '../../core/model/state.ts';
import { evictionStepOf } from '../../core/model/stored/eviction.ts';
import { parseEvidence } from './evidence.ts';
import type { EvidenceLine } from './format.ts';

export interface HostCommand {
  readonly commandId: string;
  readonly instanceId: string;
}

/** The standard output of a command that has ended, or why it is not available yet. Never rejects. */
export type ReadOutput = (command: HostCommand) => Promise<{ readonly output: string } | { readonly waiting: string }>;

export interface EvidenceCollector {
  /** Tracks the tick's kills and stops, and polls those that have not ended. Returns at once. */
  follow(tick: TickRecord): void;
  /** Waits a few seconds for commands that have not ended, and records the others as missing. */
  finish(): Promise<void>;
}

/**
 * How long after a command was sent its output is still awaited. SSM gives up delivering the command after 30 s,
 * and a kill then runs for 30 s at most. A stop may take 15 minutes.
 */
const OUTPUT_TIMEOUT_MS = { kill: 60_000, stop: 960_000 } as const;
/**
 * How long `finish` waits for the output of pending commands. SSM reports the result about 4 s after a kill was
 * sent, and the Lambda invocation still has 20 s left when it stops monitoring.
 */
const FINISH_MS = 6_000;
const POLL_MS = 1_000;

interface PendingCommand extends HostCommand {
  readonly kind: keyof typeof OUTPUT_TIMEOUT_MS;
  readonly atMs: number;
  waiting: string;
}

export const createEvidenceCollector = (
  clock: Clock,
  readOutput: ReadOutput,
  store: (line: EvidenceLine) => void,
): EvidenceCollector => {
  const pending = new Map<string, PendingCommand>();
  const settled = new Set<string>();
  let polling: Promise<unknown> | null = null;

  const settle = (command: PendingCommand, output: string | null): void => {
    const { commandId, instanceId, atMs, waiting } = command;
    if (!pending.delete(commandId)) return;
    settled.add(commandId);
    const evidence = output === null ? null : parseEvidence(output);
    const missing = output === null ? waiting : 'the command gathered none';
    store({
      type: 'evidence',
      atMs,
      instanceId,
      commandId,
      evidence,
      ...(!evidence && { missing }),
    });
  };
  const fetchOutput = async (command: PendingCommand): Promise<void> => {
    const result = await readOutput(command);
    if ('output' in result) settle(command, result.output);
    else command.waiting = result.waiting;
    if (clock.nowMs() - command.atMs > OUTPUT_TIMEOUT_MS[command.kind]) settle(command, null);
  };
  const poll = async (): Promise<void> => {
    polling ??= Promise.allSettled([...pending.values()].map(fetchOutput));
    await polling;
    polling = null;
  };

  return {
    follow: (tick) => {
      if (pending.size > 0) void poll();
      for (const command of commandsIn(tick)) {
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
 * Returns the kills and stops that this tick sent, and the recent ones that the state lists. The latter are included
 * because the Lambda invocation that sent them may have ended before the host answered.
 */
const commandsIn = ({ before, report }: TickRecord): readonly Omit<PendingCommand, 'waiting'>[] => {
  const outcomes = report.outcome?.kind === 'acted' ? report.outcome.outcomes : [];
  const kills = before.evictions.flatMap((eviction) => {
    const kill = evictionStepOf(eviction, 'kill');
    return kill === undefined || kill.isQuarantine
      ? []
      : [{ ...kill, kind: 'kill' as const, instanceId: eviction.instanceId }];
  });
  return [...outcomes, ...stopsIn(before), ...kills].flatMap(({ kind, commandId, instanceId, startedAtMs: atMs }) => {
    if ((kind !== 'kill' && kind !== 'stop') || commandId === null || instanceId === null) return [];
    return report.atMs - atMs > OUTPUT_TIMEOUT_MS[kind] ? [] : [{ kind, commandId, instanceId, atMs }];
  });
};

const stopsIn = ({ restarts = [], retirement, handover }: State) => {
  const turn = handover?.turn;
  return [
    ...[...restarts, retirement].flatMap((each) => (each?.phase === 'stop' ? [each] : [])),
    ...(turn?.stop === undefined ? [] : [{ ...turn.stop, instanceId: turn.instanceId, phaseSinceMs: turn.stop.atMs }]),
  ].map(({ commandId, instanceId, phaseSinceMs }) => ({
    kind: 'stop' as const,
    commandId,
    instanceId,
    startedAtMs: phaseSinceMs,
  }));
};
