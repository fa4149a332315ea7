import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { EXCEPTED_FIELDS, ON_PURPOSE } from './exceptions.ts';
import { fieldOf, GAPS } from './gaps.ts';

it("derives the gaps from the observation's types", () => {
  expect(GAPS.map((gap) => `${fieldOf(gap)} ${gap.as}`)).toEqual(
    expect.arrayContaining([
      'inventory unknown',
      'inventory.value.instances.target unknown',
      'rounds.findings.members null',
      'rounds.findings.memory.value.heapAfterGc null',
      'rounds.entries.maps empty',
      'commands.detail empty',
      'move.other.rounds unknown',
    ]),
  );
});

it('makes exceptions only for fields that exist', () => {
  expect(GAPS.map(fieldOf)).toEqual(expect.arrayContaining([...EXCEPTED_FIELDS]));
});

it('has the exceptions that the manual states', () => {
  const manual = readFileSync(new URL('../../../docs/rules.md', import.meta.url), 'utf8');
  expect([...manual.matchAll(/<!--without-evidence:([\w-]+)-->/g)].map(([, id]) => id)).toEqual(
    Object.keys(ON_PURPOSE),
  );
});

it('less evidence never permits more, in a sample of the replays', async () => {
  const seed = String(fc.readConfigureGlobal().seed ?? Date.now());
  const options = ['--seed', seed, '--stories', '5', '--replays', '12'];
  const run = promisify(execFile)(process.execPath, [join(import.meta.dirname, 'run.ts'), ...options]);
  const { stdout } = await run.catch((error) => ({ stdout: `${error.stdout}${error.stderr}seed ${seed}` }));
  expect(stdout).toMatch(/^0 of [1-9]\d* replays permitted more\n$/);
});
