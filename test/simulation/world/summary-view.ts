/** Builds what the judge of the record gets of a story's `history` and reports. */
import type { Summary, SummaryRecord } from '../../../lab/user-judge/summaries.ts';
import type { Period } from '../../../lab/user-judge/view.ts';
import { historyLines } from '../../../src/cli/inspect/history-lines.ts';
import { processTerminal } from '../../../src/cli/shared/terminal.ts';
import type { Deps, TickRecord } from '../../../src/controller/ports.ts';
import type { ActionEntry } from '../../../src/core/model/stored/action-log.ts';
import type { Incident } from '../../../src/core/model/stored/history.ts';
import type { RecordingEntry } from '../../../src/incidents/recording/read.ts';
import { headerOf } from '../../../src/incidents/recording/recorder.ts';
import { tickLine } from '../../../src/incidents/recording/tick-line.ts';
import type { IncidentReport } from '../../../src/incidents/report/model.ts';
import { reportOf } from '../../../src/incidents/report/summary.ts';
import { mergedEntries } from '../../../src/text/actions.ts';
import { timesOf } from '../../../src/text/incident-times.ts';
import type { Script } from './drive.ts';
import { NEVER, type Node } from './node.ts';
import { entriesOf, recordViewOf } from './record-view.ts';
import type { Stage } from './stage.ts';
import { periodsOf } from './unobservable.ts';

/** What `quorate report` reads before and after an incident. */
const MARGIN_MS = 60_000;
const SPOT_NOTICE_MS = 120_000;
const TERMINAL = { ...processTerminal, colours: false };

/** Keeps each tick in `ticks`, beside the story's own recorder. Nothing is serialized, which would slow every story down. */
export const withTicksKept = (deps: Deps, ticks: TickRecord[]): Deps => ({
  ...deps,
  recorder: {
    record: (tick) => {
      ticks.push(tick);
      deps.recorder?.record(tick);
    },
    finish: async () => await deps.recorder?.finish(),
  },
});

async function* recordingOf(
  ticks: readonly TickRecord[],
  incident: Incident,
  actions: readonly ActionEntry[],
  nowMs: number,
): AsyncGenerator<RecordingEntry> {
  const fromMs = incident.sinceMs - MARGIN_MS;
  const toMs = Math.min(nowMs, (timesOf(incident).endMs ?? nowMs) + MARGIN_MS);
  yield await Promise.resolve({ type: 'scope', fromMs, toMs, incident, actions: [...actions] } as const);
  const own = ticks.filter(({ report }) => report.atMs >= fromMs && report.atMs <= toMs);
  yield headerOf('api', own[0]?.policy);
  for (const tick of own) yield tickLine(tick, null);
}

export interface IncidentAccount {
  readonly incident: Incident;
  readonly history: string;
  readonly report: IncidentReport;
}

/** What `history` and `report` say about each incident at the end of a story. */
export const accountsOf = async (stage: Stage, ticks: readonly TickRecord[]): Promise<readonly IncidentAccount[]> => {
  const { nowMs } = stage.truth;
  const entries = mergedEntries(entriesOf(stage));
  const incidents = new Map(stage.reports.flatMap(({ incident }) => (incident ? [[incident.sinceMs, incident]] : [])));
  return await Promise.all(
    [...incidents.values()].map(async (incident) => {
      const { sinceMs, endedMs } = incident;
      const actions = entries.filter(({ atMs }) => atMs >= sinceMs && atMs <= (endedMs ?? nowMs));
      const history = { fleet: 'api', sinceMs, incidents: [incident], actions, unwatchedSinceMs: null };
      return {
        incident,
        history: historyLines(history, nowMs, TERMINAL).join('\n'),
        report: await reportOf(recordingOf(ticks, incident, entries, nowMs)),
      };
    }),
  );
};

const summaryOf = ({ incident, history, report }: IncidentAccount): Summary => ({
  ...report.summary,
  fromMs: incident.sinceMs,
  toMs: incident.endedMs ?? NEVER,
  history,
});

/** A Spot notice, a first boot that is overdue, and an application that a story's own code has broken for good. */
const impairmentsOf = (truth: Stage['truth'], node: Node): readonly Period[] =>
  [
    { fromMs: node.reclaimedAtMs - SPOT_NOTICE_MS, toMs: NEVER },
    { fromMs: node.launchedAtMs + truth.fleet.bootMs, toMs: node.spells.length === 0 ? node.bootedAtMs : -NEVER },
    { fromMs: truth.failsApplication(node, 'probers') ? -NEVER : NEVER, toMs: NEVER },
  ].filter(({ fromMs, toMs }) => fromMs < toMs);

export const summaryViewOf = (stage: Stage, script: Script, accounts: readonly IncidentAccount[]): SummaryRecord => ({
  ...recordViewOf(stage),
  summaries: accounts.map(summaryOf),
  impairments: [
    // A story that wraps the controller's ports has a fault that the simulator does not know.
    ...(script.adapt === undefined ? [] : [{ fromMs: -NEVER, toMs: NEVER, instanceId: null }]),
    ...stage.truth.nodes.flatMap((node) =>
      impairmentsOf(stage.truth, node).map((period) => ({ ...period, instanceId: node.instanceId })),
    ),
    ...periodsOf(script, ['link', 'severed', 'allLinks']).map((period) => ({ ...period, instanceId: null })),
  ],
});
