/** Operator notifications, sent by the packaged rule, state machine and roles through the lab's EventBridge and SNS. */
import { PutEventsCommand } from '@aws-sdk/client-eventbridge';
import { ListTopicsCommand, SNSClient, SubscribeCommand } from '@aws-sdk/client-sns';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createSqsQueue } from '../../../lab/aws/eventbridge/event-targets.ts';
import { records } from '../../../lab/aws/gateway/parameters.ts';
import { messageEvents, testEvent } from '../../../src/aws/telemetry/report-events.ts';
import { command, FAULTS } from '../../simulation/stories/faults.ts';
import { play } from '../../simulation/stories/play.ts';
import { shadowReports } from '../../simulation/stories/shadow.ts';
import { deployFleets } from '../../support/region/deployed-fleets.ts';
import { type Bench, clientsOf, skipWithoutMoto, until } from '../../support/region/region-fixture.ts';
import { rawCallsTo } from '../../support/region/stacks.ts';

const FLEETS = `
deploy: { slack: ops/slack, pagerduty: ops/pager }
fleets:
  api: { group: shop-group, networks: [10.77.0.0/16], member: { service: api.service } }
`;

const SENDER = {
  flags: '--fleet api',
  target: { account: '123456789012', region: 'eu-central-1', stage: 'test' },
};

interface Notification {
  readonly Subject: string;
  readonly Message: string;
  readonly MessageAttributes: Readonly<Record<string, { readonly Value: string }>>;
}

