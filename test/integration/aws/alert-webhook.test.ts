/** `deploy.webhook`, from the packaged functions, rules and alarms to a receiver on the loopback. */
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { DescribeAlarmsCommand } from '@aws-sdk/client-cloudwatch';
import { DeauthorizeConnectionCommand, PutEventsCommand } from '@aws-sdk/client-eventbridge';
import * as v from 'valibot';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { QuorateEvent } from '../../../src/aws/telemetry/event-schemas.ts';
import { messageEvents, testEvent } from '../../../src/aws/telemetry/report-events.ts';
import type { DoctorReport } from '../../../src/doctor/report.ts';
import { shadowReports } from '../../simulation/stories/shadow.ts';
import { type Packaged, PREFIX, startPackaged } from '../../support/region/packaged-fixture.ts';
import { skipWithoutMoto, until } from '../../support/region/region-fixture.ts';

const DEPLOYMENT = { account: '123456789012', region: 'eu-central-1', stage: 'test' };
const SENDER = { flags: '--fleet api', target: DEPLOYMENT };
const ODD_NAME = 'ana", "severity": "info\\ <alarm> [a](b) *ops*\nteam';
const ODD_LINE = 'Why: ana", "severity": "info\\ <alarm> [a](b) *ops* team asked for it.';

/** Deploys a stack whose webhook is a server on the loopback, for the tests of one `describe`. */
const deployedWith = (format: string) => {
  const requests: { readonly path: string; readonly body: unknown }[] = [];
  const receiver = { status: 202 };
  const server = createServer((request, response) => {
    void json(request).then((body) => {
      requests.push({ path: request.url ?? '', body });
      return response.writeHead(receiver.status).end();
    });
  });
  let stack: Packaged;
  let template = '';
  beforeAll(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    stack = await startPackaged({
      fleets: `
deploy: { webhook: { urlSecret: lab/webhook, format: ${format} } }
fleets:
  api: { group: absent, networks: [10.77.0.0/16], member: { service: api.service } }`,
      // The group does not exist, so doctor probes nothing. No controller starts, so every message comes from a test.
      region: { firstTickInMs: 3_600_000, deliversLater: true },
      adapt: (packaged) => {
        template = JSON.stringify(packaged);
        return packaged;
      },
    });
    stack.bench.receivers.set('hooks.example.com', (server.address() as AddressInfo).port);
  }, 240_000);
  afterAll(async () => {
    await stack?.stop();
    server.close();
  });

  /** The bodies that arrive because of `cause`. */
  const received = async (count: number, cause: () => unknown): Promise<readonly unknown[]> => {
    const before = requests.length;
    await cause();
    await until(async () => await Promise.resolve(requests.length >= before + count));
    return requests.slice(before).map(({ body }) => body);
  };
  const put = async (events: readonly QuorateEvent[]) =>
    await received(events.length, async () => {
      const entry = { EventBusName: PREFIX, Source: 'quorate' };
      const Entries = events.map(({ name, detail }) => ({
        ...entry,
        DetailType: name,
        Detail: JSON.stringify(detail),
      }));
      await stack.aws.events.send(new PutEventsCommand({ Entries }));
    });
  const setAlarm = async (name: string, state: 'ALARM' | 'OK') =>
    await received(1, () => stack.bench.alarms.set(name, state, 'a "quoted"\nreason'));
  return { requests, receiver, received, put, setAlarm, stack: () => stack, template: () => template };
};

