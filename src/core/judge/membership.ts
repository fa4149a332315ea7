/**
 * The core of a cluster, by the lists that its members give.
 *
 * The core is the largest set of nodes that work and list *each other*. In a healthy cluster all
 * views are equal and the answer is trivial; after a split every side lists itself only; while
 * views are being published they differ for a moment. So: build the graph of mutual listing among
 * working nodes, and shrink each connected part to a clique by dropping its least connected node.
 * That is exact for equal and for split views, and errs to the small side otherwise.
 */
import {
  type Address,
  type Finding,
  failingApplications,
  type Instance,
  type InstanceId,
  type Inventory,
  isSighted,
  type Observation,
  type Round,
} from '../observation.ts';
import type { NodeMemory, SideMemory } from '../side.ts';
import { sharedAddresses } from './neighbour.ts';
import type { Core, Judged } from './node.ts';
import {
  addressesOf,
  findingsOf,
  roundList,
  sameAddresses,
  type Verdict,
  whyNoList,
} from './round.ts';

/** The core, and what its members list. */
export const coreAmong = (
  judged: readonly Judged[],
  state: SideMemory,
  inventory: Inventory,
  rounds: Observation['rounds'],
): Core => {
  const core = coreMembers(judged, state);
  const members = judged.filter(({ instance }) => core.includes(instance.instanceId));
  const addresses = members.map(({ instance }) => instance.address);
  const listed = listedBy(members);
  const shared = sharedAddresses(core, rounds);
  const known = new Set(judged.map(({ instance }) => instance.address));
  const hasStrangers = [...listed].some((address) => !known.has(address));
  const failingOutside = failingOutsideOf(core, listed, inventory, rounds);
  return { core, addresses, listed, shared, hasStrangers, failingOutside };
};

/** The core as instance ids, oldest member first. */
const coreMembers = (judged: readonly Judged[], state: SideMemory): readonly InstanceId[] => {
  const listings = judged.flatMap(({ instance, memory, verdict }): Listing[] =>
    verdict.verdict === 'works' && memory.view !== null
      ? [{ address: instance.address, lists: memory.view, uuid: memory.uuid }]
      : [],
  );
  const [oldestId] = state.core;
  const previousOldest = oldestId === undefined ? null : (state.nodes[oldestId]?.address ?? null);
  const ofGroup = new Set(
    [...judged.map(({ instance }) => instance), ...Object.values(state.nodes)].map(
      ({ address }) => address,
    ),
  );
  const core = coreOf(listings, previousOldest, (address) => !ofGroup.has(address));
  const order = listings.find(({ address }) => address === core[0])?.lists ?? [];
  return [...core]
    .sort((a, b) => order.indexOf(a) - order.indexOf(b))
    .flatMap((address) => judged.filter(({ instance }) => instance.address === address))
    .map(({ instance }) => instance.instanceId);
};

/** All addresses that any member of the core lists: a member that still lists a victim still waits for it. */
const listedBy = (members: readonly Judged[]): ReadonlySet<Address> => {
  const lists = members.flatMap(({ memory }) => [memory.view ?? [], memory.lastView ?? []]);
  // Nearly always they are all equal: then one of them says it all.
  const others = lists.filter((list, index) => !sameAddresses(list, lists[index - 1] ?? []));
  return new Set(others.flat());
};

const failingOutsideOf = (
  core: readonly InstanceId[],
  listed: ReadonlySet<Address>,
  { instances }: Inventory,
  rounds: Observation['rounds'],
): readonly InstanceId[] => {
  const failing = failingApplications(rounds);
  return core.every((id) => failing.includes(id))
    ? []
    : instances
        .filter(({ instanceId, address }) => failing.includes(instanceId) && !listed.has(address))
        .map(({ instanceId }) => instanceId);
};

/** A working node with the members that it lists, oldest first. */
export interface Listing {
  readonly address: Address;
  readonly lists: readonly Address[];
  /** Lowest wins the last tie. */
  readonly uuid: string;
}

/**
 * @param previousOldest the oldest member of the previous core: of two equal sets, the one that holds it wins.
 * @param isOutsider whether an address belongs to a member outside the group. Outsiders count towards the size of a side that lists them.
 * @returns addresses of the core, in the given order; empty when no member works.
 */
