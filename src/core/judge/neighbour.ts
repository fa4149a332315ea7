/**
 * Instances on which more than one member runs. A node is one address, and one member is looked at there. When that one fails, its kill
 * does not take the address off the lists, and to shut the address out or to replace the instance would hit the other one, which may be
 * well. So nothing is done to it, and people are told.
 *
 * A member that starts again on another port is listed beside its last process until that is dropped, for some seconds: then it is judged
 * as ever. Neighbours stay: of those that were listed together for longer, the one that is left on the lists need not be the one that fails.
 */
import type { Address, Instance, InstanceId, Round } from '../observation.ts';
import type { NodeMemory } from '../side.ts';
import { type Diagnosis, EVICTABLE } from '../state.ts';
import { findingsOf } from './round.ts';

/** Hazelcast drops a member as soon as its connection breaks. */
const RESTART_MS = 30_000;

/** Where a member of the core lists more than one. */
export const sharedAddresses = (
  core: readonly InstanceId[],
  rounds: readonly Round[],
): ReadonlySet<Address> => {
  // Nearly always they all have the same list, which came once.
  const lists = new Set(core.flatMap((id) => findingsOf(id, rounds).map(({ members }) => members)));
  return new Set(
    [...lists].flatMap((members) =>
      (members ?? [])
        .filter(({ hasNeighbour }) => hasNeighbour === true)
        .map((each) => each.address),
    ),
  );
};

interface Core {
  readonly core: readonly InstanceId[];
  readonly listed: ReadonlySet<Address>;
  readonly shared: ReadonlySet<Address>;
  readonly hasStrangers: boolean;
}

type Neighbour = Pick<NodeMemory, 'neighbour'>;

export const neighbourAfter = (
  { neighbour: before }: Neighbour,
  { instanceId, address }: Pick<Instance, 'instanceId' | 'address'>,
  { core, listed, shared, hasStrangers }: Core,
  nowMs: number,
): Neighbour => {
  if (shared.has(address)) {
    return { neighbour: { sinceMs: before?.sinceMs ?? nowMs, untilMs: nowMs } };
  }
  if (before == null) return {};
  const isLeft =
    before.untilMs - before.sinceMs >= RESTART_MS &&
    // Where members go by names, the one that is left has none that is known.
    (listed.has(address) || hasStrangers) &&
    !core.includes(instanceId);
  return { neighbour: isLeft ? before : null };
};

export const ONE_EACH = 'run one member an instance';

type Named = Pick<Diagnosis, 'condition' | 'because' | 'shortage' | 'isLeftToPeople'>;

/** What fails on such an instance is for people to deal with. */
export const sparingNeighbour = (found: Named, { neighbour }: Neighbour): Named =>
  neighbour == null || !EVICTABLE.includes(found.condition)
    ? found
    : {
        condition: 'Unknown',
        because: `${found.because}, but another member at its address may be healthy: ${ONE_EACH}`,
        isLeftToPeople: true,
      };

export const neighbourRemark = ({ neighbour }: Neighbour): string =>
  neighbour == null ? '' : `, but the other member at its address is not probed: ${ONE_EACH}`;
