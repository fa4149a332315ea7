/** The template for teams that deploy without the Serverless Framework. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import { packaged } from '../../support/package/packaged.ts';
import { type Resource, Template } from '../../support/package/template.ts';

interface PlainTemplate {
  readonly Parameters: Readonly<Record<string, { readonly Default?: string }>>;
  readonly Resources: Readonly<Record<string, Resource>>;
}

let folder = '';
let text = '';
let plain: PlainTemplate;
let original: Template;

beforeAll(() => {
  const { out } = packaged('three');
  folder = join(out, 'cloudformation');
  text = readFileSync(join(folder, 'template.json'), 'utf8');
  plain = JSON.parse(text) as PlainTemplate;
  original = new Template(out);
});

const functions = () => Object.entries(plain.Resources).filter(([, { Type }]) => Type === 'AWS::Lambda::Function');

describe('the plain template', () => {
  it('has every resource of the Serverless template except the deployment bucket', () => {
    const missing = Object.keys(original.resources).filter((id) => !(id in plain.Resources));

    expect(missing).toEqual(['ServerlessDeploymentBucket', 'ServerlessDeploymentBucketPolicy']);
    expect(text).not.toContain('ServerlessDeploymentBucket');
  });

  it('loads each function from the bucket parameter, under the file name of its zip', () => {
    const keys = functions().map(([, { Properties }]) => {
      const { S3Bucket, S3Key } = Properties['Code'] as { S3Bucket: unknown; S3Key: unknown };
      expect(S3Bucket).toEqual({ Ref: 'CodeBucket' });
      return (S3Key as { 'Fn::Sub': string })['Fn::Sub'];
    });

    expect(keys).toHaveLength(9);
    for (const key of keys) {
      expect(key).toMatch(/^\$\{CodePrefix\}[\w-]+-[0-9a-f]{12}\.zip$/);
      expect(existsSync(join(folder, key.slice(key.indexOf('}') + 1)))).toBe(true);
    }
  });

  it('takes the subnets and the security group as parameters', () => {
    const networks = functions().flatMap(([id, { Properties }]) =>
      Properties['VpcConfig'] === undefined ? [] : [[id, Properties['VpcConfig']]],
    );
    const [SecurityGroupIds, a, b] = [[{ Ref: 'SecurityGroup' }], { Ref: 'SubnetA' }, { Ref: 'SubnetB' }];

    expect(networks).toEqual([
      ['ProbeDashaLambdaFunction', { SecurityGroupIds, SubnetIds: [a] }],
      ['ProbeDashbLambdaFunction', { SecurityGroupIds, SubnetIds: [b] }],
      ['CourierLambdaFunction', { SecurityGroupIds, SubnetIds: [a, b] }],
    ]);
  });
});
