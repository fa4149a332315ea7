/**
 * The judge that obliges Quorate to act: if restarts would end an outage without losing data, it ends within 12 minutes
 * of the last fault or the dependency's return, plus the current retry interval. `EXCEPTIONS` has the cases in
 * which it need not.
 */
import type { TickReport } from '../../../src/controller/ports.ts';
import { ASSUMED_IN_SYNC_MS } from '../../../src/core/diagnosis/backups.ts';
import { blocksOf } from '../../../src/core/model/actions.ts';
import { SYMPTOM_GONE_AFTER_MS } from '../../../src/core/safety/remedy.ts';
import { T0 } from '../../support/core/observations.ts';
import { affectsApplication, returnOf } from './fault-ends.ts';
import type { Trouble } from './faults.ts';
import { isHostUp, isStall, isStopped, NEVER, type Node } from './node.ts';
import type { Done } from './stage.ts';
import type { Truth } from './world.ts';

export const ENDS_WITHIN_MS = 720_000;
/** The wait before the second try. It doubles with each further one. */
export const FIRST_RETRY_MS = 60_000;
export const RETRIES_MAX = 5;
/** The share of failing requests that gets a message (lab/user-judge). */
export const OUTAGE_SHARE = 0.05;
/** Above this load, the fleet may be overloaded although every server works. */
export const LOAD_MAX = 0.85;

type Failure = 'application' | 'hung' | 'stalled' | 'slow' | 'down';

/** What is wrong with the member's present process, if a new one would not have it. */
const failureOf = (truth: Truth, node: Node): Failure | null => {
  const own = node.strains.filter(({ on }) => on === 'member');
  if (node.process === 'dead' || (!node.hasJoined && node.ranUntilMs > -NEVER)) return 'down';
  if (node.process === 'zombie' || (node.process === 'hung' && node.pauseUntilMs === NEVER)) return 'hung';
  if (own.some(isStall)) return 'stalled';
  const pausedShare = node.waves === null ? 0 : node.waves.pauseMs / node.waves.everyMs;
  if (pausedShare > OUTAGE_SHARE || own.length > 0) return 'slow';
  const faults = truth.lasting('application');
  return node.hasJoined && faults.some((each) => affectsApplication(truth, each, node)) ? 'application' : null;
};

/** These have no end, and no restart undoes them. An event may have changed anything. */
const PERMANENT: readonly Trouble['what'][] = [
  ...(['badRelease', 'badLaunch', 'listener', 'outsider', 'answer', 'event'] as const),
  ...(['deregistered', 'detach'] as const),
];

/** Whether a restart is all that the fault needs now. One that is over needs nothing. */
const isCurable = (truth: Truth, fault: Trouble): boolean => {
  if (PERMANENT.includes(fault.what)) return false;
  if (!('lastsMs' in fault) || truth.endOf(fault) <= truth.nowMs) return true;
  if (fault.what === 'load') return fault.level * truth.fleet.nodes <= LOAD_MAX * truth.staying().length + 1e-9;
  if (fault.what === 'strain') return fault.on === 'member';
  return fault.what === 'application' && fault.seenBy === 'everyone' && returnOf(fault) <= truth.nowMs;
};

interface Situation {
  readonly truth: Truth;
  readonly broken: ReadonlyMap<Node, Failure>;
  /** Quorate's actions since all members last worked. */
  readonly acts: readonly Done[];
  readonly brokenSinceMs: number;
  /** How often all members had worked again before. */
  readonly earlierOutages: number;
  readonly last: TickReport | undefined;
}

const countOf = ({ broken }: Situation, ...kinds: readonly Failure[]): number =>
  [...broken.values()].filter((each) => kinds.includes(each)).length;

