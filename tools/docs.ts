/** `npm run docs`: writes the documentation that is generated from the command line's and the fleets file's definitions. */
import { writeFileSync } from 'node:fs';
import { cliReference } from './docs/cli.ts';
import { configurationReference } from './docs/configuration.ts';
import { FLEETS_SCHEMA_FILE, fleetsJsonSchema } from './fleets-schema.ts';

export const GENERATED: Readonly<Record<string, () => string>> = {
  'docs/cli.md': cliReference,
  'docs/configuration.md': configurationReference,
  [FLEETS_SCHEMA_FILE]: fleetsJsonSchema,
};

if (import.meta.main) {
  for (const [file, generate] of Object.entries(GENERATED)) writeFileSync(file, generate());
}
