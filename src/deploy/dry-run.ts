/** Reads the deployed stack and compares it with a package, without changing anything in AWS. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as v from 'valibot';
import { QuorateError } from '../controller/errors.ts';
import { parseJson } from '../text/parse-json.ts';
import { type FrameworkOptions, runFramework } from './framework.ts';
import { TEMPLATE } from './package.ts';
import { type StackChanges, StackTemplate, stackChanges } from './stack-changes.ts';

const Tags = v.record(v.string(), v.string());
/** infra/stack/read-deployed.cjs writes this file. */
const DeployedStackFile = v.object({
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
export const compareWithDeployed = async (
  options: readonly string[],
  runOptions: FrameworkOptions,
): Promise<DryRun> => {
  await runFramework(['deployed', ...options], runOptions);
  const read = async (name: string): Promise<unknown> =>
    parseJson(await readFile(join(runOptions.folder, name), 'utf8'));
  const { deployed, tags } = v.parse(DeployedStackFile, await read('deployed.json'));
  const deployedTemplate = v.safeParse(
    StackTemplate,
    deployed === null ? { Resources: {} } : parseJson(deployed.template),
  );
  if (!deployedTemplate.success)
    throw new QuorateError(
      'the deployed template is not JSON, so another tool made the stack: preview and deploy the change with that tool',
    );
  const before = { resources: deployedTemplate.output.Resources, tags: deployed?.tags ?? {} };
  const after = { resources: v.parse(StackTemplate, await read(TEMPLATE)).Resources, tags };
  return { isNew: deployed === null, ...stackChanges(before, after) };
};
