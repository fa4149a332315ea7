/**
 * The command `serverless deployed`, which only reads: it saves the deployed stack's template and tags for `quorate deploy`.
 * It is a plugin because the Serverless Framework has the CloudFormation client, and resolves the stack's name and region.
 */
/** @import { Serverless } from './types.d.ts' */
const { writeFileSync } = require('node:fs');
const path = require('node:path');
const frameworkRequire = require('./framework-require.cjs');

/** @param {Serverless} serverless */
const saveDeployed = async (serverless) => {
  /** @type {typeof import('@aws-sdk/client-cloudformation')} */
  const { CloudFormationClient, DescribeStacksCommand, GetTemplateCommand } = frameworkRequire(
    '@aws-sdk/client-cloudformation',
  );
  const provider = serverless.getProvider('aws');
  const client = new CloudFormationClient(await provider.getAwsSdkV3Config());
  const StackName = provider.naming.getStackName();
  const read = async () => {
    const { Stacks } = await client.send(new DescribeStacksCommand({ StackName }));
    const { TemplateBody } = await client.send(new GetTemplateCommand({ StackName }));
    const tags = Object.fromEntries((Stacks?.[0]?.Tags ?? []).map(({ Key, Value }) => [Key, Value]));
    return { template: TemplateBody, tags };
  };
  const deployed = await read().catch((/** @type {Error} */ error) => {
    if (/does not exist/.test(error.message)) return null;
    throw new serverless.classes.Error(error.message, 'QUORATE_UNREAD');
  });
  const tags = { STAGE: provider.getStage(), ...serverless.service.provider.stackTags };
  writeFileSync(path.join(serverless.serviceDir, 'deployed.json'), JSON.stringify({ deployed, tags }));
};

// oxlint-disable-next-line typescript/no-extraneous-class -- Serverless requires a plugin to be a class.
module.exports = class {
  /** @param {Serverless} serverless */
  constructor(serverless) {
    this.commands = {
      deployed: { usage: 'Save the deployed template', lifecycleEvents: ['save'] },
    };
    this.hooks = { 'deployed:save': async () => await saveDeployed(serverless) };
  }
};
