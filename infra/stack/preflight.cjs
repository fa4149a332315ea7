/**
 * Rejects a package or deploy command that would go wrong, with a one-line error. This is a plugin because the
 * Serverless Framework repeats an error from variable resolution once for each variable.
 */
/** @import { AccountLimit } from '@aws-sdk/client-lambda' */
/** @import { BuiltFleets, BuiltOrEmpty, Fleet, Serverless, ServerlessFunction, ServerlessService } from './types.d.ts' */
const { createHash } = require('node:crypto');
const { existsSync, readFileSync } = require('node:fs');
const path = require('node:path');
const frameworkRequire = require('./framework-require.cjs');

const SERVICE = path.resolve(__dirname, '../..');
const BUILT = path.join(SERVICE, 'dist', 'fleets.json');

/**
 * Reads the fleets that the bundles were built for. Returns `null` if nothing was built.
 * @type {() => BuiltFleets | null}
 */
const readBuilt = () => (existsSync(BUILT) ? JSON.parse(readFileSync(BUILT, 'utf8')) : null);

/**
 * The region and account of each ARN in any field of the fleets.
 * @param {readonly Fleet[]} fleets
 */
const arnLocationsOf = (fleets) =>
  Array.from(JSON.stringify(fleets).matchAll(/"arn:[^:"]+:[^:"]+:([^:"]+):([^:"]+):/g), ([, region, account]) => ({
    region,
    account,
  }));

/** @type {(built: BuiltFleets) => boolean} */
const isSourceUnchanged = ({ source, path: builtFrom = source, sha256 }) => {
  const file = path.resolve(SERVICE, builtFrom);
  return existsSync(file) && createHash('sha256').update(readFileSync(file)).digest('hex') === sha256;
};

/** China, GovCloud, and the isolated and sovereign regions, where names and available services differ. */
const OTHER_PARTITION = /^(cn|us-gov|us-iso[a-z]*|eu-iso[a-z]*|eusc)-/;

/** @type {Readonly<Record<string, string>>} */
const PLACEHOLDERS = {
  subnetA: 'subnet-0000000a',
  subnetB: 'subnet-0000000b',
  securityGroup: 'sg-00000000',
};

/**
 * Returns why this build cannot be deployed, or `null`.
 * @type {(built: BuiltFleets, service: ServerlessService) => string | null}
 */
const deployProblem = (built, { provider, custom }) => {
  const { source, fleets, deploy = {} } = built;
  if (source === 'fleets.example.yml') {
    return 'deploying needs a fleets.yml: copy fleets.example.yml, change it, npm run package';
  }
  if (!isSourceUnchanged(built)) {
    return `${source} is not the one that was built: npm run package comes first`;
  }
  if (OTHER_PARTITION.test(provider.region)) {
    return `${provider.region} is in a partition of its own, where Quorate was never tried: deploy to another region`;
  }
  const locations = arnLocationsOf(fleets);
  const inOtherRegion = locations.find(({ region }) => region !== provider.region);
  if (inOtherRegion !== undefined) {
    return `${source} names what is in ${inOtherRegion.region}, and this deploys to ${provider.region}: write region: ${inOtherRegion.region} under deploy: there`;
  }
  const accounts = [...new Set(locations.map(({ account }) => account))];
  if (accounts.length > 1) {
    return `${source} names what is in the accounts ${accounts.join(' and ')}: a deployment reaches one`;
  }
  const createsGroup = deploy.vpc !== undefined;
  if (createsGroup && custom.network.securityGroup !== PLACEHOLDERS.securityGroup) {
    return `${source} has deploy.vpc, so the stack creates the security group: leave out --param securityGroup`;
  }
  const missing = Object.keys(PLACEHOLDERS)
    .filter((name) => !(createsGroup && name === 'securityGroup'))
    .filter((name) => custom.network[name] === PLACEHOLDERS[name]);
  return missing.length === 0
    ? null
    : `deploying needs your own subnets, and vpc or securityGroup: write them under deploy: in ${source} (or give ${missing.map((name) => `--param ${name}=...`).join(' ')})`;
};

/**
 * Checks that the credentials belong to the expected AWS account. Credentials are available only to commands that
 * change the stack.
 * @type {(serverless: Serverless) => Promise<string | null>}
 */
const accountProblem = async (serverless) => {
  /** @type {BuiltOrEmpty} */
  const { source, fleets, deploy = {} } = readBuilt() ?? { fleets: [] };
  const expectedAccount = deploy.account ?? arnLocationsOf(fleets)[0]?.account;
  if (expectedAccount === undefined) return null;
  const account = await serverless.getProvider('aws').getAccountId();
  return account === expectedAccount
    ? null
    : `${source} is for account ${expectedAccount}, and these credentials are of ${account}: set AWS_PROFILE`;
};

