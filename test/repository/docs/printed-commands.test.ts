/** This project does not own the name quorate in the public registry, so no printed command may let npx download it. */
import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

it('prints npx only with --no-install', () => {
  const files = globSync(['src/**/*.ts', 'handlers/*.ts', 'infra/**/*.{cjs,yml,sh}']);
  const fetching = files.filter((file) => /npx (quorate|\$\{)/.test(readFileSync(file, 'utf8')));

  expect(files.length).toBeGreaterThan(100);
  expect(fetching).toEqual([]);
});
