/** SSM and the hosts behind it, which behave as infra/host/ask-host.sh, kill-member.sh and stop-member.sh do. */

import type { Action, HostQuery, MemberAction } from '../../../src/core/model/actions.ts';
import type { CommandStatus } from '../../../src/core/model/observed/commands.ts';
import { seededDraw } from './draw.ts';
import type { Fleet, Size } from './fleet.ts';
import { hasAddress, isHostUp, isStopped, isWorking, NEVER, type Node } from './node.ts';
import { quarantine, release } from './quarantine.ts';
import { advanceShutdown } from './shutdown.ts';
import type { Truth } from './world.ts';

/** The default range of times from sending an SSM command until the host runs it. */
const SSM_MS = [2_000, 2_000] as const;
/** The default time from the end of an SSM document's run until SSM reports its result. */
const REPORT_MS = 1_500;
/** SSM abandons a command that it could not deliver for this long. */
const DELIVERY_MS = 60_000;
/** The exit codes of Quorate's SSM documents. */
const LATE = 11;
const NEWER_PROCESS = 14;

const STILL_RUNNING: CommandStatus = { status: 'failed', detail: 'failed: pid 7 still runs', exitCode: 20 };

const ENDED: CommandStatus = { status: 'failed', detail: 'the process has ended', exitCode: 31 };

export type HostAct =
  | HostQuery
  | Extract<MemberAction, { kind: 'kill' | 'stop' | 'start' | 'fence' | 'lift' | 'quarantine' | 'release' }>;

export const isForHosts = (act: Action): act is HostAct =>
  ['ask', 'kill', 'stop', 'start', 'fence', 'lift', 'quarantine', 'release'].includes(act.kind);

interface Command {
  readonly commandId: string;
  readonly node: Node;
  readonly act: HostAct;
  readonly arrivesAtMs: number;
  /** When the host runs the command: on arrival, or at the end of the wait of a conditional kill. */
  readonly dueAtMs: number;
  readonly sentAtMs: number;
  /** The command succeeds, but changes nothing. */
  readonly isUseless: boolean;
  /** The host has sent SIGKILL, and waits until `dueAtMs` for the process to end. */
  readonly isDying?: true;
  /** The host has sent SIGTERM to the process that was spawned at `spawnedAtMs`, and waits for its exit. */
  readonly stopping?: { readonly sinceMs: number; readonly spawnedAtMs: number };
}

const succeeded = (detail: string): CommandStatus => ({ status: 'succeeded', detail });

/** What ask-host.sh prints. */
const serviceOf = (node: Node, { countsRestarts = true, isUnitOneshot = false }: Size, nowMs: number): string => {
  const restarts = countsRestarts ? `${node.lastExit} restarts=${node.restartCount}` : '';
  if (node.process === 'zombie' && node.isExhausted) return 'exhausted';
  if (nowMs >= node.spawnedAtMs) return `running age=${Math.floor((nowMs - node.spawnedAtMs) / 1_000)}${restarts}`;
  if (isUnitOneshot) return 'unknown';
  if (nowMs >= node.returnsFromMs) return `starting${restarts}`;
  if (isStopped(node, nowMs)) return node.unit === 'failed' ? 'inactive unsure' : 'inactive';
  if (node.isMasked) return 'inactive own';
  if (node.unit === 'failed') return `failed${node.lastExit}`;
  if (node.ranUntilMs < node.hostUpAtMs) return 'inactive unstarted';
  return node.hasExited ? 'inactive exited' : 'inactive';
};

/** What member-config.sh prints. */
const configOf = (node: Node, size: Size, { hidesBackupCount, configAnswer }: Fleet): string =>
  hidesBackupCount || !isWorking(node)
    ? 'config unread'
    : (configAnswer ?? `config backups=${size.backupCount ?? 1} groups=${size.placesByZone ? 'ZONE_AWARE' : 'no'}`);

const SPARED = 27;

/** The host spares a process that has answered since the command arrived. Without `evenIfBusy` it also spares a pause, which models a garbage collection. */
const isSpared = ({ node, act, arrivesAtMs, dueAtMs }: Command): boolean =>
  'ifSilentAtMs' in act &&
  (node.process !== 'hung' ||
    node.pauseUntilMs <= dueAtMs ||
    node.spells.some(([, endMs]) => endMs > arrivesAtMs) ||
    (node.pauseUntilMs !== NEVER && act.evenIfBusy !== true));

