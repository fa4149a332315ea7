/**
 * Parses the Lambda payloads that may start the loop: a CloudWatch alarm (direct, through SNS or through EventBridge)
 * or an EC2 notification. Parsing is lenient: only the required fields are read, and invalid optional fields are
 * dropped, because AWS adds fields and the format of contributor alarms is undocumented.
 */
import * as v from 'valibot';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { parseJson } from '../../text/parse-json.ts';
import { quoted } from '../../text/printable.ts';
import { childAlarmsIn, dimensionsIn } from './dimensions.ts';

/** Names in the event that may identify a fleet. They are hints: the decision comes from a fresh observation. */
export interface FleetHints {
  /** The values of the dimension `Fleet`. */
  readonly fleets: readonly string[];
  /** The values of the dimension `AutoScalingGroupName`. */
  readonly groups: readonly string[];
  readonly instanceIds: readonly InstanceId[];
  /** The alarm's own name and, for a composite alarm, the names of its children. */
  readonly alarms: readonly string[];
}

export interface WakeUp {
  /** A human-readable description of the alarm or notification. */
  readonly what: string;
  /** Why the event does not start the control loop, or `null` if it does. */
  readonly quiet: string | null;
  /** When the event happened, on AWS's clock. */
  readonly atMs: number;
  /** Every account and region that the event names. */
  readonly accounts: readonly string[];
  readonly regions: readonly string[];
  readonly signs: FleetHints;
}

const BoundedText = v.pipe(v.string(), v.maxLength(2_048));

/** Parses a timestamp such as `2026-11-23T10:01:08.431+0000` or `...Z`. Alarms write the UTC offset without a colon. */
const Time = v.pipe(
  v.string(),
  v.transform((text) => Date.parse(text.replace(/([+-]\d\d)(\d\d)$/, '$1:$2'))),
  v.finite(),
);

const AlarmArn = v.pipe(
  v.string(),
  v.regex(/^arn:[\w-]+:cloudwatch:[\w-]+:\d+:alarm:/),
  v.transform((arn) => {
    const [, , , region = '', account = ''] = arn.split(':');
    return { region, account };
  }),
);

/** EventBridge always sets the account; a test event may not. */
const Account = v.optional(v.string());

const listIfDefined = (name: string | undefined): readonly string[] => (name === undefined ? [] : [name]);

/** A direct alarm action and an EventBridge event share this structure. */
const AlarmData = v.object({
  alarmName: BoundedText,
  state: v.object({ value: BoundedText, timestamp: Time, reasonData: v.optional(v.unknown()) }),
  configuration: v.optional(v.unknown()),
  alarmContributor: v.optional(v.unknown()),
});

const alarmOf = (
  { alarmName, state, configuration, alarmContributor }: v.InferOutput<typeof AlarmData>,
  accounts: readonly string[],
  regions: readonly string[],
): WakeUp => ({
  what: `alarm ${quoted(alarmName)}`,
  quiet: ignoreReasonForState(state.value),
  atMs: state.timestamp,
  accounts,
  regions,
  signs: {
    ...dimensionsIn([configuration, alarmContributor]),
    alarms: [alarmName, ...childAlarmsIn(configuration, state.reasonData)],
  },
});

const ignoreReasonForState = (state: string): string | null =>
  state === 'ALARM' ? null : `its state is ${quoted(state)}, and only ALARM wakes`;

/** The payload of an alarm that invokes Lambda directly as its action. */
const DirectAlarm = v.pipe(
  v.object({
    source: v.literal('aws.cloudwatch'),
    alarmArn: AlarmArn,
    accountId: v.string(),
    region: v.string(),
    alarmData: AlarmData,
  }),
  v.transform(({ alarmArn, accountId, region, alarmData }) =>
    alarmOf(alarmData, [accountId, alarmArn.account], [region, alarmArn.region]),
  ),
);

