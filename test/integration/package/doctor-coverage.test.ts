/** Doctor's expectations come from the packaged template, so no type of resource may be added without a decision. */
import { expect, it } from 'vitest';
import { RESOURCE_KINDS } from '../../../src/doctor/aws/resource-kinds.ts';
import { packaged } from '../../support/package/packaged.ts';
import { Template } from '../../support/package/template.ts';

/** The types that doctor does not compare with the template, and why. */
const NOT_COMPARED: Readonly<Record<string, string>> = {
  'AWS::IAM::Role': 'permissions.ts simulates what the roles must be allowed',
  'AWS::EC2::SecurityGroup': 'launch/network.ts evaluates the connections',
  'AWS::EC2::SecurityGroupIngress': 'launch/network.ts evaluates the ports from which these rules are generated',
  'AWS::SNS::Topic': 'topic.ts reads its key and policy',
  'AWS::SNS::TopicPolicy': 'topic.ts evaluates it',
  'AWS::SNS::Subscription': 'notify.ts reads the subscribers',
  'AWS::SQS::Queue': 'notify.ts counts its messages',
  'AWS::SQS::QueuePolicy': 'it affects only messages that were already not delivered',
  'AWS::StepFunctions::StateMachine': 'only `quorate notify --test` proves it',
  'AWS::Events::EventBus': 'its rules are compared, and cannot be read without it',
  'AWS::Events::EventBusPolicy': 'it only denies',
  'AWS::Events::ApiDestination': "Slack's URL is a secret; the connection is compared",
  'AWS::Lambda::Alias': 'doctor invokes those that it depends on; the others only shorten a wait',
  'AWS::Lambda::Permission': 'a trigger only brings the next tick forward',
  'AWS::Lambda::EventInvokeConfig': 'a retried invocation does no harm, because of the lease',
  'AWS::Logs::LogGroup': 'no action depends on a log',
  'AWS::S3::Bucket': 'no action depends on a recording or on the uploaded code',
  'AWS::S3::BucketPolicy': 'it only denies',
  'AWS::CloudWatch::Dashboard': 'no action depends on it',
};

const template = new Template(packaged('three').out);

it('compares every type of resource with the template, or says why not', () => {
  const types = new Set(Object.values(template.resources).map(({ Type }) => Type));

  expect([...types].filter((type) => !(type in RESOURCE_KINDS || type in NOT_COMPARED))).toEqual([]);
});
