/** SSM and the hosts behind it, which behave as infra/host/ask-host.sh, kill-member.sh and stop-member.sh do. */
import type { Action, HostQuery, MemberAction } from '../../../src/core/model/actions.ts';
import type { CommandStatus } from '../../../src/core/model/observed/commands.ts';
import { isHostUp, isWorking, NEVER, type Node, SSM_MS } from './node.ts';
import type { Nodes } from './nodes.ts';

/** The time from the end of an SSM document's run until SSM reports its result. */
const REPORT_MS = 1_500;
/** SSM abandons a command that it could not deliver for this long. */
const DELIVERY_MS = 60_000;
/** The exit codes of Quorate's SSM documents. */
const LATE = 11;
const NEWER_PROCESS = 14;
const STILL_RUNNING = 20;

type HostAct = HostQuery | Extract<MemberAction, { kind: 'kill' | 'stop' | 'start' | 'fence' | 'lift' }>;

export const isForHosts = (act: Action): act is HostAct =>
  ['ask', 'kill', 'stop', 'start', 'fence', 'lift'].includes(act.kind);

interface Command {
  readonly commandId: string;
  readonly node: Node;
  readonly act: HostAct;
  /** When the host runs the command: on arrival, or at the end of the wait of a conditional kill. */
  readonly dueAtMs: number;
  readonly sentAtMs: number;
}

const succeeded = (detail: string): CommandStatus => ({ status: 'succeeded', detail });

/** What ask-host.sh prints. */
const serviceOf = (node: Node, nowMs: number): string => {
  if (nowMs >= node.spawnedAtMs) {
    return `running age=${Math.floor((nowMs - node.spawnedAtMs) / 1_000)}`;
  }
  return nowMs >= node.returnsFromMs ? 'starting' : node.unit;
};

export class Hosts {
  #waiting: readonly Command[] = [];
  readonly #results = new Map<string, { readonly atMs: number; readonly status: CommandStatus }>();
  /** When the controller first learned that a host had refused to kill a newer process. */
  readonly refusals = new Map<Node, number>();
  readonly #groupOf: (node: Node) => Nodes;

  constructor(groupOf: (node: Node) => Nodes) {
    this.#groupOf = groupOf;
  }

  send(commandId: string, node: Node, act: HostAct, nowMs: number): void {
    this.#waiting = [
      ...this.#waiting,
      {
        commandId,
        node,
        act,
        sentAtMs: nowMs,
        dueAtMs: Math.max(nowMs + SSM_MS, (act.kind === 'kill' && act.ifSilentAtMs) || 0),
      },
    ];
  }

  /** When the next command after `nowMs` arrives at its host. */
  nextAfter(nowMs: number): number {
    const arrivals = this.#waiting.map(({ dueAtMs }) => dueAtMs);
    return Math.min(NEVER, ...arrivals.filter((atMs) => atMs > nowMs));
  }

  /** Whether a kill command is pending that the host will not refuse. */
  willKill(node: Node): boolean {
    return this.#waiting.some(
      ({ node: each, act }) => each === node && act.kind === 'kill' && node.spawnedAtMs <= act.startedBeforeMs,
    );
  }

  /**
   * Runs the commands that are due. A host that is down receives its commands when it is back, unless their delivery
   * has timed out.
   */
  live(nowMs: number): void {
    if (this.#waiting.length === 0) return;
    this.#waiting = this.#waiting.filter((command) => {
      const { commandId, node, sentAtMs, dueAtMs } = command;
      if (nowMs < dueAtMs || !isHostUp(node, nowMs)) {
        return nowMs < sentAtMs + DELIVERY_MS;
      }
      const result = { atMs: nowMs + REPORT_MS, status: this.#run(command, nowMs) };
      this.#results.set(`${commandId} ${node.instanceId}`, result);
      return false;
    });
  }

  #run({ node, act }: Command, nowMs: number): CommandStatus {
    if (act.kind === 'ask') return succeeded(serviceOf(node, nowMs));
    if (nowMs > act.notAfterMs) return { status: 'failed', detail: 'refused: late', exitCode: LATE };
    if (act.kind === 'fence' || act.kind === 'lift') return succeeded('done');
    const isRunning = nowMs >= node.spawnedAtMs;
    if (act.kind === 'kill' && isRunning && node.spawnedAtMs > act.startedBeforeMs) {
      const detail = `refused: pid 7 started ${node.spawnedAtMs - act.startedBeforeMs} ms after the member misbehaved, it is another process`;
      return { status: 'failed', detail, exitCode: NEWER_PROCESS };
    }
    const group = this.#groupOf(node);
    if (act.kind === 'start') {
      if (isRunning || nowMs >= node.returnsFromMs) return succeeded('already running');
      if (node.unit !== 'failed' && !node.isMasked)
        return { status: 'failed', detail: 'refused: it was stopped', exitCode: 26 };
      group.start(node, nowMs);
      return succeeded('started');
    }
    // The host refuses a conditional kill unless the process is permanently hung. A temporary pause models a garbage
    // collection, which the host can detect.
    if (
      act.kind === 'kill' &&
      act.ifSilentAtMs !== undefined &&
      (node.process !== 'hung' || node.pauseUntilMs !== NEVER)
    )
      return {
        status: 'failed',
        detail: 'refused: it answers, or is collecting garbage',
        exitCode: 15,
      };
    // A stop fails while any member is unresponsive or stalled. Otherwise it acts like a kill, because Hazelcast's
    // default shutdown hook does not migrate the member's data.
    if (act.kind === 'stop' && isRunning && !group.data.members.every(isWorking)) {
      return { status: 'failed', detail: 'failed: pid 7 still runs', exitCode: STILL_RUNNING };
    }
    group.kill(node, nowMs);
    return succeeded(isRunning ? 'killed pid 7' : 'already gone');
  }

  statusOf(commandId: string, node: Node, nowMs: number): CommandStatus {
    const result = this.#results.get(`${commandId} ${node.instanceId}`);
    if (result === undefined || nowMs < result.atMs) return { status: 'pending' };
    const { status } = result;
    if (status.status === 'failed' && status.exitCode === NEWER_PROCESS) {
      this.refusals.set(node, this.refusals.get(node) ?? nowMs);
    }
    return status;
  }
}
