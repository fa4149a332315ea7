/** The ground truth of one instance and its member process. */
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import type { Fault, Strain } from './faults.ts';

export const NEVER = Number.POSITIVE_INFINITY;
/** The time from launch until EC2 reports `running`. */
export const LAUNCH_MS = 3_000;

export interface Node {
  readonly n: number;
  readonly side: GroupColor;
  readonly instanceId: string;
  readonly address: string;
  readonly zone: string;
  readonly launchedAtMs: number;
  /** When the JVM was or will be started. `NEVER`: nothing will start it. */
  spawnedAtMs: number;
  /** When the member listens and joins. */
  bootedAtMs: number;
  /**
   * The timestamp from which the member's UUID is derived. It changes when the process restarts or merges into another
   * cluster.
   */
  processMs: number;
  /**
   * `cut` means that the member is on the smaller side of a network partition. `island` means that it is reachable, but
   * has not merged back into the cluster yet.
   */
  process: 'up' | 'hung' | 'zombie' | 'cut' | 'island' | 'dead';
  /**
   * The faults that currently delay or stall the member's partition threads. The member still answers all other
   * requests.
   */
  strains: readonly Strain[];
  hasJoined: boolean;
  /** The member has discovered no peer, and runs as an `island` that passes the health check. */
  isAlone: boolean;
  /** How many of ten probes a zombie answers. */
  goodIn10: number;
  /** A zombie's host can tell from the JVM's counters that it is out of memory. */
  isExhausted?: boolean;
  /** Since when the member has been unhealthy; `null` while it is healthy or booting for the first time. */
  badSinceMs: number | null;
  /** The start and end of each past unhealthy period. */
  readonly spells: (readonly [number, number])[];
  /** The end of the last unhealthy period, or of the boot. */
  goodSinceMs: number;
  /** The last moment at which the process gave no Hazelcast-level answer to any prober. */
  silentAtMs: number;
  pauseUntilMs: number;
  /** The pauses that recur, and when the next one begins. */
  waves: (Extract<Fault, { kind: 'waves' }> & { nextAtMs: number }) | null;
  /** When peers drop the hung process. */
  droppedAtMs: number;
  /** When a member that runs alone (`island`) merges back into the cluster. */
  mergesAtMs: number;
  /** Until when the member's process reaches no peer. */
  severedUntilMs: number;
  hostGone: boolean;
  /** When a host that is gone is reachable again. */
  offlineUntilMs: number;
  /** When EC2 last had the instance stopped. */
  poweredOff: { readonly fromMs: number; readonly toMs: number } | null;
  /** How long after its join each process on this host crashes. */
  crashesAfterMs: number;
  /** When a JVM last ended on this host. */
  ranUntilMs: number;
  /** The last JVM exited with 0, and nobody has requested that. */
  hasExited: boolean;
  /** How often systemd has restarted the service since the last requested start. */
  restartCount: number;
  /** The journal's entry for the last process that crashed or was killed from outside, in the words of ask-host.sh. */
  lastExit: string;
  /** When the host is reachable again after a reboot. */
  hostUpAtMs: number;
  /** What systemd reports while no JVM runs and no start is under way. */
  unit: 'failed' | 'inactive';
  /** When the pending restart of the service began or will begin; `NEVER` if no restart is pending. */
  returnsFromMs: number;
  /** When systemd first restarted the service in the member's present failure; `NEVER` if it has not. */
  respawnsFromMs: number;
  /** When an operator last stopped the service. It stays stopped until `returnsFromMs`. */
  stoppedAtMs: number;
  /** The last moment at which systemd reported the service as failed. */
  failedAtMs: number;
  /**
   * Quorate's kill has masked the systemd service, so it stays down until a reboot, an operator's repair or Quorate's
   * start command.
   */
  isMasked: boolean;
  /** The host holds the process suspended. `pauseUntilMs` is when it would have gone on by itself. */
  quarantine: Pick<Node, 'process' | 'pauseUntilMs'> | null;
  lifecycle: string;
  /** When Auto Scaling began to terminate the instance. */
  terminatingSinceMs: number;
  terminatedAtMs: number;
  /**
   * The time from which Auto Scaling can notice that EC2 has terminated the instance on its own; `null` if there is no
   * such termination to notice.
   */
  noticedFromMs: number | null;
  /** When Auto Scaling's health check found the instance gone. */
  noticedAtMs: number;
  /** When EC2 reclaims the instance after a Spot interruption notice. */
  reclaimedAtMs: number;
  /** Since when the load balancer's check fails, as far as Auto Scaling's health check has seen. */
  unhealthySinceMs: number;
  isMarkedUnhealthy: boolean;
  /** The member holds no data. */
  isLite: boolean;
  /** When the target was taken out of the load balancer. `NEVER`: it is registered. */
  deregisteredAtMs: number;
  /** Until then, a quarantined instance in Standby is reported as `EnteringStandby`, because it still drains. */
  entersStandbyUntilMs?: number;
  /** When a deregistered target was last registered again. */
  registeredAtMs: number;
}

type Launch = Pick<Node, 'n' | 'side' | 'instanceId' | 'address' | 'zone' | 'launchedAtMs'>;

