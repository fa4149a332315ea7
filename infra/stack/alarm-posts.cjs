/**
 * What each channel receives when an alarm changes its state. src/views/posts.ts has the same formats for messages.
 */
/** @import { AlarmPost } from './types.d.ts' */

/**
 * The values that a body may contain, as `<name>`. EventBridge does not escape what it inserts, so only values without
 * quotation marks, backslashes or line breaks belong here. That rules out an alarm's description and reason.
 */
const PATHS = { alarm: '$.detail.alarmName', region: '$.region', account: '$.account', time: '$.time' };

/** @type {(body: object) => object} */
const transformerOf = (body) => ({ InputPathsMap: PATHS, InputTemplate: JSON.stringify(body) });

const TITLE = 'Alarm <alarm> in <region>';
const CLEARED = `${TITLE} has cleared.`;

/** @type {(stack: string) => string} */
const stageOf = (stack) => stack.replace(/^quorate-/, '');

/** @type {(stack: string) => string} */
const helpOf = (stack) =>
  `Quorate may not be protecting the cluster. Run npx --no-install quorate status --stage ${stageOf(stack)} --region <region> --account <account> and see Alarms in docs/runbook.md.`;

/**
 * The event patterns of a stack's alarms, which alarms.cjs marks in their descriptions.
 * @param {string} stack
 */
const changesOf = (stack) => {
  /** @type {(value: string, mark?: string) => object} */
  const to = (value, mark = '') => ({
    configuration: { description: [{ prefix: `[${stack}] ${mark}` }] },
    state: { value: [value] },
  });
  return {
    raised: to('ALARM'),
    criticalRaised: to('ALARM', 'critical: '),
    // A pattern cannot require one prefix of a field and exclude another, so the critical alarms are excluded by name.
    warningRaised: { ...to('ALARM'), alarmName: [{ 'anything-but': { suffix: ['-silent', '-blind'] } }] },
    // For people: a new alarm also turns to `OK`, which is no news.
    cleared: { ...to('OK'), previousState: { value: ['ALARM'] } },
    // For tools that track incidents: a deploy can take a firing alarm to `OK` through the `INSUFFICIENT_DATA` of its
    // warm-up. They ignore the end of an incident that is not open.
    ok: to('OK'),
    criticalOk: to('OK', 'critical: '),
  };
};

/** @type {(stack: string) => AlarmPost[]} */
const slack = (stack) => [
  { change: 'Raised', when: changesOf(stack).raised, body: { text: `*${TITLE}* is firing. ${helpOf(stack)}` } },
  { change: 'Cleared', when: changesOf(stack).cleared, body: { text: CLEARED } },
];

/**
 * Only critical alarms go to PagerDuty. The other alarms either are not urgent or duplicate a page that Quorate sends
 * itself.
 * @type {(stack: string) => AlarmPost[]}
 */
const pagerDuty = (stack) => {
  const { criticalRaised, criticalOk } = changesOf(stack);
  const key = { dedup_key: '<region>/<alarm>' };
  const payload = { summary: TITLE, source: 'quorate', severity: 'critical', custom_details: { text: helpOf(stack) } };
  return [
    { change: 'Raised', when: criticalRaised, body: { event_action: 'trigger', ...key, payload } },
    { change: 'Cleared', when: criticalOk, body: { event_action: 'resolve', ...key } },
  ];
};

/** @type {(stack: string) => AlarmPost[]} */
const json = (stack) => {
  const { criticalRaised, warningRaised, ok } = changesOf(stack);
  const common = {
    source: 'quorate',
    time: '<time>',
    incident: '<account>/<region>/<alarm>',
    alert: '<account>/<region>/<alarm>',
    fleet: null,
    mode: null,
    alarm: '<alarm>',
    deployment: { account: '<account>', region: '<region>', stage: stageOf(stack) },
  };
  const firing = { ...common, subject: `${TITLE} is firing`, text: helpOf(stack) };
  const cleared = { ...common, subject: `${TITLE} is OK`, text: 'Nothing to do.' };
  return [
    { change: 'Raised', when: criticalRaised, body: { ...firing, moment: 'person', severity: 'critical' } },
    { change: 'Warning', when: warningRaised, body: { ...firing, moment: 'begun', severity: 'warning' } },
    { change: 'Cleared', when: ok, body: { ...cleared, moment: 'over', severity: 'info' } },
  ];
};

/** @type {(color: string, title: string, ...lines: string[]) => object} */
const cardOf = (color, title, ...lines) => {
  const runs = [{ text: title, weight: 'Bolder', color }, ...lines.map((text) => ({ text }))];
  const body = runs.map((run) => ({ type: 'RichTextBlock', inlines: [{ type: 'TextRun', ...run }] }));
  const content = { type: 'AdaptiveCard', version: '1.2', msteams: { width: 'Full' }, body };
  return { type: 'message', attachments: [{ contentType: 'application/vnd.microsoft.card.adaptive', content }] };
};

/** @type {(stack: string) => AlarmPost[]} */
const teams = (stack) => {
  const { criticalRaised, warningRaised, cleared } = changesOf(stack);
  return [
    { change: 'Raised', when: criticalRaised, body: cardOf('Attention', `${TITLE} is firing`, helpOf(stack)) },
    { change: 'Warning', when: warningRaised, body: cardOf('Warning', `${TITLE} is firing`, helpOf(stack)) },
    { change: 'Cleared', when: cleared, body: cardOf('Default', CLEARED) },
  ];
};

module.exports = { slack, pagerDuty, json, teams, transformerOf };
