/** Each handler and everything it uses -> one ESM file that Lambda loads without looking any further. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type BuildOptions, build, type Metafile, type OutputFile, type Plugin } from 'esbuild';
import * as v from 'valibot';
import { builtins } from './builtins.ts';
import { pureSchemas } from './pure-schemas.ts';

const CHECKOUT = resolve(import.meta.dirname, '..');

export interface Bundle {
  /** Function name: the handler's file name. */
  readonly name: string;
  /** What a cold start reads and compiles. */
  readonly bytes: number;
  readonly gzipBytes: number;
  /** What the first file was made of. */
  readonly inputs: Metafile['outputs'][string]['inputs'];
}

interface Part {
  readonly source: string;
  /** The functions that may ask for it. */
  readonly of: readonly string[];
}

/** What a cold start does without: loaded by the few invocations that need it, from a file of its own beside the function. */
const PARTS: Readonly<Record<string, Part>> = {
  // Only for fleets whose users are led by DNS records.
  'route-53': {
    source: 'src/adapters/aws/routing/route-53.ts',
    of: ['alarm', 'command', 'query', 'schedule'],
  },
  // Once a day.
  audits: { source: 'src/compose/audits.ts', of: ['alarm'] },
};

/** Modules for Node with all that they use in them. */
export const ESM_OPTIONS = {
  absWorkingDir: CHECKOUT,
  bundle: true,
  platform: 'node',
  format: 'esm',
  // The SDK's CommonJS build is twice as large and twice as slow to load.
  mainFields: ['module', 'main'],
  legalComments: 'none',
  // A CommonJS dependency calls `require`, which a module does not have.
  banner: {
    js: "import{createRequire as __createRequire}from'node:module';const require=__createRequire(import.meta.url);",
  },
  logLevel: 'warning',
} as const satisfies BuildOptions;

export const LAMBDA_OPTIONS = {
  ...ESM_OPTIONS,
  target: 'node24',
  minify: true,
} as const satisfies BuildOptions;

/**
 * Writes `DIR/NAME/index.js` for each name, and a `package.json` beside it that says it is a module (Lambda looks
 * for `.js`). All in one go: what they share, mostly the SDK, is read and parsed once.
 * @throws when esbuild finds an error, or a plugin finds nothing to do.
 */
export const bundle = async (names: readonly string[], dir: string): Promise<readonly Bundle[]> => {
  for (const name of names) await rm(join(dir, name), { recursive: true, force: true });
  const { metafile, outputFiles } = await build({
    ...LAMBDA_OPTIONS,
    entryPoints: Object.fromEntries([
      ...names.map((name) => [`${name}/index`, `handlers/${name}.ts`] as const),
      ...Object.entries(PARTS).flatMap(([part, { source, of }]) =>
        of.filter((name) => names.includes(name)).map((name) => [`${name}/${part}`, source]),
      ),
    ]),
    outdir: dir,
    metafile: true,
    write: false,
    plugins: [
      builtins,
      pureSchemas,
      environmentCredentials,
      regionalEndpoints,
      noEventStreams,
      withoutIdleParts,
      versionsOnly,
      fleetsBeside,
      onDemand,
    ],
  });
  return await Promise.all(
    names.map(async (name) => {
      const files = outputFiles.filter(({ path }) => dirname(path) === resolve(dir, name));
      return await write(name, join(dir, name), files, metafile);
    }),
  );
};

const write = async (
  name: string,
  folder: string,
  files: readonly OutputFile[],
  metafile: Metafile,
): Promise<Bundle> => {
  await mkdir(folder, { recursive: true });
  await writeFile(join(folder, 'package.json'), '{ "type": "module" }\n');
  for (const { path, contents } of files) await writeFile(path, contents);
  const index = files.find(({ path }) => basename(path) === 'index.js');
  if (index === undefined) throw new Error(`esbuild wrote no ${name}/index.js`);
  const { length: bytes } = index.contents;
  const gzipBytes = gzipSync(index.contents, { level: 9 }).length;
  const output = Object.entries(metafile.outputs).find(
    ([path]) => resolve(CHECKOUT, path) === index.path,
  );
  return { name, bytes, gzipBytes, inputs: output?.[1].inputs ?? {} };
};

/** In Lambda credentials come from the environment; the other ways would be a quarter of the bundle. */
export const environmentCredentials: Plugin = {
  name: 'environment-credentials',
  setup: (bundler) => {
    bundler.onLoad({ filter: /credential-provider-node[\\/]dist-es[\\/]index\.js$/ }, () => ({
      contents: "export { fromEnv as defaultProvider } from '@aws-sdk/credential-provider-env';",
      resolveDir: CHECKOUT,
    }));
  },
};

/** What the host names of a region's services begin with, by the client's name. */
export const HOSTS: Readonly<Record<string, string>> = {
  'auto-scaling': 'autoscaling',
  cloudwatch: 'monitoring',
  dynamodb: 'dynamodb',
  ec2: 'ec2',
  'elastic-load-balancing-v2': 'elasticloadbalancing',
  eventbridge: 'events',
  lambda: 'lambda',
  ssm: 'ssm',
};

