/** The name quorate is not ours in the public registry, so no command that Quorate prints may let npx fetch it. */
import { globSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';

it('prints npx only with --no-install', () => {
  const files = globSync(['src/**/*.ts', 'handlers/*.ts', 'infra/**/*.{cjs,yml,sh}']);
  const fetching = files.filter((file) => /npx (quorate|\$\{)/.test(readFileSync(file, 'utf8')));

  expect(files.length).toBeGreaterThan(100);
  expect(fetching).toEqual([]);
});
