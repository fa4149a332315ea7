/**
 * Determines which deployment a command targets. If that is uncertain, the command is refused: it never falls back to
 * another deployment.
 */
import { existsSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import type { Identity } from '../../aws/sdk/identity.ts';
import { allowingForProxy } from '../../aws/sdk/operator.ts';
import { misnamed, readFleetsText } from '../../config/fleets-text.ts';
import { type DeploymentSelector, readDeploymentSelector } from '../../config/read-place.ts';
import { followAwsCli } from '../../config/settings.ts';
import { type DeploymentTarget, describeTarget } from '../../config/target.ts';
import { ConfigInvalid, QuorateError } from '../../controller/errors.ts';
import { DEFAULT_FLEETS, type GivenOptions, type GlobalOptions, WrongUsage } from './options.ts';

export type { GivenOptions };

/** `--account any` skips the check that the credentials belong to the expected AWS account. */
const ANY_ACCOUNT = 'any';

/** The command must run in a specific AWS account, but AWS could not say which account the credentials belong to. */
export class AccountUnconfirmed extends QuorateError {
  override readonly name = 'AccountUnconfirmed';
}

/** How a command uses AWS. By default, a command is assumed to always call AWS. */
export interface Access {
  /**
   * The command needs AWS only for the state store. With a local store (`--store file:PATH`), it makes no AWS calls at
   * all.
   */
  readonly isStoreOnly?: boolean;
  /** The command is `quorate pause`, the emergency stop. It goes ahead even if the account is unconfirmed. */
  readonly isPause?: boolean;
  /** The command changes nothing, so it too goes ahead if the account is unconfirmed. */
  readonly isReadOnly?: boolean;
}

type Warn = (line: string) => void;

/**
 * The options of every command that calls AWS: resolved, and checked against the credentials.
 * @throws ConfigInvalid, WrongUsage, AccountUnconfirmed
 */
export const resolveTarget = async (given: GivenOptions, access: Access, warn: Warn): Promise<GlobalOptions> => {
  const options = resolveOptions(given);
  return { ...options, target: await identifyTarget(options, access, warn) };
};

/** Finds the nearest fleets file in this folder or a parent folder, as npx does for the package. */
export const findFleetsFile = (folder: string = process.cwd()): string => {
  const file = join(folder, DEFAULT_FLEETS);
  if (existsSync(file) || misnamed(file) !== undefined) return relative(process.cwd(), file);
  return dirname(folder) === folder ? DEFAULT_FLEETS : findFleetsFile(dirname(folder));
};

/**
 * Completes the options from the fleets file, and points the AWS SDK at the deployment's region. Makes no AWS calls.
 * @throws ConfigInvalid, WrongUsage
 */
export const resolveOptions = (given: GivenOptions): GlobalOptions => {
  const fleets = given.fleets ?? findFleetsFile();
  const isPinned = given.stage !== undefined && given.region !== undefined;
  // The file named by `--fleets` does not exist. It is read only to throw the usual error for a missing file.
  if (given.fleets !== undefined && !existsSync(fleets)) readFleetsText(fleets);
  const location = readDeployLocation(fleets, isPinned);
  const stage = given.stage ?? location?.stage ?? 'prod';
  const region = given.region ?? location?.region;
  followAwsCli(given.profile, undefined, region);
  const isOfFile = location !== null && stage === (location.stage ?? 'prod') && region === (location.region ?? region);
  const account = accountIn(given) ?? (isOfFile ? location.account : undefined);
  return {
    ...given,
    fleets,
    stage,
    store: given.store ?? `dynamodb:quorate-${stage}-state`,
    given,
    isPinned,
    isOfFile,
    target: null,
    ...(account !== undefined && { account }),
  };
};

/** @throws WrongUsage */
const accountIn = ({ account }: GivenOptions): string | undefined => {
  if (account === undefined || account === ANY_ACCOUNT || /^\d{12}$/.test(account)) return account;
  throw new WrongUsage(`--account is an account id of 12 digits, or any, not ${account}`);
};

/**
 * Reads the account, region and stage from the fleets file. Returns `null` if there is no file, or if the file is
 * invalid but `--stage` and `--region` already identify the deployment.
 * @throws ConfigInvalid
 */
const readDeployLocation = (file: string, isPinned: boolean): DeploymentSelector | null => {
  if (!existsSync(file) && misnamed(file) === undefined) return null;
  try {
    return readDeploymentSelector(file);
  } catch (error) {
    if (!(error instanceof ConfigInvalid)) throw error;
    if (isPinned) return null;
    const message = 'cannot tell which deployment is meant: fix the file, or pass both --stage and --region';
    throw new ConfigInvalid([...error.problems, { file, line: null, path: null, message }]);
  }
};

/**
 * How long to wait for STS to identify the credentials, which a private network may not reach at all. `quorate pause`
 * is urgent, so it gets the short timeout, as does any command that has no account to confirm.
 */
const IDENTITY_TIMEOUT_MS = { pause: 1_500, other: 10_000 } as const;

/** Asks STS. If the account must be checked and STS is out of reach, the deployment's own services are asked. */
const identify = async (stage: string, isChecked: boolean, isPause: boolean): Promise<Identity> => {
  const { readIdentity } = await import('../../aws/sdk/identity.ts');
  const deadlineMs = allowingForProxy(IDENTITY_TIMEOUT_MS[isChecked && !isPause ? 'other' : 'pause']);
  const identity = await readIdentity(deadlineMs);
  if (!isChecked || identity.error === undefined) return identity;
  const { lookUpAccount } = await import('../../aws/sdk/account-lookup.ts');
  const account = await lookUpAccount(stage, deadlineMs);
  return account === null ? identity : { account, region: identity.region };
};

/**
 * Queries AWS for the account and region that the command targets.
 * @returns `null` for a local file store, which belongs to no deployment
 * @throws WrongUsage when the credentials belong to another account, AccountUnconfirmed
 */
export const identifyTarget = async (
  options: Pick<GlobalOptions, 'given' | 'fleets' | 'stage' | 'store' | 'account'>,
  { isStoreOnly = false, isPause = false, isReadOnly = false }: Access = {},
  warn: Warn = () => {},
): Promise<DeploymentTarget | null> => {
  const { given, fleets, stage } = options;
  const expected = options.account === ANY_ACCOUNT ? undefined : options.account;
  const isLocal = options.store.startsWith('file:');
  if (isLocal && (isStoreOnly || expected === undefined)) return null;
  const { account, region, error } = await identify(stage, expected !== undefined, isPause);
  if (expected !== undefined && error !== undefined) {
    const doubt = `the credentials may not be for account ${expected}`;
    if (!isPause && !isReadOnly) {
      throw new AccountUnconfirmed(`${doubt}, so nothing was done; --account any skips this check. ${error}`);
    }
    warn(`warning: ${doubt}. ${error}`);
  }
  if (expected !== undefined && account !== null && account !== expected) {
    const source = given.account === undefined ? fleets : 'this command';
    throw new WrongUsage(
      `${source} is for account ${expected}, but the credentials are for account ${account}: choose others with --profile`,
    );
  }
  return isLocal ? null : { account, region, stage };
};

/**
 * Checks the credentials against `--account`, if that flag is given. `init` uses this, because it has no fleets file
 * yet.
 * @throws WrongUsage, AccountUnconfirmed
 */
export const assertAccount = async (given: GivenOptions): Promise<void> => {
  const account = accountIn(given);
  if (account !== undefined)
    await identifyTarget({ given, account, fleets: DEFAULT_FLEETS, stage: given.stage ?? 'prod', store: '' });
};

/** For the end of a sentence: ` (account ..., region ..., stage ...)`. */
export const targetSuffix = (target: DeploymentTarget | null): string =>
  target === null ? '' : ` (${describeTarget(target)})`;
