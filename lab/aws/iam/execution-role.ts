/** The permissions that Lambda itself checks or needs in a function's role before the function runs. */
import { PLAN } from '../../run/interfaces.ts';
import type { FunctionSpec } from '../lambda/lambda.ts';
import type { Authority } from './authority.ts';

/**
 * Lambda checks that the role has these permissions before it creates the function's network interface (Lambda
 * developer guide, "Required IAM permissions").
 */
const INTERFACES = [
  'ec2:AssignPrivateIpAddresses',
  'ec2:CreateNetworkInterface',
  'ec2:DeleteNetworkInterface',
  'ec2:DescribeNetworkInterfaces',
  'ec2:DescribeSubnets',
  'ec2:UnassignPrivateIpAddresses',
];

const LOGS = ['logs:CreateLogStream', 'logs:PutLogEvents'];

/**
 * Checks that the role can write logs, manage the network interface and send to the failure destination. AWS rejects a
 * function for the last two only. The lab also requires logging, because a function without logs is useless in a test.
 * @throws Error with AWS's message.
 */
export const checkExecutionRole = (
  authority: Authority,
  { name, role, onFailure }: Pick<FunctionSpec, 'name' | 'role' | 'onFailure'>,
  isInVpc: boolean,
): void => {
  const logs = `arn:aws:logs:${PLAN.region}:${PLAN.account}:log-group:/aws/lambda/${name}:log-stream:lab`;
  const acts = [
    ...LOGS.map((action) => ({ action, resource: logs })),
    ...(isInVpc ? INTERFACES.map((action) => ({ action, resource: '*' })) : []),
    ...(onFailure === null ? [] : [{ action: 'sqs:SendMessage', resource: onFailure }]),
  ];
  for (const act of acts) {
    const asked = { service: 'lambda.amazonaws.com', roleArn: role, ...act };
    const sentence = authority.serviceRefusal(asked);
    if (sentence !== null) throw new Error(`function ${name}: ${sentence}`);
  }
};
