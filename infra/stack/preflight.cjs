/**
 * Refuses to package or deploy what would go wrong, in one line: a plugin, because what fails while the Serverless Framework
 * resolves its variables is told once for each of them. CommonJS, because that is what it loads.
 */
const { createHash } = require('node:crypto');
const { existsSync, readFileSync } = require('node:fs');
const { join, resolve } = require('node:path');

const SERVICE = resolve(__dirname, '../..');
const BUILT = join(SERVICE, 'dist', 'fleets.json');

/** What the bundles were built for; `null`: nothing was built. */
const readBuilt = () => (existsSync(BUILT) ? JSON.parse(readFileSync(BUILT, 'utf8')) : null);

/** Region and account of each ARN in the fleets file, whichever field it stands in. */
const placesOf = (fleets) =>
  Array.from(JSON.stringify(fleets).matchAll(/"arn:[^:"]+:[^:"]+:([^:"]+):([^:"]+):/g), ([, region, account]) => ({
    region,
    account,
  }));

const isAsBuilt = ({ source, path = source, sha256 }) => {
  const file = resolve(SERVICE, path);
  return existsSync(file) && createHash('sha256').update(readFileSync(file)).digest('hex') === sha256;
};

/** China, GovCloud, the isolated and the sovereign regions: other names, other services. */
const OTHER_PARTITION = /^(cn|us-gov|us-iso[a-z]*|eu-iso[a-z]*|eusc)-/;

const PLACEHOLDERS = {
  subnetA: 'subnet-0000000a',
  subnetB: 'subnet-0000000b',
  securityGroup: 'sg-00000000',
};

/** What is wrong with deploying this, or `null`. */
const deployProblem = (built, { provider, custom }) => {
  const { source, fleets, deploy = {} } = built;
  if (source === 'fleets.example.yml') {
    return 'deploying needs a fleets.yml: copy fleets.example.yml, change it, npm run package';
  }
  if (!isAsBuilt(built)) {
    return `${source} is not the one that was built: npm run package comes first`;
  }
  if (OTHER_PARTITION.test(provider.region)) {
    return `${provider.region} is in a partition of its own, where Quorate was never tried: deploy to another region`;
  }
  const places = placesOf(fleets);
  const elsewhere = places.find(({ region }) => region !== provider.region);
  if (elsewhere !== undefined) {
    return `${source} names what is in ${elsewhere.region}, and this deploys to ${provider.region}: write region: ${elsewhere.region} under deploy: there`;
  }
  const accounts = [...new Set(places.map(({ account }) => account))];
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

/** Only when something is about to change are there credentials, whose account can be asked for. */
const accountProblem = async (serverless) => {
  const { source, fleets, deploy = {} } = readBuilt() ?? { fleets: [] };
  const meant = deploy.account ?? placesOf(fleets)[0]?.account;
  if (meant === undefined) return null;
  const account = await serverless.getProvider('aws').getAccountId();
  return account === meant
    ? null
    : `${source} is for account ${meant}, and these credentials are of ${account}: set AWS_PROFILE`;
};

/** What is wrong with a command before it begins, or `null`. */
const problemOf = (command, service) => {
  if (!['deploy', 'deployed', 'package'].includes(command)) return null;
  const built = readBuilt();
  if (built === null) return 'nothing is built: npm run package comes first';
  return command === 'package' ? null : deployProblem(built, service);
};

/** What Lambda leaves to functions that reserve nothing. */
const UNRESERVED = 100;

/**
 * Without this CloudFormation says so, in words of Lambda's, after minutes and a rollback: a new account may have 10.
 *
 * @param needed what the functions of this deployment reserve
 * @param held what they reserve already; `null`: that may not be read, and then the others' share is Lambda's to judge
 */
const quotaProblem = (needed, held, { ConcurrentExecutions, UnreservedConcurrentExecutions }) => {
  const others = held === null ? 0 : Math.max(0, ConcurrentExecutions - UnreservedConcurrentExecutions - held);
  if (ConcurrentExecutions - others >= needed + UNRESERVED) return null;
  const taken = others === 0 ? '' : `, of which other functions reserve ${others}`;
  return `this needs ${needed + UNRESERVED} concurrent executions, and the account has ${ConcurrentExecutions}${taken}: ask for more in Service Quotas (AWS Lambda, "Concurrent executions"), or for a trial set reserveConcurrency: false under deploy:`;
};

const sum = (numbers) => numbers.reduce((all, each) => all + each, 0);

/** `null` also for people who may not read the quota: then Lambda itself judges. */
const findQuotaProblem = async (serverless) => {
  if (readBuilt()?.deploy?.reserveConcurrency === false) return null;
  // The Serverless Framework's own SDK: this file may stand where there is none.
  const { GetAccountSettingsCommand, GetFunctionConcurrencyCommand, LambdaClient } =
    require.main.require('@aws-sdk/client-lambda');
  const client = new LambdaClient(await serverless.getProvider('aws').getAwsSdkV3Config());
  const heldBy = async ({ name: FunctionName }) => {
    try {
      const told = await client.send(new GetFunctionConcurrencyCommand({ FunctionName }));
      return told.ReservedConcurrentExecutions ?? 0;
    } catch (error) {
      return error.name === 'ResourceNotFoundException' ? 0 : null;
    }
  };
  const functions = Object.values(serverless.service.functions);
  const settings = await client.send(new GetAccountSettingsCommand({})).catch(() => null);
  if (settings === null) return null;
  const held = await Promise.all(functions.map(heldBy));
  const needed = sum(functions.map(({ reservedConcurrency = 0 }) => reservedConcurrency));
  return quotaProblem(needed, held.includes(null) ? null : sum(held), settings.AccountLimit);
};

// oxlint-disable-next-line typescript/no-extraneous-class -- what Serverless takes for a plugin
module.exports = class {
  constructor(serverless) {
    // Its own kind of error is told without a stack.
    const refuse = (problem) => {
      if (problem !== null) throw new serverless.classes.Error(problem, 'QUORATE_REFUSED');
    };
    const refuseAccount = async () => refuse(await accountProblem(serverless));
    const refuseDeploy = async () => {
      await refuseAccount();
      refuse(await findQuotaProblem(serverless));
    };
    this.hooks = {
      initialize: () => refuse(problemOf(serverless.processedInput.commands[0], serverless.service)),
      'before:deploy:deploy': refuseDeploy,
      // A dry run refuses what the deploy would refuse.
      'before:deployed:save': refuseDeploy,
      'before:remove:remove': refuseAccount,
    };
  }
};
module.exports.readBuilt = readBuilt;
module.exports.quotaProblem = quotaProblem;
