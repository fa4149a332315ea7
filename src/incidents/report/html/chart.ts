/** The timeline: rows that share one time axis. Positions are percentages, so the chart fits any width and needs no script. */

import { scaleLinear, scaleUtc } from 'd3-scale';
import { MINUTE_MS } from '../../../core/alerting/balancer-counts.ts';
import { ruleName } from '../../../core/safety/names.ts';
import { seconds } from '../../../core/seconds.ts';
import { timesOf } from '../../../text/incident-times.ts';
import type { Period } from '../../recording/segments.ts';
import { periodOf } from '../failures.ts';
import type { IncidentReport, MemoryUse, TimelineEvent, TimelineMember } from '../model.ts';
import { joined } from '../periods.ts';
import { extend } from '../timeline.ts';
import { clockTime, count } from '../units.ts';
import { html, type Markup } from './markup.ts';
import { type MemoryLine, memoryLinesOf } from './memory-lines.ts';
import { laneLabelOf, type Tone, toneOf } from './tones.ts';

/** A time as a percentage of the report's period. */
type TimeToPercent = (atMs: number) => number;

interface Span extends Period {
  readonly label: string;
  readonly tone: Tone;
}

/** If a report has more members than this, the rows of the members that stayed healthy are drawn thin. */
const ROOMY_MEMBERS_MAX = 12;
/** The number of labels requested for the time axis. d3 picks round times, and may return up to twice as many. */
const AXIS_TICKS = 5;
/**
 * The minimum height of a non-zero column, in percent of the row's height, so that one failure among 50 stays visible.
 */
const COLUMN_MIN = 8;

export const chartOf = (report: IncidentReport): Markup => {
  const time = scaleUtc([report.fromMs, report.toMs], [0, 100]).clamp(true);
  const x: TimeToPercent = (atMs) => Number(time(atMs).toFixed(3));
  // A label at the very edge would stick out of the chart.
  const ticks = time
    .ticks(AXIS_TICKS)
    .map((date) => date.getTime())
    .filter((atMs) => x(atMs) > 2 && x(atMs) < 97);
  const axis = html`<div class="row axis" aria-hidden="true"><div class="name">UTC</div><div class="track">${ticks.map(
    (atMs) => html`<span style="left:${x(atMs)}%">${clockTime(atMs)}</span>`,
  )}</div></div>`;
  return html`<div class="chart" id="chart">${axis}
<div class="overlay" id="overlay" aria-hidden="true">${ticks.map((atMs) => html`<i class="grid" style="left:${x(atMs)}%"></i>`)}${report.gaps.map(
    (gap) => html`<div class="gap" style="${place(gap, x)}"><small>${gap.reason}</small></div>`,
  )}<i class="cursor" id="cursor" hidden></i></div>
${section('Users', [...countRows(report, x), ...userRows(report, x)])}
${section('Quorate', [...actionRows(report, x), ...blockRows(report, x)])}
${section('Cluster and members', [...incidentRows(report, x), ...memberRows(report, x)])}
${section('Memory', memoryRows(report, x))}
</div>`;
};

const section = (title: string, rows: readonly Markup[]): Markup | false =>
  rows.length > 0 && html`<h3>${title}</h3>${rows}`;

const row = (kind: string, name: Markup | string, track: Markup | readonly Markup[]): Markup =>
  html`<div class="row ${kind}"><div class="name">${name}</div><div class="track">${track}</div></div>\n`;

const place = ({ fromMs, toMs }: Period, x: TimeToPercent): string =>
  `left:${x(fromMs)}%;width:${(x(toMs) - x(fromMs)).toFixed(3)}%`;

const bars = (spans: readonly Span[], x: TimeToPercent): readonly Markup[] => {
  const merged: Span[] = [];
  for (const span of spans) extend(merged, span);
  return merged
    .filter(({ fromMs, toMs }) => x(toMs) > x(fromMs))
    .map((span) => {
      const { label, tone, fromMs, toMs } = span;
      const title = `${label}, from ${clockTime(fromMs)} for ${seconds(toMs - fromMs)}`;
      return html`<div class="bar ${tone}" style="${place(span, x)}" title="${title}"><span>${label}</span></div>`;
    });
};

/** @param scale the labels of the y axis, evenly spaced from the top down */
const plot = (description: string, scale: readonly string[], paths: readonly Markup[]): Markup =>
  html`<div class="scale" aria-hidden="true">${scale.map((label) => html`<span>${label}</span>`)}</div><svg viewBox="0 0 100 100" preserveAspectRatio="none" role="img" aria-label="${description}">${paths}</svg>`;

const countScale = (max: number): readonly string[] => [count(Math.max(1, max)), '0'];

