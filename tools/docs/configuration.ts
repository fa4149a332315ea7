/** The configuration reference, generated from the JSON Schema of the fleets file. */
import { DURATION_PATTERN } from '../../src/config/duration.ts';
import { fleetsJsonSchema } from '../fleets-schema.ts';
import { code, page, table } from './markdown.ts';

/** The part of JSON Schema that the fleets file uses. */
interface Schema {
  readonly type?: string;
  readonly description?: string;
  readonly default?: unknown;
  readonly enum?: readonly string[];
  readonly pattern?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | false;
}

/** The range of most durations. The introduction states it once. */
const USUAL_RANGE = '1ms to 24h';

/** The fields that most teams set, in the order in which the page shows them. Every other field is advanced. */
const COMMON = {
  deploy: ['region', 'subnets', 'vpc', 'email', 'slack', 'pagerduty', 'webhook', 'webhook.urlSecret', 'webhook.format'],
  fleet: [
    'mode',
    'group',
    'networks',
    'ingress',
    'ingress.nodes',
    'ingress.balancer',
    'member',
    'member.service',
    'member.version',
    'member.cluster',
    'application',
    'application.port',
    'application.path',
    'profile',
    'prefer',
    'failover',
    'policy.restart',
    'policy.startupGrace',
    'policy.fleetKillsMax',
  ],
} as const;

/** The blocks of a fleet that only a failover uses. */
const FAILOVER_BLOCKS: ReadonlySet<string> = new Set(['standby', 'routing', 'sessions', 'announce']);

const INTRODUCTION = `The fleets file, \`fleets.yml\`, describes one deployment of Quorate. \`quorate init\` writes it for you, and \`quorate check\` lists its errors. A change takes effect with the next \`quorate deploy\`.

\`\`\`yaml
deploy:                   # where Quorate runs
  region: eu-central-1
  vpc: vpc-0a1b2c3d
  subnets: [subnet-0a1b2c3d, subnet-0e4f5a6b]
  email: [ops@example.com]
fleets:                   # the clusters that it monitors
  api:
    mode: shadow
    group: api-servers
    networks: [10.77.0.0/16]
    ingress: { nodes: sg-0a1b2c3d, balancer: sg-0e4f5a6b }
    member: { service: api-server.service, version: 5.x, cluster: api }
    application: { port: 8080, path: /health }
    policy: { restart: true }
\`\`\`

[fleets.example.yml](../fleets.example.yml) is a longer example with comments. Editors can complete the fields from [fleets.schema.json](fleets.schema.json).`;

const SYNTAX = `- A duration needs a unit, as in \`500ms\`, \`10s\`, \`5m\` or \`2h\`. Its range is ${USUAL_RANGE}, unless the table shows another.
- Save the file as UTF-8. A byte order mark and Windows line endings are fine. Outside comments, typographic quotes, no-break spaces and invisible characters are errors.
- An unknown field is an error.
- A *required* field inside an optional block is required only if you write that block.
- The file has no variables. \`\${...}\` and \`{{...}}\` are rejected, because the Serverless Framework or CloudFormation would expand them.
- To share settings between fleets, use YAML anchors (\`&base\` and \`<<: *base\`). You can define them under a top-level key that starts with \`x-\`.`;

const typeOf = (schema: Schema): string => {
  if (schema.enum !== undefined) return schema.enum.map(code).join(', ');
  if (schema.anyOf !== undefined) return [...new Set(schema.anyOf.map(typeOf))].join(' or ');
  if (schema.pattern === DURATION_PATTERN.source) return 'duration';
  if (schema.minimum !== undefined && schema.maximum !== undefined) return `${schema.minimum} to ${schema.maximum}`;
  if (schema.type === 'array') return 'list';
  return schema.type === 'object' ? 'block' : (schema.type ?? '');
};

/** Descriptions end with their default for the benefit of editors. The table has columns for it and for the range. */
const STATED_DEFAULT = / ?Default (\S+?)(?:, (\S+ to \S+))?\.$/;

interface Field {
  /** The path within `deploy` or within a fleet, such as `member.port`. */
  readonly name: string;
  readonly schema: Schema;
  readonly isRequired: boolean;
}

const fieldRow = ({ name, schema, isRequired }: Field): readonly string[] => {
  const { description = '' } = schema;
  const [, stated, range] = STATED_DEFAULT.exec(description) ?? [];
  const isScalar = ['string', 'number', 'boolean'].includes(typeof schema.default);
  const fallback = isScalar ? String(schema.default) : stated;
  const optional = fallback === undefined ? '' : code(fallback);
  return [
    code(name),
    range === undefined || range === USUAL_RANGE ? typeOf(schema) : range,
    isRequired ? '*required*' : optional,
    description.replace(STATED_DEFAULT, ''),
  ];
};

const fieldsOf = (block: Schema, prefix = ''): readonly Field[] =>
  Object.entries(block.properties ?? {}).flatMap(([name, schema]) => [
    { name: `${prefix}${name}`, schema, isRequired: block.required?.includes(name) === true },
    ...fieldsOf(schema, `${prefix}${name}.`),
  ]);

const fieldTable = (fields: readonly Field[]): string =>
  table(['Field', 'Values', 'Default', 'Description'], fields.map(fieldRow));

/** @throws if a common field does not exist */
const splitFields = (
  block: Schema,
  commonNames: readonly string[],
): Record<'common' | 'advanced', readonly Field[]> => {
  const fields = fieldsOf(block);
  const common = commonNames.map((name) => {
    const field = fields.find((each) => each.name === name);
    if (field === undefined) throw new Error(`the common field ${name} is not in the schema`);
    return field;
  });
  return { common, advanced: fields.filter((field) => !common.includes(field)) };
};

const sectionOf = ({ name }: Field): 'fleet' | 'failover' | 'policy' => {
  const [block = ''] = name.split('.');
  if (block === 'policy') return 'policy';
  return FAILOVER_BLOCKS.has(block) ? 'failover' : 'fleet';
};

export const configurationReference = (): string => {
  const { properties = {} }: Schema = JSON.parse(fleetsJsonSchema());
  const deploy = splitFields(properties['deploy'] ?? {}, COMMON.deploy);
  const fleet = splitFields(properties['fleets']?.additionalProperties || {}, COMMON.fleet);
  const advanced = Object.groupBy(fleet.advanced, sectionOf);
  return page('Configuration reference', 'src/config', [
    INTRODUCTION,
    '## Common fields',
    'Under `deploy`:',
    fieldTable(deploy.common),
    'Under `fleets.NAME`, where NAME has up to 32 lower-case letters, digits and dashes, and starts with a letter:',
    fieldTable(fleet.common),
    '## Syntax',
    SYNTAX,
    '## Advanced',
    '### deploy',
    'More fields under `deploy`.',
    fieldTable(deploy.advanced),
    '### fleet',
    'More fields under `fleets.NAME`.',
    fieldTable(advanced.fleet ?? []),
    '### Failover and sessions',
    'These fields under `fleets.NAME` set up a [standby group](failover.md). `quorate init --standby` writes the ones that you need.',
    fieldTable(advanced.failover ?? []),
    '### policy',
    'Few fleets need to change these timeouts and limits. The default tolerances are those of the profile `balanced`.',
    fieldTable(advanced.policy ?? []),
  ]);
};
