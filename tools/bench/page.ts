/** docs/benchmarks.md, made of one report and of nothing else. Pure. */
import { baselineSection } from './comparison-sections.ts';
import { eagerSection, failureSection, goalSection } from './cure-sections.ts';
import { glanceSection } from './headline.ts';
import { disturbedSection, doorsSection, quorumSection, sparedSection } from './other-sections.ts';
import { keyOf, planRuns } from './plan.ts';
import { recorderSection } from './recorder/section.ts';
import { type Machine, type Report, runsOf } from './report.ts';
import { startupSection } from './startup-section.ts';

export const pageOf = (report: Report): string => {
  const sections = [
    preface(report),
    glanceSection(report),
    goalSection(report),
    eagerSection(report),
    baselineSection(report),
    quorumSection(report),
    disturbedSection(report),
    doorsSection(report),
    sparedSection(report),
    failureSection(report),
    startupSection(report),
    recorderSection(report),
    unplayedSection(report),
  ];
  return `${sections
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`;
};

const preface = ({ sessions, startup }: Report): readonly string[] => {
  const { cpu, cores, memoryGiB, os, node, java } = startup.machine;
  const newest = sessions.at(-1);
  const count = sessions.reduce((sum, { runs }) => sum + runs.length, 0);
  const isLater = newest !== undefined && newest.machine.date !== startup.machine.date;
  const later = isLater ? ` Start-up was measured on ${whenOf(startup.machine)}.` : '';
  return [
    '# Benchmarks',
    '',
    `Written by \`npm run bench\`: no figure in it is edited by hand.${later} Other pages take their figures from here.`,
    '',
    `${count} ${count === 1 ? 'run' : 'runs'}, ${periodOf(sessions)}. \`npm run bench -- --publish --only SCENARIO\` measures one anew; \`--help\` has the other options.`,
    `Machine: ${cores} cores (${cpu}), ${memoryGiB} GiB, ${os}, Node ${node}, ${java}.`,
    'Real Hazelcast members, load balancer and users in namespaces of one machine, AWS emulated with its published delays',
    '([lab/README.md](../lab/README.md)): on AWS itself the figures will differ, their order will not.',
  ];
};

/** A page that lacks a scenario says so: else it would seem that all had passed. */
const unplayedSection = (report: Report): readonly string[] => {
  const played = new Set(runsOf(report).map(keyOf));
  const names = planRuns({ runs: 1, only: [], sections: [], controllers: [] })
    .filter((run) => !played.has(keyOf(run)))
    .map(({ scenario, controller, profile }) => {
      const variant = controller === 'on' ? profile : controller;
      return variant === 'balanced' ? scenario : `${scenario} (${variant})`;
    });
  if (names.length === 0) return [];
  return [
    '## Not measured',
    '',
    `${names.join(', ')}.`,
    '',
    '`npm run bench -- --publish --missing --runs 1` plays them.',
  ];
};

/** The oldest run and the newest one, with the versions that were played. */
const periodOf = (sessions: Report['sessions']): string => {
  const sorted = sessions.map(({ machine }) => machine).sort((a, b) => (a.date < b.date ? -1 : 1));
  const [first] = sorted;
  const last = sorted.at(-1);
  if (first === undefined || last === undefined) return 'none yet';
  return first === last ? whenOf(first) : `from ${whenOf(first)} to ${whenOf(last)}`;
};

const whenOf = ({ date, commit }: Machine): string =>
  date.slice(0, 10) + (commit === null ? '' : ` (commit ${commit})`);