const wouldRestartsCure = ({ truth, broken }: Situation): boolean => {
  const { nowMs } = truth;
  const staying = truth.staying();
  const { partitions } = truth.groups[truth.active].data;
  const keepsData = (node: Node): boolean => broken.get(node) !== 'hung' && broken.get(node) !== 'stalled';
  return (
    truth.begun().every((fault) => isCurable(truth, fault)) &&
    staying.every((node) => isHostUp(node, nowMs) && node.crashesAfterMs === NEVER && node.process !== 'island') &&
    partitions.every(({ holders }) => holders.some(keepsData))
  );
};

/** How often the member with the most restarts has been tried again. */
const retriesIn = (acts: readonly Done[]): number => {
  const stops = acts.flatMap(({ act }) => (act.kind === 'stop' ? act.target.instanceId : []));
  return Math.max(0, ...[...Map.groupBy(stops, (id) => id).values()].map(({ length }) => length - 1));
};

const isOverRateLimit = ({ truth: { policy }, earlierOutages, last }: Situation): boolean =>
  (earlierOutages > 0 || policy.fleetKillsMax === 0) &&
  last !== undefined &&
  blocksOf(last.plan).some(({ rail }) => rail === 'I9');

const lacksCountedCopies = ({ truth: { fleet, policy } }: Situation): boolean =>
  [
    policy.prefer === 'data',
    !fleet.reportsBackups,
    fleet.hidesBackupCount,
    fleet.hidesEntryCounts,
    fleet.reportsNoMaps,
    fleet.hasRaisedBackups,
  ].includes(true);

const areBackupsInSync = ({ truth: { groups, active } }: Situation): boolean => groups[active].data.isInSync;

const stalledIn = ({ broken }: Situation): readonly Node[] =>
  [...broken].flatMap(([node, failure]) => (failure === 'stalled' ? node : []));

/** Whether the member stalled so soon after the end of another stalled one that the two stalls look like one that moved. */
const followsStall = ({ truth }: Situation, node: Node): boolean => {
  const stalls = truth.begun().filter((fault) => fault.what === 'strain' && isStall(fault));
  const fromMs = (node.badSinceMs ?? NEVER) - SYMPTOM_GONE_AFTER_MS;
  return truth.groups[truth.active].data.departures.some(
    ({ node: other, atMs, how }) =>
      // A quarantine makes the peers drop the member before its process ends.
      how !== 'crashed' &&
      other !== node &&
      atMs > fromMs &&
      stalls.some((fault) => fault.at < atMs && truth.hit(fault, other)),
  );
};

/** The outages that Quorate need not end. The keys are the items of docs/rules.md, "Outages that Quorate does not end". */
export const EXCEPTIONS: Readonly<Record<string, (it: Situation) => boolean>> = {
  'The rate limit is reached, or its tries are used up.': (it) =>
    isOverRateLimit(it) || retriesIn(it.acts) >= RETRIES_MAX,
  // A pause, and the tags that keep Quorate away, are lasting faults, which no restart cures.
  'An operator holds it back, as with a pause, a tag, a deployment or a stopped service.': ({ truth }) =>
    truth.policy.leavesDegraded === true ||
    truth.maintenance.isActive ||
    truth.aws.isRefreshing ||
    truth.staying().some((node) => isStopped(node, truth.nowMs)),
  'The fleet has no backups or one member.': ({ truth }) =>
    truth.fleet.backupCount === 0 || truth.staying().length <= 1,
  'No member is healthy, or the hosts cannot quarantine.': (it) =>
    countOf(it, 'hung', 'stalled') > 0 &&
    (countOf(it, 'hung', 'stalled', 'down') >= it.truth.staying().length || it.truth.fleet.cannotQuarantine === true),
  // Until backups are in sync, the member that has left counts as a failure too.
  'A member is slow or its application fails beside another failure, and copies are not counted or not trusted.': (
    it,
  ) =>
    countOf(it, 'slow', 'application') > 0 && (it.broken.size > 1 || !areBackupsInSync(it)) && lacksCountedCopies(it),
  'A member is slow or its application fails, and backups were never confirmed to be in sync.': (it) =>
    countOf(it, 'slow', 'application') > 0 &&
    !it.truth.fleet.reportsBackups &&
    it.brokenSinceMs - it.truth.fleet.startAtMs < ASSUMED_IN_SYNC_MS,
  'A member is slow or pauses beside one that is slow, stalled or pauses.': (it) =>
    countOf(it, 'slow') > 0 && countOf(it, 'slow', 'stalled') > 1,
  'A member stalls within 5 minutes of the eviction of another stalled member.': (it) =>
    stalledIn(it).some((node) => followsStall(it, node)),
  'A slow or pausing member was replaced, and its successor has the same symptom.': (it) =>
    it.earlierOutages > 0 &&
    [...it.broken].some(([node, failure]) => failure === 'slow' && node.launchedAtMs > T0) &&
    it.last !== undefined &&
    blocksOf(it.last.plan).some(({ rail }) => rail === 'I14'),
  'In a fleet of two, only some partitions of a member are stalled.': (it) =>
    it.truth.staying().length === 2 &&
    stalledIn(it).some(({ strains }) => strains.filter(isStall).every(({ isPartial }) => isPartial)),
  'Every server is cured, but the fleet stays overloaded.': ({ broken }) => broken.size === 0,
};

