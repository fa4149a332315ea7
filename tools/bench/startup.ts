/** Measures how long Lambda takes to load the prober. A cold start pays this before the first probe. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { mustRun } from '../../lab/namespaces/command.ts';
import type { Startup } from './report.ts';

/** An odd count, so that the median is a measured value. */
const IMPORTS = 15;

/** The deployed function's environment. The values are only names: nothing is called. */
export const ENVIRONMENT = {
  AWS_REGION: 'eu-central-1',
  AWS_ACCESS_KEY_ID: 'none',
  AWS_SECRET_ACCESS_KEY: 'none',
  TABLE: 'table',
  EVENT_BUS: 'bus',
  DOCUMENTS: 'quorate',
  PROBERS: 'probe-a,probe-b',
};

const PROGRAM = `
  const startedMs = performance.now();
  const { handler } = await import(process.argv[1]);
  const tookMs = performance.now() - startedMs;
  if (typeof handler !== 'function') throw new Error('the bundle exports no handler');
  console.log(tookMs);
  process.exit();
`;

/** @param build folder with a package. @throws Error when the bundle cannot be imported. */
export const measureStartup = async (build: string): Promise<Startup> => {
  const folder = join(build, 'dist/probe');
  const url = pathToFileURL(join(folder, 'index.js')).href;
  const importMs: number[] = [];
  for (let each = 0; each < IMPORTS; each += 1) {
    const args = ['--input-type=module', '-e', PROGRAM, url];
    importMs.push(Number(await mustRun(process.execPath, args, { environment: ENVIRONMENT })));
  }
  return { proberImportMs: importMs };
};
