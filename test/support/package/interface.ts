/** Lists what users and their scripts depend on, one fact a line: flags, JSON fields, events, metrics and stack outputs. */
import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { toJsonSchema } from '@valibot/to-json-schema';
import { CommandReply } from '../../../src/api/reply.ts';
import { Incident } from '../../../src/core/model/stored/history.ts';
import { DoctorReport } from '../../../src/doctor/report.ts';
import { CommandsReport } from '../../../src/views/commands.ts';
import { ExplainReport } from '../../../src/views/explain.ts';
import { FailoverReport } from '../../../src/views/failover.ts';
import { PlanReport } from '../../../src/views/plan.ts';
import { ProbeReport } from '../../../src/views/probe.ts';
import { newFile, quorate, watched } from '../cli/cli.ts';
import { stateWith } from '../region/states.ts';
import { packaged } from './packaged.ts';
import { Template } from './template.ts';

type Facts = readonly string[];

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
}

const readJson = (file: string): unknown => JSON.parse(readFileSync(file, 'utf8'));

/** Lists the path of every field in a schema, and the allowed values of each enum field. */
const schemaFacts = (path: string, schema: Schema): Facts => [
  path,
  ...(schema.enum ?? [schema.const ?? []].flat()).map((value) => `${path} = ${String(value)}`),
  ...Object.entries(schema.properties ?? {}).flatMap(([name, inner]) => schemaFacts(`${path}.${name}`, inner)),
  ...[schema.items ?? [], schema.additionalProperties ?? [], schema.anyOf ?? [], schema.oneOf ?? []]
    .flat()
    .flatMap((inner) => schemaFacts(path, inner)),
];

/**
 * Lists the field paths of a JSON value, two levels deep. Deeper fields mirror the stored state, which has its own
 * compatibility tests.
 */
const valueFacts = (path: string, value: unknown, depth = 2): Facts => {
  if (Array.isArray(value)) return [path, ...value.flatMap((each) => valueFacts(path, each, depth))];
  if (typeof value !== 'object' || value === null || depth === 0) return [path];
  return Object.entries(value).flatMap(([name, inner]) => valueFacts(`${path}.${name}`, inner, depth - 1));
};

const flagFacts = async (): Promise<Facts> => {
  const { out } = await quorate('--help');
  const commands = Array.from(out.matchAll(/^ {2}([a-z]+) {2,}\S/gm), ([, name = '']) => name);
  const facts: string[] = [];
  for (const command of commands.filter((name) => name !== 'help')) {
    const help = (await quorate(command, '--help')).out;
    const flags = Array.from(help.matchAll(/^ {2}(?:-\w, )?(--[\w-]+)/gm), ([, flag]) => flag);
    facts.push(...flags.map((flag) => `flag ${command} ${flag}`));
  }
  return facts;
};

const SHOP = 'fleets:\n  shop: { group: shop-asg, networks: [10.0.0.0/16], member: { service: a.service } }';

/** The caller must first start a mock AWS endpoint, because this function runs `audit`, which calls AWS. */
const outputFacts = async (): Promise<Facts> => {
  const store = await watched(stateWith(1));
  const runs = [['status'], ['history'], ['check'], ['pause'], ['resume'], ['audit', '--fleets', newFile(SHOP)]];
  const facts: string[] = [];
  for (const args of runs) {
    const { out } = await quorate(...args, '--store', store, '--json');
    facts.push(...valueFacts(`json ${args[0]}`, JSON.parse(out)));
  }
  return facts;
};

const REPLIES = {
  CommandReply,
  DoctorReport,
  ExplainReport,
  FailoverReport,
  Incident,
  OrdersReport: CommandsReport,
  PlanReport,
  ProbeReport,
};

/** Reads the metric names from the source code, because most metrics are published only during a failure. */
const metricFacts = (): Facts => {
  const source = readFileSync('src/aws/telemetry/report-metrics.ts', 'utf8');
  const names = source.matchAll(/MetricName: '(\w+)'|\b([A-Z][a-z]\w+): /g);
  return Array.from(names, ([, literal, key]) => `metric ${key ?? literal}`).filter(
    (fact) => !/ (Timestamp|Dimensions|Name|Values?|Unit|MetricName)$/.test(fact),
  );
};

const stackFacts = (): Facts => {
  const template = new Template(packaged('example').out);
  const { Outputs } = readJson(template.file) as { Outputs: object };
  const functions = template.ofType('AWS::Lambda::Function');
  return [
    ...Object.keys(Outputs).map((name) => `output ${name}`),
    ...functions.map(({ Properties }) => `function ${String(Properties['FunctionName'])}`),
  ];
};

export const interfaceFacts = async (): Promise<Facts> => {
  const facts = [
    ...(await flagFacts()),
    ...(await outputFacts()),
    ...Object.entries(REPLIES).flatMap(([name, schema]) =>
      schemaFacts(`reply ${name}`, toJsonSchema(schema, { errorMode: 'ignore' }) as Schema),
    ),
    ...globSync('docs/events/*.schema.json').flatMap((file) =>
      schemaFacts(`event ${basename(file, '.schema.json')}`, readJson(file) as Schema),
    ),
    ...schemaFacts('file', readJson('docs/fleets.schema.json') as Schema),
    ...metricFacts(),
    ...stackFacts(),
    ...Object.keys((readJson('package.json') as { scripts: object }).scripts).map((name) => `script ${name}`),
  ];
  return [...new Set(facts)].toSorted();
};
