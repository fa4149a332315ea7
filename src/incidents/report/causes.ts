/** The probable cause of each affected member's failure. A cause is named only with a measurement behind it; otherwise it is unknown. */

import type { Affected, OutsideExit } from '../../core/model/stored/history.ts';
import { describeDegradation } from '../../core/model/symptoms.ts';
import { seconds } from '../../core/seconds.ts';
import { conditionOf, hasNoFault } from '../../text/affected-members.ts';
import { describeEnding, exitDuring } from '../../text/outside-exits.ts';
import type { HostEvidence, MemoryPoolUsage } from '../recording/evidence.ts';
import type { Cause, Failure, MemoryUse, Timeline, TimelineMember } from './model.ts';
import { count, plural, poolUse } from './units.ts';

type CauseFinding = Omit<Cause, 'instanceIds'>;

interface MemberFailureFacts {
  readonly affected: Affected;
  readonly member: TimelineMember | undefined;
  readonly host: HostEvidence | null;
  /** Why there is no host evidence. */
  readonly missing: string;
  readonly wasKilled: boolean;
  readonly exit: OutsideExit | undefined;
}

/**
 * The fraction of its limit from which committed Metaspace or the old generation counts as exhausted. A JVM that is
 * this full runs garbage collections all the time. infra/host/counters.sh uses the same threshold.
 */
const EXHAUSTED = 0.9;
/**
 * The percentage from which a pool counts as exhausted in a member's metrics. It is lower for Metaspace, because
 * metrics report used memory, and fragmentation makes Metaspace run out at about 83 % used
 * (diagnosis/forecast/memory.ts).
 */
const METRIC_EXHAUSTED = { metaspace: 80, heap: 90 } as const;
/**
 * Memory metrics count as evidence of a failure's cause only if they were read within this time of the start of the
 * failure. Metrics are read once a minute.
 */
export const READING_AGE_MS = 70_000;

/** A conditional kill can be sent this long before its member's failure is recorded. Older evidence is of another process. */
const SENT_EARLY_MS = 30_000;

/** The stored members, each as its first failure shows it. A member that an operator removed may have failed first. */
const affectedIn = ({ incident }: Timeline, failures: readonly Failure[]): readonly Affected[] =>
  (incident?.members ?? []).flatMap((stored) => {
    const failure = failures.find(({ instanceIds }) => instanceIds.includes(stored.instanceId));
    if (failure === undefined) return [];
    const { condition, because, beganAtMs: sinceMs } = failure;
    return [hasNoFault(stored) ? { ...stored, condition, because, sinceMs } : stored];
  });

export const causesOf = (timeline: Timeline, failures: readonly Failure[]): readonly Cause[] => {
  const found = affectedIn(timeline, failures).map((affected) => {
    const { instanceId } = affected;
    const records = timeline.evidence.filter(
      (each) => each.instanceId === instanceId && each.atMs >= affected.sinceMs - SENT_EARLY_MS,
    );
    const wasKilled = timeline.events.some((event) => event.name === 'kill' && event.instanceId === instanceId);
    const exit = exitDuring(timeline.incident, affected);
    const fallback = wasKilled
      ? 'it is not in the recording'
      : `the recording shows no kill${exit ? ' by Quorate' : ''}`;
    const facts: MemberFailureFacts = {
      affected,
      member: timeline.members.find((each) => each.instanceId === instanceId),
      host: records.find(({ evidence }) => evidence !== null)?.evidence ?? null,
      missing: records.at(-1)?.missing ?? fallback,
      wasKilled,
      exit,
    };
    return { instanceId, finding: findingOf(facts) };
  });
  // Members that failed in the same way share an entry, which shows the evidence of the first.
  return [...Map.groupBy(found, ({ finding }) => `${finding.title} ${finding.frame}`).values()]
    .flatMap((group) =>
      group.slice(0, 1).map(({ finding }) => ({
        ...finding,
        instanceIds: group.map(({ instanceId }) => instanceId),
      })),
    )
    .toSorted((a, b) => Number(a.kind === 'unknown') - Number(b.kind === 'unknown'));
};

/**
 * Returns the first cause that fits the facts. The causes with the most direct evidence are tried first: a stopped
 * process, for example, explains every other symptom.
 */
const findingOf = (facts: MemberFailureFacts): CauseFinding =>
  rehearsal(facts) ??
  operatorRequest(facts) ??
  stoppedProcess(facts) ??
  exhaustedMetaspace(facts) ??
  stuckThreads(facts) ??
  exhaustedHeap(facts) ??
  impairedInstance(facts) ??
  longCollections(facts) ??
  fullByMetrics(facts) ??
  unknown(facts);