const columns = (
  kind: string,
  values: readonly (Period & { value: number })[],
  max: number,
  x: TimeToPercent,
): Markup => {
  const y = scaleLinear([0, Math.max(1, max)], [100, 0]).clamp(true);
  const merged: (Period & { value: number })[] = [];
  for (const each of values) if (each.value > 0) extend(merged, each);
  const path = merged.map(
    ({ fromMs, toMs, value }) => `M${x(fromMs)} 100V${Math.min(100 - COLUMN_MIN, y(value)).toFixed(1)}H${x(toMs)}V100Z`,
  );
  return html`<path class="${kind}" d="${path.join('')}"/>`;
};

const maxOf = (values: readonly number[]): number => values.reduce((a, b) => Math.max(a, b), 0);

/**
 * Draws the load balancer's 5xx counts as one labelled bar per minute. A column chart is not used, because a minute
 * without data would look like 0.
 */
const countRows = ({ counts, fromMs, toMs }: IncidentReport, x: TimeToPercent): readonly Markup[] => {
  if (counts.length === 0) return [];
  const known = new Map(counts.map((minute) => [minute.fromMs, minute]));
  const spans: Span[] = [];
  for (let atMs = fromMs - (fromMs % MINUTE_MS); atMs < toMs; atMs += MINUTE_MS) {
    const minute = known.get(atMs);
    const label = minute ? count(minute.errors) : 'unknown';
    const tone = minute === undefined ? 'neutral' : minute.errors > 0 ? 'warn' : 'good';
    spans.push({ fromMs: atMs, toMs: atMs + MINUTE_MS, label, tone });
  }
  return [row('lane', '5xx per minute', bars(spans, x))];
};

const userRows = ({ requests, moments }: IncidentReport, x: TimeToPercent): readonly Markup[] => {
  const rows: Markup[] = [];
  if (requests !== null) {
    const max = maxOf(requests.seconds.map(({ total }) => total));
    const series = (field: 'total' | 'failed'): Markup => {
      const values = requests.seconds.map((second) => {
        return { fromMs: second.atMs, toMs: second.atMs + 1_000, value: second[field] };
      });
      return columns(field, values, max, x);
    };
    const name = html`Failed requests<small>per second</small>`;
    rows.push(row('plot', name, plot('Requests per second', countScale(max), [series('total'), series('failed')])));
  }
  if (moments.length > 0) {
    const max = maxOf(moments.map(({ members }) => members));
    const series = (kind: string, field: 'members' | 'failingChecks'): Markup => {
      const values = moments.map(({ fromMs, toMs, [field]: value }) => ({ fromMs, toMs, value }));
      return columns(kind, values, max, x);
    };
    const name = html`Failing app checks<small>members</small>`;
    const paths = [series('total', 'members'), series('failed', 'failingChecks')];
    rows.push(row('plot', name, plot('Members that fail their application check', countScale(max), paths)));
  }
  if (requests === null && moments.some(({ failingShare }) => failingShare > 0)) {
    const shares = moments.map(({ fromMs, toMs, failingShare }) => ({ fromMs, toMs, value: 100 * failingShare }));
    const chart = plot('Estimated share of failing requests', ['100 %', '0 %'], [columns('failed', shares, 100, x)]);
    rows.push(row('plot', html`Failing requests<small>estimate from probes</small>`, chart));
  }
  return rows;
};

const marker = ({ atMs, type, outcome = 'done', text }: TimelineEvent, x: TimeToPercent): Markup => {
  const kind = outcome === 'done' ? type : 'missed';
  return html`<i class="mark ${kind}" style="left:${x(atMs)}%" data-at="${atMs}" title="${clockTime(atMs)} ${text}"></i>`;
};

/** Row labels for action kinds whose names are not self-explanatory. */
const ROW_NAMES = new Map([
  ['suspend', 'suspend scaling'],
  ['unsuspend', 'resume scaling'],
  ['lift', 'lift fence'],
  ['preview', 'add test route'],
  ['endPreview', 'remove test route'],
  ['carry', 'start replication'],
  ['endCarry', 'stop replication'],
  ['switch', 'switch traffic'],
  ['keep', 'session snapshot'],
  ['command', 'refusal'],
]);

const actionRows = ({ events, moments }: IncidentReport, x: TimeToPercent): readonly Markup[] => {
  const phases = moments.flatMap(({ fromMs, toMs, failoverPhase: label }): readonly Span[] =>
    label === null ? [] : [{ fromMs, toMs, label, tone: 'busy' }],
  );
  const marked = events.filter(({ type }) => ['action', 'command', 'notification'].includes(type));
  const byName = Map.groupBy(marked, ({ type, name }) => (type === 'action' ? name : type));
  return [
    ...(phases.length === 0 ? [] : [row('lane', 'failover phase', bars(phases, x))]),
    ...[...byName].map(([name, own]) =>
      row(
        'marks',
        ROW_NAMES.get(name) ?? name,
        own.map((event) => marker(event, x)),
      ),
    ),
  ];
};

