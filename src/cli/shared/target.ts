/** Decides which deployment a command goes to. In doubt the command is refused: it never falls back to another one. */
import { existsSync } from 'node:fs';
import { misnamed, readFleetsText } from '../../config/fleets-text.ts';
import { type Place, readPlace } from '../../config/read-place.ts';
import { followAwsCli } from '../../config/settings.ts';
import { describeTarget, type Target } from '../../config/target.ts';
import { ConfigInvalid } from '../../loop/errors.ts';
import { DEFAULT_FLEETS, type GlobalOptions, WrongUsage } from './options.ts';

/** The global options as they were typed. */
export interface GivenOptions {
  readonly fleet?: string;
  readonly fleets?: string;
  readonly stage?: string;
  readonly region?: string;
  readonly store?: string;
  readonly profile?: string;
}

/**
 * Completes the options from the fleets file, and points the AWS SDK at the deployment's region.
 * @throws ConfigInvalid
 */
export const resolveOptions = (given: GivenOptions): GlobalOptions => {
  const fleets = given.fleets ?? DEFAULT_FLEETS;
  const isPinned = given.stage !== undefined && given.region !== undefined;
  // Throws the usual error for a missing file.
  if (given.fleets !== undefined && !existsSync(fleets)) readFleetsText(fleets);
  const place = isPinned ? {} : placeOf(fleets);
  const fileStage = place.stage ?? 'prod';
  const stage = given.stage ?? fileStage;
  followAwsCli(given.profile, undefined, given.region ?? place.region);
  // The file's account says nothing about another stage.
  const account = stage === fileStage ? place.account : undefined;
  const store = given.store ?? `dynamodb:quorate-${stage}-state`;
  const isStageGiven = given.stage !== undefined;
  return {
    ...given,
    fleets,
    stage,
    store,
    isPinned,
    isStageGiven,
    ...(account !== undefined && { account }),
  };
};

const placeOf = (file: string): Place => {
  if (!existsSync(file) && misnamed(file) === undefined) return {};
  try {
    return readPlace(file);
  } catch (error) {
    if (!(error instanceof ConfigInvalid)) throw error;
    const message =
      'cannot tell which deployment is meant: fix the file, or pass both --stage and --region';
    throw new ConfigInvalid([...error.problems, { file, line: null, path: null, message }]);
  }
};

/**
 * Asks AWS where the command goes.
 * @returns `null` for a local file store, which belongs to no deployment
 * @throws WrongUsage when the credentials belong to another account than the fleets file names
 */
export const identifyTarget = async (options: GlobalOptions): Promise<Target | null> => {
  if (options.store.startsWith('file:')) return null;
  const { readIdentity } = await import('../../adapters/aws/sdk/identity.ts');
  const { account, region } = await readIdentity();
  if (account !== null && options.account !== undefined && account !== options.account) {
    throw new WrongUsage(
      `${options.fleets} is for account ${options.account}, but the credentials are for account ${account}: choose others with --profile`,
    );
  }
  return { account, region, stage: options.stage };
};

/** For the end of a sentence: ` (account ..., region ..., stage ...)`. */
export const inTarget = (target: Target | null): string =>
  target === null ? '' : ` (${describeTarget(target)})`;
