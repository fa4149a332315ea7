/**
 * Builds and packages for deployment, offline and without credentials:
 * `npm run package -- [--fleets FILE] [--out DIR] [--stage NAME] [--param KEY=VALUE]...`.
 *
 * Without `--out`: writes bundles to dist, and zips and template to .serverless, ready for `npx serverless deploy`.
 * With `--out`: writes a separate service folder: DIR/dist, DIR/cloudformation-template-update-stack.json and the zips.
 * With `--functions DIR`: reuses the functions that `npm run build` wrote there. They are the same for all fleets.
 */
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { QuorateError } from '../src/controller/errors.ts';
import { HOME } from '../src/deploy/home.ts';
import { copyFunctions, type PackageServiceOptions, packageService } from '../src/deploy/package.ts';
import { buildAll, chooseFleets } from './build.ts';

const { values } = parseArgs({
  options: {
    fleets: { type: 'string' },
    out: { type: 'string' },
    functions: { type: 'string' },
    stage: { type: 'string' },
    /** `subnetA=subnet-1`: see params in serverless.yml. */
    param: { type: 'string', multiple: true, default: [] },
  },
});
const options = [
  ...(values.stage === undefined ? [] : ['--stage', values.stage]),
  ...values.param.map((pair) => `--param=${pair}`),
];
const folder = values.out === undefined ? HOME : resolve(values.out);
const { functions } = values;
const putFunctions: PackageServiceOptions['putFunctions'] =
  functions === undefined ? buildAll : async (watched, dir) => await copyFunctions(resolve(functions), watched, dir);
try {
  await packageService(chooseFleets(values.fleets), { folder, options, putFunctions });
  console.log(`packaged in ${values.out ?? '.serverless'}`);
} catch (error) {
  console.error(error instanceof QuorateError ? error.message : error);
  process.exitCode = 1;
}
