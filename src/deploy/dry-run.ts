/** Reads the deployed stack and compares it with a package, without changing anything in AWS. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { QuorateError } from '../controller/errors.ts';
import { parseJson } from '../text/parse-json.ts';
import { framework, type Running } from './framework.ts';
import { TEMPLATE } from './package.ts';
import { type StackChanges, StackTemplate, stackChanges } from './stack-changes.ts';

const Tags = v.record(v.string(), v.string());
/** infra/stack/read-deployed.cjs writes this file. */
const Saved = v.object({
  deployed: v.nullable(v.object({ template: v.string(), tags: Tags })),
  tags: Tags,
});

export interface DryRun extends StackChanges {
  readonly isNew: boolean;
}

/**
 * @param options the Serverless Framework's options: stage and params
 * @throws QuorateError
 */
export const compareWithDeployed = async (options: readonly string[], running: Running): Promise<DryRun> => {
  await framework(['deployed', ...options], running);
  const read = async (name: string): Promise<unknown> => parseJson(await readFile(join(running.folder, name), 'utf8'));
  const { deployed, tags } = v.parse(Saved, await read('deployed.json'));
  const former = v.safeParse(StackTemplate, deployed === null ? { Resources: {} } : parseJson(deployed.template));
  if (!former.success)
    throw new QuorateError(
      'the deployed template is not JSON, so another tool made the stack: preview the change with that tool',
    );
  const before = { resources: former.output.Resources, tags: deployed?.tags ?? {} };
  const after = { resources: v.parse(StackTemplate, await read(TEMPLATE)).Resources, tags };
  return { isNew: deployed === null, ...stackChanges(before, after) };
};
