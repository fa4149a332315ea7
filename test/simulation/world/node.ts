/** The ground truth of one instance and its member process. */
import type { GroupColor } from '../../../src/core/model/observed/identity.ts';
import type { Fault, Strain } from './faults.ts';

export const NEVER = Number.POSITIVE_INFINITY;
/** From launch until EC2 reports `running`. */
export const LAUNCH_MS = 3_000;
/** From sending a command until the host runs it. */
export const SSM_MS = 2_000;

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
  /** Each process has a name of its own, and one that merges into another cluster gets a new one. */
  processMs: number;
  /** `cut`: in the smaller part of a network partition. `island`: reachable, but not merged yet. */
  process: 'up' | 'hung' | 'zombie' | 'cut' | 'island' | 'dead';
  /** What delays or stalls the member's partition threads now. The member answers everything else. */
  strains: readonly Strain[];
  hasJoined: boolean;
  /** How many of ten probes a zombie answers. */
  goodIn10: number;
  /** Since when the member has been unhealthy; `null` while it is healthy. The first boot counts as neither. */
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
  /** When an island joins the cluster again. */
  mergesAtMs: number;
  hostGone: boolean;
  /** A rebooting host answers nothing until then. */
  hostUpAtMs: number;
  /** What systemd reports while no JVM runs and no start is under way. */
  unit: 'failed' | 'inactive';
  /** When the start that is under way began or will begin. `NEVER`: there is none. */
  returnsFromMs: number;
  /** The last moment at which systemd reported the service as failed. */
  failedAtMs: number;
  /** Quorate's kill has masked the service: only a reboot or a person's repair starts it again. */
  isMasked: boolean;
  lifecycle: string;
  terminatedAtMs: number;
  /**
   * EC2 has ended or will end the instance by itself, and Auto Scaling can notice from this time. `null`: there is
   * nothing to notice.
   */
  noticedFromMs: number | null;
  /** When Auto Scaling's health check found the instance gone. */
  noticedAtMs: number;
  /** When a Spot notice runs out. */
  reclaimedAtMs: number;
  /** Since when the load balancer's check fails, as far as Auto Scaling's health check has seen. */
  unhealthySinceMs: number;
  isMarkedUnhealthy: boolean;
  /** The member holds no data. */
  isLite: boolean;
  /** When the target was taken out of the load balancer. `NEVER`: it is registered. */
  deregisteredAtMs: number;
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
    goodIn10: 0,
    badSinceMs: null,
    spells: [],
    goodSinceMs: bootedAtMs,
    silentAtMs: bootedAtMs,
    pauseUntilMs: 0,
    waves: null,
    droppedAtMs: NEVER,
    mergesAtMs: NEVER,
    hostGone: false,
    hostUpAtMs: launch.launchedAtMs + LAUNCH_MS,
    unit: 'failed',
    returnsFromMs: NEVER,
    failedAtMs: -NEVER,
    isMasked: false,
    lifecycle: 'InService',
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

/** The lifecycle of an instance that no group has. */
export const OUTSIDE = 'Outside';

/** EC2 takes the address back when it has terminated the instance. */
export const hasAddress = (node: Node, nowMs: number): boolean => nowMs < node.terminatedAtMs;

export const isHostUp = (node: Node, nowMs: number): boolean =>
  !node.hostGone && nowMs >= node.hostUpAtMs && hasAddress(node, nowMs);

export const isBooted = (node: Node, nowMs: number): boolean => nowMs >= node.bootedAtMs;

/** The process gives Hazelcast-level answers to whoever reaches it, even if its partitions are stalled. */
export const isAnswering = ({ process, hasJoined }: Node): boolean =>
  hasJoined && (process === 'up' || process === 'cut' || process === 'island');

export const isStall = ({ delayMs }: Strain): boolean => delayMs === NEVER;

/** The member does the work of all its partitions, however slowly. */
export const isWorking = (node: Node): boolean => isAnswering(node) && !node.strains.some(isStall);

/** A member that alone takes longer than this on all its partitions is unhealthy. Lesser delays are not. */
const TOO_SLOW_MS = 2_000;

export const isHarmful = (strain: Strain): boolean =>
  isStall(strain) || (strain.on === 'member' && strain.delayMs > TOO_SLOW_MS);

/** The health page waits with the partition threads, and with a shared dependency however few of those it stalls. */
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
