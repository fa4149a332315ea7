/** Quorate's own location: a checkout, or the package in a team's node_modules. */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as v from 'valibot';

/**
 * Quorate's root folder. The same relative path works for this source file and for its build output, because both are
 * two folders deep.
 */
export const HOME = resolve(import.meta.dirname, '../..');

/** In a checkout the source runs directly, and may have changed since the last build. */
export const IS_CHECKOUT = import.meta.filename.endsWith('.ts');

const Manifest = v.object({ version: v.string() });

export const versionOf = (folder: string): string =>
  v.parse(Manifest, JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))).version;
