/** Which releases a test run covers, and whether this machine can run real members. */
import { describeMissing, missingTools } from '../../../lab/setup/tools.ts';
import { RELEASES, type Release } from './releases.ts';

/** The missing lab tools that real members need: those for running a JVM, and Maven for the jars. */
const missing = missingTools().filter(({ tool }) => /^(Linux|util-linux|JDK|Maven)/.test(tool));

export const isMissing = missing.length > 0;
if (isMissing) console.warn(`real members are skipped:\n${describeMissing(missing)}`);

const named = process.env['VERSIONS']?.split(',');

/** Whether all setups are tested, which takes ten minutes or more. `npm run test:versions` turns this on. */
export const isThorough = named !== undefined;

/**
 * The releases that `npm run test:versions` selects.
 * @param defaultVersions the versions to test otherwise, as in `test:full -- --fast`
 */
export const chosen = (everyday: readonly string[]): readonly Release[] =>
  RELEASES.filter(({ version }) => (named ?? everyday).includes(version));

/** Like `selectedReleases`, but only the release lines whose client protocol Quorate supports. */
export const chosenWithClient = (everyday: readonly string[]): readonly Release[] =>
  chosen(everyday).filter(({ line }) => line === '4.x' || line === '5.x');
