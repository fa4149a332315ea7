/**
 * `quorate report`: exports an incident as an HTML page, a postmortem draft, JSON, or a recording to attach to a bug
 * report.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { HOME } from '../../deploy/home.ts';
import { readRecording } from '../../incidents/recording/read.ts';
import { prolongedSentences } from '../../incidents/report/blocks.ts';
import { failureTimes, failureTitle } from '../../incidents/report/failure-texts.ts';
import { renderPage } from '../../incidents/report/html/page.ts';
import { renderMarkdown } from '../../incidents/report/markdown.ts';
import type { IncidentReport } from '../../incidents/report/model.ts';
import { reportOf } from '../../incidents/report/summary.ts';
import { dateTime, isoSecond, names } from '../../incidents/report/units.ts';
import { printableIn } from '../../text/printable.ts';
import { printResult } from '../shared/answer.ts';
import { labelled, listed, wrapped } from '../shared/layout.ts';
import { WrongUsage } from '../shared/options.ts';
import { EXIT, type Exit, paint, type Terminal } from '../shared/terminal.ts';
import { openRecording, type SourceOptions } from './sources.ts';

export interface ReportOptions extends SourceOptions {
  readonly format: 'html' | 'markdown' | 'recording';
  readonly out?: string;
}

export const report = async (options: ReportOptions, terminal: Terminal): Promise<Exit> => {
  const { format, out } = options;
  const source = await openRecording(options, terminal.nowMs());
  const segments: Uint8Array[] = [];
  if (format === 'recording') for await (const segment of source) segments.push(segment);
  const entries = readRecording(format === 'recording' ? segments : source);
  const data = await reportOf(entries);
  if (terminal.isJson === true && out === undefined && format !== 'recording') {
    printResult(data, terminal);
    return EXIT.fine;
  }
  if (format === 'markdown' && out === undefined) {
    renderMarkdown(data).trimEnd().split('\n').forEach(terminal.out);
    return EXIT.fine;
  }
  const path = out ?? defaultName(data, format === 'recording' ? 'jsonl.gz' : 'html');
  if (options.subject !== undefined && resolve(path) === resolve(options.subject)) {
    throw new WrongUsage(`${path} is the recording itself: choose another file with --out`);
  }
  const file = await save(path, await contentOf(data, segments, format));
  // `printResult` sanitises all text that it is given, which is slow for a whole report. The report is therefore passed
  // only with `--json`, which prints it.
  printResult(terminal.isJson === true ? { ...data, file } : {}, terminal, () => [
    ...summaryLines(data, terminal),
    `${(format === 'recording' ? 'recording' : 'report').padEnd(11)}${file}`,
  ]);
  return EXIT.fine;
};

const contentOf = async (
  data: IncidentReport,
  segments: readonly Uint8Array[],
  format: ReportOptions['format'],
): Promise<string | Uint8Array> => {
  if (format === 'recording') return Buffer.concat(segments);
  return format === 'markdown' ? renderMarkdown(data) : await renderHtmlReport(data);
};

export const renderHtmlReport = async (data: IncidentReport): Promise<string> => {
  // Line endings are converted to LF, because a checkout on Windows may have CRLF. Browsers hash a script with LF
  // endings, and that hash must match the one in the page's content security policy.
  const asset = async (name: string): Promise<string> =>
    (await readFile(join(HOME, 'assets/report', name), 'utf8')).replaceAll('\r\n', '\n');
  const styles = await Promise.all(['page.css', 'timeline.css', 'media.css'].map(asset));
  return renderPage(data, { style: styles.join(''), script: await asset('page.js') });
};

/** The fleet's name comes from the recording, so it is reduced to characters that are safe in a file name on any system. */
const defaultName = ({ fleet, summary }: IncidentReport, extension: string): string =>
  `quorate-${fleet.replace(/[^\w-]/g, '_').slice(0, 60)}-${isoSecond(summary.startedAtMs).replaceAll(':', '')}.${extension}`;

/** @returns the absolute path. @throws WrongUsage */
export const save = async (path: string, content: string | Uint8Array): Promise<string> => {
  await writeFile(path, content).catch((error: Error) => {
    throw new WrongUsage(`${path} cannot be written (${error.message}): choose a file with --out`);
  });
  return resolve(path);
};

/** The most failures that the terminal lists, so that the summary fits one screen. */
const FAILURES_MAX = 4;

export const summaryLines = (data: IncidentReport, terminal: Terminal): readonly string[] => {
  const { title, startedAtMs, status, figures, failures, prolongedBy, impact, causes, advice, caveats } = printableIn(
    data.summary,
  );
  const measured = figures.map(({ label, value }) => `${label} ${value}`.toLowerCase());
  return [
    ...wrapped(title).map((line) => paint(terminal, 'bold', line)),
    ...labelled('when', `${dateTime(startedAtMs)}, ${status}; ${measured.join(', ')}`),
    ...failures
      .slice(0, FAILURES_MAX)
      .flatMap((each) => [
        ...labelled('failure', failureTitle(each)),
        ...failureTimes(each).flatMap(([label, ...value]) =>
          labelled('', `${label.toLowerCase().padEnd(23)}${value.join(', ')}`),
        ),
      ]),
    ...listed('', failures.length > FAILURES_MAX ? [`The report has all ${failures.length} failures.`] : []),
    ...labelled('users', impact.join(' ')),
    ...listed('delay', prolongedSentences(prolongedBy)),
    ...causes.flatMap((cause) =>
      listed('cause', [
        `${cause.title} (${names(cause.instanceIds)})`,
        ...cause.evidence.slice(0, 1),
        ...(cause.frame === undefined ? [] : [cause.frame]),
      ]),
    ),
    ...listed(
      'change',
      advice.slice(0, 1).flatMap(({ text, commands }) => [text, ...commands]),
    ),
    ...listed('note', caveats),
  ];
};
