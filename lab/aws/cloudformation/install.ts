/**
 * What Lambda checks before it creates a stack's function: the account's quota, the VPC, and the code in its bucket.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { DescribeSecurityGroupsCommand, DescribeSubnetsCommand } from '@aws-sdk/client-ec2';
import { GetObjectCommand } from '@aws-sdk/client-s3';
import { mustRun } from '../../namespaces/command.ts';
import { AwsError } from '../gateway/aws-error.ts';
import type { Clients } from '../gateway/clients.ts';
import { optionalNumber, type Parameters, record, text, texts } from '../gateway/parameters.ts';
import type { Lambda } from '../lambda/lambda.ts';
import type { Install } from './function-kind.ts';

export interface InstallParts {
  readonly moto: Clients;
  readonly lambda: Lambda;
  /** The Python interpreter whose `zipfile` module unpacks the function's code. */
  readonly python: string;
  readonly folder: string;
  readonly concurrencyMax: number;
}

/** The concurrency that Lambda keeps for functions without a reservation. */
const UNRESERVED_MIN = 100;

export const createInstall =
  ({ moto, lambda, python, folder, concurrencyMax }: InstallParts): Install =>
  async (name, properties) => {
    const reserved = optionalNumber(properties, 'ReservedConcurrentExecutions') ?? 0;
    const least = Math.min(UNRESERVED_MIN, concurrencyMax);
    if (reserved > 0 && concurrencyMax - lambda.reserved(name) - reserved < least) {
      const words = `Specified ReservedConcurrentExecutions for function decreases account's UnreservedConcurrentExecution below its minimum value of [${least}].`;
      throw new AwsError('InvalidRequest', words);
    }
    await checkNetwork(moto, record(properties, 'VpcConfig'));
    const code = record(properties, 'Code');
    const [Bucket, Key] = [text(code, 'S3Bucket'), text(code, 'S3Key')];
    const into = join(folder, createHash('sha256').update(`${Bucket}/${Key}`).digest('hex'));
    if (!existsSync(into)) await unpack(await download(moto, Bucket, Key), { into, python });
    return into;
  };

const checkNetwork = async ({ ec2 }: Clients, config: Parameters): Promise<void> => {
  const refuse =
    (call: string) =>
    (error: unknown): never => {
      const { name, message } = error instanceof Error ? error : new Error(String(error));
      const words = `Error occurred while ${call}. EC2 Error Code: ${name}. EC2 Error Message: ${message}`;
      throw new AwsError('InvalidRequest', words);
    };
  const SubnetIds = [...texts(config, 'SubnetIds')];
  const GroupIds = [...texts(config, 'SecurityGroupIds')];
  if (SubnetIds.length > 0) {
    await ec2.send(new DescribeSubnetsCommand({ SubnetIds })).catch(refuse('DescribeSubnets'));
  }
  if (GroupIds.length > 0) {
    const request = new DescribeSecurityGroupsCommand({ GroupIds });
    await ec2.send(request).catch(refuse('DescribeSecurityGroups'));
  }
};

const download = async ({ s3 }: Clients, Bucket: string, Key: string): Promise<Uint8Array> => {
  const found = await s3.send(new GetObjectCommand({ Bucket, Key })).catch((error: unknown) => {
    const { name, message } = error instanceof Error ? error : new Error(String(error));
    const words = `Error occurred while GetObject. S3 Error Code: ${name}. S3 Error Message: ${message}`;
    throw new AwsError('InvalidRequest', words);
  });
  return (await found.Body?.transformToByteArray()) ?? new Uint8Array();
};

/** Unpacks into a temporary folder and then renames it, so that the target folder is never incomplete. */
const unpack = async (
  zip: Uint8Array,
  { into, python }: { readonly into: string; readonly python: string },
): Promise<void> => {
  const part = `${into}.part`;
  await mkdir(part, { recursive: true });
  await writeFile(`${into}.zip`, zip);
  await mustRun(python, ['-m', 'zipfile', '-e', `${into}.zip`, part]);
  await rename(part, into);
};