const rehearsal = ({ affected }: MemberFailureFacts): CauseFinding | null =>
  affected.isRehearsal === true
    ? {
        kind: 'operator',
        title: 'A rehearsal',
        evidence: ['quorate rehearse suspended the process'],
      }
    : null;

const stoppedProcess = ({ host }: MemberFailureFacts): CauseFinding | null =>
  host?.processState?.toUpperCase() === 'T'
    ? {
        kind: 'process-stopped',
        title: 'The process was suspended',
        evidence: [`Process state ${host.processState}: stopped by a signal or a debugger`],
      }
    : null;

const isExhausted = (pool: MemoryPoolUsage | undefined): pool is MemoryPoolUsage =>
  pool !== undefined && pool.maxBytes !== null && pool.usedBytes >= EXHAUSTED * pool.maxBytes;

const memoryEvidence = (pool: string, host: HostEvidence): readonly string[] => {
  const { fullCollections = 0, fullCollectionMs, lastCollectionCause } = host;
  return [
    `${pool}, ${plural(fullCollections, 'full collection')}`,
    ...(fullCollectionMs === undefined
      ? []
      : [`Full collections took ${seconds(fullCollectionMs)} since the JVM started`]),
    ...(lastCollectionCause === undefined ? [] : [`Last GC cause: ${lastCollectionCause}`]),
  ];
};

/**
 * Names Metaspace as the cause only if it is nearly full and has also been triggering full garbage collections. Being
 * nearly full is not enough, because that also happens in a healthy JVM.
 */
const exhaustedMetaspace = ({ host }: MemberFailureFacts): CauseFinding | null => {
  if (host === null || !isExhausted(host.metaspace)) return null;
  if (!/Metadata|Permanent|Last ditch/.test(host.lastCollectionCause ?? '')) return null;
  if ((host.fullCollections ?? 0) < COLLECTIONS_MIN) return null;
  const evidence = memoryEvidence(`Metaspace ${poolUse(host.metaspace)}`, host);
  return { kind: 'metaspace', title: 'The JVM ran out of Metaspace', evidence };
};

/**
 * The fewest full garbage collections that count as evidence of exhausted memory. A healthy JVM with the serial or
 * parallel collector runs up to four while its Metaspace grows at startup.
 */
const COLLECTIONS_MIN = 5;

/**
 * Names the heap as the cause only if the old generation is still nearly full after repeated full garbage collections.
 * Being full is not enough, because that is normal just before a collection.
 */
const exhaustedHeap = ({ host }: MemberFailureFacts): CauseFinding | null => {
  if (host === null || !isExhausted(host.oldGeneration)) return null;
  if ((host.fullCollections ?? 0) < COLLECTIONS_MIN) return null;
  const evidence = memoryEvidence(`Old generation ${poolUse(host.oldGeneration)}`, host);
  return { kind: 'heap', title: 'The JVM ran out of heap', evidence };
};

/** A shorter pause spends none of the failure budget. */
const LONG_COLLECTION_MS = 1_000;
/** It takes three pauses to spend that budget. */
const PAUSES_MIN = 3;
const NOT_FROM_COLLECTIONS = (['silence', 'link', 'application'] as const).map((symptom) =>
  describeDegradation({ symptom, isNetworkFault: true }),
);

/** A large heap can pause a degraded member for seconds without being full. */
const longCollections = ({ host, affected }: MemberFailureFacts): CauseFinding | null => {
  if (host === null || affected.degradedAtMs === undefined || NOT_FROM_COLLECTIONS.includes(affected.because))
    return null;
  const { fullCollections = 0, fullCollectionMs = 0 } = host;
  if (fullCollections < PAUSES_MIN || fullCollectionMs < fullCollections * LONG_COLLECTION_MS) return null;
  const evidence = memoryEvidence(`Mean pause ${seconds(fullCollectionMs / fullCollections)}`, host);
  return { kind: 'gc', title: 'The JVM paused for garbage collection', evidence };
};

/** Matches the stack frame of an idle Hazelcast partition thread, which is waiting for work on its queue. */
const IDLE_FRAME = /^com\.hazelcast\..*(Queue\w*\.take|ClusterService\.run)\b/;
const JDK_FRAME = /^(java|javax|jdk|sun|com\.sun)\./;

/** The innermost frame outside the JDK, which is where the code chose to wait or to loop. */
const ownFrame = (frames: readonly string[]): string | undefined =>
  frames.find((frame) => !JDK_FRAME.test(frame)) ?? frames[0];

export const isIdle = (frames: readonly string[]): boolean => IDLE_FRAME.test(ownFrame(frames) ?? '');