const blockRows = ({ events, moments }: IncidentReport, x: TimeToPercent): readonly Markup[] => {
  const blocks = events.filter(({ type }) => type === 'block');
  return [...Map.groupBy(blocks, ({ name }) => name)].map(([rule, own]) => {
    const spans = moments
      .filter((moment) => moment.blocks.some(({ rail }) => rail === rule))
      .map(({ fromMs, toMs }): Span => ({ fromMs, toMs, label: 'blocked', tone: 'warn' }));
    const track = [...bars(spans, x), ...own.map((event) => marker(event, x))];
    return row('lane rule', ruleName(rule), track);
  });
};

/** Whether the member was ever unhealthy or suspect. */
const isEventful = ({ statuses }: TimelineMember): boolean =>
  statuses.some((status) => ['bad', 'warn'].includes(toneOf(laneLabelOf(status))));

const isAffected = ({ incident }: IncidentReport, { instanceId }: TimelineMember): boolean =>
  incident?.members.some((each) => each.instanceId === instanceId) ?? false;

/** Draws the incident's row: a bar for each time in which something had failed, and another for the time after it. */
const incidentRows = ({ incident, summary, toMs }: IncidentReport, x: TimeToPercent): readonly Markup[] => {
  if (incident === null) return [];
  const { startedAtMs, failures } = summary;
  const endMs = timesOf(incident).endMs ?? toMs;
  const own = joined(failures.map((each) => periodOf(each, endMs)));
  const periods = own.length === 0 ? [{ fromMs: startedAtMs, toMs: endMs }] : own;
  const spans = periods.flatMap((period, index): readonly Span[] => {
    const next = periods[index + 1];
    const untilMs = next === undefined ? endMs : period.toMs;
    return [
      { fromMs: period.fromMs, toMs: untilMs, label: 'Open', tone: 'warn' },
      { fromMs: untilMs, toMs: next?.fromMs ?? toMs, label: 'Recovered', tone: 'good' },
    ];
  });
  return [row('lane incident', 'incident', bars(spans, x))];
};

const memberRows = (report: IncidentReport, x: TimeToPercent): readonly Markup[] => {
  const { members, moments } = report;
  if (moments.length === 0) return [];
  const cluster = moments.map(({ fromMs, toMs, label }): Span => {
    return { fromMs, toMs, label, tone: toneOf(label) };
  });
  const hasTwoGroups = new Set(members.map(({ group }) => group)).size > 1;
  const isCrowded = members.length > ROOMY_MEMBERS_MAX;
  const rank = (member: TimelineMember): number =>
    isAffected(report, member) ? 0 : isCrowded && isEventful(member) ? 1 : 2;
  const lanes = members
    .toSorted((a, b) => rank(a) - rank(b))
    .map((member) => {
      const spans = member.statuses.map((status): Span => {
        const label = laneLabelOf(status);
        return { fromMs: status.fromMs, toMs: status.toMs, label, tone: toneOf(label) };
      });
      const name = html`<code title="${member.instanceId}, ${member.address}">${member.instanceId}</code>${hasTwoGroups && html`<small>${member.group}</small>`}`;
      const isThin = isCrowded && !isEventful(member);
      return row(isThin ? 'lane member thin' : 'lane member', name, bars(spans, x));
    });
  return [row('lane', 'cluster', bars(cluster, x)), ...lanes];
};

const POOLS: readonly (readonly [keyof MemoryUse, string])[] = [
  ['metaspace', 'Metaspace'],
  ['heap', 'Heap after GC'],
];

const memoryRows = (report: IncidentReport, x: TimeToPercent): readonly Markup[] => {
  const all = memoryLinesOf(report);
  return POOLS.flatMap(([pool, title]) => {
    const lines = all
      .filter((line) => line.pool === pool)
      .toSorted((a, b) => Number(isAffected(report, a.member)) - Number(isAffected(report, b.member)));
    if (lines.length === 0) return [];
    const paths = lines.map(
      ({ member, steps }) =>
        html`<path class="${isAffected(report, member) ? 'line affected' : 'line'}" d="${stepLine(steps, x)}"/>`,
    );
    const [peak] = lines.flatMap(({ steps }) => steps).toSorted((a, b) => b.percent - a.percent);
    const name = html`${title}<small>${peak?.isAtKill ? `${peak.percent} % at the kill` : `top sample ${peak?.percent} %`}</small>`;
    return [row('plot memory', name, plot(`${title} by member`, ['100 %', '50 %', '0 %'], paths))];
  });
};

/** Builds the SVG path of one member's usage of a memory pool. The line has a gap wherever its steps have one. */
const stepLine = (steps: MemoryLine['steps'], x: TimeToPercent): string =>
  steps
    .map(({ fromMs, toMs, percent, isAtKill }, index) => {
      const y = 100 - Math.min(100, Math.max(0, percent));
      if (isAtKill && index > 0) return `L${x(fromMs)} ${y}H${x(toMs)}`;
      return `${fromMs === steps[index - 1]?.toMs ? `V${y}` : `M${x(fromMs)} ${y}`}H${x(toMs)}`;
    })
    .join('');
