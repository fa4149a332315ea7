/**
 * `node unused-permissions.ts FOLDER`: runs the final check of `npm run lab -- all` on the stored results of the
 * scenario jobs.
 */
import { existsSync, readFileSync } from 'node:fs';
import { validate } from '../../lab/measure/result.ts';
import { unusedPermissions } from '../../lab/measure/unused-permissions.ts';
import { SCENARIOS } from '../../lab/scenarios/all.ts';
import { measurementsOf } from './scenario-jobs.ts';

const [folder = ''] = process.argv.slice(2);
const files = SCENARIOS.map(({ name }) => measurementsOf(folder, name));
const absent = files.filter((file) => !existsSync(file)).length;

const problems =
  absent > 0
    ? [`${absent} of ${files.length} scenarios have no result on this source: run them first`]
    : unusedPermissions(files.map((file) => validate(JSON.parse(readFileSync(file, 'utf8')))));
for (const problem of problems) console.error(problem);
process.exitCode = problems.length === 0 ? 0 : 1;