/**
 * Names stuck partition threads as the cause only if the canary probe found the member stuck, or the JVM reported a
 * deadlock. A single thread dump is not enough, because a busy thread looks the same in it as a stuck one.
 */
const stuckThreads = ({ host, affected, member, missing }: MemberFailureFacts): CauseFinding | null => {
  const wasStuck = [affected, ...(member?.statuses ?? [])].some((s) => s.condition === 'Stuck');
  const deadlocks = host?.deadlocks ?? 0;
  const stacks = host?.stacks ?? [];
  const stack = stacks.find(({ frames }) => !isIdle(frames));
  const frame = stack && ownFrame(stack.frames);
  if (!wasStuck && (deadlocks === 0 || frame === undefined)) return null;
  const about = { kind: 'stuck-threads', title: 'Partition threads were stuck' } as const;
  if (stack === undefined || frame === undefined) {
    const why = host === null ? missing : noFrameReason(host);
    return { ...about, evidence: [`The member ${affected.because}`, `Frame unknown: ${why}`] };
  }
  const total = stacks.reduce((sum, { threads }) => sum + threads, 0);
  const evidence = [
    `${count(stack.threads)} of ${plural(total, 'partition thread')} ${stack.state} in the same frame`,
    ...(deadlocks > 0 ? [`The JVM found ${plural(deadlocks, 'deadlock')}`] : []),
  ];
  return { ...about, evidence, frame };
};

const noFrameReason = ({ deadlocks }: HostEvidence): string =>
  deadlocks === undefined ? 'the JVM gave no thread dump in time' : 'the thread dump shows no busy partition thread';

const impairedInstance = ({ member, affected }: MemberFailureFacts): CauseFinding | null => {
  if (member !== undefined && member.impairments.length > 0) {
    const evidence = member.impairments.map((each) => `EC2 reported ${each}`);
    return { kind: 'instance', title: 'EC2 reported a problem with the instance', evidence };
  }
  return affected.condition === 'Ghost'
    ? {
        kind: 'instance',
        title: 'The instance ended without leaving the cluster',
        evidence: [`Ghost: ${affected.because}`],
      }
    : null;
};

const operatorRequest = ({ affected: { askedBy, condition } }: MemberFailureFacts): CauseFinding | null =>
  askedBy !== undefined && condition === 'Healthy'
    ? { kind: 'operator', title: 'An operator requested it', evidence: [`Requested by ${askedBy}`] }
    : null;

/** The member's last metrics around the time of its failure. */
const lastReading = ({ member, affected: { sinceMs } }: MemberFailureFacts): MemoryUse | undefined =>
  member?.memory.findLast(({ fromMs, toMs }) => fromMs <= sinceMs + READING_AGE_MS && toMs >= sinceMs - READING_AGE_MS);

/**
 * Names a nearly full memory pool as the cause, based on the member's metrics alone. A kill's evidence overrules them.
 * A stop's does not, because a graceful replacement comes before the memory is exhausted.
 */
const fullByMetrics = (facts: MemberFailureFacts): CauseFinding | null => {
  const { host, missing, wasKilled } = facts;
  const reading = lastReading(facts);
  if ((host !== null && wasKilled) || reading === undefined) return null;
  const kind = (['metaspace', 'heap'] as const).find((pool) => (reading[pool] ?? 0) >= METRIC_EXHAUSTED[pool]);
  if (kind === undefined) return null;
  const pool = kind === 'heap' ? 'Heap after GC' : 'Metaspace';
  const evidence = [
    `${pool} was ${reading[kind]} % full in the member's last metrics`,
    `Not confirmed by host evidence: ${host === null ? missing : 'it was not exhausted at the stop'}`,
  ];
  return { kind, title: `${pool} was nearly full`, evidence, isUnconfirmed: true };
};

const unknown = (facts: MemberFailureFacts): CauseFinding => {
  const { affected, host, missing, exit } = facts;
  const { metaspace = null, heap = null } = lastReading(facts) ?? {};
  const pools = [
    ...(metaspace === null ? [] : [`Metaspace ${metaspace} %`]),
    ...(heap === null ? [] : [`heap after GC ${heap} %`]),
  ];
  const evidence = [
    `${conditionOf(affected)}: ${affected.because}`,
    ...(exit === undefined ? [] : [`The process ended${describeEnding(exit)}. The host's logs may say why`]),
    host === null
      ? `No host evidence: ${missing}`
      : 'The host evidence shows neither exhausted memory nor stuck threads',
    ...(pools.length === 0 ? [] : [`Last metrics: ${pools.join(', ')}`]),
  ];
  return { kind: 'unknown', title: 'Unknown', evidence };
};
