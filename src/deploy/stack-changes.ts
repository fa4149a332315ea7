/** Compares the deployed template with the packaged one. CloudFormation's own change set would need an upload, and shows no permissions. */

import { isDeepStrictEqual } from 'node:util';
import * as v from 'valibot';
import { namedSettings } from '../doctor/deployment/drift.ts';
import { parseJson } from '../text/parse-json.ts';

const Json = v.record(v.string(), v.unknown());

export const StackTemplate = v.object({
  Resources: v.record(
    v.string(),
    v.object({
      Type: v.string(),
      Properties: v.optional(Json, {}),
      Metadata: v.optional(Json, {}),
    }),
  ),
});
type ComparedResources = v.InferOutput<typeof StackTemplate>['Resources'];

export interface StackVersion {
  readonly resources: ComparedResources;
  readonly tags: Readonly<Record<string, string>>;
}

export interface SettingChange {
  readonly name: string;
  /** `null`: the setting is absent, or the deployed version did not record it. */
  readonly from: string | null;
  readonly to: string | null;
}

export interface PermissionChange {
  readonly action: 'add' | 'remove';
  /** The logical id of the role or resource policy. */
  readonly holder: string;
  readonly permission: string;
}

export interface ResourceChange {
  readonly action: 'add' | 'modify' | 'remove';
  readonly id: string;
  readonly type: string;
  /** The modified properties. */
  readonly properties: readonly string[];
}

export interface StackChanges {
  readonly modes: readonly SettingChange[];
  /** The other settings of the fleets that stay. `null`: the deployed version did not record them. */
  readonly settings: readonly SettingChange[] | null;
  readonly permissions: readonly PermissionChange[];
  readonly resources: readonly ResourceChange[];
  readonly tags: readonly SettingChange[];
}

export const stackChanges = (before: StackVersion, after: StackVersion): StackChanges => ({
  modes: settingChanges(modesOf(before.resources), modesOf(after.resources)),
  settings: fleetChanges(before.resources, after.resources),
  permissions: keysOf(before.resources, after.resources).flatMap((holder) =>
    permissionChanges(holder, before.resources[holder], after.resources[holder]),
  ),
  resources: keysOf(before.resources, after.resources).flatMap((id) =>
    resourceChange(id, before.resources[id], after.resources[id]),
  ),
  tags: settingChanges(before.tags, after.tags),
});

const keysOf = (before: object, after: object): readonly string[] => Object.keys({ ...before, ...after }).toSorted();

const settingChanges = (before: StackVersion['tags'], after: StackVersion['tags']): readonly SettingChange[] =>
  keysOf(before, after)
    .filter((name) => before[name] !== after[name])
    .map((name) => ({ name, from: before[name] ?? null, to: after[name] ?? null }));

/**
 * Extracts a fleet's name and mode from the description of its EventBridge schedule. Every Quorate version writes the
 * description in this form (infra/stack/fleets.cjs).
 */
const SCHEDULE = /^Quorate watches fleet (\S+) \((\w+)\)$/;

const modesOf = (resources: ComparedResources): StackVersion['tags'] =>
  Object.fromEntries(
    Object.values(resources).flatMap(({ Properties, Metadata: { failover } }): [string, string][] => {
      const [, fleet, mode = ''] = SCHEDULE.exec(textOf(Properties['Description'])) ?? [];
      if (fleet === undefined) return [];
      const modes: [string, string][] = [[`${fleet}.mode`, mode]];
      return typeof failover === 'string' ? [...modes, [`${fleet}.failover`, failover]] : modes;
    }),
  );

/** The fleets that the deployed stack has, and the new one lacks. */
export const removedFleetsOf = ({ modes }: StackChanges): readonly string[] =>
  modes.flatMap(({ name, to }) => (to === null ? (/^(.+)\.mode$/.exec(name)?.[1] ?? []) : []));

