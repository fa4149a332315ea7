/** Finds when the manual's limits (lab/user-judge/limits.ts) apply in a story, and when something was at risk. */

import type { Limit } from '../../../lab/user-judge/limits.ts';
import type { Period, UserView } from '../../../lab/user-judge/view.ts';
import type { TickReport } from '../../../src/controller/ports.ts';
import { PATIENCE_MS } from '../../../src/core/facts/probes.ts';
import { INVENTORY_MAX_AGE_MS } from '../../../src/core/model/observed/inventory.ts';
import type { Script } from './drive.ts';
import type { Trouble } from './faults.ts';
import { NEVER, type Node, OUTSIDE } from './node.ts';
import type { Users } from './users.ts';
import type { Truth } from './world.ts';

/** A controller needs two ticks to confirm what it sees. */
const CONFIRM_MS = 5_000;
/** A fault that only the inventory shows is confirmed for 8 s. */
const REPORTED_MS = INVENTORY_MAX_AGE_MS + 8_000 + CONFIRM_MS;

/** @param afterMs how long the fault's traces last */
export const periodsOf = ({ troubles }: Script, kinds: readonly Trouble['what'][], afterMs = 0): readonly Period[] =>
  troubles
    .filter(({ what }) => kinds.includes(what))
    .map((each) => ({ fromMs: each.at, toMs: each.at + ('lastsMs' in each ? each.lastsMs : NEVER) + afterMs }));

export const unobservableIn = (
  script: Script,
  truth: Truth,
  reports: readonly TickReport[],
  users: Users,
): NonNullable<UserView['unobservable']> => {
  const as = (limit: Limit, periods: readonly Period[]) => periods.map((period) => ({ ...period, limit }));
  const always = (holds: boolean): readonly Period[] => (holds ? [{ fromMs: -NEVER, toMs: NEVER }] : []);

  return [
    ...as('not-watching', unwatchedIn(script, truth, reports, users)),
    ...as('rare-ticks', script.ticksRarely ? briefFailuresOf(users, 2 * truth.policy.tickEveryMs) : []),
    ...as('reported-late', unreportedIn(script, truth)),
    ...as(
      'unprobed-link',
      periodsOf(script, ['link']).map((cut) => untilChecked(cut, reports)),
    ),
    ...as('unprobed-link', intersections(periodsOf(script, ['severed', 'link', 'allLinks']), slownessIn(script))),
    ...as('unread-backups', always(!script.reportsBackups)),
  ];
};

/** Health checks that time out for this long after a fault may still be its symptom (alerting/unreached-targets.ts). */
const EXPLAINED_MS = 180_000;

/** The faults that only AWS shows, until it reports them, and for as long as its reports cannot be read or explained. */
const unreportedIn = (script: Script, truth: Truth): readonly Period[] => {
  const inInventory = periodsOf(script, ['listener', 'targetGroupDetached', 'deregistered', 'detach']);
  const blocks = periodsOf(script, ['targetsBlocked']);
  const errors = periodsOf(script, ['application']);
  const unread = periodsOf(script, ['unread', 'inventoryError', 'routingError', 'stale'], REPORTED_MS);
  const faults = [
    ...spellsOf(truth),
    ...periodsOf(script, ['link', 'cut', 'lossy', 'strain', 'applicationPortBlocked', 'memberPortBlocked']),
  ];
  const explaining = faults.map(({ fromMs, toMs }) => ({ fromMs, toMs: toMs + EXPLAINED_MS + REPORTED_MS }));
  return [
    // Without target health, only the load balancer's metrics show these faults.
    ...inInventory.map((each) => (script.lacksTargetHealth ? each : { ...each, toMs: each.fromMs + REPORTED_MS })),
    ...intersections([...inInventory, ...blocks, ...errors], unread),
    ...intersections(blocks, explaining),
    ...intersections(errors, periodsOf(script, ['applicationPortBlocked'], CONFIRM_MS)),
    // An error that comes after the probe's deadline looks like the slow success of a slow member.
    ...intersections(errors, slownessIn(script)),
  ];
};

/** The periods in which members answer after the probe's deadline, but before users give up. */
const slownessIn = (script: Script): readonly Period[] =>
  periodsOf(
    { ...script, troubles: script.troubles.filter((each) => 'delayMs' in each && each.delayMs <= PATIENCE_MS) },
    ['strain'],
  );

const intersections = (some: readonly Period[], others: readonly Period[]): readonly Period[] =>
  some
    .flatMap((a) => others.map((b) => ({ fromMs: Math.max(a.fromMs, b.fromMs), toMs: Math.min(a.toMs, b.toMs) })))
    .filter(({ fromMs, toMs }) => fromMs < toMs);

const spellsOf = ({ nodes }: Truth): readonly Period[] =>
  nodes.flatMap(({ spells, badSinceMs, terminatedAtMs }) =>
    [...spells, [badSinceMs ?? NEVER, terminatedAtMs] as const].map(([fromMs, toMs]) => ({ fromMs, toMs })),
  );

/** The uninterrupted failures that are shorter than `longestMs`. */
const briefFailuresOf = ({ requests }: Users, longestMs: number): readonly Period[] => {
  const runs: Period[] = [];
  for (const { atMs, total } of requests.filter(({ failed }) => failed > 0)) {
    const fromMs = runs.at(-1)?.toMs === atMs ? runs.pop()!.fromMs : atMs;
    runs.push({ fromMs, toMs: atMs + total });
  }
  return runs.filter(({ fromMs, toMs }) => toMs - fromMs < longestMs);
};

