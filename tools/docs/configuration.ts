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

const INTRODUCTION = `One fleets file defines one deployment: \`deploy\` says where Quorate runs, and \`fleets\` lists the clusters by name.
\`npx quorate init\` writes a first file, and \`npx quorate check\` lists every error in it.
[fleets.example.yml](../fleets.example.yml) is a commented example; [fleets.schema.json](fleets.schema.json) gives editors completion.

- A duration has a unit: \`500ms\`, \`10s\`, \`5m\`, \`2h\`. Its range is ${USUAL_RANGE} unless another is shown.
- Unknown fields are errors. A nested field that is marked *required* is required only if its block is present.
- There is no variable substitution. \`\${...}\` and \`{{...}}\` are rejected, because the Serverless Framework or CloudFormation would expand them.
- To share settings between fleets, use YAML anchors (\`&base\`, \`<<: *base\`). Top-level keys that start with \`x-\` may hold them.
- Changes take effect with the next \`npx quorate deploy\`.

Sections: [deploy](#deploy), [fleet](#fleet), [policy](#policy).`;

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

/** Fields that several blocks share, and that have no description in the schema. */
const SELF_EXPLAINING: Readonly<Record<string, string>> = {
  port: 'Port on each instance.',
  path: 'URL path.',
  format: 'Format of the response.',
};

const fieldRow = (name: string, schema: Schema, isRequired: boolean): readonly string[] => {
  const { description = '' } = schema;
  const [, stated, range] = STATED_DEFAULT.exec(description) ?? [];
  const isScalar = ['string', 'number', 'boolean'].includes(typeof schema.default);
  const fallback = isScalar ? String(schema.default) : stated;
  const optional = fallback === undefined ? '' : code(fallback);
  return [
    code(name),
    range === undefined || range === USUAL_RANGE ? typeOf(schema) : range,
    isRequired ? '*required*' : optional,
    description.replace(STATED_DEFAULT, '') || (SELF_EXPLAINING[name.split('.').at(-1) ?? ''] ?? ''),
  ];
};

const fieldRows = (block: Schema, prefix: string): readonly (readonly string[])[] =>
  Object.entries(block.properties ?? {}).flatMap(([name, schema]) => [
    fieldRow(`${prefix}${name}`, schema, block.required?.includes(name) === true),
    // The policy has a section of its own.
    ...(name === 'policy' ? [] : fieldRows(schema, `${prefix}${name}.`)),
  ]);

const fieldTable = (block: Schema | undefined): string =>
  table(['Field', 'Values', 'Default', 'Description'], fieldRows(block ?? {}, ''));

export const configurationReference = (): string => {
  const { properties = {} }: Schema = JSON.parse(fleetsJsonSchema());
  const fleet = properties['fleets']?.additionalProperties || {};
  return page('Configuration reference', 'src/config', [
    INTRODUCTION,
    '## deploy',
    fieldTable(properties['deploy']),
    '## fleet',
    'The fields of `fleets.NAME`. A name has up to 32 lower-case letters, digits and dashes, and starts with a letter.',
    fieldTable(fleet),
    '## policy',
    'The fields of `fleets.NAME.policy`. Most fleets need only `startupGrace`, set to the slowest boot. The tolerances shown are those of the `balanced` profile.',
    fieldTable(fleet.properties?.['policy']),
  ]);
};
