/** The IAM statements of the stack's roles, generated from the template's sources for a fleet with every feature. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import * as v from 'valibot';
import { parse } from 'yaml';
import { code, page, table } from './markdown.ts';

const StatementSchema = v.object({
  Sid: v.string(),
  Effect: v.string(),
  Action: v.unknown(),
  Resource: v.unknown(),
  Condition: v.optional(v.record(v.string(), v.record(v.string(), v.unknown()))),
});
/** standby.cjs has an empty object in the place of each policy that it leaves unchanged. */
const PolicySchema = v.object({ PolicyDocument: v.optional(v.object({ Statement: v.array(StatementSchema) })) });
const RolesSchema = v.record(v.string(), v.object({ Properties: v.object({ Policies: v.array(PolicySchema) }) }));

type Statement = v.InferOutput<typeof StatementSchema>;
type Roles = v.InferOutput<typeof RolesSchema>;

const load = createRequire(import.meta.url);
const { sideResources } = v.parse(v.object({ sideResources: v.function() }), load('../../infra/stack/standby.cjs'));
const doctorPolicy = v.parse(v.function(), load('../../infra/stack/doctor-permissions.cjs'));

const STACK = 'quorate-STAGE';
const ROUTINGS = [
  { kind: 'application', arn: 'arn:listener/LISTENER', userPools: ['arn:userpool/USER_POOL'] },
  { kind: 'application', arn: 'arn:listener-rule/LISTENER/RULE' },
  { kind: 'network', arn: 'arn:listener/LISTENER' },
  { kind: 'classic', balancer: 'LOAD_BALANCER' },
  { kind: 'record', zone: 'ZONE', name: 'RECORD', type: 'TYPE' },
];
const FLEETS = ROUTINGS.map((routing, index) => ({
  name: 'FLEET',
  policy: { mode: 'act' },
  routing,
  sessions: index === 0 ? { vault: { bucket: 'BUCKET', key: 'KEY' } } : null,
}));

/** Shortens an ARN to its resource, and replaces the template's variables with names. */
const shortened = (text: string): string =>
  text
    .replaceAll(/\$\{self:service\}-\$\{sls:stage\}|\$\{AWS::StackName\}/g, STACK)
    .replace(/^\$\{file\(.*\):(\w+)\}$/, (_, list: string) => LISTS[list] ?? list)
    .replaceAll(/\$\{AWS::(\w+)\}/g, (_, name: string) => name.toUpperCase())
    .replace(/^arn:(?:(?:[^:]*:){4})?/, '')
    .replaceAll(/\$\{([\w.]+)\}/g, '$1')
    .replace('.Arn', '');

/** The lists that fleets.cjs computes from the fleets file. */
const LISTS: Readonly<Record<string, string>> = {
  acting: 'FLEET',
  known: 'ANY_FLEET',
  scheduled: 'SCHEDULED_FUNCTIONS',
};

/** The names in a value, which may be a list or one of CloudFormation's functions. */
const namesIn = (value: unknown): readonly string[] => {
  if (typeof value === 'string') return value === 'Arn' ? [] : [shortened(value)];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(namesIn) : [];
};

const cell = (value: unknown): string => [...new Set(namesIn(value))].map(code).join(', ');

const rowOf = ({ Sid, Effect, Action, Resource, Condition = {} }: Statement): readonly string[] => [
  Effect === 'Allow' ? Sid : `${Sid} (${Effect})`,
  cell(Action),
  cell(Resource),
  Object.values(Condition)
    .flatMap((keys) => Object.entries(keys))
    .map(([key, value]) => `${code(key)}: ${cell(value)}`)
    .join('; '),
];

/** Roles with the same statements share a section. */
const sectionsOf = (roles: Roles, suffix = ''): readonly string[] => {
  const namesByTable = new Map<string, readonly string[]>();
  for (const [name, { Properties }] of Object.entries(roles)) {
    const statements = Properties.Policies.flatMap(({ PolicyDocument }) => PolicyDocument?.Statement ?? []);
    const text = table(['Statement', 'Actions', 'Resources', 'Conditions'], statements.map(rowOf));
    namesByTable.set(text, [...(namesByTable.get(text) ?? []), name]);
  }
  return [...namesByTable].flatMap(([text, names]) => [`### ${names.join(', ')}${suffix}`, text]);
};

export const permissionsReference = (): string => {
  // CloudFormation's tags, such as !Sub, are unknown to the parser, which then keeps their text.
  const file: unknown = parse(readFileSync('infra/stack/roles.yml', 'utf8'), { merge: true, logLevel: 'error' });
  const { Resources } = v.parse(v.object({ Resources: RolesSchema }), file);
  const ownResources = doctorPolicy({
    Bus: { Properties: { Name: STACK } },
    CONNECTION: { Type: 'AWS::Events::Connection' },
  });
  const Policies = [...(Resources['DoctorRole']?.Properties.Policies ?? []), v.parse(PolicySchema, ownResources)];
  return page('Permissions of the stack', 'infra/stack', [
    '[IAM and security](security.md) explains the model. The roles of `schedule`, `alarm` and `command` run the controller. `FLEET` is a fleet in act mode, except for `CourierRole`. `ReadMetrics` is omitted if no fleet reads load balancer metrics, and `SeeConnections` if there is no webhook, Slack or PagerDuty.',
    '## Every stack',
    ...sectionsOf({ ...Resources, DoctorRole: { Properties: { Policies } } }),
    '## With a standby group',
    'A stack gets only the statements for its own kinds of routing, and for snapshots if it takes them. `KeepSignIn` needs `routing.userPools`. For a fleet in shadow mode, the controller gets only `SeeRouting` and `SeeRecords`.',
    ...sectionsOf(v.parse(RolesSchema, sideResources({ fleets: FLEETS, stack: STACK })), ' with a standby'),
  ]);
};
