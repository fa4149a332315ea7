/** One job for each lab scenario, so that a run of several hours can be interrupted and resumed. */
import { join } from 'node:path';
import { SCENARIOS } from '../../lab/scenarios/all.ts';
import type { Job } from './jobs.ts';

/** The file to which a scenario's job writes its measurements. */
export const measurementsOf = (folder: string, scenario: string): string =>
  join(folder, `scenario.${scenario}.measured.json`);

/** @param folder holds the results of this run */
export const scenarioJobs = (folder: string): readonly Job[] => [
  ...SCENARIOS.map(
    ({ name, title }): Job => ({
      name: `scenario.${name}`,
      title,
      tier: 'scenarios',
      needs: ['lab', 'filters', 'functions'],
      script: ['lab/cli/main.ts', name, '--json', measurementsOf(folder, name)],
    }),
  ),
  {
    name: 'unused-permissions',
    title: 'some scenario needs each IAM permission of the stack',
    tier: 'scenarios',
    script: ['tools/test/unused-permissions.ts', folder],
  },
];
