/** An operator can look up every name that Quorate prints: alert subjects, rules, conditions, steps and findings. */

import { describe, expect, expectTypeOf, it } from 'vitest';
import { LIMITS } from '../../../lab/user-judge/limits.ts';
import type { Advice } from '../../../src/controller/ports.ts';
import { FAILOVER_PHASES } from '../../../src/core/model/stored/failover.ts';
import { CLUSTER_CONDITIONS, NODE_CONDITIONS, namesOf } from '../../../src/core/model/stored/group.ts';
import { describeDegradation, SYMPTOMS } from '../../../src/core/model/symptoms.ts';
import { ruleName } from '../../../src/core/safety/names.ts';
import { RULES } from '../../../src/doctor/audit/findings.ts';
import { MISSING_COPIES } from '../../../src/doctor/audit/missing-copies.ts';
import { LOW_RATE_LIMIT } from '../../../src/doctor/audit/rate-limit.ts';
import { STEPS } from '../../../src/doctor/audit/set-up.ts';
import { SHORT_TOLERANCE } from '../../../src/doctor/audit/tolerance.ts';
import { OBSERVATIONS } from '../../../src/text/claims.ts';
import { INDEXED_PHRASES } from '../../../src/text/subjects.ts';
import { signTitleOf } from '../../../src/views/briefing/outage-rows.ts';
import type { Wording } from '../../../src/views/briefing/row.ts';

import { SECTIONS } from '../../../src/views/briefing/sections.ts';
import { TRADE_OFFS } from '../../simulation/search/trade-offs.ts';
import { EXCEPTIONS } from '../../simulation/world/unended.ts';
import { rebuildCommands } from '../../support/runbook.ts';
import { headingsOf, read, rowNamesIn, sectionOf } from './manual.ts';

const RUNBOOK = 'docs/runbook.md';
const INDEX = sectionOf(RUNBOOK, 'Find your alert');
/** The phrases in the first column of the index. */
const PHRASES = INDEX.split('\n').flatMap((row) =>
  (row.split('|')[1] ?? '').split('`').filter((_, at) => at % 2 === 1),
);

describe('the manual', () => {
  it.each([
    ['member condition', sectionOf(RUNBOOK, 'Member conditions'), namesOf(NODE_CONDITIONS)],
    [
      'cluster condition',
      sectionOf(RUNBOOK, 'Cluster conditions'),
      namesOf(CLUSTER_CONDITIONS).map((name) => name.replace(/^Quorate$/, 'Healthy')),
    ],
    ['failover step', sectionOf('docs/failover.md', 'Failover steps'), FAILOVER_PHASES],
  ])('has a row for every %s, and no other', (_, section, names) => {
    expect(rowNamesIn(section).toSorted()).toEqual([...names].toSorted());
  });

  it("states each of the judge's limits, and no other", () => {
    const stated = [...read('docs/rules.md').matchAll(/<!--limit:([\w-]+)-->/g)];
    expect(new Set(stated.map(([, id]) => id))).toEqual(new Set(Object.keys(LIMITS)));
  });

  it('states each trade-off of the random search, and no other', () => {
    const stated = [...read('docs/rules.md').matchAll(/<!--trade-off:([\w-]+)-->/g)];
    expect(stated.map(([, id]) => id)).toEqual(TRADE_OFFS.map(({ story }) => story.name));
  });

  it('lists the exceptions of the judge of outages in its words, and no other', () => {
    const section = read('docs/rules.md').split('### Outages that Quorate does not end')[1]!.split('\n#')[0]!;
    const items = [...section.replaceAll(/<!--.*?-->/g, '').matchAll(/^- (.+)$/gm)];
    expect(items.map(([, item]) => item)).toEqual(Object.keys(EXCEPTIONS));
  });

  it('has a row for every audit finding', () => {
    const rows = rowNamesIn(read('docs/findings.md'));
    const names = [...[...RULES, ...STEPS].map(({ name }) => name), MISSING_COPIES, SHORT_TOLERANCE, LOW_RATE_LIMIT];
    expect(names.filter((name) => !rows.includes(name))).toEqual([]);
  });

  it('explains every safety rule under its name, and has a runbook entry for it', () => {
    const union = /type SafetyRuleId =([^;]+);/.exec(read('src/core/model/actions.ts'))?.[1] ?? '';
    const rules = union.match(/I\d+/g) ?? [];
    const safety = read('docs/rules.md').toLowerCase();

    expect(rules.length).toBeGreaterThan(7);
    expect(rules.filter((rule) => !safety.includes(ruleName(rule).toLowerCase()))).toEqual([]);
    expect(headingsOf(RUNBOOK)).toEqual(expect.arrayContaining(rules));
  });

  it('indexes every phrase of which the compiler requires one in each subject, and no other', () => {
    expect(PHRASES.toSorted()).toEqual(INDEXED_PHRASES.toSorted());
    expectTypeOf<'a new problem'>().not.toExtend<Wording['title'] | Advice['subject']>();
  });

  it('indexes every subject that is made from data', () => {
    const times = { sinceMs: 0, exhaustedAtMs: 0, seenAtMs: 0, forMs: 0 };
    const signs = Object.keys(OBSERVATIONS).flatMap((kind) =>
      [1, 2].map((count) => ({ ...times, kind, count, of: 3, instanceIds: ['i-1'] })),
    );
    const subjects = [true, false].flatMap((isSo) => [
      ...SYMPTOMS.map((symptom) => describeDegradation({ ...times, symptom, isNetworkFault: isSo })),
      ...signs.map((sign) => signTitleOf(sign, isSo)),
    ]);

    expect(subjects.filter((subject) => !PHRASES.some((phrase) => subject.includes(phrase)))).toEqual([]);
  });

  it('leads from the index to the section of every problem', () => {
    expect(Object.keys(SECTIONS).filter((section) => !INDEX.includes(`](#${section})`))).toEqual([]);
  });

  it('has the section of every problem', () => {
    const anchors = headingsOf(RUNBOOK).map((heading) => heading.toLowerCase().replaceAll(' ', '-'));
    expect(anchors).toEqual(expect.arrayContaining(Object.keys(SECTIONS)));
  });

  it('lists no alert after a shorter text that also matches it', () => {
    const texts = [...sectionOf(RUNBOOK, 'Find your alert').matchAll(/`([^`]+)`/g)].map(([, text = '']) => text);
    const hidden = texts.filter((text, n) => texts.slice(0, n).some((each) => text.includes(each)));

    expect(hidden).toEqual([]);
  });

  it('gives the meaning and the required action for every alert and alarm', () => {
    const entries = ['Alerts', 'Alarms'].flatMap((section) => sectionOf(RUNBOOK, section).split('\n### ').slice(1));
    const incomplete = entries.filter((entry) => !/\*\*Meaning\.\*\*.*\*\*Do\.\*\*/s.test(entry));

    expect(incomplete.map((entry) => entry.split('\n')[0])).toEqual(['Reminders']);
  });
});

it('has the commands that test/e2e/fleet/by-hand.test.ts runs on real members', () => {
  expect(rebuildCommands()).toHaveLength(3);
});
