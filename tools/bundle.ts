/** Bundles the Lambda handlers with rolldown. Libraries are bundled as they come, without patches. */
import { rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { build, type InputOptions, type OutputOptions, type RolldownOutput } from 'rolldown';
import { librariesOf, licenceTexts } from './libraries.ts';

const CHECKOUT = resolve(import.meta.dirname, '..');

export interface Bundle {
  /** The name of the handler's file, which is also the name of the function. */
  readonly name: string;
  /** The size of all code files, including those that are loaded on demand. */
  readonly bytes: number;
  /** Absolute paths of the source files that contribute code. */
  readonly modules: readonly string[];
}

export const INPUT_OPTIONS = {
  cwd: CHECKOUT,
  platform: 'node',
  // The AWS SDK's ES modules can be tree-shaken; its CommonJS build cannot.
  resolve: { mainFields: ['module', 'main'] },
  checks: { pluginTimings: false },
} as const satisfies InputOptions;

/** Names and line breaks are kept, so that a stack trace is readable without a source map. */
export const OUTPUT_OPTIONS = {
  minify: 'dce-only',
  comments: false,
} as const satisfies OutputOptions;

/** Packaging writes the user's fleets next to each function as `fleets.js` (src/deploy/watched-fleets.ts). */
const FLEETS_MODULE = /[\\/]bundled-fleets\.ts$/;

/** Writes `DIR/NAME/index.js` for each handler, with the licences of the libraries in it. */
export const bundle = async (names: readonly string[], dir: string): Promise<readonly Bundle[]> => {
  const bundles: Bundle[] = [];
  for (const name of names) bundles.push(await bundleHandler(name, join(dir, name)));
  return bundles;
};

const bundleHandler = async (name: string, folder: string): Promise<Bundle> => {
  await rm(folder, { recursive: true, force: true });
  const built = await build({
    ...INPUT_OPTIONS,
    input: { index: `handlers/${name}.ts` },
    external: FLEETS_MODULE,
    output: {
      ...OUTPUT_OPTIONS,
      dir: folder,
      // An ES import of `node:http` also loads undici, which nearly doubles the prober's cold start.
      format: 'cjs',
      // Code that is imported on demand stays in its own files, which saves the watcher 10 MB of memory.
      chunkFileNames: 'chunk-[name].js',
      paths: (id) => (FLEETS_MODULE.test(id) ? './fleets.js' : id),
    },
  });
  const modules = modulesOf(built);
  await writeFile(join(folder, 'package.json'), '{ "type": "commonjs" }\n');
  await writeFile(join(folder, 'LICENSES'), licenceTexts(librariesOf(modules)));
  const sizes = chunksOf(built).map(({ code }) => Buffer.byteLength(code));
  return { name, bytes: sizes.reduce((sum, size) => sum + size, 0), modules };
};

const chunksOf = ({ output }: RolldownOutput) => output.filter((file) => file.type === 'chunk');

export const modulesOf = (built: RolldownOutput): readonly string[] =>
  chunksOf(built).flatMap(({ moduleIds }) => moduleIds);
