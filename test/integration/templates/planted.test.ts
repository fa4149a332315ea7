/** Every field of the fleets file must reject text that would be expanded when it is copied into the template. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { fleetsJsonSchema } from '../../../tools/fleets-schema.ts';
import { templateInto } from '../../support/package/template.ts';

interface Schema {
  readonly type?: string;
  readonly anyOf?: readonly Schema[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema | false;
}

/**
 * Three kinds of expression that would be expanded: the first by the Serverless Framework, the second by CloudFormation
 * anywhere in the template, and the third by CloudFormation inside `Fn::Sub`.
 */
const PLANTED = {
  framework: `\${env:PLANTED}`,
  secret: '{{resolve:secretsmanager:planted}}',
  substitute: `\${AWS::AccountId}`,
};

/** Builds a value for `schema` that has `text` in every string field and omits all other fields. */
const filled = (schema: Schema, text: string): unknown => {
  if (schema.properties !== undefined) {
    const fields = Object.entries(schema.properties).map(([name, inner]) => [name, filled(inner, text)] as const);
    return Object.fromEntries(fields.filter(([, value]) => value !== undefined));
  }
  if (schema.items !== undefined) return [filled(schema.items, text)];
  return [schema, ...(schema.anyOf ?? [])].some(({ type }) => type === 'string') ? text : undefined;
};

const pathsIn = (value: unknown, path = ''): readonly string[] =>
  typeof value === 'object' && value !== null
    ? Object.entries(value).flatMap(([name, inner]) => pathsIn(inner, `${path}.${name}`))
    : [path];

const folder = mkdtempSync(join(tmpdir(), 'quorate-planted-'));
afterAll(() => rmSync(folder, { recursive: true }));

it('rejects expandable text in every string field, before anything is built', () => {
  const { properties } = JSON.parse(fleetsJsonSchema()) as Schema;
  const fleet = properties?.['fleets']?.additionalProperties;
  if (fleet === undefined || fleet === false) throw new Error('the schema has no fleet');
  const fleets = Object.fromEntries(Object.entries(PLANTED).map(([name, text]) => [name, filled(fleet, text)]));
  const named = Object.fromEntries(Object.values(PLANTED).map((text) => [text, {}]));
  const file = join(folder, 'fleets.yml');
  // JSON is valid YAML, and indentation puts each field on its own line.
  writeFileSync(file, JSON.stringify({ fleets: { ...fleets, ...named } }, null, 2));

  const { exit, output } = templateInto(join(folder, 'out'), file);

  const refused = Array.from(
    output.matchAll(/: fleets(\.\S+): found "(.+)"; allowed: the value itself, because/g),
    ([, path, text]) => `${path} ${text}`,
  );
  const expected = Object.entries(PLANTED).flatMap(([name, text]) => [
    ...pathsIn(fleets[name], `.${name}`).map((path) => `${path} ${text}`),
    `.${text} ${text}`,
  ]);
  expect(exit).toBe(1);
  expect(output).not.toContain('Service packaged');
  expect(refused.toSorted()).toEqual(expected.toSorted());
  // The checked fields include the addresses, ARNs, names and buckets that appear in the template.
  expect(expected.map((each) => each.split(' ')[0])).toEqual(
    expect.arrayContaining([
      '.framework.announce.webhook',
      '.framework.announce.secret',
      '.secret.routing.listener',
      '.secret.routing.record.zone',
      '.substitute.sessions.vault.bucket',
      '.substitute.sessions.maps.0',
    ]),
  );
});