/** Until the first request has been served under Quorate's eyes, whenever no tick has seen the cluster, and while AWS does not list it. */
const unwatchedIn = (script: Script, truth: Truth, reports: readonly TickReport[], users: Users): readonly Period[] => {
  const servedAtMs = users.requests.find(({ atMs, failed }) => atMs >= script.startAtMs && failed === 0)?.atMs ?? NEVER;
  const seeing = reports.filter(({ cluster }) => cluster.condition !== 'Blind');
  const unlisted = [
    ...periodsOf(script, ['inventoryError', 'groupUnreadable', 'groupDeleted', 'leftOut'], CONFIRM_MS),
    ...periodsOf(
      { ...script, troubles: script.troubles.filter((each) => 'read' in each && each.read === 'group') },
      ['unread'],
      CONFIRM_MS,
    ),
  ];
  const longestMs = truth.policy.tickEveryMs + truth.policy.blindGapMs;
  const gaps = [...seeing.map(({ atMs }) => atMs), truth.nowMs].flatMap((toMs, at, all) => {
    const fromMs = all[at - 1] ?? toMs;
    return toMs - fromMs > longestMs &&
      users.requests.some(({ atMs, failed }) => failed > 0 && atMs > fromMs && atMs < toMs - CONFIRM_MS)
      ? [{ fromMs, toMs: toMs + CONFIRM_MS }]
      : [];
  });
  return [
    { fromMs: -NEVER, toMs: servedAtMs > script.startAtMs + 1_000 ? servedAtMs + CONFIRM_MS : script.startAtMs },
    ...gaps,
    ...unlisted,
    ...periodsOf({ ...script, troubles: script.troubles.filter((each) => slowsOutsider(truth, each)) }, [
      'strain',
      'severed',
    ]),
    ...unlistedDeparturesOf(truth),
  ];
};

/** A member outside the group is not probed. Reads show only that none of its partitions answers the probers. */
const slowsOutsider = (truth: Truth, trouble: Trouble): boolean =>
  (trouble.what === 'severed' || (trouble.what === 'strain' && trouble.isPartial)) &&
  truth.struckBy(trouble).some(({ lifecycle }) => lifecycle === OUTSIDE);

/** Only the group's members report that one outside the group has left, and they cannot if they all leave with it. */
const unlistedDeparturesOf = ({ groups }: Truth): readonly Period[] => {
  const { all, data } = groups.blue;
  const leaves = (node: Node, atMs: number): boolean =>
    data.departures.some((each) => each.node === node && each.atMs === atMs);
  return data.departures
    .filter(
      ({ node, atMs }) =>
        node.lifecycle === OUTSIDE && all.every((each) => each.launchedAtMs >= atMs || leaves(each, atMs)),
    )
    .map(({ atMs }) => ({ fromMs: atMs, toMs: atMs + CONFIRM_MS }));
};

/** A member counts as severed once its link has been cut for 10 s. */
const untilChecked = (cut: Period, reports: readonly TickReport[]): Period => {
  const found = reports.find(
    ({ atMs, nodes }) => atMs >= cut.fromMs && nodes.some(({ condition }) => condition === 'Severed'),
  );
  return { fromMs: cut.fromMs, toMs: Math.min(cut.toMs, (found?.atMs ?? NEVER) - 10_000 + CONFIRM_MS) };
};

/** What a team does on any day. Every other fault puts something at risk for as long as it lasts, and its member is down. */
const ROUTINE: readonly Trouble['what'][] = ['rolling', 'refresh', 'scaleIn', 'scaleOut'];

export const isRoutine = ({ troubles }: Script): boolean =>
  troubles.length > 0 && troubles.every(({ what }) => ROUTINE.includes(what));

/** Any departure leaves a cluster that needs this long for new backups at risk for minutes. */
const SLOW_RESYNC_MS = 270_000;

/** A member that leaves before any tick can see that backups are in sync looks like one that left too soon. */
const unconfirmedSyncsOf = ({ groups }: Truth): readonly Period[] =>
  groups.blue.data.departures
    .filter(({ atMs, syncedAtMs }) => atMs - syncedAtMs < CONFIRM_MS)
    .map(({ atMs }) => ({ fromMs: atMs, toMs: atMs + CONFIRM_MS }));

export const risksIn = (script: Script, truth: Truth): readonly Period[] =>
  script.resyncMs >= SLOW_RESYNC_MS
    ? [{ fromMs: -NEVER, toMs: NEVER }]
    : isRoutine(script)
      ? unconfirmedSyncsOf(truth)
      : [
          // A story that wraps the controller's ports has a fault that the simulator does not know.
          ...(script.adapt === undefined ? [] : [{ fromMs: -NEVER, toMs: NEVER }]),
          ...truth.nodes.flatMap(({ spells, badSinceMs, terminatedAtMs }) =>
            [...spells, [badSinceMs ?? terminatedAtMs, NEVER] as const].map(([fromMs, toMs]) => ({ fromMs, toMs })),
          ),
          ...periodsOf(
            script,
            script.troubles.map(({ what }) => what).filter((what) => !HARMLESS.includes(what)),
          ),
        ];

/** The faults of a prober's path, and those whose risk ends with the member's recovery. */
const HARMLESS: readonly Trouble['what'][] = [...ROUTINE, 'lossy', 'blind', 'node', 'service', 'patching'];