const fleetChanges = (before: ComparedResources, after: ComparedResources): StackChanges['settings'] => {
  const staying = Object.entries(after).flatMap(([id, { Metadata }]) =>
    Metadata['settings'] === undefined || before[id] === undefined ? [] : [[before[id].Metadata, Metadata] as const],
  );
  if (staying.some(([old]) => old['settings'] === undefined)) return null;
  return staying.flatMap(([old, next]) => settingChanges(settingsOf(old), settingsOf(next)));
};

const settingsOf = ({ fleet, settings }: v.InferOutput<typeof Json>): StackVersion['tags'] => {
  const { mode: _, failover: __, ...others } = namedSettings(parseJson(textOf(settings)));
  return Object.fromEntries(Object.entries(others).map(([name, value]) => [`${textOf(fleet)}.${name}`, value]));
};

type Resource = ComparedResources[string] | undefined;

const resourceChange = (id: string, before: Resource, after: Resource): readonly ResourceChange[] => {
  const type = (after ?? before)?.Type ?? '';
  if (before === undefined || after === undefined)
    return [{ action: before === undefined ? 'add' : 'remove', id, type, properties: [] }];
  // Ignore the `Code` property of functions. Its S3 key contains the time of packaging, so it always differs.
  const properties = keysOf(before.Properties, after.Properties).filter(
    (name) => name !== 'Code' && !isDeepStrictEqual(before.Properties[name], after.Properties[name]),
  );
  return properties.length === 0 ? [] : [{ action: 'modify', id, type, properties }];
};

const permissionChanges = (holder: string, before: Resource, after: Resource): readonly PermissionChange[] => {
  const [had, has] = [new Set(permissionsOf(before)), new Set(permissionsOf(after))];
  return [
    ...[...has].filter((each) => !had.has(each)).map((permission) => ({ action: 'add' as const, holder, permission })),
    ...[...had]
      .filter((each) => !has.has(each))
      .map((permission) => ({ action: 'remove' as const, holder, permission })),
  ];
};

/** Each resource of these types is itself one permission. */
const GRANTING_TYPES = new Set(['AWS::Lambda::Permission', 'AWS::EC2::SecurityGroupIngress']);

const permissionsOf = (resource: Resource): readonly string[] => {
  if (resource === undefined) return [];
  const { Type, Properties } = resource;
  if (GRANTING_TYPES.has(Type)) return [textOf(Properties)];
  const { PermissionsBoundary: boundary } = Properties;
  return [...statementsIn(Properties), ...(boundary === undefined ? [] : [`boundary ${textOf(boundary)}`])];
};

/** @returns one line for each action and resource of every policy statement, at any depth */
const statementsIn = (value: unknown): readonly string[] => {
  if (typeof value !== 'object' || value === null) return [];
  const { Effect, Action, Resource, Principal, Condition } = Object.fromEntries(Object.entries(value));
  if (Effect === undefined) return Object.values(value).flatMap(statementsIn);
  const part = (preposition: string, given: unknown): string =>
    given === undefined ? '' : ` ${preposition} ${textOf(given)}`;
  return [Action]
    .flat()
    .flatMap((action: unknown) =>
      [Resource]
        .flat()
        .map(
          (on: unknown) =>
            `${textOf(Effect)} ${textOf(action)}${part('on', on)}${part('for', Principal)}${part('if', Condition)}`,
        ),
    );
};

const Join = v.object({ 'Fn::Join': v.tuple([v.string(), v.array(v.unknown())]) });

const isReference = (key: string): boolean => ['Ref', 'Fn::GetAtt', 'Fn::Sub'].includes(key);

/** A value on one line, with references reduced to what they name, and keys in a fixed order. */
const textOf = (value: unknown): string => {
  if (Array.isArray(value)) return `[${value.map(textOf).join(', ')}]`;
  if (typeof value !== 'object' || value === null) return String(value);
  if (v.is(Join, value)) {
    const [separator, parts] = value['Fn::Join'];
    return parts.map((part) => (typeof part === 'string' ? part : `\${${textOf(part)}}`)).join(separator);
  }
  return Object.entries(value)
    .map(([key, inner]) => (isReference(key) ? [inner].flat().map(textOf).join('.') : `${key} ${textOf(inner)}`))
    .toSorted()
    .join(', ');
};
