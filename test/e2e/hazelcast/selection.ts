/** Which releases a test run covers, and whether this machine can run real members. */
import { describeMissing, missingTools } from '../../../lab/setup/tools.ts';
import { RELEASES, type Release } from './releases.ts';

/** The missing lab tools that real members need: those for running a JVM, and Maven for the jars. */
const missing = missingTools().filter(({ tool }) => /^(Linux|util-linux|JDK|Maven)/.test(tool));

export const isMissing = missing.length > 0;
if (isMissing) console.warn(`real members are skipped:\n${describeMissing(missing)}`);

const requestedVersions = process.env['VERSIONS']?.split(',');

/** Whether all setups are tested, which takes ten minutes or more. `npm run test:versions` turns this on. */
export const isThorough = requestedVersions !== undefined;

/**
 * The releases that `npm run test:versions` selects.
 * @param defaultVersions the versions to test otherwise, as in `test:release`
 */
export const selectedReleases = (defaultVersions: readonly string[]): readonly Release[] =>
  RELEASES.filter(({ version }) => (requestedVersions ?? defaultVersions).includes(version));

/** Like `selectedReleases`, but only the release lines whose client protocol Quorate supports. */
export const selectedClientReleases = (defaultVersions: readonly string[]): readonly Release[] =>
  selectedReleases(defaultVersions).filter(({ line }) => line === '4.x' || line === '5.x');