describe.skipIf(skipWithoutMoto)('a JSON webhook', { timeout: 180_000 }, () => {
  const { requests, receiver, received, put, setAlarm, stack, template } = deployedWith('json');

  const notifyChecks = async () => {
    const { report } = (await stack().invoke('doctor', { fleet: 'api', trigger: 'person' })) as {
      report: DoctorReport;
    };
    const checks = report.capabilities.find(({ name }) => name === 'notify')?.checks ?? [];
    return Object.fromEntries(checks.map(({ id, status }) => [id, status]));
  };

  it('is not checked by doctor until `notify --test` has reached the URL in the secret', async () => {
    expect(await notifyChecks()).toMatchObject({ subscribers: 'not-checked', 'channel:AlertWebhook': 'ok' });

    const bodies = await received(1, async () => expect((await stack().quorate('notify', '--test')).status).toBe(0));

    expect(bodies).toMatchObject([{ moment: 'test', severity: 'critical', fleet: 'api', deployment: DEPLOYMENT }]);
    expect(requests[0]?.path).toBe('/flows/1/invoke?api-version=1&sp=%2Frun&sig=lab-signature');
    expect(await notifyChecks()).toMatchObject({ subscribers: 'ok' });
  });

  it('gets every message of an incident under one key, and the end of each alert', async () => {
    const events = (await shadowReports()).flatMap((each) => messageEvents(each, SENDER));
    const bodies = v.parse(v.array(v.record(v.string(), v.unknown())), await put(events));
    const incident = String(bodies[0]?.['incident']);

    expect(bodies.map(({ moment, severity, alert }) => [moment, severity, alert])).toEqual([
      ['begun', 'warning', incident],
      ['begun', 'warning', incident],
      ['person', 'critical', `${incident}-1`],
      ['over', 'info', `${incident}-1`],
      ['over', 'info', incident],
    ]);
    expect(new Set(bodies.map((each) => each['incident'])).size).toBe(1);
  });

  it('gets quotation marks and line breaks in a name as text', async () => {
    expect(await put([testEvent({ fleet: 'api', atMs: 1, mode: 'act' }, ODD_NAME, SENDER)])).toMatchObject([
      { severity: 'critical', text: expect.stringContaining(`${ODD_LINE}\nUsers: `) },
    ]);
  });

  it('gets each alarm once with its severity, and then its end', async () => {
    const { MetricAlarms = [] } = await stack().aws.cloudWatch.send(new DescribeAlarmsCommand({}));
    const before = requests.length;

    for (const { AlarmName: alarm = '', AlarmDescription = '' } of MetricAlarms) {
      const common = { alarm, incident: `123456789012/eu-central-1/${alarm}`, deployment: DEPLOYMENT };
      const [moment, severity] = AlarmDescription.includes('critical: ')
        ? ['person', 'critical']
        : ['begun', 'warning'];
      expect(await setAlarm(alarm, 'ALARM')).toMatchObject([{ ...common, moment, severity }]);
      expect(await setAlarm(alarm, 'OK')).toMatchObject([{ ...common, moment: 'over', severity: 'info' }]);
    }
    expect(requests.length - before).toBe(2 * 7);
  });

  it('gets the documented fields, in messages and alarms alike', () => {
    const [, example = ''] =
      /## Webhook.*?```json\n(.*?)```/s.exec(readFileSync('docs/notifications.md', 'utf8')) ?? [];
    const fieldsOf = (body: unknown): string =>
      Object.keys(body as object)
        .toSorted()
        .join();

    expect([...new Set(requests.map(({ body }) => fieldsOf(body)))]).toEqual([fieldsOf(JSON.parse(example))]);
  });

  it('has its URL in neither the template nor a log', () => {
    const { logFolder } = stack().bench;
    const files = readdirSync(logFolder, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
    const logs = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8'));

    expect(template()).toContain('"InvocationEndpoint":"{{resolve:secretsmanager:lab/webhook}}"');
    expect(logs.length).toBeGreaterThan(0);
    expect([template(), ...logs].filter((text) => text.includes('lab-signature'))).toEqual([]);
  });

  it('fails doctor after it has refused a message four times, or lost its authorization', async () => {
    receiver.status = 503;
    expect(await received(4, async () => await stack().quorate('notify', '--test'))).toHaveLength(4);
    await stack().aws.events.send(new DeauthorizeConnectionCommand({ Name: 'lab-AlertWebhookKey' }));

    // The event reaches the dead-letter queue shortly after its last attempt.
    await until(async () => 'undelivered' in (await notifyChecks()));
    expect(await notifyChecks()).toMatchObject({ undelivered: 'failed', 'stack:AlertWebhookKey': 'failed' });
  });
});

/** The part of the formats of Teams' webhook trigger and of Adaptive Cards 1.2 that shows plain text. */
const TextRun = v.strictObject({
  type: v.literal('TextRun'),
  text: v.pipe(v.string(), v.nonEmpty()),
  weight: v.optional(v.literal('Bolder')),
  color: v.optional(v.picklist(['Default', 'Warning', 'Attention'])),
});
const Card = v.strictObject({
  type: v.literal('AdaptiveCard'),
  version: v.literal('1.2'),
  msteams: v.strictObject({ width: v.literal('Full') }),
  body: v.array(v.strictObject({ type: v.literal('RichTextBlock'), inlines: v.strictTuple([TextRun]) })),
  actions: v.optional(
    v.array(v.strictObject({ type: v.literal('Action.OpenUrl'), title: v.string(), url: v.string() })),
  ),
});
const TeamsMessage = v.strictObject({
  type: v.literal('message'),
  attachments: v.strictTuple([
    v.strictObject({ contentType: v.literal('application/vnd.microsoft.card.adaptive'), content: Card }),
  ]),
});

const shownOf = (body: unknown) => {
  const [{ content }] = v.parse(TeamsMessage, body).attachments;
  const runs = content.body.map(({ inlines }) => inlines[0]);
  return { color: runs[0]?.color, lines: runs.map(({ text }) => text), link: content.actions?.[0]?.url };
};

describe.skipIf(skipWithoutMoto)('a Teams webhook', { timeout: 180_000 }, () => {
  const { put, setAlarm } = deployedWith('teams');

  it('gets a card with the subject and every line of a message, and a link to the runbook', async () => {
    const sender = { ...SENDER, runbookUrl: 'https://wiki.example.com/runbook' };
    const events = (await shadowReports())
      .flatMap((each) => messageEvents(each, sender))
      .filter(({ name }) => name === 'Message');
    const cards = (await put(events)).map(shownOf);

    expect(cards.map(({ lines }) => lines.join('\n'))).toEqual(
      events.map(({ name, detail }) => name === 'Message' && `${detail.subject}\n${detail.text}`),
    );
    expect(cards.map(({ color }) => color)).toEqual(['Warning', 'Warning', 'Attention', 'Default']);
    expect(cards[2]?.link).toMatch(/^https:\/\/wiki\.example\.com\/runbook#\w/);
  });

  it('gets quotation marks and Markdown in a name as text', async () => {
    const [body] = await put([testEvent({ fleet: 'api', atMs: 1, mode: 'act' }, ODD_NAME, SENDER)]);

    expect(shownOf(body).lines[1]).toBe(ODD_LINE);
  });

  it.each([
    ['api-silent', 'Attention'],
    ['prober-a', 'Warning'],
  ])('gets a card when the alarm %s fires, and when it clears', async (name, color) => {
    const title = `Alarm ${PREFIX}-${name} in eu-central-1`;

    expect((await setAlarm(`${PREFIX}-${name}`, 'ALARM')).map(shownOf)).toEqual([
      { color, lines: [`${title} is firing`, expect.stringContaining('quorate status --stage test')] },
    ]);
    expect((await setAlarm(`${PREFIX}-${name}`, 'OK')).map(shownOf)).toEqual([
      { color: 'Default', lines: [`${title} has cleared.`] },
    ]);
  });
});