export const coreOf = (
  listings: readonly Listing[],
  previousOldest: Address | null,
  isOutsider: (address: Address) => boolean = () => false,
): readonly Address[] => {
  if (isWhole(listings)) return listings.map(({ address }) => address);
  const mutual = mutualListing(listings);
  const candidates = components(listings, mutual).map((part) => shrinkToClique(part, mutual));
  const sizeOf = (side: readonly Listing[]): number =>
    side.length + new Set(side.flatMap(({ lists }) => lists.filter(isOutsider))).size;
  const [best] = candidates.sort(
    (a, b) =>
      sizeOf(b) - sizeOf(a) ||
      b.length - a.length ||
      Number(holds(b, previousOldest)) - Number(holds(a, previousOldest)) ||
      compareText(lowestUuid(a), lowestUuid(b)),
  );
  return (best ?? []).map(({ address }) => address);
};

/** Nearly always: all give the same list, and are on it. To know that takes a hundredth of the time of counting links. */
const isWhole = (listings: readonly Listing[]): boolean => {
  const [first] = listings;
  if (first === undefined || !listings.every(({ lists }) => sameAddresses(lists, first.lists)))
    return false;
  const listed = new Set(first.lists);
  const addresses = new Set(listings.map(({ address }) => address));
  return addresses.size === listings.length && listings.every(({ address }) => listed.has(address));
};

type Mutual = ReadonlyMap<Address, ReadonlySet<Address>>;

const mutualListing = (listings: readonly Listing[]): Mutual => {
  const listed = new Map(listings.map((each) => [each.address, new Set(each.lists)]));
  return new Map(
    listings.map(({ address, lists }) => [
      address,
      new Set(lists.filter((other) => listed.get(other)?.has(address) === true)),
    ]),
  );
};

/** A node that does not even list itself is left out. */
const components = (listings: readonly Listing[], mutual: Mutual): Listing[][] => {
  const byAddress = new Map(listings.map((each) => [each.address, each]));
  const seen = new Set<Address>();
  const parts: Listing[][] = [];
  for (const start of listings) {
    if (seen.has(start.address) || mutual.get(start.address)?.has(start.address) !== true) continue;
    const part: Listing[] = [];
    const queue = [start.address];
    seen.add(start.address);
    for (let address = queue.shift(); address !== undefined; address = queue.shift()) {
      const listing = byAddress.get(address);
      if (listing !== undefined) part.push(listing);
      for (const next of mutual.get(address) ?? []) {
        if (seen.has(next)) continue;
        seen.add(next);
        queue.push(next);
      }
    }
    parts.push(part);
  }
  return parts;
};

const shrinkToClique = (part: readonly Listing[], mutual: Mutual): readonly Listing[] => {
  const isMutual = (one: Listing, other: Listing): boolean =>
    mutual.get(one.address)?.has(other.address) === true;
  const listed = new Map(part.map((each) => [each, new Set(each.lists)]));
  // A node that does not list others that list it loses its own place, not theirs.
  const isOmitted = (one: Listing, by: Listing): boolean =>
    listed.get(one)?.has(by.address) === true && listed.get(by)?.has(one.address) !== true;
  const left = part.map((each) => ({
    each,
    links: part.filter((other) => isMutual(each, other)).length,
    omits: part.filter((other) => isOmitted(other, each)).length,
  }));
  // Counted once and kept up to date: with hundreds of members counting anew costs most of a tick.
  for (;;) {
    const [weakest] = left.sort(weakestFirst);
    if (weakest === undefined || weakest.links === left.length) break;
    left.shift();
    for (const other of left) {
      if (isMutual(other.each, weakest.each)) other.links -= 1;
      if (isOmitted(weakest.each, other.each)) other.omits -= 1;
    }
  }
  const clique = new Set(left.map(({ each }) => each));
  return part.filter((each) => clique.has(each));
};

interface Linked {
  readonly each: Listing;
  /** Members that it lists and that list it, itself included. */
  links: number;
  /** Members that list it and that it does not list. */
  omits: number;
}

const weakestFirst = (a: Linked, b: Linked): number =>
  a.links - b.links ||
  b.omits - a.omits ||
  compareText(b.each.uuid, a.each.uuid) ||
  compareText(b.each.address, a.each.address);

const holds = (part: readonly Listing[], address: Address | null): boolean =>
  part.some((each) => each.address === address);

