/**
 * Webhooks that EventBridge calls directly, without Quorate's code (docs/adr/0010-a-webhook-is-eventbridges.md):
 * failover events go to a fleet's webhook, and notifications and alarms to Slack, PagerDuty and `deploy.webhook`. The
 * keys come from Secrets Manager.
 */
/** @import { AlarmPost, DeployConfig, LogicalIdOf, StackContext, WebhookFleet, WebhookSpec } from './types.d.ts' */
/** @import { TemplateResource, TemplateResources, TemplateString } from './types.d.ts' */
const alarmPosts = require('./alarm-posts.cjs');

/** @type {(id: string) => TemplateString} */
const arnOf = (id) => ({ 'Fn::GetAtt': [id, 'Arn'] });

/**
 * CloudFormation resolves the secret during the deploy, so its value is in no file or template.
 * @type {(name: string) => string}
 */
const secret = (name) => `{{resolve:secretsmanager:${name}}}`;

/** @type {(ApiKeyName: string, ApiKeyValue: string) => object} */
const apiKeyAuth = (ApiKeyName, ApiKeyValue) => ({ ApiKeyAuthParameters: { ApiKeyName, ApiKeyValue } });

/** A webhook gets the events of a failover from start to end, so that its receiver also learns of a rollback. */
const FAILOVER_EVENTS = ['FailoverStarted', 'UsersMoving', 'UsersMoved', 'FailoverEnded'];

/** @type {(fleet: WebhookFleet, idOf: LogicalIdOf) => WebhookSpec} */
const webhookOf = ({ name, announce }, idOf) => ({
  ids: [idOf('WebhookKey', name), idOf('Webhook', name), idOf('WebhookRule', name)],
  descriptions: [
    `What fleet ${name} is known by at its webhook`,
    `Is told of failovers of fleet ${name}`,
    `What the webhook of fleet ${name} is told`,
  ],
  auth: apiKeyAuth('x-quorate-key', secret(announce.secret)),
  address: announce.webhook,
  pattern: { 'detail-type': FAILOVER_EVENTS, detail: { fleet: [name], mode: ['act'] } },
  input: {},
  marks: { Metadata: { fleet: name } },
});

/**
 * A placeholder header. EventBridge requires an authorization header, but PagerDuty authenticates by a key in the body,
 * and the other channels by URL.
 */
const SENDER = apiKeyAuth('x-sender', 'quorate');

/** @type {(name: string, stack: string) => WebhookSpec} */
const slackWebhookOf = (name, stack) => ({
  ids: ['SlackKey', 'Slack', 'SlackRule'],
  descriptions: ['Names the sender to Slack', 'Shows messages in Slack', 'What Slack shows'],
  auth: SENDER,
  address: `https://hooks.slack.com/services/${secret(name)}`,
  pattern: { 'detail-type': ['Message'] },
  input: { InputPath: '$.detail.chat' },
  alarms: alarmPosts.slack(stack),
});

/** @type {(name: string, region: DeployConfig['pagerdutyRegion'], stack: string) => WebhookSpec} */
const pagerDutyWebhookOf = (name, region, stack) => ({
  ids: ['PagerDutyKey', 'PagerDuty', 'PagerDutyRule'],
  descriptions: ['The routing key of PagerDuty', 'Pages people', 'What people are paged for'],
  auth: {
    ...SENDER,
    InvocationHttpParameters: {
      BodyParameters: [{ Key: 'routing_key', Value: secret(name), IsValueSecret: true }],
    },
  },
  address: `https://events.${region === 'eu' ? 'eu.' : ''}pagerduty.com/v2/enqueue`,
  // The pattern omits messages about incidents that Quorate remediates automatically, so that they page nobody.
  pattern: {
    'detail-type': ['Message', 'AlertResolved'],
    detail: { moment: ['person', 'reminder', 'over', 'test'] },
  },
  input: { InputPath: '$.detail.page' },
  alarms: alarmPosts.pagerDuty(stack),
});

/**
 * The logical ids do not begin with `Webhook`, because those are completed by a fleet's name.
 * @type {(webhook: NonNullable<DeployConfig['webhook']>, stack: string) => WebhookSpec}
 */
const alertWebhookOf = ({ urlSecret, format }, stack) => ({
  ids: ['AlertWebhookKey', 'AlertWebhook', 'AlertWebhookRule'],
  descriptions: ['Names the sender to deploy.webhook', 'Receives messages and alarms', 'What deploy.webhook receives'],
  auth: SENDER,
  address: secret(urlSecret),
  pattern: { 'detail-type': format === 'json' ? ['Message', 'AlertResolved'] : ['Message'] },
  input: { InputPath: `$.detail.webhook.${format}` },
  alarms: alarmPosts[format](stack),
});

/**
 * Builds a rule that forwards alarm state changes to a webhook. CloudWatch itself puts those events on the default
 * bus, so the rule works even when no Quorate function runs.
 * @type {(destination: string, post: AlarmPost) => [string, TemplateResource]}
 */