/** As in witness.sh, the host deducts SSM's delivery only as far as the member's present silence shows it. */
const decisionTimeOf = ({ node, act, arrivesAtMs, dueAtMs }: Command): number => {
  if (
    !('ifSilentAtMs' in act) ||
    act.ifSilentAtMs === undefined ||
    act.sentAtMs === undefined ||
    node.process !== 'hung'
  )
    return dueAtMs;

  const byUnreadMs = (node.badSinceMs ?? arrivesAtMs) + act.ifSilentAtMs - act.startedBeforeMs;
  return Math.min(byUnreadMs, arrivesAtMs + act.ifSilentAtMs - act.sentAtMs);
};

export class Hosts {
  #waiting: readonly Command[] = [];
  readonly #results = new Map<string, { readonly atMs: number; readonly status: CommandStatus }>();
  /** When the controller first learned that a host had refused to kill a newer process. */
  readonly refusals = new Map<Node, number>();
  /** The members that every host refuses to fence. */
  readonly unfenceable = new Set<Node>();
  /** When the process that each host has quarantined was spawned. */
  readonly #quarantined = new Map<Node, number>();
  /** The numbers of the refused fences, by command. */
  readonly #refusedFences = new Map<string, ReadonlySet<number>>();
  readonly #truth: Truth;
  readonly #draw: (below: number) => number;

  constructor(truth: Truth, seed: number) {
    this.#truth = truth;
    this.#draw = seededDraw(seed);
  }

  /** The longest time that SSM takes to deliver a command to this host. */
  slowestDeliveryMs(node: Node): number {
    return (this.#truth.groups[node.side].size.ssmMs ?? SSM_MS)[1];
  }

  send(commandId: string, node: Node, act: HostAct, isUseless: boolean): void {
    const { nowMs, groups } = this.#truth;
    if (act.kind === 'fence' && this.unfenceable.has(this.#truth.find(act.target.instanceId)!))
      this.#refusedFences.set(commandId, new Set(this.#refusedFences.get(commandId)).add(act.fence));
    const [minMs, maxMs] = groups[node.side].size.ssmMs ?? SSM_MS;
    const arrivesAtMs = nowMs + minMs + this.#draw(maxMs - minMs + 1);
    const dueAtMs = Math.max(arrivesAtMs, ('ifSilentAtMs' in act && act.ifSilentAtMs) || 0);
    this.#waiting = [...this.#waiting, { commandId, node, act, sentAtMs: nowMs, arrivesAtMs, dueAtMs, isUseless }];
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
    this.#waiting = this.#waiting.flatMap((command) => {
      const { node, sentAtMs, dueAtMs } = command;
      if (command.stopping) return this.#awaitExit(command, command.stopping, nowMs);
      if (nowMs < dueAtMs || !isHostUp(node, nowMs) || this.#truth.afflicts('agentDown', node)) {
        return nowMs < sentAtMs + DELIVERY_MS ? command : [];
      }
      const decidesAtMs = decisionTimeOf(command);
      if (nowMs < decidesAtMs) return { ...command, dueAtMs: decidesAtMs };
      const status = this.#run(command, nowMs);
      const { dyingMs = 0 } = this.#truth.groups[node.side].size;
      if (status === 'dying') return { ...command, isDying: true, dueAtMs: nowMs + dyingMs };
      if (status === 'stopping') return { ...command, stopping: { sinceMs: nowMs, spawnedAtMs: node.spawnedAtMs } };
      this.#report(command, status, nowMs);
      return [];
    });
  }

  #report({ commandId, node }: Command, status: CommandStatus, nowMs: number): void {
    const { ssmReportMs = REPORT_MS } = this.#truth.groups[node.side].size;
    this.#results.set(`${commandId} ${node.instanceId}`, { atMs: nowMs + ssmReportMs, status });
  }

