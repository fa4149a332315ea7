/** Reads the resources of a packaged template. */
import { readFile } from 'node:fs/promises';
import * as v from 'valibot';

const Template = v.object({
  Resources: v.record(
    v.string(),
    v.object({ Type: v.string(), Properties: v.optional(v.record(v.string(), v.unknown()), {}) }),
  ),
});

export type PackagedResources = v.InferOutput<typeof Template>['Resources'];

export const readResources = async (file: string): Promise<PackagedResources> =>
  v.parse(Template, JSON.parse(await readFile(file, 'utf8'))).Resources;

/** `quorate-STAGE`. The template does not name its stack, but the state table is named after it. */
export const stackNameOf = (resources: PackagedResources): string =>
  String(resources['StateTable']?.Properties['TableName']).replace(/-state$/, '');
