/**
 * How long a newcomer may take to start, learned from the boots of its own side. A grace that is too short cuts good boots short, which
 * is how Auto Scaling failed to bring the servers back in the incident. One that is too long waits for dead instances.
 */
import { type Instance, type InstanceId, isLeaving } from '../observation.ts';
import type { Policy } from '../policy.ts';
import type { NodeMemory, SideMemory } from '../side.ts';
import { evictionsOf, type State } from '../state.ts';

/** Boots that are remembered. */
const KEPT = 20;
/** Below this the fleets file decides. */
const ENOUGH = 5;
/** Twice the time that nine of ten boots needed at most: a slow boot, but still a good one. */
const SHARE = 0.9;
const FACTOR = 2;
/** Never under a minute: an instance alone takes up to that until its operating system runs. */
const LEAST_MS = 60_000;
/** At most three times the configured grace. */
const MOST_FACTOR = 3;

const withBoot = (boots: readonly number[], bootMs: number): readonly number[] =>
  [...boots, bootMs].slice(-KEPT);

/** @returns ms from launch until a node that never worked counts as failed */
export const graceOf = ({ startupGraceMs }: Policy, boots: readonly number[]): number => {
  if (boots.length < ENOUGH) return startupGraceMs;
  const sorted = [...boots].sort((a, b) => a - b);
  const slow = sorted[Math.ceil(sorted.length * SHARE) - 1] ?? startupGraceMs;
  const leastMs = Math.min(LEAST_MS, startupGraceMs);
  return Math.min(Math.max(slow * FACTOR, leastMs), startupGraceMs * MOST_FACTOR);
};

type Nodes = Readonly<Record<InstanceId, NodeMemory>>;

/**
 * Adds the boots of members that the core lists for the first time. An instance that was cut short may have been slow but good: then
 * the fleets file's grace counts again, until enough boots are known.
 */
export const bootsAfter = (
  policy: Policy,
  state: Pick<SideMemory, 'boots' | 'nodes'> & Pick<State, 'evictions'>,
  nodes: Nodes,
  instances: readonly Instance[],
): readonly number[] => {
  const { boots } = state;
  const isCut = instances.some((each) => isCutShort(each, state, nodes));
  if (isCut && graceOf(policy, boots) < policy.startupGraceMs) return [];
  return instances.reduce((known, { instanceId, launchedAtMs }) => {
    const before = state.nodes[instanceId];
    const node = nodes[instanceId];
    const isNew = before?.listedSinceMs == null && before?.coreUuid == null;
    if (node === undefined || node.listedSinceMs === null || !isNew) return known;
    const isWitnessed = isBootSeen(policy, node, launchedAtMs);
    return isWitnessed ? withBoot(known, node.listedSinceMs - launchedAtMs) : known;
  }, boots);
};

/** Seen before it worked, and soon after its launch. Otherwise it is a restarted process, or is older than our observation. */
const isBootSeen = (
  { startupGraceMs }: Policy,
  { firstSeenMs, worksSinceMs }: NodeMemory,
  launchedAtMs: number,
): boolean =>
  worksSinceMs !== null &&
  firstSeenMs < worksSinceMs &&
  firstSeenMs - launchedAtMs < startupGraceMs;

/** It is being replaced because it did not work in time. */
const isCutShort = (instance: Instance, state: Pick<State, 'evictions'>, nodes: Nodes): boolean =>
  evictionsOf(state).some(
    ({ instanceId, begunBy }) => instanceId === instance.instanceId && begunBy === 'tolerance',
  ) &&
  isLeaving(instance) &&
  nodes[instance.instanceId]?.hasWorked === false;
