/**
 * Runs the packaging command as a user would, in a separate folder and, if the kernel allows it, without network
 * access.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { inject } from 'vitest';
import { once } from './once.ts';

/**
 * Returns a command prefix that runs a process in an empty network namespace, to prove that packaging works offline.
 * The prefix is empty if the machine cannot create a namespace.
 */
const noNetwork = (): readonly string[] =>
  spawnSync('unshare', ['-Urn', 'true']).status === 0 ? ['unshare', '-Urn'] : [];

export interface Ran {
  readonly exit: number | null;
  readonly output: string;
}

/** Runs Node in `folder` without network and without anything that looks like AWS credentials. */
export const runOffline = (folder: string, ...args: readonly string[]): Ran => {
  const [file = '', ...rest] = [...noNetwork(), process.execPath, ...args];
  const { PATH, HOME } = process.env;
  const { status, stdout, stderr } = spawnSync(file, rest, {
    cwd: folder,
    encoding: 'utf8',
    // The compile cache cuts the CPU time of packaging by a quarter.
    env: { PATH, HOME, NODE_COMPILE_CACHE: join(inject('scratch'), 'compiled') },
  });
  return { exit: status, output: `${stdout}${stderr}` };
};

/**
 * Returns the folder of the built Lambda functions. If the test runner has not set `BUILT_FUNCTIONS`, they are built
 * once.
 */
export const builtFunctions = (): string => {
  const built = process.env['BUILT_FUNCTIONS'];
  if (built !== undefined) return built;
  const { folder, result } = once('functions', (made) =>
    runOffline(process.cwd(), 'tools/build.ts', '--fleets', EXAMPLE, '--out', join(made, 'dist')),
  );
  if (result.exit !== 0) throw new Error(`the build failed:\n${result.output}`);
  return join(folder, 'dist');
};

/**
 * Returns a folder of empty handlers. The template does not depend on the code, and zipping the real code takes two
 * thirds of the packaging time.
 */
const emptyFunctions = (): string => {
  const { folder } = once('empty-functions', (made) => {
    for (const file of readdirSync('handlers').filter((each) => each.endsWith('.ts'))) {
      const handler = join(made, 'dist', basename(file, '.ts'));
      mkdirSync(handler, { recursive: true });
      writeFileSync(join(handler, 'index.js'), 'exports.handler = async () => {};\n');
    }
    return null;
  });
  return join(folder, 'dist');
};

const packageWith =
  (functions: () => string) =>
  (out: string, fleets: string, ...more: readonly string[]): Ran => {
    const args = ['--fleets', fleets, '--out', out, '--functions', functions(), ...more];
    return runOffline(process.cwd(), 'tools/package.ts', ...args);
  };

/** Runs the equivalent of `npm run package`, and writes the output to the given folder. */
export const packageInto = packageWith(builtFunctions);

/** Like `packageInto`, for tests that read only the template. */
export const templateInto = packageWith(emptyFunctions);

const EXAMPLE = 'fleets.example.yml';

export interface Resource {
  readonly DependsOn?: string | readonly string[];
  readonly Type: string;
  readonly Properties: Readonly<Record<string, unknown>>;
  readonly DeletionPolicy?: string;
}

export interface Statement {
  readonly Sid: string;
  readonly Effect: string;
  readonly Action: string | readonly string[];
  readonly Resource: unknown;
  readonly Condition?: unknown;
}

export class Template {
  readonly file: string;
  readonly resources: Readonly<Record<string, Resource>>;
  constructor(folder: string) {
    this.file = join(folder, 'cloudformation-template-update-stack.json');
    const text = readFileSync(this.file, 'utf8');
    this.resources = (JSON.parse(text) as { Resources: Record<string, Resource> }).Resources;
  }

  ofType(type: string): readonly Resource[] {
    return Object.values(this.resources).filter((resource) => resource.Type === type);
  }

  propertiesOf(id: string): Readonly<Record<string, unknown>> {
    const found = this.resources[id];
    if (found === undefined) throw new Error(`no ${id} in the template`);
    return found.Properties;
  }

  statementsOf(role: string): readonly Statement[] {
    const policies = this.propertiesOf(role)['Policies'] as {
      PolicyDocument: { Statement: Statement[] };
    }[];
    return policies.flatMap((policy) => policy.PolicyDocument.Statement);
  }

  statement(role: string, sid: string): Statement {
    const found = this.statementsOf(role).find((statement) => statement.Sid === sid);
    if (found === undefined) throw new Error(`no statement ${sid} in ${role}`);
    return found;
  }
}

/** Lists the file names in a zip archive by reading its central directory (APPNOTE 4.3.12). */
export const zipEntries = (path: string): readonly string[] => {
  const zip = readFileSync(path);
  const names: string[] = [];
  const signature = Buffer.from('PK\u0001\u0002', 'latin1');
  for (let at = zip.indexOf(signature); at !== -1; at = zip.indexOf(signature, at + 46)) {
    names.push(zip.toString('utf8', at + 46, at + 46 + zip.readUInt16LE(at + 28)));
  }
  return names.toSorted();
};
