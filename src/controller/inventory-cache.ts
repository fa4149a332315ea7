/** The loop's inventory reads and probe rounds, and the inventories that it caches between ticks. */

import type { RequiredFailoverReads } from '../core/diagnosis/extra-probes.ts';
import { metricsTurnOf } from '../core/diagnosis/forecast/metrics-schedule.ts';
import { knownOf } from '../core/diagnosis/process.ts';
import { type Followed, hasTrafficLeft } from '../core/group-by-tag.ts';
import type { Observation } from '../core/model/observation.ts';
import type { OperatorCommand } from '../core/model/observed/commands.ts';
import type { Fallible } from '../core/model/observed/fallible.ts';
import type { Address, GroupColor, InstanceId, InstanceRef } from '../core/model/observed/identity.ts';
import type { Inventory } from '../core/model/observed/inventory.ts';
import type { ExtraProbes, Round } from '../core/model/observed/probes.ts';
import type { State } from '../core/model/state.ts';
import type { GroupState } from '../core/model/stored/group.ts';
import type { Policy } from '../core/policy.ts';
import { toEvaluatedRound } from '../prober/evaluate/results.ts';
import type { CountsPoller } from './counts-poller.ts';
import type { Deps, ReadPurpose } from './ports.ts';

export interface ObserveContext {
  readonly fleet: string;
  readonly policy: Policy;
  readonly deps: Deps;
  readonly dueAtMs: number;
  readonly pause: Observation['pause'];
  readonly orders: readonly OperatorCommand[];
  readonly cache: InventoryCache;
  /** The background probes (background-probes.ts) that have ended since the last committed tick. Absent: none run. */
  readonly rechecks?: () => Pick<Observation, 'rechecks' | 'repeatedChecks'>;
  /** Reads the load balancer's request and error counts. If absent, they are not read. */
  readonly counts?: CountsPoller;
  /** What to read for a failover. If absent, the state determines that. */
  readonly needs?: RequiredFailoverReads;
  /** A one-off observation for an operator, which reads every member's metrics whether or not they are due. */
  readonly isSingleLook?: boolean;
}

const INVENTORY_DEADLINE_MS = 5_000;
/**
 * How long past the probe deadline the loop waits for a prober, which should respond by that deadline. The prober
 * adapters have their own margins; this one is the last resort.
 */
const PROBE_MARGIN_MS = 4_000;

interface ProbeOptions {
  readonly probeDeadlineMs: number;
  readonly questions: ExtraProbes;
  /** What is already known about the members of the probed group. */
  readonly before: Pick<GroupState, 'nodes' | 'lastTickMs'>;
  readonly hosts?: State['asked'];
}

interface GroupToRead {
  readonly side: GroupColor;
  readonly nodes: GroupState['nodes'];
  readonly followed?: Followed | undefined;
  /** If absent, everything is read even while AWS throttles. */
  readonly purpose?: ReadPurpose | undefined;
}

/** Caches the last inventory of each group between ticks. */
export class InventoryCache {
  readonly #inventories = new Map<GroupColor, Fallible<Inventory>>();
  /** The groups that have not been read since the last action. */
  readonly #changed = new Set<GroupColor>();
  /**
   * When the last probe round of each group began, which determines whose metrics are due. `lastTickMs` is not used for
   * that, because it marks the round's end, which may already lie in the next interval of the metrics schedule.
   */
  readonly #lookedAtMs = new Map<GroupColor, number>();

  async inventory(
    { deps }: ObserveContext,
    { side, nodes, followed, purpose }: GroupToRead,
    maxAgeMs: number,
  ): Promise<Fallible<Inventory>> {
    const known = this.#inventories.get(side);
    const nowMs = deps.clock.nowMs();
    const isFresh =
      known?.ok === true &&
      nowMs - known.value.readAtMs < maxAgeMs &&
      known.value.balancerAddresses !== null &&
      known.value.following?.group === followed?.group &&
      !(followed?.mayLeave === true && hasTrafficLeft(known));
    if (isFresh && !this.#changed.has(side)) return known;
    this.#changed.delete(side);
    const request = [side, AbortSignal.timeout(INVENTORY_DEADLINE_MS), Object.keys(nodes), followed] as const;
    const paced = purpose && deps.inventory.paced?.[purpose];
    const read = await (paced === undefined ? deps.inventory.read(...request) : paced(...request));
    this.#inventories.set(side, read);
    return read;
  }

  /** Invalidates the cache after an action, because an older reading does not show the action's result. */
  acted(): void {
    this.#changed.add('blue').add('green');
  }

  /** The last reading, however old. */
  known(side: GroupColor): Fallible<Inventory> {
    return this.#inventories.get(side) ?? { ok: false, error: 'it was not read yet' };
  }

  /**
   * The load balancer's IP addresses, or `null` if they are currently unknown. They appear only in the inventory of the
   * group that the load balancer routes to.
   */
  balancerAddresses(): readonly Address[] | null {
    const addressesByGroup = [...this.#inventories.values()].map((one) =>
      one.ok ? one.value.balancerAddresses : null,
    );
    const known = addressesByGroup.flatMap((addresses) => addresses ?? []);
    return known.length === 0 && addressesByGroup.includes(null) ? null : [...new Set(known)];
  }

  async look(
    { fleet, deps, isSingleLook = false }: ObserveContext,
    side: GroupColor,
    nodes: readonly InstanceRef[],
    { before, hosts, ...probeOptions }: ProbeOptions,
  ): Promise<readonly Round[]> {
    // A prober that reaches no member uses these addresses to test its own connectivity.
    const balancerAddresses = this.balancerAddresses() ?? [];
    const nowMs = deps.clock.nowMs();
    const known = knownOf(before, nowMs, hosts);
    const request = { fleet, side, nodes, balancerAddresses, ...probeOptions };
    const lastRoundMs = this.#lookedAtMs.get(side) ?? before.lastTickMs;
    if (!probeOptions.questions.isLast) this.#lookedAtMs.set(side, nowMs);
    const readerOf = (id: InstanceId): number | null => {
      const member = before.nodes[id];
      if (member === undefined || probeOptions.questions.isLast) return null;
      const turn = metricsTurnOf(member, lastRoundMs, nowMs);
      return turn === null ? null : turn % deps.observers.length;
    };
    const knownFor = (prober: number): typeof known =>
      Object.fromEntries(
        Object.entries(known).map(([id, history]) => [
          id,
          isSingleLook || readerOf(id) === prober ? history : { ...history, skipsMetrics: true },
        ]),
      );
    const signal = AbortSignal.timeout(probeOptions.probeDeadlineMs + PROBE_MARGIN_MS);
    return await Promise.all(
      deps.observers.map(async (observer, index) =>
        toEvaluatedRound(await observer.look({ ...request, known: knownFor(index) }, signal), known),
      ),
    );
  }
}

/**
 * The members to probe. While the inventory cannot be read, the known members are still probed, so that no evidence is
 * lost. No action is taken in that time.
 */
export const targetsOf = (
  inventory: Fallible<Inventory>,
  { nodes }: Pick<GroupState, 'nodes'>,
): readonly InstanceRef[] =>
  inventory.ok
    ? inventory.value.instances.map(({ instanceId, address }) => ({ instanceId, address }))
    : Object.entries(nodes).map(([instanceId, { address }]) => ({ instanceId, address }));