export interface Unended {
  readonly atMs: number;
  readonly detail: string;
}

export class OutageWatch {
  /** The first moment at which requests failed after the deadline. */
  unended: Unended | null = null;
  /** The deadline of the outage that restarts would end now; `NEVER` if there is none. */
  dueAtMs = NEVER;
  /** When requests last failed in such an outage. */
  failedAtMs = -NEVER;
  readonly #truth: Truth;
  #brokenSinceMs = NEVER;
  #curableSinceMs = NEVER;
  #earlierOutages = 0;

  constructor(truth: Truth) {
    this.#truth = truth;
  }

  /** Call this whenever time has passed. */
  look(failingShare: number, allActs: readonly Done[], last: TickReport | undefined): void {
    const truth = this.#truth;
    const { nowMs, policy } = truth;
    if (policy.mode !== 'act' || policy.restart !== true || this.unended !== null) return;
    const broken = new Map<Node, Failure>();
    for (const node of truth.staying()) {
      const failure = failureOf(truth, node);
      if (failure !== null) broken.set(node, failure);
    }
    if (broken.size === 0 && this.#brokenSinceMs !== NEVER) this.#earlierOutages += 1;
    this.#brokenSinceMs = broken.size === 0 ? NEVER : Math.min(this.#brokenSinceMs, nowMs);
    const acts = broken.size === 0 ? [] : allActs.filter(({ atMs }) => atMs >= this.#brokenSinceMs);
    const it = { truth, broken, acts, brokenSinceMs: this.#brokenSinceMs, earlierOutages: this.#earlierOutages, last };
    const isOwed = !Object.values(EXCEPTIONS).some((holds) => holds(it)) && wouldRestartsCure(it);
    this.#curableSinceMs = isOwed ? Math.min(this.#curableSinceMs, nowMs) : NEVER;
    this.dueAtMs = isOwed ? this.#deadlineOf(acts) : NEVER;
    if (!isOwed || failingShare <= OUTAGE_SHARE) return;
    this.failedAtMs = nowMs;
    if (nowMs < this.dueAtMs) return;
    const names = [...broken].map(([{ instanceId }, failure]) => `${instanceId} (${failure})`).join(', ');
    const detail = `${Math.round((nowMs - T0) / 1_000)} s: ${Math.round(100 * failingShare)} % of the requests still fail, and restarts would cure ${names}`;
    this.unended = { atMs: nowMs, detail };
  }

  #deadlineOf(acts: readonly Done[]): number {
    const fromMs = Math.max(this.#curableSinceMs, ...this.#truth.begun().map(({ at }) => at));
    const earlier = acts.filter(({ atMs }) => atMs < fromMs);
    const wasTried = earlier.some(({ act }) => act.kind === 'stop');
    return fromMs + ENDS_WITHIN_MS + (wasTried ? FIRST_RETRY_MS * 2 ** retriesIn(earlier) : 0);
  }
}
