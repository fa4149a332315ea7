/** The list of audit findings, generated from the audit's rules. */
import { RULES } from '../../src/doctor/audit/findings.ts';
import { MISSING_COPIES } from '../../src/doctor/audit/missing-copies.ts';
import { LOW_RATE_LIMIT } from '../../src/doctor/audit/rate-limit.ts';
import { STEPS } from '../../src/doctor/audit/set-up.ts';
import { SHORT_TOLERANCE } from '../../src/doctor/audit/tolerance.ts';
import { WATCHDOGS } from '../../src/doctor/fleet/watchdogs.ts';
import { code, page, table } from './markdown.ts';

/** A source is a URL, or a page of the manual that a heading or a row's name may follow. */
const linkTo = (source: string): string => {
  const [, file, heading] = /^docs\/([\w-]+\.md)(?:, "([^"]+)")?/.exec(source) ?? [];
  if (file === undefined) return `[${new URL(source).hostname}](${source})`;
  const anchor = heading?.toLowerCase().replaceAll(/[^\w -]/g, '');
  return `[${source.replace('docs/', '')}](${file}${anchor === undefined ? '' : `#${anchor.replaceAll(' ', '-')}`})`;
};

const rulesTable = (rules: typeof RULES): string =>
  table(
    ['Id', 'Fix', 'Source'],
    rules.map(({ name, action, source }) => [code(name), action, linkTo(source)]),
  );

export const findingsReference = (): string =>
  page('Audit findings', 'src/doctor/audit', [
    'These are the ids in `--json`. [`quorate audit --verbose`](audit.md) prints the whole fix for your fleet.',
    '## Your settings',
    rulesTable(RULES.filter(({ needsQuorate }) => !needsQuorate)),
    '## What Quorate needs',
    rulesTable(RULES.filter(({ needsQuorate }) => needsQuorate)),
    '## What a deployment has observed',
    table(
      ['Id', 'See'],
      [
        [code(MISSING_COPIES), linkTo('docs/tuning.md, "Raise the backup count"')],
        [code(SHORT_TOLERANCE), linkTo('docs/rules.md, "Eviction"')],
        [code(LOW_RATE_LIMIT), linkTo('docs/rules.md, "Safety rules"')],
      ],
    ),
    '## Warnings',
    'A [local watchdog](concepts.md#why-not-a-watchdog) can kill all members at once. Doctor warns of it too. A warning changes no exit code, and is in the JSON field `warnings`. Other watchdogs are not detected.',
    table(
      ['Id', 'Found', 'Fix'],
      WATCHDOGS.map(({ id, found, remedy }) => [code(id), found, remedy]),
    ),
    '## The steps to the recommended set-up',
    'Take a step only once the audit recommends it. For a fleet, `--verbose` shows what each one needs next.',
    table(
      ['Id', 'Step', 'Goal'],
      STEPS.map(({ name, action, goal }) => [code(name), action, goal]),
    ),
  ]);
