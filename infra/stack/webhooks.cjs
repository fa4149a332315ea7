/**
 * What EventBridge itself posts to the web, without code of ours (docs/adr/0010-a-webhook-is-eventbridges.md): a failover's events to the webhook
 * of a fleet, and messages and alarms to Slack and PagerDuty. Keys come from Secrets Manager. CommonJS, because that is what the Serverless
 * Framework loads.
 */

const arnOf = (id) => ({ 'Fn::GetAtt': [id, 'Arn'] });

/** CloudFormation reads it while it deploys: it is in no file and no template. */
const secret = (name) => `{{resolve:secretsmanager:${name}}}`;

const keyed = (ApiKeyName, ApiKeyValue) => ({ ApiKeyAuthParameters: { ApiKeyName, ApiKeyValue } });

/** From the decision to the end: receivers must also learn that an announced failover was undone. */
const TOLD = ['FailoverStarted', 'UsersMoving', 'UsersMoved', 'FailoverEnded'];

const webhookOf = ({ name, announce }, idOf) => ({
  ids: ['WebhookKey', 'Webhook', 'WebhookRule'].map((what) => idOf(what, name)),
  descriptions: [
    `What fleet ${name} is known by at its webhook`,
    `Is told of failovers of fleet ${name}`,
    `What the webhook of fleet ${name} is told`,
  ],
  auth: keyed('x-quorate-key', secret(announce.secret)),
  address: announce.webhook,
  pattern: { 'detail-type': TOLD, detail: { fleet: [name], mode: ['act'] } },
  input: {},
  marks: { Metadata: { fleet: name } },
});

/** EventBridge wants a header of its own; these two know their customers by the address, or by a key in what is posted. */
const SENDER = keyed('x-sender', 'quorate');

const chatOf = (name) => ({
  ids: ['SlackKey', 'Slack', 'SlackRule'],
  descriptions: ['Names the sender to Slack', 'Shows messages in Slack', 'What Slack shows'],
  auth: SENDER,
  address: `https://hooks.slack.com/services/${secret(name)}`,
  pattern: { 'detail-type': ['Message'] },
  input: { InputPath: '$.detail.chat' },
});

const pagerOf = (name, region) => ({
  ids: ['PagerDutyKey', 'PagerDuty', 'PagerDutyRule'],
  descriptions: ['The routing key of PagerDuty', 'Pages people', 'What people are paged for'],
  auth: {
    ...SENDER,
    InvocationHttpParameters: {
      BodyParameters: [{ Key: 'routing_key', Value: secret(name), IsValueSecret: true }],
    },
  },
  address: `https://events.${region === 'eu' ? 'eu.' : ''}pagerduty.com/v2/enqueue`,
  // Nobody is woken for what Quorate deals with by itself.
  pattern: {
    'detail-type': ['Message'],
    detail: { moment: ['person', 'reminder', 'over', 'test'] },
  },
  input: { InputPath: '$.detail.page' },
});

/**
 * CloudWatch puts each state change of an alarm on the default bus, so these rules work while none of Quorate's functions runs. Only the
 * alarm's name goes into the text, because EventBridge does not escape the quotation marks in a description.
 */
const alarmRulesOf = ({ id, descriptionPrefix, raised, cleared }) =>
  [
    ['Raised', { state: { value: ['ALARM'] } }, raised],
    ['Cleared', { state: { value: ['OK'] }, previousState: { value: ['ALARM'] } }, cleared],
  ].map(([change, states, body]) => [
    `${id}Alarm${change}Rule`,
    {
      Type: 'AWS::Events::Rule',
      Properties: {
        Description: `Tells ${id} that an alarm of Quorate was ${change.toLowerCase()}`,
        EventPattern: {
          source: ['aws.cloudwatch'],
          'detail-type': ['CloudWatch Alarm State Change'],
          detail: { configuration: { description: [{ prefix: descriptionPrefix }] }, ...states },
        },
        Targets: [
          targetOf(id, {
            InputTransformer: {
              InputPathsMap: {
                alarm: '$.detail.alarmName',
                region: '$.region',
                account: '$.account',
              },
              InputTemplate: JSON.stringify(body),
            },
          }),
        ],
      },
    },
  ]);

const ALARM_TITLE = 'Alarm <alarm> in <region>';
const alarmHelpOf = (stack) =>
  `Quorate may not be protecting the cluster. Run npx --no-install quorate status --stage ${stack.replace(/^quorate-/, '')} --region <region> --account <account> and see Alarms in docs/runbook.md.`;
const ALARM_KEY = '<region>/<alarm>';

const chatAlarmsOf = (stack) => ({
  id: 'Slack',
  descriptionPrefix: `[${stack}] `,
  raised: { text: `*${ALARM_TITLE}* is firing. ${alarmHelpOf(stack)}` },
  cleared: { text: `${ALARM_TITLE} has cleared.` },
});

/** The other alarms repeat what a message has paged for, or can wait. */
const pagerAlarmsOf = (stack) => ({
  id: 'PagerDuty',
  descriptionPrefix: `[${stack}] critical: `,
  raised: {
    event_action: 'trigger',
    dedup_key: ALARM_KEY,
    payload: {
      summary: ALARM_TITLE,
      source: 'quorate',
      severity: 'critical',
      custom_details: { text: alarmHelpOf(stack) },
    },
  },
  cleared: { event_action: 'resolve', dedup_key: ALARM_KEY },
});

const targetOf = (destination, input) => ({
  Id: 'webhook',
  Arn: arnOf(destination),
  RoleArn: arnOf('WebhookRole'),
  ...input,
  // Each try has 5 s (EventBridge's own). After five minutes it is no announcement any more.
  RetryPolicy: { MaximumRetryAttempts: 3, MaximumEventAgeInSeconds: 300 },
  // The alarm `undelivered` watches this queue for events that the receiver did not accept.
  DeadLetterConfig: { Arn: arnOf('DeadLetters') },
});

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
        // A failover has four events, and an incident two or three messages.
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
          // No other account's rule may use it.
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

/** The rules may leave what was not taken in the queue. */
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
 * @param people where they are told beside mails: `deploy` of the fleets file
 * @returns resources by logical id
 */
module.exports = ({ fleets, idOf, stack, people: { slack, pagerduty, pagerdutyRegion } }) => {
  const posts = [
    ...fleets.filter(({ announce }) => announce !== null).map((fleet) => webhookOf(fleet, idOf)),
    ...(slack === undefined ? [] : [chatOf(slack)]),
    ...(pagerduty === undefined ? [] : [pagerOf(pagerduty, pagerdutyRegion)]),
  ];
  const alarmRules = [
    ...(slack === undefined ? [] : [chatAlarmsOf(stack)]),
    ...(pagerduty === undefined ? [] : [pagerAlarmsOf(stack)]),
  ].flatMap(alarmRulesOf);
  const rules = [...posts.map(({ ids }) => ids[2]), ...alarmRules.map(([id]) => id), 'PeopleRule', 'MailFailedRule'];
  return {
    ...Object.assign({}, ...posts.map(resourcesOf)),
    ...Object.fromEntries(alarmRules),
    ...(posts.length > 0 && { WebhookRole: webhookRole(posts.map(({ ids }) => ids[1])) }),
    DeadLettersPolicy: deadLettersPolicy(rules),
  };
};