const lowestUuid = (part: readonly Listing[]): string =>
  part.map(({ uuid }) => uuid).sort(compareText)[0] ?? '';

const compareText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

/**
 * The two view fields of a node's memory after a round. A list counts after two consecutive equal rounds, because a read may fall into
 * the middle of a membership change.
 */
export const listsAfter = (
  { instanceId, lastView, view }: NodeMemory & Pick<Instance, 'instanceId'>,
  { verdict }: Verdict,
  rounds: readonly Round[],
): Pick<NodeMemory, 'lastView' | 'view'> => {
  const list = roundList(instanceId, rounds);
  if (list === null) {
    // An older list of a member that works but cannot be read any more says nothing about its present list.
    const isUnread = verdict === 'works' && whyNoList(instanceId, rounds) !== null;
    return { lastView: null, view: isUnread ? null : view };
  }
  const addresses = addressesOf(list);
  const isConfirmed = lastView !== null && sameAddresses(lastView, addresses);
  return { lastView: addresses, view: isConfirmed ? addresses : view };
};

/** Whether the list that counts is the one that it gave last. */
export const isSettled = ({ lastView, view }: Pick<NodeMemory, 'lastView' | 'view'>): boolean =>
  lastView !== null && view !== null && sameAddresses(lastView, view);

type NamesById = Readonly<Record<InstanceId, Pick<NodeMemory, 'address' | 'uuid'>>>;

/**
 * The rounds with lists in the words of EC2, as they nearly always are already. Members are told apart by the addresses that EC2 gives.
 * Their own lists may hold others: a host name or a public address (`public-address`), Docker's, a second interface's. Then each member
 * says by which name it goes in lists, and lists are translated by that. A name that two nodes claim counts for neither, and no claim
 * selects a target (I12).
 */
export const translated = (rounds: readonly Round[], nodes: NamesById): readonly Round[] => {
  const findings = rounds.filter(isSighted).flatMap((round) => Object.values(round.findings));
  const isForeign =
    findings.some(({ self }) => self !== undefined) || isAnyElsewhere(findings, nodes);
  if (!isForeign) return rounds;
  const addresses = addressesByName(rounds, nodes);
  // A uuid that no instance claims stays in the list as it is: without it the member would seem gone.
  const translate = (finding: Finding): Finding => ({
    ...finding,
    members:
      finding.members?.map((member) => ({
        ...member,
        address: addresses.get(member.uuid) ?? member.address,
      })) ?? null,
  });
  return rounds.map((round) =>
    isSighted(round)
      ? {
          ...round,
          findings: Object.fromEntries(
            Object.entries(round.findings).map(([id, finding]) => [id, translate(finding)]),
          ),
        }
      : round,
  );
};

/**
 * Whether one that is known is listed at an address that no node has. A member that goes by another address than the others says so
 * itself, until it hangs.
 */
const isAnyElsewhere = (findings: readonly Finding[], nodes: NamesById): boolean => {
  const hosts = Object.values(nodes);
  const uuids = new Set(hosts.map(({ uuid }) => uuid).filter((uuid) => uuid !== ''));
  const addresses = new Set(hosts.map(({ address }) => address));
  // Nearly always they all give the same list, which came once.
  const lists = new Set(findings.map(({ members }) => members));
  return [...lists].some((members) =>
    members?.some(({ uuid, address }) => uuids.has(uuid) && !addresses.has(address)),
  );
};

/** What a node says of itself now counts, else what it said last: one that hangs is still on the others' lists. */
const addressesByName = (
  rounds: readonly Round[],
  nodes: NamesById,
): ReadonlyMap<string, Address> => {
  const claims = Object.entries(nodes).flatMap(([id, { address, uuid }]) => {
    const told = findingsOf(id, rounds).flatMap((finding) => selfOf(finding, address) ?? []);
    return [...new Set(told.length > 0 ? told : [uuid])].map((name) => ({ name, address }));
  });
  const byName = new Map<string, Address | null>();
  for (const { name, address } of claims) byName.set(name, byName.has(name) ? null : address);
  return new Map(
    [...byName].flatMap(([name, address]) =>
      name === '' || address === null ? [] : [[name, address] as const],
    ),
  );
};

const selfOf = ({ self, members }: Finding, own: Address): string | null =>
  self ?? members?.find(({ address }) => address === own)?.uuid ?? null;
