/** Quorate's own location: a checkout, or the package in a team's node_modules. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as v from 'valibot';

/** The source file and its build output are at the same folder depth. */
export const HOME = resolve(import.meta.dirname, '../..');

/** In a checkout the source runs directly, and may have changed since the last build. */
export const IS_CHECKOUT = import.meta.filename.endsWith('.ts');

const Manifest = v.object({ version: v.string() });

export const versionOf = (folder: string): string =>
  v.parse(Manifest, JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))).version;