const EventBridgeAlarm = v.pipe(
  v.object({
    source: v.literal('aws.cloudwatch'),
    'detail-type': v.literal('CloudWatch Alarm State Change'),
    account: Account,
    region: v.string(),
    resources: v.looseTuple([AlarmArn]),
    detail: AlarmData,
  }),
  v.transform(({ account, region, resources: [arn], detail }) =>
    alarmOf(detail, [...listIfDefined(account), arn.account], [region, arn.region]),
  ),
);

/** An alarm as SNS sends it: the same fields under other names, and the region as a display name, which is not used. */
const SnsAlarm = v.pipe(
  v.object({
    AlarmName: BoundedText,
    AlarmArn: v.optional(AlarmArn),
    AWSAccountId: v.string(),
    NewStateValue: BoundedText,
    StateChangeTime: Time,
    Trigger: v.optional(v.unknown()),
    AlarmRule: v.optional(v.unknown()),
    TriggeringChildren: v.optional(v.unknown()),
    AlarmContributorAttributes: v.optional(v.unknown()),
  }),
  v.transform(
    ({ AlarmName, AlarmArn: arn, AWSAccountId, NewStateValue, StateChangeTime, ...more }): WakeUp => ({
      what: `alarm ${quoted(AlarmName)}`,
      quiet: ignoreReasonForState(NewStateValue),
      atMs: StateChangeTime,
      accounts: [AWSAccountId, ...listIfDefined(arn?.account)],
      regions: listIfDefined(arn?.region),
      signs: {
        ...dimensionsIn([more.Trigger, more.AlarmContributorAttributes]),
        alarms: [AlarmName, ...childAlarmsIn(more, more.TriggeringChildren)],
      },
    }),
  ),
);

const Ec2Notification = v.pipe(
  v.object({
    source: v.literal('aws.ec2'),
    'detail-type': v.picklist([
      'EC2 Spot Instance Interruption Warning',
      'EC2 Instance Rebalance Recommendation',
      'EC2 Instance State-change Notification',
    ]),
    account: Account,
    region: v.string(),
    time: Time,
    detail: v.object({
      'instance-id': v.pipe(v.string(), v.regex(/^i-[0-9A-Za-z]{1,40}$/)),
      state: v.optional(BoundedText, ''),
    }),
  }),
  v.transform(({ 'detail-type': type, account, region, time, detail }): WakeUp => {
    const { 'instance-id': instanceId, state } = detail;
    return {
      what: [type, instanceId, quoted(state)].join(' ').trim(),
      quiet: STARTING_STATES.includes(state) ? 'an instance that comes is no trouble' : null,
      atMs: time,
      accounts: listIfDefined(account),
      regions: [region],
      signs: { fleets: [], groups: [], instanceIds: [instanceId], alarms: [] },
    };
  }),
);

const STARTING_STATES: readonly string[] = ['pending', 'running'];

const SnsMessage = v.pipe(v.string(), v.transform(parseJson), v.union([SnsAlarm, EventBridgeAlarm, Ec2Notification]));

/**
 * An event delivered through SNS. Lambda receives one record at a time. An alarm can only use topics in its own region,
 * so the topic's region is added to the event's regions.
 */
const SnsEvent = v.pipe(
  v.object({
    Records: v.strictTuple([
      v.object({
        EventSource: v.literal('aws:sns'),
        Sns: v.object({ TopicArn: v.string(), Message: SnsMessage }),
      }),
    ]),
  }),
  v.transform(({ Records: [{ Sns }] }): WakeUp => {
    const region = Sns.TopicArn.split(':')[3] ?? '';
    return { ...Sns.Message, regions: [...Sns.Message.regions, region] };
  }),
);

const WakeUpEvent = v.union([DirectAlarm, EventBridgeAlarm, Ec2Notification, SnsEvent]);

/** @returns an error message if the event has none of the known formats */
export const readWakeUp = (event: unknown): Fallible<WakeUp> => {
  const parsed = v.safeParse(WakeUpEvent, event);
  return parsed.success
    ? { ok: true, value: parsed.output }
    : { ok: false, error: 'neither a CloudWatch alarm nor a notice of EC2 that is known here' };
};
