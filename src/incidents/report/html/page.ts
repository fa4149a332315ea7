/** The report as one self-contained HTML page. Its content security policy allows no request and no script but its own. */
import { createHash } from 'node:crypto';
import { ACTION_COLUMNS, actionCells, failureTimes, failureTitle } from '../failure-texts.ts';
import { hostFacts, stackTitle } from '../host-facts.ts';
import type { Advice, Cause, IncidentReport, IncidentSummary } from '../model.ts';
import { clockTime, dateTime, names, offset, plural } from '../units.ts';
import { chartOf } from './chart.ts';
import { html, Markup } from './markup.ts';
import { memoryLinesOf } from './memory-lines.ts';
import { pageDataOf } from './page-data.ts';
import type { Tone } from './tones.ts';

/** The contents of assets/report. */
export interface PageAssets {
  readonly style: string;
  readonly script: string;
}

export const renderPage = (report: IncidentReport, { style, script }: PageAssets): string => {
  const { summary, fleet, recordedBy, moments } = report;
  const hash = createHash('sha256').update(script).digest('base64');
  const policy = `default-src 'none'; style-src 'unsafe-inline'; img-src data:; script-src 'sha256-${hash}'; base-uri 'none'; form-action 'none'`;
  // With several failures the chart comes first, because their text fills more than a screen.
  const accounts = [summaryCards(summary), failureList(summary), actionList(report)].filter((each) => each !== false);
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${policy}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<link rel="icon" href="data:,">
<title>${fleet}: ${summary.title}</title>
<style>${new Markup(style)}</style>
</head>
<body>
<main>
${header(report)}
${summary.failures.length > 1 ? [timeline(report), ...accounts] : [...accounts, timeline(report)]}
${eventList(report)}
${hostEvidence(report)}
</main>
<footer>${plural(moments.length, 'tick')} recorded${recordedBy !== null && ` by Quorate ${recordedBy}`}. All times are UTC.</footer>
<script type="application/json" id="data">${pageDataOf(report)}</script>
<script type="module">${new Markup(script)}</script>
</body>
</html>
`.html;
};

const STATUS: Readonly<Record<IncidentSummary['status'], readonly [Tone, string]>> = {
  recovered: ['good', 'Recovered'],
  mitigated: ['warn', 'Mitigated'],
  unresolved: ['bad', 'Unresolved'],
  'no incident': ['neutral', 'No incident recorded'],
};

const header = ({ summary, fleet, mode, origin, account, region }: IncidentReport): Markup => {
  const [tone, status] = STATUS[summary.status];
  return html`<header>
<p class="eyebrow"><b>Quorate</b> incident report</p>
<h1>${summary.title}</h1>
<p class="meta"><span class="badge ${tone}">${status}</span><span>Fleet <b>${fleet}</b></span>${account !== null && html`<span>Account <b>${account}</b></span>`}${region !== null && html`<span>Region <b>${region}</b></span>`}<span>${dateTime(summary.startedAtMs)}</span>${mode !== null && html`<span>${mode} mode</span>`}${origin !== null && html`<span>${origin}</span>`}</p>
${summary.caveats.map((caveat) => html`<p class="caveat" role="note">${caveat}</p>`)}
<dl class="figures">${summary.figures.map(
    ({ label, value, note }) => html`<div><dt>${label}</dt><dd><b>${value}</b> <small>${note}</small></dd></div>`,
  )}</dl>
</header>`;
};

const items = (texts: readonly string[]): readonly Markup[] => texts.map((text) => html`<li>${text}</li>`);

const cause = ({ title, instanceIds, evidence, frame }: Cause): Markup =>
  html`<div class="finding"><p class="verdict">${title}</p><p class="who"><code>${names(instanceIds)}</code></p>${frame !== undefined && html`<pre>${frame}</pre>`}<ul>${items(evidence)}</ul></div>`;

const change = ({ text, commands }: Advice): Markup =>
  html`<li>${text}${commands.map((command) => html`<pre>${command}</pre>`)}</li>`;

const summaryCards = ({ happened, impact, causes, advice, status }: IncidentSummary): Markup => {
  const cards = [
    card('What happened', html`<ul>${items(happened)}</ul>`),
    card('What users lost', html`<ul>${items(impact)}</ul>`),
  ];
  if (status !== 'no incident') {
    const unknown = html`<p class="verdict">Unknown</p>`;
    const none = html`<p>The recording suggests no change.</p>`;
    cards.push(
      card('Probable cause', causes.length === 0 ? unknown : html`${causes.map(cause)}`),
      card('What to change', advice.length === 0 ? none : html`<ol>${advice.map(change)}</ol>`),
    );
  }
  return html`<div class="answers">${cards}</div>`;
};

const card = (title: string, body: Markup): Markup => html`<section class="card"><h2>${title}</h2>${body}</section>\n`;

const facts = (values: readonly (readonly [label: string, value: string, note?: string])[]): Markup =>
  html`<dl class="facts">${values.map(([label, value, note]) => html`<div><dt>${label}</dt><dd>${value}${note && html`<br><small>${note}</small>`}</dd></div>`)}</dl>`;

const failureList = ({ failures }: IncidentSummary): Markup | false =>
  failures.length > 0 &&
  card(
    failures.length === 1 ? 'Times of the failure' : `Times of the ${failures.length} failures`,
    html`${failures.map((each) => html`<h3>${failureTitle(each)}</h3>${facts(failureTimes(each))}`)}`,
  );

const actionList = ({ actions }: IncidentReport): Markup | false =>
  actions.length > 0 &&
  html`<section class="card" id="actions"><h2>What was done</h2><table>
<thead><tr>${ACTION_COLUMNS.map((name) => html`<th scope="col">${name}</th>`)}</tr></thead>
<tbody>${actions.map((each) => html`<tr>${actionCells(each).map((cell) => html`<td>${cell}</td>`)}</tr>\n`)}</tbody></table></section>`;

const LEGEND: readonly (readonly [string, string])[] = [
  ['swatch good', 'healthy'],
  ['swatch bad', 'unhealthy'],
  ['swatch warn', 'degraded or blocked'],
  ['swatch busy', 'in transition'],
  ['swatch neutral', 'unknown or terminating'],
  ['mark action', 'action'],
  ['mark missed', 'not done or refused'],
  ['mark block', 'block'],
];
const MEMORY_LEGEND: typeof LEGEND = [
  ['stroke', 'memory of an affected member'],
  ['stroke limit', 'memory limit'],
];

const timeline = (report: IncidentReport): Markup => html`<div class="explorer">
<section class="card" id="timeline"><h2>Timeline</h2>
<div class="controls" id="controls" hidden>
<button type="button" id="previous">‹ Previous event</button>
<button type="button" id="next">Next event ›</button>
<input type="range" id="slider" min="0" step="1" aria-label="Selected moment">
</div>
${chartOf(report)}
<ul class="legend">${[...LEGEND, ...(memoryLinesOf(report).length > 0 ? MEMORY_LEGEND : [])].map(([kind, label]) => html`<li><i class="${kind}"></i>${label}</li>`)}</ul>
</section>
<section class="card" id="inspector" aria-labelledby="selected" tabindex="0" hidden><h2 id="selected">Selected moment</h2><div id="moment"></div></section>
</div>`;

const eventList = ({ events, summary }: IncidentReport): Markup | false =>
  events.length > 0 &&
  html`<section class="card" id="events"><h2>Events</h2><table>
<thead><tr><th scope="col">Time</th><th scope="col">Offset</th><th scope="col">Type</th><th scope="col">Instance</th><th scope="col">Event</th></tr></thead>
<tbody>${events.map(
    ({ atMs, type, instanceId, text }) =>
      html`<tr class="is-${type}"><td><button type="button" data-at="${atMs}">${clockTime(atMs)}</button></td><td>${offset(atMs, summary.startedAtMs)}</td><td><span class="type">${type}</span></td><td><code>${instanceId}</code></td><td>${text}</td></tr>\n`,
  )}</tbody></table></section>`;

const hostEvidence = ({ evidence: records }: IncidentReport): readonly Markup[] =>
  records.map(({ instanceId, atMs, evidence, missing }) => {
    const body =
      evidence === null
        ? html`<p>No evidence: ${missing}.</p>`
        : html`${facts(hostFacts(evidence))}${evidence.stacks.map(
            (stack) =>
              html`<h3>${stackTitle(stack)}</h3><pre>${stack.frames.map((frame) => html`at ${frame}\n`)}</pre>`,
          )}`;
    return html`<section class="card evidence"><h2>Host evidence</h2><p class="who"><code>${instanceId}</code>, from the command sent at ${clockTime(atMs)}</p>${body}</section>`;
  });