describe.skipIf(skipWithoutMoto)('operators', () => {
  let bench: Bench;
  let stop = async (): Promise<void> => {};
  let aws: ReturnType<typeof clientsOf>;

  beforeAll(async () => {
    ({ bench, stop } = await deployFleets(FLEETS, { 'ops/slack': 'T1/B2/key', 'ops/pager': 'routing-key' }));
    aws = clientsOf(bench);
  });
  afterAll(async () => {
    await stop();
  });

  it('get an email with a subject and body for each message, and none for other events', async () => {
    const events = (await shadowReports()).flatMap((each) => messageEvents(each, SENDER));
    const Entries = [...events, { name: 'ActHeld', detail: { fleet: 'api' } }].map((each) => ({
      EventBusName: 'quorate-test',
      Source: 'quorate',
      DetailType: each.name,
      Detail: JSON.stringify(each.detail),
    }));
    await aws.events.send(new PutEventsCommand({ Entries }));
    await until(async () => await Promise.resolve(bench.mails.length >= 4));

    expect(bench.mails.map(({ subject }) => subject)).toEqual([
      'api: requests are failing: i-3 has not answered (shadow mode)',
      'api: would evict i-3 (shadow mode)',
      'api needs you: requests are failing: i-3 has not answered (shadow mode)',
      'api: recovered (shadow mode)',
    ]);
    expect(bench.mails[0]?.text.split('\n')[0]).toMatch(/^Users: /);
    expect(bench.mails[0]?.text).toMatch(/\nDeployment: account 123456789012, region eu-central-1, stage test$/);
    // Slack receives all four notifications. PagerDuty receives only the page and the resolution of both keys.
    const hosts = bench.posted.map(({ url }) => new URL(url).hostname);
    expect(hosts.filter((host) => host === 'hooks.slack.com')).toHaveLength(4);
    expect(hosts.filter((host) => host === 'events.pagerduty.com')).toHaveLength(3);
    expect(JSON.parse(bench.posted[0]?.body ?? '')).toEqual({
      text: expect.stringMatching(/^\*api: requests are failing: i-3/),
    });
  });

  it('are rung by PagerDuty for each page of an incident, and are left with no open alert', async () => {
    const fleet = { failover: 'tell', bootMs: 30_000, resyncMs: 3_000, policy: { fleetKillsMax: 0 } } as const;
    const { reports } = await play(5, fleet, [
      FAULTS.stall(2, 0),
      FAULTS.crash(2, 40),
      FAULTS.crash(3, 41),
      command('failover')(90),
    ]);
    const events = reports.flatMap((each) => messageEvents(each, SENDER));
    const [before, mails] = [bench.posted.length, bench.mails.length];
    for (const { name, detail } of events) {
      const entry = { EventBusName: 'quorate-test', Source: 'quorate', DetailType: name };
      await aws.events.send(new PutEventsCommand({ Entries: [{ ...entry, Detail: JSON.stringify(detail) }] }));
    }
    const messages = reports.flatMap(({ message }) => message ?? []);
    await until(async () => await Promise.resolve(bench.mails.length === mails + messages.length));

    // PagerDuty's "Event Management": a trigger whose key is open is only appended to that alert's log.
    const open = new Set<string>();
    const rung: string[] = [];
    for (const { body } of bench.posted.slice(before).filter(({ url }) => url.includes('pagerduty'))) {
      const { event_action: action, dedup_key: key, payload } = JSON.parse(body);
      if (action === 'trigger' && !open.has(key)) rung.push(payload.summary);
      if (action === 'trigger') open.add(key);
      else open.delete(key);
    }
    expect(rung).toEqual([expect.stringContaining('blocked'), expect.stringContaining('quorum lost')]);
    expect([rung.length, [...open]]).toEqual([messages.filter(({ moment }) => moment === 'person').length, []]);
  });

  it("are paged by a test message in PagerDuty's event format", async () => {
    const { name, detail } = testEvent({ fleet: 'api', atMs: 1, mode: 'act' }, 'ana@desk', SENDER);
    const [before, mails] = [bench.posted.length, bench.mails.length];
    const Detail = JSON.stringify(detail);
    const entry = { EventBusName: 'quorate-test', Source: 'quorate', DetailType: name, Detail };
    await aws.events.send(new PutEventsCommand({ Entries: [entry] }));
    await until(async () => await Promise.resolve(bench.mails.length > mails));

    const page = bench.posted.slice(before).find(({ url }) => url.includes('pagerduty'));
    expect(JSON.parse(page?.body ?? '')).toMatchObject({
      routing_key: 'routing-key',
      event_action: 'trigger',
      dedup_key: 'api-test-1',
      payload: { summary: 'api: this is only a test', source: 'quorate', severity: 'critical' },
    });
  });

  /** What Slack and PagerDuty receive when a packaged alarm changes its state. */
  const postedFor = async (name: string, state: 'ALARM' | 'OK', count: number) => {
    const before = bench.posted.length;
    bench.alarms.set(`quorate-test-${name}`, state, 'a "quoted" reason');
    await until(async () => await Promise.resolve(bench.posted.length >= before + count));
    const posts = bench.posted.slice(before);
    return Object.fromEntries(posts.map(({ url, body }) => [new URL(url).hostname, JSON.parse(body)]));
  };

  it.each(['api-silent', 'api-blind'])(
    'are paged by the alarm %s, and the page resolves with the alarm',
    async (name) => {
      const key = `eu-central-1/quorate-test-${name}`;

      expect(await postedFor(name, 'ALARM', 2)).toMatchObject({
        'hooks.slack.com': { text: expect.stringContaining(`quorate-test-${name}`) },
        'events.pagerduty.com': { event_action: 'trigger', dedup_key: key },
      });
      expect(await postedFor(name, 'OK', 2)).toMatchObject({
        'events.pagerduty.com': { event_action: 'resolve', dedup_key: key },
      });
    },
  );

  it('see other alarms only in Slack', async () => {
    expect(Object.keys(await postedFor('prober-a', 'ALARM', 1))).toEqual(['hooks.slack.com']);
  });

  /** Subscribes a queue to the topic, and returns a function that reads what has arrived. */
  const subscribe = async (name: string, Attributes: Record<string, string>) => {
    const raw = rawCallsTo(bench.endpoint);
    const credentials = { accessKeyId: 'tester', secretAccessKey: 'x' };
    const sns = new SNSClient({ region: 'eu-central-1', endpoint: bench.endpoint, credentials });
    const { Topics = [] } = await sns.send(new ListTopicsCommand({}));
    const TopicArn = Topics.find((each) => each.TopicArn?.endsWith('PeopleTopic'))?.TopicArn;
    const { QueueUrl, QueueArn } = await createSqsQueue(raw, name);
    await sns.send(new SubscribeCommand({ TopicArn, Protocol: 'sqs', Endpoint: QueueArn, Attributes }));
    return async () => {
      const received = await raw.json('sqs', 'AmazonSQS.ReceiveMessage', { QueueUrl, MaxNumberOfMessages: 10 });
      return records(received, 'Messages').map(({ Body }) => JSON.parse(String(Body)) as Notification);
    };
  };

  it('can select a page and its recovery by attributes, and get unchanged subjects and bodies without a filter', async () => {
    const readAll = await subscribe('all', {});
    const readPages = await subscribe('pages', { FilterPolicy: '{"moment":["person","reminder","over","test"]}' });
    const events = (await shadowReports()).flatMap((each) => messageEvents(each, SENDER));
    const messages = events.flatMap(({ name, detail }) => (name === 'Message' ? [detail] : []));
    const entry = { EventBusName: 'quorate-test', Source: 'quorate', DetailType: 'Message' };
    const Entries = messages.map((detail) => ({ ...entry, Detail: JSON.stringify(detail) }));
    await aws.events.send(new PutEventsCommand({ Entries }));

    expect((await readAll()).map(({ Subject, Message }) => [Subject, Message])).toEqual(
      messages.map(({ subject, text }) => [subject, text]),
    );
    const attributes = (await readPages()).map(({ MessageAttributes }) =>
      Object.fromEntries(Object.entries(MessageAttributes).map(([name, { Value }]) => [name, Value])),
    );
    const common = {
      fleet: 'api',
      mode: 'shadow',
      incident: messages[0]?.incident,
      alert: `${messages[0]?.incident}-1`,
    };
    expect(attributes).toEqual([
      { ...common, moment: 'person', severity: 'critical' },
      { ...common, moment: 'over', severity: 'info' },
    ]);
  });
});
