/** Decides each tick of some stories again, with the alerts of another tick or with none. */
import fc from 'fast-check';
import { beforeAll, expect, it } from 'vitest';
import type { TickRecord } from '../../../src/controller/ports.ts';
import type { State } from '../../../src/core/model/state.ts';
import type { Measurement } from '../../../src/core/model/stored/measurement.ts';
import { StoredPolicy } from '../../../src/core/model/stored-policy.ts';
import { type StepResult, step } from '../../../src/core/step.ts';
import type { SummaryRecords } from '../../../src/core/summary-records.ts';
import { STORIES } from '../less-evidence/stories.ts';
import { FOUND } from '../stories/found.ts';
import { NAMED } from '../stories/named.ts';
import { drive } from '../world/drive.ts';

const RECORDS: readonly string[] = [
  ...Object.keys(StoredPolicy.entries),
  ...([
    'atMs',
    'holders',
    'isOutOfSync',
    'measurement',
    'crashLoops',
    'fullHeaps',
    'refresh',
  ] satisfies (keyof SummaryRecords)[]),
];
const ALERTS: readonly string[] = ['incident', 'told', 'reminders'] satisfies (keyof State)[];
const NO_ALERTS = { summary: { because: '', holds: [], suspects: [] } };

/** `base` with these fields of `other` in place of its own. */
const mixed = (base: object, fields: readonly string[], other: object) =>
  Object.fromEntries([
    ...Object.entries(base).filter(([key]) => !fields.includes(key)),
    ...Object.entries(other).filter(([key]) => fields.includes(key)),
  ]);

const withAlertsOf = (other: { readonly summary?: object }, state: State): State =>
  ({
    ...mixed(state, ALERTS, other),
    ...(state.summary && { summary: mixed(other.summary ?? NO_ALERTS.summary, RECORDS, state.summary) }),
  }) as State;

/** These fields are only reported. A failover's forecast and a quarantine quote the incident's loss so far. */
const REPORTED = ['expected', 'expectedPercent', 'lostPercent', 'isTold'];

const withoutReported = (key: string, value: unknown): unknown => {
  if (REPORTED.includes(key)) return undefined;
  if (key === 'measurement') {
    const { open, leavers } = value as Measurement;
    return open === undefined && leavers.length === 0 ? undefined : { open, leavers };
  }
  return typeof value === 'string' ? value.replace(/\(expected loss: .*\)/, '') : value;
};

/** Includes the next state, through which alerts could reach a later plan. */
const decisionOf = ({ plan, unheld, questions, state }: StepResult): unknown =>
  JSON.parse(JSON.stringify([plan, unheld?.plan, questions, withAlertsOf(NO_ALERTS, state)], withoutReported));

const ticks: TickRecord[] = [];

beforeAll(async () => {
  const recorder = { record: (tick: TickRecord) => void ticks.push(tick), finish: async () => {} };
  const stories = [
    ...STORIES.filter(({ name }) => /^two hang|\(standby/.test(name)),
    ...[...NAMED, ...FOUND].filter(({ name }) => /healthy refresh|held refresh|crash loop/.test(name)),
  ];
  for (const { script } of stories) await drive({ ...script, recorder });
}, 60_000);

it('the stories have alerts, and records beside them', () => {
  const fields = new Set(ticks.flatMap(({ before }) => Object.keys({ ...before, ...before.summary })));
  expect([...fields]).toEqual(expect.arrayContaining([...ALERTS, 'outage', 'holders', 'crashLoops', 'refresh']));
});

it('the plan is the same whatever alerting has stored', () => {
  const others = fc.sample(fc.noBias(fc.nat(ticks.length - 1)), ticks.length);
  for (const [at, { policy, before, observation }] of ticks.entries()) {
    const decided = decisionOf(step(policy, before, observation));
    for (const other of [NO_ALERTS, ticks[others[at]!]!.before]) {
      const again = decisionOf(step(policy, withAlertsOf(other, before), observation));
      expect(again, `tick ${at}, without alerts or with those of tick ${others[at]}`).toEqual(decided);
    }
  }
}, 60_000);
