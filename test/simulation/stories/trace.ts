/**
 * Formats what operators see of a story besides its actions and messages: the diagnoses of `explain`, the fields of
 * `status`, and the entry in `history`. A trace has no prose, so a change of wording leaves it as it is.
 */
import type { Briefing } from '../../../lab/user-judge/briefing.ts';
import type { TickReport } from '../../../src/controller/ports.ts';
import { blocksOf } from '../../../src/core/model/actions.ts';
import type { Incident } from '../../../src/core/model/stored/history.ts';
import type { Played } from '../world/drive.ts';
import { nameOf, type Timed, timeline } from './line.ts';

const NONE = 'none';

const words = (...parts: readonly unknown[]): string =>
  parts.filter((part) => typeof part === 'string' || typeof part === 'number').join(' ') || NONE;

/** The moments at which a value changes. Before the first of them, the value is `initial`. */
const changesOf = <T extends { readonly atMs: number }>(
  samples: readonly T[],
  textOf: (sample: T) => string,
  initial = NONE,
): readonly Timed[] =>
  samples
    .map((sample): Timed => [sample.atMs, textOf(sample)])
    .filter(([, text], index, all) => text !== (all[index - 1]?.[1] ?? initial));

const FLAGS = ['hostSilent', 'isLeftToPeople', 'mayBeEvictedByCommand', 'isLate', 'isAlone', 'slow'] as const;

const conditionsOf = (reports: readonly TickReport[]): readonly Timed[] => {
  const ofMembers = Map.groupBy(
    reports.flatMap(({ atMs, nodes }) => nodes.map((node) => ({ atMs, node }))),
    ({ node }) => node.instanceId,
  );
  return [
    ...[...ofMembers].flatMap(([id, samples]) =>
      changesOf(
        samples,
        ({ node }) => words(id, node.condition, ...FLAGS.filter((flag) => node[flag])),
        `${id} Healthy`,
      ),
    ),
    ...changesOf(reports, ({ cluster }) => words(cluster.condition, cluster.isStalled && 'isStalled'), 'Quorate'),
  ];
};

const blockedIn = ({ plan }: TickReport): string =>
  words(...new Set(blocksOf(plan).map(({ rail, instanceId }) => `${rail}:${instanceId ?? 'fleet'}`)));

const usersIn = ({ users: { state, signs = [] } }: Briefing): string =>
  words(state !== 'noFailureSeen' && state, ...signs.map(({ kind, count }) => `${kind}:${count}`));

const historyOf = ({ cluster, feltMs, members, impacts = [], loss, data, episodes = [], endedMs }: Incident): string =>
  [
    words(cluster, ...impacts, ...episodes.map(({ level }) => level)),
    `affected ${Math.round(feltMs / 1_000)} s`,
    ...members.map(({ instanceId, condition, fate, restart }) => words(instanceId, condition, fate, restart)),
    words('data', loss?.extent ?? data, loss?.percent),
    endedMs === null ? 'open' : 'ended',
  ].join(', ');

export const traceOf = (name: string, { reports, statuses, queries }: Played): string => {
  const ofStatus = (textOf: (briefing: Briefing) => string): string =>
    timeline(changesOf(statuses, ({ briefing }) => textOf(briefing)));
  const incidents = new Map(reports.flatMap(({ incident }) => (incident ? [[incident.sinceMs, incident]] : [])));
  const rows = {
    conditions: timeline(conditionsOf(reports)),
    blocks: timeline(changesOf(reports, blockedIn)),
    queries: timeline(queries.map(({ atMs, act }) => [atMs, nameOf(act)])),
    problem: ofStatus(({ problem }) => words(problem?.topic, ...(problem?.unhealthy ?? []), problem?.riskPercent)),
    users: ofStatus(usersIn),
    data: ofStatus(({ data }) => words(data?.state, data?.percent)),
    activity: ofStatus(({ activity: { kind, evicts, forecastPercent } }) =>
      words(kind !== 'idle' && kind, evicts?.instanceId, forecastPercent),
    ),
    advice: ofStatus(({ step }) => words(step?.command.split(' --')[0])),
    history: [...incidents.values()].map(historyOf).join('; '),
  };
  return [name, ...Object.entries(rows).flatMap(([label, text]) => (text === '' ? [] : `  ${label}: ${text}`))].join(
    '\n',
  );
};