  /** The command fails after `stopMs`, but systemd goes on with the stop. Returns the command while the process runs. */
  #awaitExit(command: Command, { sinceMs, spawnedAtMs }: NonNullable<Command['stopping']>, nowMs: number): Command[] {
    const { commandId, node, act } = command;
    const isRunning = (): boolean => node.spawnedAtMs === spawnedAtMs;
    if (!isHostUp(node, nowMs)) return isRunning() && hasAddress(node, nowMs) ? [command] : [];
    if (isRunning() && advanceShutdown(this.#truth, node, sinceMs) === 'exits')
      this.#truth.groups[node.side].kill(node, nowMs);
    const isDue = !isRunning() || (act.kind === 'stop' && nowMs >= sinceMs + act.stopMs);
    if (isDue && !this.#results.has(`${commandId} ${node.instanceId}`))
      this.#report(command, isRunning() ? STILL_RUNNING : succeeded('stopped pid 7'), nowMs);
    return isRunning() ? [command] : [];
  }

  #run(command: Command, nowMs: number): CommandStatus | 'dying' | 'stopping' {
    const { node, act, isUseless, isDying } = command;
    const group = this.#truth.groups[node.side];
    if (isDying) {
      group.kill(node, nowMs);
      return succeeded('killed pid 7');
    }
    if (act.kind === 'ask' && act.about === 'backups') {
      const { fleet, hasPreviousDocuments } = this.#truth;
      const start = hasPreviousDocuments ? '' : ` start=${fleet.cannotStart ? 'no' : 'yes'}`;
      return succeeded(configOf(node, group.size, fleet) + start);
    }
    if (act.kind === 'ask') return succeeded(serviceOf(node, group.size, nowMs));
    if (nowMs > act.notAfterMs) return { status: 'failed', detail: 'refused: late', exitCode: LATE };
    if (act.kind === 'fence' || act.kind === 'lift') {
      const refused = [...(this.#refusedFences.get(command.commandId) ?? [])];
      if (!isUseless && !refused.includes(act.fence))
        group.firewalls.obey(node, this.#truth.find(act.target.instanceId)!, act);
      // A command has one result for all of its peers (infra/host/fence-peer.sh).
      const detail = `refused: it is a gateway (some peers fenced; failed fences: ${refused.join(' ')})`;
      return refused.length === 0 ? succeeded('done') : { status: 'failed', detail, exitCode: 14 };
    }
    const isRunning = nowMs >= node.spawnedAtMs;
    if (act.kind === 'release' || (act.kind === 'quarantine' && act.isRenewal))
      return this.#onQuarantined(command, nowMs);
    if ((act.kind === 'kill' || act.kind === 'quarantine') && isRunning && node.spawnedAtMs > act.startedBeforeMs) {
      const detail = `refused: pid 7 started ${node.spawnedAtMs - act.startedBeforeMs} ms after the member misbehaved, it is another process`;
      return { status: 'failed', detail, exitCode: NEWER_PROCESS };
    }
    if (isSpared(command)) return { status: 'failed', detail: 'spared: it answers, or is busy', exitCode: SPARED };
    if (act.kind === 'quarantine') {
      if (!isRunning) return ENDED;
      if (this.#truth.fleet.cannotQuarantine)
        return { status: 'failed', detail: 'refused: no firewall tool', exitCode: 25 };
      this.#quarantined.set(node, node.spawnedAtMs);
      if (!isUseless) quarantine(group, node, nowMs);
      return succeeded('quarantined pid 7');
    }
    if (act.kind === 'start') {
      if (isRunning || nowMs >= node.returnsFromMs) return succeeded('already running');
      if (this.#truth.fleet.cannotStart) return { status: 'failed', detail: 'refused: it has no owner', exitCode: 25 };
      if (isStopped(node, nowMs)) return { status: 'failed', detail: 'refused: it was stopped', exitCode: 26 };
      group.start(node, nowMs);
      return succeeded('started');
    }
    if (act.kind === 'stop' && isRunning && advanceShutdown(this.#truth, node, nowMs) === 'running') return 'stopping';
    if (isRunning && (group.size.dyingMs ?? 0) > 0) {
      group.beginToDie(node, nowMs);
      return 'dying';
    }
    group.kill(node, nowMs);
    return succeeded(isRunning ? 'killed pid 7' : 'already gone');
  }

  #onQuarantined({ node, act }: Command, nowMs: number): CommandStatus {
    const group = this.#truth.groups[node.side];
    if (this.#quarantined.get(node) !== node.spawnedAtMs) return ENDED;
    const wasResumed = node.quarantine === null;
    if (act.kind === 'release') release(node, nowMs);
    else quarantine(group, node, nowMs);
    return act.kind === 'quarantine' && wasResumed
      ? { status: 'failed', detail: 'resumed', exitCode: 30 }
      : succeeded('done');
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
