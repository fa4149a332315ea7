/** The SSM documents as deployed, with each script's file name replaced by its content. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { resolve } from 'node:path';
import * as v from 'valibot';
import { parse } from 'yaml';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const withoutComments = createRequire(import.meta.url)('../../../infra/stack/script-comments.cjs') as (
  script: string,
) => string;

export const DOCUMENTS = [
  'kill-member',
  'fence-peer',
  'stop-member',
  'start-member',
  'quarantine-member',
  'ask-host',
  'read-member',
  'hang-member',
  'check-host',
] as const;
export type DocumentName = (typeof DOCUMENTS)[number];

const Document = v.strictObject({
  schemaVersion: v.literal('2.2'),
  description: v.string(),
  parameters: v.record(
    v.string(),
    v.strictObject({
      type: v.literal('String'),
      description: v.string(),
      /** A parameter has a default if the controller does not always send it. */
      default: v.exactOptional(v.string()),
      allowedPattern: v.pipe(v.string(), v.startsWith('^'), v.endsWith('$')),
      interpolationType: v.literal('ENV_VAR'),
    }),
  ),
  mainSteps: v.array(
    v.strictObject({
      action: v.literal('aws:runShellScript'),
      name: v.string(),
      precondition: v.strictObject({ StringEquals: v.tuple([v.string(), v.string()]) }),
      inputs: v.strictObject({ timeoutSeconds: v.string(), runCommand: v.array(v.string()) }),
    }),
  ),
});

export const readDocument = (name: DocumentName): v.InferOutput<typeof Document> => {
  const file = resolve(CHECKOUT, `infra/host/${name}.yml`);
  const document = v.parse(Document, parse(readFileSync(file, 'utf8')));
  const filled = (line: string): string =>
    line.replace(/^\$\{file\((infra\/host\/[a-z-]+\.sh)\)\}$/, (_, script: string) =>
      withoutComments(readFileSync(resolve(CHECKOUT, script), 'utf8')),
    );
  return {
    ...document,
    mainSteps: document.mainSteps.map((step) => ({
      ...step,
      inputs: { ...step.inputs, runCommand: step.inputs.runCommand.map(filled) },
    })),
  };
};

/** The script that the SSM agent runs: the document's parts, joined as lines. */
export const scriptOf = (name: DocumentName): string =>
  readDocument(name)
    .mainSteps.flatMap(({ inputs }) => inputs.runCommand)
    .join('\n');

/** The script of a document in a checkout of the previous release. */
export const scriptIn = (checkout: string, name: DocumentName): string => {
  const read = (file: string): string => readFileSync(resolve(checkout, file), 'utf8');
  return [...read(`infra/host/${name}.yml`).matchAll(/\$\{file\((.+\.sh)\)\}/g)]
    .map(([, file = '']) => read(file))
    .join('\n');
};
