/** Formats the result of a story as one line of a golden file. */
import { type Action, blocksOf } from '../../../src/core/model/actions.ts';
import { T0 } from '../../support/core/observations.ts';
import { failuresOf, type Played } from '../world/drive.ts';
import { NEVER } from '../world/node.ts';

const secondsOf = (atMs: number): string => ((atMs - T0) / 1_000).toFixed(1);

export const nameOf = (act: Action): string => {
  if ('target' in act) return `${act.kind} ${act.target.instanceId}`;
  if ('node' in act) return `${act.kind} ${act.node.instanceId}`;
  return `${act.kind} ${act.side}${act.kind === 'scale' ? ` to ${act.desired}` : ''}`;
};

export type Timed = readonly [atMs: number, words: string];

/**
 * Formats events in time order. An event that occurs more than twice is shown at its first and last time, with a count.
 */
export const timeline = (events: readonly Timed[]): string => {
  const shown = [...Map.groupBy(events, ([, text]) => text).values()].flatMap((same) =>
    same.length <= 2 ? same : [same[0]!, [same.at(-1)![0], `${same[0]![1]} (#${same.length})`] as const],
  );
  return shown
    .toSorted(([a], [b]) => a - b)
    .map(([atMs, text]) => `${secondsOf(atMs)} ${text}`)
    .join(', ');
};

const messagesOf = ({ reports, messages }: Played): string =>
  timeline(
    reports
      .flatMap(({ message }) => message ?? [])
      .map(({ topic }, index) => {
        const { atMs, kind } = messages[index]!;
        return [atMs, kind === 'closing' ? kind : `${kind} ${topic}`];
      }),
  );

const outageOf = ({ users }: Played): string => {
  const failing = users.requests.filter(({ failed }) => failed > 0);
  const [totalMs, failedMs] = (['total', 'failed'] as const).map((key) =>
    failing.reduce((sum, each) => sum + each[key], 0),
  );
  return totalMs
    ? `outage ${Math.ceil(totalMs / 1_000)} s at ${Math.round((100 * failedMs!) / totalMs)} %`
    : 'no outage';
};

export const lineOf = (name: string, played: Played): string => {
  const { acts, reports, users, state, truth } = played;
  const rules = new Set(reports.flatMap(({ plan }) => blocksOf(plan).map(({ rail }) => rail)));
  const ending = [
    reports.at(-1)?.cluster.condition,
    ...(truth.aws.suspended().length > 0 ? ['suspended'] : []),
    ...(truth.fenced().length > 0 ? ['fenced'] : []),
    ...(truth.staying().some((node) => node.deregisteredAtMs !== NEVER) ? ['deregistered'] : []),
  ];
  return [
    name,
    timeline(acts.map(({ atMs, act }) => [atMs, nameOf(act)])) || 'no action',
    messagesOf(played) || 'no message',
    outageOf(played),
    users.lostShare > 0 ? `LOST ${Math.ceil(100 * users.lostShare)} %` : 'no loss',
    ...(rules.size > 0 ? [`blocked by ${[...rules].join(' ')}`] : []),
    ...(state?.orders ?? []).map(({ id, status }) => `${id.split('-')[0]} ${status}`),
    `ends ${ending.join(', ')}`,
    ...failuresOf(played).map((each) => `FAILS ${each.rule} at ${each.atS} s`),
  ].join(' | ');
};