/**
 * Returns why a command must not start, or `null`.
 * @type {(command: string, service: ServerlessService) => string | null}
 */
const problemOf = (command, service) => {
  if (!['deploy', 'deployed', 'package'].includes(command)) return null;
  const built = readBuilt();
  if (built === null) return 'nothing is built: npm run package comes first';
  return command === 'package' ? null : deployProblem(built, service);
};

/** The concurrency that Lambda keeps for functions without a reservation. */
const UNRESERVED = 100;

/**
 * Checks the account's concurrency quota, which may be as low as 10 in a new account. Without this check,
 * CloudFormation reports Lambda's error only after several minutes and a rollback.
 *
 * @param {number} needed the concurrency that this deployment's functions reserve
 * @param {number | null} reserved what those functions reserve at present, or `null` if that is unreadable, in which
 *   case the reservations of other functions are left for Lambda to check
 * @param {AccountLimit} limits
 */
const quotaProblem = (needed, reserved, { ConcurrentExecutions, UnreservedConcurrentExecutions }) => {
  if (ConcurrentExecutions === undefined || UnreservedConcurrentExecutions === undefined) return null;
  const others = reserved === null ? 0 : Math.max(0, ConcurrentExecutions - UnreservedConcurrentExecutions - reserved);
  if (ConcurrentExecutions - others >= needed + UNRESERVED) return null;
  const taken = others === 0 ? '' : `, of which other functions reserve ${others}`;
  return `this needs ${needed + UNRESERVED} concurrent executions, and the account has ${ConcurrentExecutions}${taken}: ask for more in Service Quotas (AWS Lambda, "Concurrent executions"), or for a trial set reserveConcurrency: false under deploy:`;
};

/** @type {(numbers: readonly number[]) => number} */
const sum = (numbers) => numbers.reduce((all, each) => all + each, 0);

/**
 * Returns why the concurrency quota is too low, or `null`. The result is also `null` if the caller may not read the
 * quota, which Lambda then enforces during the deploy.
 * @type {(serverless: Serverless) => Promise<string | null>}
 */
const findQuotaProblem = async (serverless) => {
  if (readBuilt()?.deploy?.reserveConcurrency === false) return null;
  /** @type {typeof import('@aws-sdk/client-lambda')} */
  const { GetAccountSettingsCommand, GetFunctionConcurrencyCommand, LambdaClient } =
    frameworkRequire('@aws-sdk/client-lambda');
  const client = new LambdaClient(await serverless.getProvider('aws').getAwsSdkV3Config());
  /** @type {(fn: ServerlessFunction) => Promise<number | null>} */
  const reservationOf = async ({ name: FunctionName }) => {
    try {
      const response = await client.send(new GetFunctionConcurrencyCommand({ FunctionName }));
      return response.ReservedConcurrentExecutions ?? 0;
    } catch (error) {
      return error instanceof Error && error.name === 'ResourceNotFoundException' ? 0 : null;
    }
  };
  const functions = Object.values(serverless.service.functions);
  const settings = await client.send(new GetAccountSettingsCommand({})).catch(() => null);
  if (settings?.AccountLimit === undefined) return null;
  const reserved = await Promise.all(functions.map(reservationOf));
  const needed = sum(functions.map(({ reservedConcurrency = 0 }) => reservedConcurrency));
  return quotaProblem(needed, reserved.every((each) => each !== null) ? sum(reserved) : null, settings.AccountLimit);
};

// oxlint-disable-next-line typescript/no-extraneous-class -- Serverless requires a plugin to be a class.
module.exports = class {
  static readBuilt = readBuilt;
  static quotaProblem = quotaProblem;

  /** @param {Serverless} serverless */
  constructor(serverless) {
    // The Serverless Framework prints its own error class without a stack trace.
    /** @param {string | null} problem */
    const refuse = (problem) => {
      if (problem !== null) throw new serverless.classes.Error(problem, 'QUORATE_REFUSED');
    };
    const refuseAccount = async () => refuse(await accountProblem(serverless));
    const refuseDeploy = async () => {
      await refuseAccount();
      refuse(await findQuotaProblem(serverless));
    };
    this.hooks = {
      initialize: () => refuse(problemOf(serverless.processedInput.commands[0] ?? '', serverless.service)),
      'before:deploy:deploy': refuseDeploy,
      // `deploy --dry-run` runs `serverless deployed`, and must fail the same checks as a real deploy.
      'before:deployed:save': refuseDeploy,
      'before:remove:remove': refuseAccount,
    };
  }
};
