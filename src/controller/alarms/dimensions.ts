/**
 * Extracts names from an alarm: the dimensions of its metrics, metric expressions and contributor, and the children of
 * a composite alarm. The format depends on how the alarm is delivered, so the payload is searched recursively.
 */
import * as v from 'valibot';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { parseJson } from '../../text/parse-json.ts';

export interface Dimensions {
  readonly fleets: readonly string[];
  readonly groups: readonly string[];
  readonly instanceIds: readonly InstanceId[];
}

/**
 * How deep the payload is searched. An alarm has at most ten metrics with 30 dimensions each, four levels deep, so
 * deeper input is not from CloudWatch.
 */
const DEPTH_MAX = 8;
const NAMES_MAX = 500;

/**
 * Collects the dimensions that can identify a fleet. A dimension is written as `{ Fleet: 'api' }` in CloudWatch's own
 * format, and as `{ name: 'Fleet', value: 'api' }` in an SNS message.
 */
export const dimensionsIn = (parts: readonly unknown[]): Dimensions => {
  const found = parts.flatMap((part) => pairsIn(part, DEPTH_MAX)).slice(0, NAMES_MAX);
  const valuesOf = (wanted: string): readonly string[] => [
    ...new Set(found.filter(([name]) => name === wanted).map(([, value]) => value)),
  ];
  return {
    fleets: valuesOf('Fleet'),
    groups: valuesOf('AutoScalingGroupName'),
    instanceIds: valuesOf('InstanceId'),
  };
};

type Pair = readonly [name: string, value: string];

const Fields = v.record(v.string(), v.unknown());

const pairsIn = (part: unknown, depth: number): readonly Pair[] => {
  if (depth === 0) return [];
  if (Array.isArray(part)) return part.flatMap((item) => pairsIn(item, depth - 1));
  const fields = v.safeParse(Fields, part);
  if (!fields.success) return [];
  const { name, value } = fields.output;
  const named: readonly Pair[] = typeof name === 'string' && typeof value === 'string' ? [[name, value]] : [];
  const own = Object.entries(fields.output).flatMap(([key, field]): readonly Pair[] =>
    typeof field === 'string' ? [[key, field]] : pairsIn(field, depth - 1),
  );
  return [...named, ...own];
};

/**
 * The children of a composite alarm: the triggering alarms if the payload lists them, otherwise all alarms in its rule.
 *
 * @param triggers JSON text with `triggeringAlarms`, or SNS's list of children
 */
export const childAlarmsIn = (configuration: unknown, triggers: unknown): readonly string[] => {
  const parsed = typeof triggers === 'string' ? parseJson(triggers) : triggers;
  const triggering = pairsIn(parsed, DEPTH_MAX)
    .filter(([name]) => name.toLowerCase() === 'arn')
    .map(([, arn]) => nameOf(arn));
  return triggering.length > 0 ? triggering : rulesIn(configuration).flatMap(alarmsOfRule);
};

const rulesIn = (configuration: unknown): readonly string[] =>
  pairsIn(configuration, DEPTH_MAX)
    .filter(([name]) => name.toLowerCase() === 'alarmrule')
    .map(([, rule]) => rule);

/** The alarm names in a composite alarm's rule, such as `ALARM("one") OR ALARM(arn:aws:cloudwatch:...:alarm:two)`. */
const alarmsOfRule = (rule: string): readonly string[] =>
  [...rule.matchAll(/\b(?:ALARM|OK|INSUFFICIENT_DATA)\(\s*(?:"([^"]*)"|([^")]*?))\s*\)/g)]
    .map(([, quoted, bare]) => nameOf(quoted ?? bare ?? ''))
    .slice(0, NAMES_MAX);

const nameOf = (nameOrArn: string): string =>
  nameOrArn.startsWith('arn:') ? nameOrArn.split(':').slice(6).join(':') : nameOrArn;
