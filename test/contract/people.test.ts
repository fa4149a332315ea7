/** How people hear: the packaged rule, state machine and roles in the lab's EventBridge and SNS. */
import { PutEventsCommand } from '@aws-sdk/client-eventbridge';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { messageEvents, testEvent } from '../../src/adapters/aws/telemetry/report-events.ts';
import { reportsOf, SHADOW } from '../loop/told.ts';
import { type Bench, clientsOf, skipWithoutMoto, until } from './cloud-bench.ts';
import { deployFleets } from './deployed-fleets.ts';

const FLEETS = `
deploy: { slack: ops/slack, pagerduty: ops/pager }
fleets:
  api: { group: shop-group, networks: [10.77.0.0/16], member: { service: api.service } }
`;

describe.skipIf(skipWithoutMoto)('people', () => {
  let bench: Bench;
  let stop = async (): Promise<void> => {};
  let aws: ReturnType<typeof clientsOf>;

  beforeAll(async () => {
    ({ bench, stop } = await deployFleets(FLEETS));
    aws = clientsOf(bench);
  });
  afterAll(async () => {
    await stop();
  });

  it('get a mail for each message, with a subject and lines, and none for other events', async () => {
    const events = (await reportsOf(SHADOW)).flatMap((each) => messageEvents(each, '--fleet api'));
    const Entries = [...events, { name: 'ActHeld', detail: { fleet: 'api' } }].map((each) => ({
      EventBusName: 'quorate-test',
      Source: 'quorate',
      DetailType: each.name,
      Detail: JSON.stringify(each.detail),
    }));
    await aws.events.send(new PutEventsCommand({ Entries }));
    await until(async () => await Promise.resolve(bench.mails.length >= 2));

    expect(bench.mails.map(({ subject }) => subject)).toEqual([
      'api: would replace sick member i-3 (shadow mode)',
      'api: all is well again (shadow mode)',
    ]);
    expect(bench.mails[0]?.text.split('\n')[1]).toMatch(/^Users: /);
    // Slack shows both, and nobody is paged for a member that Quorate would deal with.
    expect(bench.posted.map(({ url }) => new URL(url).hostname)).toEqual([
      'hooks.slack.com',
      'hooks.slack.com',
      'events.pagerduty.com',
    ]);
    expect(JSON.parse(bench.posted[0]?.body ?? '')).toEqual({
      text: expect.stringMatching(/^\*api: would replace sick member i-3/),
    });
  });

  it('are paged by a test, in the words of PagerDuty', async () => {
    const { name, detail } = testEvent(
      { fleet: 'api', atMs: 1, mode: 'act' },
      'ana@desk',
      '--fleet api',
    );
    const [before, mails] = [bench.posted.length, bench.mails.length];
    const Detail = JSON.stringify(detail);
    const entry = { EventBusName: 'quorate-test', Source: 'quorate', DetailType: name, Detail };
    await aws.events.send(new PutEventsCommand({ Entries: [entry] }));
    await until(async () => await Promise.resolve(bench.mails.length > mails));

    const page = bench.posted.slice(before).find(({ url }) => url.includes('pagerduty'));
    expect(JSON.parse(page?.body ?? '')).toMatchObject({
      routing_key: '{{resolve:secretsmanager:ops/pager}}',
      event_action: 'trigger',
      dedup_key: 'api-test-1',
      payload: { summary: 'api: this is only a test', source: 'quorate', severity: 'critical' },
    });
  });
});