/**
 * The SDK has rules for the endpoints of every partition, with FIPS and without, and an interpreter for them. Deploying refuses
 * other partitions, and the functions' settings are ours.
 */
export const regionalEndpoints: Plugin = {
  name: 'regional-endpoints',
  setup: (bundler) => {
    const filter = /[\\/]client-[^\\/]+[\\/]dist-es[\\/]endpoint[\\/]endpointResolver\.js$/;
    bundler.onLoad({ filter }, ({ path }) => {
      const host = HOSTS[/client-([^\\/]+)/.exec(path)?.[1] ?? ''];
      if (host === undefined) return undefined;
      const contents = `export const defaultEndpointResolver = ({ Endpoint, Region }) => ({
        url: new URL(Endpoint ?? \`https://${host}.\${Region}.amazonaws.com\`), properties: {}, headers: {},
      });`;
      return { contents };
    });
    // What only rules call, and the table of partitions with it, stays for a side effect that clients with rules have as well.
    bundler.onResolve({ filter: /^\.\/util-endpoints\/aws$/ }, ({ path, resolveDir }) => ({
      path: join(resolveDir, `${path}.js`),
      sideEffects: false,
    }));
  },
};

/**
 * None of our calls answers with a stream of events; what the client of Lambda has for those that do weighs 20 KiB. It still
 * asks for two functions when it is made.
 */
const noEventStreams: Plugin = {
  name: 'no-event-streams',
  setup: (bundler) => {
    bundler.onResolve({ filter: /^@smithy\/core\/event-streams$/ }, ({ path }) => ({
      path,
      namespace: 'no-event-streams',
    }));
    bundler.onLoad({ filter: /.*/, namespace: 'no-event-streams' }, () => ({
      contents: `
        const missing = () => { throw new Error('this bundle reads no streams of events'); };
        export const resolveEventStreamSerdeConfig = (config) => config;
        export const eventStreamSerdeProvider = missing;
        export const EventStreamSerde = missing;`,
    }));
  },
};

/** Parts of the SDK that run in no function of ours, by the module that asks for them: 15 KiB in each bundle. */
const IDLE: readonly {
  readonly module: RegExp;
  readonly importer: RegExp;
  readonly contents: string;
}[] = [
  {
    // Of endpoints that a service names itself; DynamoDB's are known.
    module: /^@aws-sdk\/endpoint-cache$/,
    importer: /middleware-endpoint-discovery/,
    contents: 'export class EndpointCache {}',
  },
  {
    // For global endpoints of EventBridge; ours are a region's.
    module: /^@aws-sdk\/signature-v4-multi-region$/,
    importer: /client-eventbridge/,
    contents: "export { SignatureV4 as SignatureV4MultiRegion } from '@smithy/signature-v4';",
  },
  {
    // A function has no home folder with profiles in it.
    module: /\/loadSharedConfigFiles$/,
    importer: /[\\/]config[\\/]/,
    contents: `export const loadSharedConfigFiles = async () => ({ configFile: {}, credentialsFile: {} });
      export const CONFIG_PREFIX_SEPARATOR = '.';`,
  },
  {
    // For calls that are slowed down after throttling; ours are tried again at the next tick.
    module: /\/DefaultRateLimiter$/,
    importer: /util-retry/,
    contents: 'export class DefaultRateLimiter {}',
  },
  {
    // For a Node without crypto.
    module: /\/Sha256Js$/,
    importer: /Sha256Node/,
    contents: 'export const Sha256Js = null;',
  },
];

export const withoutIdleParts: Plugin = {
  name: 'without-idle-parts',
  setup: (bundler) => {
    for (const [index, { module, importer, contents }] of IDLE.entries()) {
      const namespace = `idle-${index}`;
      bundler.onResolve({ filter: module }, ({ path, importer: from }) =>
        importer.test(from) ? { path, namespace } : undefined,
      );
      bundler.onLoad({ filter: /.*/, namespace }, () => ({ contents, resolveDir: CHECKOUT }));
    }
  },
};

const Package = v.object({ version: v.string() });

/** Each client reads its package.json for its version, and carries 2 KiB of scripts and dependencies with it. */
export const versionsOnly: Plugin = {
  name: 'versions-only',
  setup: (bundler) => {
    bundler.onLoad({ filter: /[\\/]@aws-sdk[\\/][^\\/]+[\\/]package\.json$/ }, async ({ path }) => {
      const { version } = v.parse(Package, JSON.parse(await readFile(path, 'utf8')));
      return { contents: JSON.stringify({ version }), loader: 'json' };
    });
  },
};

/** The empty list of the source tree is replaced by a file beside the function, which packaging writes for its fleets. */
const fleetsBeside: Plugin = {
  name: 'fleets-beside',
  setup: (bundler) => {
    bundler.onResolve({ filter: /[\\/]bundled-fleets\.ts$/ }, () => ({
      path: './fleets.js',
      external: true,
    }));
  },
};

const onDemand: Plugin = {
  name: 'on-demand',
  setup: (bundler) => {
    bundler.onResolve({ filter: /\.ts$/ }, ({ kind, path }) => {
      const part = basename(path, '.ts');
      return kind === 'dynamic-import' && part in PARTS
        ? { path: `./${part}.js`, external: true }
        : undefined;
    });
  },
};
