/**
 * The `deploy` block of a fleets file: where Quorate itself runs, so that the whole deployment is in one reviewed file.
 */

import * as v from 'valibot';
import { block, oneOf, secretName, securityGroupId, text, wholeNumber } from './schema-parts.ts';
import { tagsField } from './tags-field.ts';
import { allowed } from './wording.ts';

const subnet = text(/^subnet-[0-9a-z]{8,17}$/, 'a subnet such as subnet-0a1b2c3d4e5f60718');
const ARN = /^arn:aws[a-z-]*:(iam|sts)::\d{12}:[!-~]{1,512}$/;
const POLICY = /^arn:aws[a-z-]*:iam::(\d{12}|aws):policy\/[\w+=,.@/-]{1,640}$/;
const EMAIL = /^[!-?A-~]{1,64}@[A-Za-z0-9.-]{1,253}$/;

/**
 * The pattern of `runbookUrl`. It allows no credentials, because the URL appears in every notification. It allows no
 * `#fragment`, because each alert appends its own.
 */
const RUNBOOK_URL = /^https?:\/\/[A-Za-z0-9.-]{1,253}(:\d{1,5})?([/?][\w.~%!&()*+,;=:@/?-]{0,400})?$/;
const RUNBOOK_ALLOWED = 'a URL such as https://wiki.example.com/quorate/runbook, without a user or a #fragment';

/** CloudWatch Logs accepts only these periods. */
const RETENTION_DAYS = [
  1, 3, 5, 7, 14, 30, 60, 90, 120, 150, 180, 365, 400, 545, 731, 1096, 1827, 2192, 2557, 2922, 3288, 3653,
];

/** In MB. serverless.yml repeats these values. */
export const DEFAULT_MEMORY = { watcherMemory: 192, proberMemory: 512 } as const;

const TWO_SUBNETS = 'two subnets in different zones';

export const deployBlock = block({
  region: v.pipe(
    v.exactOptional(text(/^[a-z]{2,5}(-[a-z]+)+-\d$/, 'an AWS region such as eu-central-1')),
    v.description(
      'The AWS region of your Auto Scaling groups, in which Quorate runs too. If you omit it, set AWS_REGION, or a deploy goes to eu-central-1.',
    ),
  ),
  account: v.pipe(
    v.exactOptional(text(/^\d{12}$/, 'an account id of 12 digits')),
    v.description(
      'The AWS account id. Commands for this stage and region refuse the credentials of any other account.',
    ),
  ),
  stage: v.pipe(
    v.exactOptional(text(/^[A-Za-z0-9-]{1,32}$/, 'letters, digits and dashes, such as prod')),
    v.description('The name of this deployment. Resource names begin with quorate-STAGE. Default prod.'),
  ),
  subnets: v.pipe(
    v.exactOptional(
      v.pipe(
        v.array(subnet, allowed(`a list of ${TWO_SUBNETS}`)),
        v.length(2, ({ input }) => `found ${input.length}; allowed: ${TWO_SUBNETS}`),
      ),
    ),
    v.description('Two subnets in different availability zones, from which the probers reach the members.'),
  ),
  securityGroup: v.pipe(
    v.exactOptional(securityGroupId),
    v.description(
      'Instead of vpc: your own security group for the probers. The instances and the load balancer must admit it.',
    ),
  ),
  vpc: v.pipe(
    v.exactOptional(text(/^vpc-[0-9a-z]{8,17}$/, 'a VPC such as vpc-0a1b2c3d4e5f60718')),
    v.description(
      'The VPC in which the stack creates a security group for the probers. To use a security group of your own, set securityGroup instead.',
    ),
  ),
  permissionsBoundary: v.pipe(
    v.exactOptional(text(POLICY, 'the ARN of a managed IAM policy')),
    v.description('The ARN of a managed policy that becomes the permissions boundary of every IAM role in the stack.'),
  ),
  email: v.pipe(
    v.exactOptional(v.array(text(EMAIL, 'an email address'), allowed('a list of email addresses'))),
    v.description('The addresses that get notifications. Each must confirm an email from AWS first.'),
  ),
  watchers: v.pipe(
    v.exactOptional(v.array(text(ARN, 'the ARN of a role or user'), allowed('a list of ARNs'))),
    v.description('The ARNs of the IAM roles and users that run `quorate watch`, or commands with --local.'),
  ),
  slack: v.pipe(
    v.exactOptional(secretName),
    v.description(
      'The name of a Secrets Manager secret that holds the part of a Slack webhook URL after /services/. Slack gets all notifications.',
    ),
  ),
  pagerduty: v.pipe(
    v.exactOptional(secretName),
    v.description(
      'The name of a Secrets Manager secret that holds a PagerDuty Events API v2 integration key. PagerDuty gets only the pages.',
    ),
  ),
  pagerdutyRegion: v.pipe(
    v.exactOptional(oneOf(['us', 'eu'])),
    v.description('The service region of your PagerDuty account. Default us.'),
  ),
  webhook: v.pipe(
    v.exactOptional(
      block({
        urlSecret: v.pipe(
          secretName,
          v.description('The name of a Secrets Manager secret that holds the HTTPS URL as plain text.'),
        ),
        format: v.pipe(
          oneOf(['json', 'teams']),
          v.description('The request body: json for your own tools, or teams for a Microsoft Teams card.'),
        ),
      }),
    ),
    v.description('A webhook that gets all notifications and alarms.'),
  ),
  runbookUrl: v.pipe(
    v.exactOptional(text(RUNBOOK_URL, RUNBOOK_ALLOWED)),
    v.description(
      'The URL of your copy of docs/runbook.md. Notifications link to its sections, so the copy must keep their anchors.',
    ),
  ),
  dashboard: v.pipe(
    v.exactOptional(v.boolean(allowed('true or false'))),
    v.description(
      'A CloudWatch dashboard of members, requests and errors, for $3 a month. It omits low-cost fleets. Default false.',
    ),
  ),
  watcherMemory: v.pipe(
    v.exactOptional(wholeNumber(192, 10_240, 'megabytes from 192 to 10240')),
    v.description(
      'The memory of the controller function, in MB. `quorate doctor` says if a fleet needs more. Default 192.',
    ),
  ),
  proberMemory: v.pipe(
    v.exactOptional(wholeNumber(512, 10_240, 'megabytes from 512 to 10240')),
    v.description(
      'The memory of each prober function, in MB. `quorate doctor` says if a fleet needs more. Default 512.',
    ),
  ),
  reserveConcurrency: v.pipe(
    v.exactOptional(v.boolean(allowed('true or false'))),
    v.description(
      'Reserves Lambda concurrency, so that other functions cannot throttle Quorate. Set false only for a trial in an account with a low Lambda quota. Default true.',
    ),
  ),
  logRetentionDays: v.pipe(
    v.exactOptional(v.picklist(RETENTION_DAYS, allowed(RETENTION_DAYS.join(', ')))),
    v.description("How many days the functions' logs are kept. Default 30."),
  ),
  tags: v.pipe(
    v.exactOptional(tagsField),
    v.description('Up to 47 tags for the stack. CloudFormation passes them on to its resources.'),
  ),
});

export const deployField = v.pipe(v.optional(deployBlock, {}), v.description('Where Quorate itself runs.'));

export type DeployConfig = v.InferOutput<typeof deployField>;
