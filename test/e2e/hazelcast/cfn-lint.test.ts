/** cfn-lint checks templates against CloudFormation's own schemas. The test installs it from PyPI. templates/validator.test.ts needs no download. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, inject, it } from 'vitest';
import { mustRun, run } from '../../../lab/namespaces/command.ts';
import { TEMPLATE } from '../../../lab/setup/paths.ts';
import { findPython } from '../../../lab/setup/tools.ts';
import { useMixedStandby } from '../../support/cli/mixed-group.ts';
import { packaged } from '../../support/package/packaged.ts';
import { isThorough } from './selection.ts';

const CFN_LINT = 'cfn-lint==1.64.0';
const DEADLINE_MS = 240_000;

const venv = join(inject('scratch'), 'cfn-lint');
const generate = useMixedStandby();

const errorsIn = async (...files: readonly string[]): Promise<readonly string[]> => {
  const args = ['--format', 'json', '--regions', 'eu-central-1', '--template', ...files];
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const { stdout } = await run(join(venv, 'bin/cfn-lint'), args, { signal });
  const findings = JSON.parse(stdout) as { Level: string; Message: string; Rule: { Id: string } }[];
  return findings.filter(({ Level }) => Level === 'Error').map(({ Rule, Message }) => `${Rule.Id} ${Message}`);
};

const writeScratchFile = (name: string, text: string): string => {
  const file = join(inject('scratch'), name);
  writeFileSync(file, text);
  return file;
};

describe.runIf(isThorough)('cfn-lint', () => {
  beforeAll(async () => {
    const signal = AbortSignal.timeout(DEADLINE_MS);
    await mustRun(findPython() ?? 'python3', ['-m', 'venv', venv], { signal });
    await mustRun(join(venv, 'bin/pip'), ['install', '--quiet', '--no-compile', CFN_LINT], {
      signal,
    });
  });

  it.each(['plumbed', 'trial'] as const)('finds no error in the templates of %s', async (name) => {
    const { out } = packaged(name);

    expect(await errorsIn(join(out, TEMPLATE), join(out, 'cloudformation/template.json'))).toEqual([]);
  });

  it('finds no error in the example fleet', async () => {
    expect(await errorsIn('examples/cloudformation/fleet.yml')).toEqual([]);
  });

  it('finds no error in a standby template with mixed architectures, but finds an injected error', async () => {
    const shared = (await generate()).text;
    const own = (await generate('standby')).text;

    expect(await errorsIn(writeScratchFile('shared.yml', shared), writeScratchFile('own.yml', own))).toEqual([]);
    const planted = writeScratchFile('planted.yml', shared.replace('MaxSize', 'MaximumSize'));
    expect(await errorsIn(planted)).not.toEqual([]);
  });
});
