/** What the page says of scenarios without a goal for the time: a cure that is disturbed, and fleets without a sick member. Pure. */
import { findScenario } from '../../lab/scenarios/all.ts';
import { failedCalls, timeOf } from './cure-sections.ts';
import { table, total } from './figures.ts';
import { DISTURBED_SCENARIOS, DOOR_SCENARIOS, QUORUM_SCENARIOS, SPARED_SCENARIOS } from './plan.ts';
import type { Report } from './report.ts';
import {
  balanced,
  commitsOf,
  isAsExpected,
  loggedOut,
  meetsGoal,
  resultsOf,
  seriesOf,
  sessionsLost,
  wronglyRemoved,
} from './verdict.ts';

export const disturbedSection = (report: Report): readonly string[] =>
  curesOf(report, DISTURBED_SCENARIOS, [
    '## Compound failures',
    '',
    'A second fault, or a failure of AWS, the SSM agent or the controller. One run each, without a time goal: no healthy member may be harmed.',
  ]);

export const doorsSection = (report: Report): readonly string[] =>
  curesOf(report, DOOR_SCENARIOS, [
    '## Without the schedule',
    '',
    'The controller is not running until an alarm or an operator command starts it. One run each.',
  ]);

const curesOf = (
  report: Report,
  scenarios: readonly string[],
  heading: readonly string[],
): readonly string[] => {
  const rows = playedOf(report, scenarios).map((scenario) => {
    const results = resultsOf(report, balanced(scenario));
    return [
      scenario,
      timeOf(results, 'mitigatedAtMs'),
      timeOf(results, 'replacedAtMs'),
      failedCalls(results),
      ...harm(report, scenario),
    ];
  });
  if (rows.length === 0) return [];
  const head = ['scenario', 'mitigated', 'replaced', 'failed requests', ...HARM_HEAD];
  return [...heading, '', ...table(head, rows)];
};

export const quorumSection = (report: Report): readonly string[] => {
  const rows = playedOf(report, QUORUM_SCENARIOS).map((scenario) => {
    const results = resultsOf(report, balanced(scenario));
    const goalMs = findScenario(scenario)?.wholeGoalMs;
    const sessions = (pick: 'before' | 'kept' | 'moved' | 'resurrected' | 'lost'): string =>
      String(total(results, (result) => result.sessions[pick]));
    return [
      scenario,
      timeOf(results, 'mitigatedAtMs'),
      timeOf(results, 'recoveredAtMs'),
      goalMs === undefined ? '' : `boot + ${goalMs / 1_000} s`,
      failedCalls(results),
      sessions('before'),
      sessions('kept'),
      sessions('moved'),
      String(loggedOut(results)),
      sessions('lost'),
      sessions('resurrected'),
      meetsGoal(report, balanced(scenario)) ? 'yes' : '**no**',
      commitsOf(report, balanced(scenario)),
    ];
  });
  if (rows.length === 0) return [];
  return [
    '## Quorum loss and failover',
    '',
    'One run each. Of the *sessions* that were open at the fault, *kept* ones continued in the same cluster and *moved* ones in the standby. *Came back* counts sessions that were valid again after a logout.',
    '',
    ...table(
      [
        'scenario',
        'mitigated',
        'recovered',
        'goal',
        'failed requests',
        'sessions',
        'kept',
        'moved',
        'logged out',
        'avoidably',
        'came back',
        'goal met',
        'commit',
      ],
      rows,
    ),
  ];
};

export const sparedSection = (report: Report): readonly string[] => {
  const rows = playedOf(report, SPARED_SCENARIOS).map((scenario) => {
    const results = resultsOf(report, balanced(scenario));
    const acts = total(results, (result) => result.acts.length);
    return [scenario, String(acts), failedCalls(results), ...harm(report, scenario)];
  });
  if (rows.length === 0) return [];
  return [
    '## No eviction allowed',
    '',
    'Faults that Quorate must leave alone, and graceful replacements that must not fail a request. One run each.',
    '',
    ...table(['scenario', 'actions', 'failed requests', ...HARM_HEAD], rows),
  ];
};

const HARM_HEAD = ['wrongly removed', 'logged out', 'avoidably', 'as expected', 'commit'];

const harm = (report: Report, scenario: string): readonly string[] => {
  const results = resultsOf(report, balanced(scenario));
  return [
    String(wronglyRemoved(results)),
    String(loggedOut(results)),
    String(sessionsLost(results)),
    isAsExpected(report, balanced(scenario)) ? 'yes' : '**no**',
    commitsOf(report, balanced(scenario)),
  ];
};

const playedOf = (report: Report, scenarios: readonly string[]): readonly string[] =>
  scenarios.filter((scenario) => seriesOf(report, balanced(scenario)).length > 0);
