/** Questions about what really happened in a story. Open classes and trade-offs are built from them. */
import type { Action } from '../../../src/core/model/actions.ts';
import { instanceOf } from '../../support/core/observations.ts';
import type { Departure } from '../world/data.ts';
import type { Played } from '../world/drive.ts';
import type { Trouble } from '../world/faults.ts';
import { NEVER, type Node } from '../world/node.ts';
import type { Done } from '../world/stage.ts';
import type { World } from '../world/twin.ts';
import type { Judged } from './findings.ts';

/** The time within which a command for a host has taken effect: the slowest SSM delivery, and a JVM's dying. */
const HOST_COMMAND_MS = 12_000;

export const actionsOn = ({ acts }: Played, node: Node, ...kinds: readonly Action['kind'][]): readonly Done[] =>
  acts.filter(({ act }) => kinds.includes(act.kind) && instanceOf(act) === node.instanceId);

/** The faults of this kind that were active at some time between the two. */
export const faultsDuring = <What extends Trouble['what']>(
  { script, played }: Judged,
  what: What,
  fromMs: number,
  toMs: number = fromMs,
): readonly (Trouble & { readonly what: What })[] =>
  script.troubles.filter(
    (each): each is Trouble & { readonly what: What } =>
      each.what === what && each.at <= toMs && fromMs <= played.truth.endOf(each),
  );

const spellsOf = (node: Node): Node['spells'] => [...node.spells, [node.badSinceMs ?? NEVER, NEVER]];

/** Whether the member was unhealthy at some time between the two, while its instance existed. */
export const wasUnhealthy = (node: Node, fromMs: number, toMs: number = fromMs): boolean =>
  fromMs < node.terminatedAtMs && spellsOf(node).some(([begin, end]) => begin <= toMs && fromMs <= end);

/** Since when the member had been unhealthy without a break at that time; `NEVER` if it was healthy. */
export const unhealthySinceMs = (node: Node, atMs: number): number =>
  spellsOf(node).find(([begin, end]) => begin <= atMs && atMs <= end)?.[0] ?? NEVER;

/** The action of Quorate's that took the member out of the cluster, if one did. */
export const causeOf = (played: Played, { node, atMs }: Departure): Done | undefined =>
  actionsOn(played, node, 'kill', 'quarantine', 'fence', 'stop').findLast(
    (each) => each.atMs <= atMs && atMs <= each.atMs + HOST_COMMAND_MS,
  ) ??
  actionsOn(played, node, 'replace', 'terminate').find((each) => each.atMs <= atMs && atMs >= node.terminatedAtMs) ??
  actionsOn(played, node, 'enterStandby').find((each) => each.atMs <= atMs);

/** For each loss of sessions up to `untilMs`, the members that had left since backups were last in sync. */
export const departuresOfLosses = (
  { truth, users }: World,
  untilMs: number = NEVER,
): readonly (readonly Departure[])[] => {
  const all = Object.values(truth.groups).flatMap(({ data }) => data.departures);
  return users.lostShares
    .filter(({ atMs }) => atMs <= untilMs)
    .map(({ atMs }) => {
      const earlier = all.filter((each) => each.atMs <= atMs).toSorted((a, b) => a.atMs - b.atMs);
      return earlier.filter(({ unsyncedSinceMs }) => unsyncedSinceMs === earlier.at(-1)?.unsyncedSinceMs);
    });
};

/** The members that Auto Scaling replaced in the twin, at a time when Quorate had suspended it and had not evicted them. */
export const blockedReplacements = ({
  played,
  comparison,
}: Judged): readonly { readonly member: Node; readonly atMs: number }[] =>
  (comparison?.twin.truth.aws.replacements ?? []).filter(({ member, atMs }) => {
    const last = played.acts.findLast(
      (each) => each.atMs <= atMs && 'processes' in each.act && each.act.processes.includes('ReplaceUnhealthy'),
    );
    const isEvicted = actionsOn(played, member, 'replace', 'start').some((each) => each.atMs <= atMs);
    return last?.act.kind === 'suspend' && !isEvicted;
  });
