/** Small Lambda functions and IAM roles for the CloudFormation templates that tests deploy. */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** A handler that counts, throws, hangs, exits, or reports its environment, depending on the event. */
const ECHO = `
import { setTimeout as sleep } from 'node:timers/promises';
let count = 0;
let beats = 0;
setInterval(() => beats++, 10);
export const handler = async (event, context) => {
  count += 1;
  console.log('event ' + JSON.stringify(event));
  if (event.throws) throw new TypeError(event.throws);
  if (event.exits) process.exit(3);
  if (event.sleepMs) await sleep(event.sleepMs);
  return {
    count, beats, event, environment: process.env,
    leftMs: context.getRemainingTimeInMillis(), requestId: context.awsRequestId,
  };
};`;

/**
 * Writes the echo handler to a temporary folder, as `dist/echo/index.handler`.
 * @returns the folder, to which handler paths are relative
 */
export const writeEcho = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'code-'));
  mkdirSync(join(folder, 'dist/echo'), { recursive: true });
  writeFileSync(join(folder, 'dist/echo/index.js'), ECHO);
  writeFileSync(join(folder, 'dist/echo/package.json'), '{"type":"module"}');
  return folder;
};

/** Builds a Lambda function resource whose execution role has the logical ID `Role`. */
export const functionOf = (name: string, more: object = {}) => ({
  Type: 'AWS::Lambda::Function',
  Properties: {
    FunctionName: name,
    Handler: 'dist/echo/index.handler',
    Runtime: 'nodejs24.x',
    MemorySize: 256,
    Timeout: 1,
    Role: { 'Fn::GetAtt': ['Role', 'Arn'] },
    ...more,
  },
});

const LOG = {
  Sid: 'Log',
  Effect: 'Allow',
  Action: ['logs:CreateLogStream', 'logs:PutLogEvents'],
  Resource: 'arn:aws:logs:eu-central-1:123456789012:log-group:/aws/lambda/*',
};

/** A role that `services` may assume, with the permissions that every function needs. */
export const roleOf = (
  name: string,
  statements: readonly object[],
  services: readonly string[] = ['lambda.amazonaws.com'],
) => ({
  Type: 'AWS::IAM::Role',
  Properties: {
    RoleName: name,
    AssumeRolePolicyDocument: {
      Statement: { Effect: 'Allow', Principal: { Service: services }, Action: 'sts:AssumeRole' },
    },
    Policies: [{ PolicyName: name, PolicyDocument: { Statement: [LOG, ...statements] } }],
  },
});

export const scheduleOf = (functionId: string, roleId: string, more: object = {}) => ({
  Type: 'AWS::Scheduler::Schedule',
  Properties: {
    Name: 'tick',
    ScheduleExpression: 'rate(1 minute)',
    FlexibleTimeWindow: { Mode: 'OFF' },
    Target: {
      Arn: { 'Fn::GetAtt': [functionId, 'Arn'] },
      RoleArn: { 'Fn::GetAtt': [roleId, 'Arn'] },
      Input: '{"kind":"tick","at":"<aws.scheduler.scheduled-time>"}',
      ...more,
    },
  },
});
