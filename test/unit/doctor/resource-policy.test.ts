/** Tests that only a certain denial of a topic's or key's policy is reported. */
import { expect, it } from 'vitest';
import { policyAllows } from '../../../src/doctor/deployment/resource-policy.ts';

const ALARM = {
  principals: ['cloudwatch.amazonaws.com'],
  action: 'sns:Publish',
  context: { 'aws:sourcearn': 'arn:aws:cloudwatch:r:1:alarm:quorate-x', 'aws:principalisawsservice': 'true' },
};
const ALLOW = { Effect: 'Allow', Principal: { Service: 'cloudwatch.amazonaws.com' }, Action: 'SNS:Publish' };
const DENY = { Effect: 'Deny', Principal: '*', Action: 'sns:*' };

it.each([
  ['the service', ALLOW, true],
  ['another service', { ...ALLOW, Principal: { Service: 'events.amazonaws.com' } }, false],
  ['another action', { ...ALLOW, Action: ['sns:Subscribe'] }, false],
  ['its own alarms', { ...ALLOW, Condition: { ArnLike: { 'aws:SourceArn': '*:alarm:quorate-*' } } }, true],
  ['other alarms', { ...ALLOW, Condition: { ArnLike: { 'aws:SourceArn': '*:alarm:billing' } } }, false],
  ['a Deny for all', [ALLOW, DENY], false],
  ['a Deny for people', [ALLOW, { ...DENY, Condition: { Bool: { 'aws:PrincipalIsAWSService': false } } }], true],
  ['a Deny with an unknown key', [ALLOW, { ...DENY, Condition: { Bool: { 'aws:SecureTransport': false } } }], true],
])('a policy with %s', (_, Statement, expected) => {
  expect(policyAllows(JSON.stringify({ Statement }), ALARM)).toBe(expected);
});
