import { expect, it } from 'vitest';
import { NOTHING_STATED } from '../../user-judge/briefing.ts';
import { judgeSummaries, type Summary, type SummaryRecord } from '../../user-judge/summaries.ts';

const kill = { atMs: 110_000, action: 'kill', target: 'i-1', isAccepted: true };
const toGreen = { ...kill, action: 'switch', target: 'green' };
const hang = {
  instanceIds: ['i-1'],
  condition: 'Zombie',
  fate: 'evicted',
  beganAtMs: 100_000,
  detectedAtMs: 109_000,
  evictedAtMs: 110_000,
};
const FAILED_OVER = { title: 'Quorate failed over to the standby group' };

it.each<readonly [string, Partial<Summary>, Partial<SummaryRecord>, string]>([
  ['a true summary', {}, {}, ''],
  ['a history without the member that paged', { history: 'i-12' }, {}, 'member-not-named'],
  ['a report without it', { failures: [] }, {}, 'member-not-named'],
  ['the effect of a kill as a failure', { failures: [{ ...hang, beganAtMs: 113_000 }] }, {}, 'failure-invented'],
  [
    'a failure before the fault',
    { failures: [{ ...hang, beganAtMs: 0, detectedAtMs: 9_000 }] },
    {},
    'failure-invented',
  ],
  ['a detection before the failure', { failures: [{ ...hang, detectedAtMs: 95_000 }] }, {}, 'failure-invented'],
  ['an eviction without a call', {}, { received: [] }, 'failure-invented'],
  ['a request that nobody made', { failures: [{ ...hang, condition: 'Healthy' }] }, {}, 'failure-invented'],
  ['a failover', FAILED_OVER, { received: [kill, toGreen] }, ''],
  ['a failover without a switch', FAILED_OVER, {}, 'failover-invented'],
  ['a failback', FAILED_OVER, { received: [kill, toGreen, { ...toGreen, target: 'blue' }] }, 'failover-invented'],
  ['the wrong group', { history: 'i-1 failed over to blue' }, { received: [kill, toGreen] }, 'failover-invented'],
])('judges %s', (_, change, more, rule) => {
  const summary = { fromMs: 0, toMs: Infinity, history: 'i-1', title: '', happened: [], failures: [hang], ...change };
  const record = { summaries: [summary], received: [kill], commands: [], entries: [], impairments: [], ...more };
  const page = { atMs: 105_000, kind: 'page', subject: 'i-1 is down', text: '', briefing: NOTHING_STATED } as const;
  const truth = { unhealthy: [{ instanceId: 'i-1', fromMs: 99_000, toMs: Infinity }] };

  expect(
    judgeSummaries(record, { originMs: 0, messages: [page], truth })
      .map((each) => each.rule)
      .join(),
  ).toBe(rule);
});
