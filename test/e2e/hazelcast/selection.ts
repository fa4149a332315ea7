/** Which releases a run plays, and whether this machine can play any. */
import { describeMissing, missingTools } from '../../../lab/setup/tools.ts';
import { RELEASES, type Release } from './releases.ts';

/** What a JVM on this machine needs; of the lab's tools also Maven, for the jars. */
const missing = missingTools().filter(({ tool }) => /^(Linux|util-linux|JDK|Maven)/.test(tool));

export const isMissing = missing.length > 0;
if (isMissing) console.warn(`real members are skipped:\n${describeMissing(missing)}`);

const named = process.env['VERSIONS']?.split(',');

/** Whether all set-ups are played, in ten minutes and more: `npm run test:versions` does that. */
export const isThorough = named !== undefined;

/** The releases that `npm run test:versions` names. @param everyday the versions that `test:full -- --fast` plays */
export const chosen = (everyday: readonly string[]): readonly Release[] =>
  RELEASES.filter(({ version }) => (named ?? everyday).includes(version));

/** Like `chosen`, but only the release lines whose client protocol Quorate supports. */
export const chosenWithClient = (everyday: readonly string[]): readonly Release[] =>
  chosen(everyday).filter(({ line }) => line === '4.x' || line === '5.x');