const alarmRuleOf = (destination, { change, when, body }) => [
  `${destination}Alarm${change}Rule`,
  {
    Type: 'AWS::Events::Rule',
    Properties: {
      Description: `Tells ${destination} that an alarm of Quorate was ${change === 'Cleared' ? 'cleared' : 'raised'}`,
      EventPattern: { source: ['aws.cloudwatch'], 'detail-type': ['CloudWatch Alarm State Change'], detail: when },
      Targets: [targetOf(destination, { InputTransformer: alarmPosts.transformerOf(body) })],
    },
  },
];

/** @type {(destination: string, input: object) => object} */
const targetOf = (destination, input) => ({
  Id: 'webhook',
  Arn: arnOf(destination),
  RoleArn: arnOf('WebhookRole'),
  ...input,
  // EventBridge allows 5 s for each attempt. After five minutes the event is too stale to be useful.
  RetryPolicy: { MaximumRetryAttempts: 3, MaximumEventAgeInSeconds: 300 },
  // The alarm `undelivered` watches this queue for events that the receiver did not accept.
  DeadLetterConfig: { Arn: arnOf('DeadLetters') },
});

/** @type {(webhook: WebhookSpec) => TemplateResources} */
const resourcesOf = ({ ids, descriptions, auth, address, pattern, input, marks }) => {
  const [connection, destination, rule] = ids;
  return {
    [connection]: {
      Type: 'AWS::Events::Connection',
      ...marks,
      Properties: {
        Description: descriptions[0],
        AuthorizationType: 'API_KEY',
        AuthParameters: auth,
      },
    },
    [destination]: {
      Type: 'AWS::Events::ApiDestination',
      Properties: {
        Description: descriptions[1],
        ConnectionArn: arnOf(connection),
        HttpMethod: 'POST',
        InvocationEndpoint: address,
        // This rate is ample: a failover sends four events, and an incident two or three messages.
        InvocationRateLimitPerSecond: 10,
      },
    },
    [rule]: {
      Type: 'AWS::Events::Rule',
      ...marks,
      Properties: {
        Description: descriptions[2],
        EventBusName: { Ref: 'Bus' },
        EventPattern: { source: ['quorate'], ...pattern },
        Targets: [targetOf(destination, input)],
      },
    },
  };
};

/** @type {(destinations: readonly string[]) => TemplateResource} */
const webhookRole = (destinations) => ({
  Type: 'AWS::IAM::Role',
  Properties: {
    AssumeRolePolicyDocument: {
      Version: '2012-10-17',
      Statement: [
        {
          Effect: 'Allow',
          Principal: { Service: 'events.amazonaws.com' },
          Action: 'sts:AssumeRole',
          // Rules of other accounts must not use this role.
          Condition: { StringEquals: { 'aws:SourceAccount': { Ref: 'AWS::AccountId' } } },
        },
      ],
    },
    Policies: [
      {
        PolicyName: 'announce',
        PolicyDocument: {
          Version: '2012-10-17',
          Statement: [
            {
              Sid: 'Post',
              Effect: 'Allow',
              Action: 'events:InvokeApiDestination',
              Resource: destinations.map(arnOf),
            },
          ],
        },
      },
    ],
  },
});

/**
 * Allows the rules to send undelivered events to the dead-letter queue.
 * @type {(rules: readonly string[]) => TemplateResource}
 */
const deadLettersPolicy = (rules) => ({
  Type: 'AWS::SQS::QueuePolicy',
  Properties: {
    Queues: [{ Ref: 'DeadLetters' }],
    PolicyDocument: {
      Version: '2012-10-17',
      Statement: [
        {
          Sid: 'OurWebhooks',
          Effect: 'Allow',
          Principal: { Service: 'events.amazonaws.com' },
          Action: 'sqs:SendMessage',
          Resource: arnOf('DeadLetters'),
          Condition: { ArnEquals: { 'aws:SourceArn': rules.map(arnOf) } },
        },
      ],
    },
  },
});

/**
 * `people` is the `deploy` section of the fleets file, which names the notification channels.
 * @type {(context: StackContext & { idOf: LogicalIdOf; people: DeployConfig }) => TemplateResources}
 */
module.exports = ({ fleets, idOf, stack, people: { slack, pagerduty, pagerdutyRegion, webhook } }) => {
  const withWebhook = fleets.filter(/** @returns {fleet is WebhookFleet} */ (fleet) => fleet.announce !== null);
  const webhooks = [
    ...withWebhook.map((fleet) => webhookOf(fleet, idOf)),
    ...(slack === undefined ? [] : [slackWebhookOf(slack, stack)]),
    ...(pagerduty === undefined ? [] : [pagerDutyWebhookOf(pagerduty, pagerdutyRegion, stack)]),
    ...(webhook === undefined ? [] : [alertWebhookOf(webhook, stack)]),
  ];
  const alarmRules = webhooks.flatMap(({ ids, alarms = [] }) => alarms.map((post) => alarmRuleOf(ids[1], post)));
  const rules = [...webhooks.map(({ ids }) => ids[2]), ...alarmRules.map(([id]) => id), 'PeopleRule', 'MailFailedRule'];
  return {
    ...Object.assign({}, ...webhooks.map(resourcesOf)),
    ...Object.fromEntries(alarmRules),
    ...(webhooks.length > 0 && { WebhookRole: webhookRole(webhooks.map(({ ids }) => ids[1])) }),
    DeadLettersPolicy: deadLettersPolicy(rules),
  };
};
