/**
 * Writes the same deployment as a plain CloudFormation template, for teams without the Serverless Framework. The code's
 * location and the probers' network are parameters. Zips are named by content hash, because CloudFormation only updates
 * code whose name has changed.
 */
import { createHash } from 'node:crypto';
import { copyFile, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import * as v from 'valibot';
import type { DeployConfig } from '../config/deploy-field.ts';

export const PLAIN_FOLDER = 'cloudformation';

const Json = v.record(v.string(), v.unknown());
const PackagedTemplate = v.looseObject({
  Resources: v.record(v.string(), v.looseObject({ Type: v.string(), Properties: v.optional(Json) })),
  Outputs: v.optional(Json, {}),
});
type PackagedTemplate = v.InferOutput<typeof PackagedTemplate>;

const Code = v.object({ S3Key: v.string() });
const VpcConfigSchema = v.object({
  SecurityGroupIds: v.tuple([v.unknown()]),
  SubnetIds: v.array(v.string()),
});

/** The Serverless Framework's own deployment bucket, to which it uploads the code. */
const isDeploymentBucket = (id: string): boolean => id.startsWith('ServerlessDeploymentBucket');

const withoutDeploymentBucket = <T>(entries: Readonly<Record<string, T>>): Record<string, T> =>
  Object.fromEntries(Object.entries(entries).filter(([id]) => !isDeploymentBucket(id)));

/** @param folder a package folder, with its template and zips */
export const writePlainTemplate = async (
  folder: string,
  { subnets = [], securityGroup, vpc }: DeployConfig,
): Promise<void> => {
  const text = await readFile(join(folder, 'cloudformation-template-update-stack.json'), 'utf8');
  const template = v.parse(PackagedTemplate, JSON.parse(text));
  const out = join(folder, PLAIN_FOLDER);
  await rm(out, { recursive: true, force: true });
  await mkdir(out);
  const zips = await nameByContent(template, folder, out);
  const plain = {
    ...template,
    Parameters: {
      CodeBucket: { Type: 'String', Description: 'S3 bucket, in this region, with the zips' },
      CodePrefix: {
        Type: 'String',
        Description: "The prefix of the zip files' keys",
        Default: 'quorate/',
      },
      SubnetA: subnet('one zone', subnets[0]),
      SubnetB: subnet('another zone', subnets[1]),
      ...(vpc === undefined && {
        SecurityGroup: {
          Type: 'AWS::EC2::SecurityGroup::Id',
          Description: "The probers' security group, which the members must admit",
          ...(securityGroup === undefined ? {} : { Default: securityGroup }),
        },
      }),
    },
    Resources: Object.fromEntries(
      Object.entries(withoutDeploymentBucket(template.Resources)).map(([id, resource]) => [
        id,
        resource.Type === 'AWS::Lambda::Function' ? withParameters(resource, zips) : resource,
      ]),
    ),
    Outputs: withoutDeploymentBucket(template.Outputs),
  };
  // No whitespace: CloudFormation limits a template to 1 MB, and serverless.yml is the readable version.
  await writeFile(join(out, 'template.json'), `${JSON.stringify(plain)}\n`);
};

const subnet = (where: string, defaultSubnet: string | undefined) => ({
  Type: 'AWS::EC2::Subnet::Id',
  Description: `A subnet in ${where}, from which a prober reaches the members`,
  ...(defaultSubnet === undefined ? {} : { Default: defaultSubnet }),
});

/**
 * Copies each zip to a name that contains its content hash.
 * @returns the new names, keyed by the old names
 */
const nameByContent = async (
  { Resources }: PackagedTemplate,
  folder: string,
  out: string,
): Promise<ReadonlyMap<string, string>> => {
  const functions = Object.values(Resources).filter(({ Type }) => Type === 'AWS::Lambda::Function');
  const zips = functions.map(({ Properties }) => zipOf(Properties));
  const named = await Promise.all(
    zips.map(async (zip) => {
      const digest = createHash('sha256')
        .update(await readFile(join(folder, zip)))
        .digest('hex');
      const name = zip.replace('.zip', `-${digest.slice(0, 12)}.zip`);
      await copyFile(join(folder, zip), join(out, name));
      return [zip, name] as const;
    }),
  );
  return new Map(named);
};

const zipOf = (properties: unknown): string => basename(v.parse(v.object({ Code }), properties).Code.S3Key);

const withParameters = (
  resource: PackagedTemplate['Resources'][string],
  zips: ReadonlyMap<string, string>,
): PackagedTemplate['Resources'][string] => {
  const { Properties = {} } = resource;
  const name = zips.get(zipOf(Properties)) ?? '';
  const network = v.safeParse(VpcConfigSchema, Properties['VpcConfig']);
  const subnets = network.success ? network.output.SubnetIds.length : 0;
  // The first prober runs in the first subnet, the second prober in the second, and session replication in both.
  const both = [{ Ref: 'SubnetA' }, { Ref: 'SubnetB' }];
  const isSecond = String(Properties['FunctionName']).endsWith('-probe-b');
  return {
    ...resource,
    Properties: {
      ...Properties,
      Code: { S3Bucket: { Ref: 'CodeBucket' }, S3Key: { 'Fn::Sub': `\${CodePrefix}${name}` } },
      ...(network.success && {
        VpcConfig: {
          // A security group that is given by its ID becomes a template parameter. One that the stack creates is
          // already a CloudFormation reference, and is left unchanged.
          SecurityGroupIds: network.output.SecurityGroupIds.map((group) =>
            typeof group === 'string' ? { Ref: 'SecurityGroup' } : group,
          ),
          SubnetIds: subnets === 2 ? both : both.slice(isSecond ? 1 : 0).slice(0, 1),
        },
      }),
    },
  };
};
