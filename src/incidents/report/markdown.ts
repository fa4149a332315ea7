/**
 * Renders a post-mortem draft in Markdown. All text from a recording is escaped by the function `text` or `code`, so
 * that it cannot become markup or a link.
 */
import { printable } from '../../text/printable.ts';
import { ACTION_COLUMNS, actionCells, failureTimes, failureTitle } from './failure-texts.ts';
import { hostFacts, stackTitle } from './host-facts.ts';
import type { Advice, Cause, Failure, IncidentReport } from './model.ts';
import { clockTime, dateTime, offset } from './units.ts';

const text = (value: string): string =>
  printable(value)
    .trim()
    .replace(/[\\`*_[\]<>|~&#@$]|:(?=\/\/)|(?<=www)\.|^[-+=]|(?<=^\d+)[.)](?= )/gi, '\\$&');

/**
 * Renders an indented code block. A fenced block is not used, because its content could close the fence and inject
 * Markdown.
 */
const code = (lines: readonly string[]): string => lines.map((line) => `    ${printable(line)}`).join('\n');

const list = (items: readonly string[]): string => items.map((item) => `- ${text(item)}`).join('\n');

const table = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  [head, head.map(() => '---'), ...rows.map((row) => row.map(text))]
    .map((cells) => `| ${cells.join(' | ')} |`)
    .join('\n');

/** The commands are indented by two more columns, which makes them a code block inside the list item. */
const task = ({ text: what, commands }: Advice): string =>
  `- [ ] ${text(what)}${commands.length === 0 ? '' : `\n\n${code(commands.map((command) => `  ${command}`))}\n`}`;

const failureTable = (failures: readonly Failure[]): readonly string[] =>
  failures.slice(0, 1).map((first) =>
    table(
      ['Failure', ...failureTimes(first, failures).map(([label]) => label)],
      failures.map((each) => [
        failureTitle(each),
        ...failureTimes(each, failures).map(([, ...value]) => value.join(', ')),
      ]),
    ),
  );

const causeBlocks = ({ title, instanceIds, evidence, frame }: Cause): readonly string[] => [
  `**${text(title)}** (${text(instanceIds.join(', '))})`,
  ...(frame === undefined ? [] : [code([frame])]),
  list(evidence),
];

const evidenceBlocks = (record: IncidentReport['evidence'][number]): readonly string[] => {
  const { instanceId, evidence, missing = 'unknown' } = record;
  const heading = `### ${text(instanceId)}`;
  if (evidence === null) return [heading, `No evidence: ${text(missing)}.`];
  return [
    heading,
    table(['Measurement', 'Value'], hostFacts(evidence)),
    ...evidence.stacks.flatMap((stack) => [`${text(stackTitle(stack))}:`, code(stack.frames)]),
  ];
};

export const renderMarkdown = (report: IncidentReport): string => {
  const { summary, fleet, origin, account, region, events, evidence, actions } = report;
  const { title, status, startedAtMs, figures, causes, advice, caveats } = summary;
  const facts = [
    ['Fleet', fleet],
    ['Account', account],
    ['Region', region],
    ['Start', dateTime(startedAtMs)],
    ['Status', status],
    ...figures.map(({ label, value }) => [label, value]),
  ].filter((fact): fact is [string, string] => fact[1] !== null);
  const blocks = [
    `# Post-mortem: ${text(title)}`,
    'Draft written by Quorate from its recording. Review it, and complete the last section.',
    table(
      facts.map(([label]) => label),
      [facts.map(([, value]) => value)],
    ),
    ...[...(origin === null ? [] : [origin]), ...caveats].map((note) => `> ${text(note)}`),
    '## What happened',
    list(summary.happened),
    ...failureTable(summary.failures),
    ...(actions.length === 0 ? [] : ['## What was done', table(ACTION_COLUMNS, actions.map(actionCells))]),
    '## Impact on users',
    list(summary.impact),
    '## Probable cause',
    ...(causes.length === 0 ? ['Unknown.'] : causes.flatMap(causeBlocks)),
    '## What to change',
    advice.length === 0 ? 'The recording suggests no change.' : advice.map(task).join('\n'),
    '## Timeline',
    table(
      ['Time (UTC)', 'Offset', 'Instance', 'Event'],
      events.map(({ atMs, instanceId, text: what }) => [
        clockTime(atMs),
        offset(atMs, startedAtMs),
        instanceId ?? '',
        what,
      ]),
    ),
    ...(evidence.length === 0 ? [] : ['## Host evidence', ...evidence.flatMap(evidenceBlocks)]),
    '## Lessons learned',
    list(['What went well:', 'What went wrong:', 'Where we got lucky:']),
  ];
  return `${blocks.join('\n\n')}\n`;
};