export const launched = (launch: Launch, bootMs: number): Node => {
  const bootedAtMs = launch.launchedAtMs + bootMs;
  return {
    ...launch,
    spawnedAtMs: launch.launchedAtMs + Math.min(LAUNCH_MS, bootMs),
    bootedAtMs,
    processMs: bootedAtMs,
    process: 'up',
    strains: [],
    hasJoined: false,
    isAlone: false,
    goodIn10: 0,
    badSinceMs: null,
    spells: [],
    goodSinceMs: bootedAtMs,
    silentAtMs: bootedAtMs,
    pauseUntilMs: 0,
    waves: null,
    droppedAtMs: NEVER,
    mergesAtMs: NEVER,
    severedUntilMs: -NEVER,
    hostGone: false,
    offlineUntilMs: NEVER,
    poweredOff: null,
    crashesAfterMs: NEVER,
    ranUntilMs: -NEVER,
    hasExited: false,
    restartCount: 0,
    lastExit: '',
    hostUpAtMs: launch.launchedAtMs + LAUNCH_MS,
    unit: 'failed',
    returnsFromMs: NEVER,
    respawnsFromMs: NEVER,
    stoppedAtMs: NEVER,
    failedAtMs: -NEVER,
    isMasked: false,
    quarantine: null,
    lifecycle: 'InService',
    terminatingSinceMs: NEVER,
    terminatedAtMs: NEVER,
    noticedFromMs: null,
    noticedAtMs: -NEVER,
    reclaimedAtMs: NEVER,
    unhealthySinceMs: NEVER,
    isMarkedUnhealthy: false,
    isLite: false,
    deregisteredAtMs: NEVER,
    registeredAtMs: -NEVER,
  };
};

/** The lifecycle value of an instance that belongs to no Auto Scaling group. */
export const OUTSIDE = 'Outside';

/** Whether the instance still has its IP address, which EC2 releases on termination. */
export const hasAddress = (node: Node, nowMs: number): boolean => nowMs < node.terminatedAtMs;

export const isHostUp = (node: Node, nowMs: number): boolean =>
  !node.hostGone && nowMs >= node.hostUpAtMs && hasAddress(node, nowMs);

export const isGoneForGood = ({ hostGone, offlineUntilMs }: Node): boolean => hostGone && offlineUntilMs === NEVER;

/** Whether the process has ended or will end without serving its data again. A pause ends, but a hang does not. */
export const cannotReturn = (node: Node): boolean => {
  const { process, pauseUntilMs } = node.quarantine ?? node;
  return node.terminatedAtMs !== NEVER || isGoneForGood(node) || (process === 'hung' && pauseUntilMs === NEVER);
};

export const isPoweredOff = ({ poweredOff }: Node, nowMs: number): boolean =>
  poweredOff !== null && nowMs < poweredOff.toMs;

/** A member that has been healthy for this long has ended its failure. It is the default of `stableAfter`. */
const RECOVERED_AFTER_MS = 10_000;

export const hasRecovered = ({ badSinceMs, goodSinceMs }: Node, nowMs: number): boolean =>
  badSinceMs === null && nowMs - goodSinceMs >= RECOVERED_AFTER_MS;

export const isBooted = (node: Node, nowMs: number): boolean => nowMs >= node.bootedAtMs;

/** Whether an operator has stopped the service, and has not started it again yet. */
export const isStopped = ({ stoppedAtMs, returnsFromMs }: Node, nowMs: number): boolean =>
  stoppedAtMs <= nowMs && nowMs < returnsFromMs;

/** Whether the process answers Hazelcast requests from anyone who can reach it, even if its partitions are stalled. */
export const isAnswering = ({ process, hasJoined }: Node): boolean =>
  hasJoined && (process === 'up' || process === 'cut' || process === 'island');

export const isStall = ({ delayMs }: Strain): boolean => delayMs === NEVER;

/** Whether the member serves all its partitions, however slowly. */
export const isWorking = (node: Node): boolean => isAnswering(node) && !node.strains.some(isStall);

/** The read delay above which a member counts as unhealthy, provided that the cause affects only that member. */
const TOO_SLOW_MS = 2_000;

export const isHarmful = (strain: Strain): boolean =>
  isStall(strain) || (strain.on === 'member' && strain.delayMs > TOO_SLOW_MS);

/**
 * How long the application's health page waits for Hazelcast. The page is delayed when all the member's partitions are slow, or
 * by any fault that affects all members, such as a shared dependency.
 */
export const applicationMs = ({ strains }: Node): number =>
  Math.max(0, ...strains.map((each) => (each.on === 'all' || !each.isPartial ? each.delayMs : 0)));

export const replyMsOf = ({ strains }: Node): number => Math.max(0, ...strains.map(({ replyMs = 0 }) => replyMs));

export const turn = (node: Node, process: Node['process'], nowMs: number): void => {
  node.process = process;
  if (process !== 'up' || node.strains.some(isHarmful)) {
    node.badSinceMs ??= nowMs;
    return;
  }
  if (node.badSinceMs !== null) {
    node.spells.push([node.badSinceMs, nowMs]);
    node.goodSinceMs = nowMs;
  }
  node.badSinceMs = null;
};
