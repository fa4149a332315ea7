/**
 * Downloads and builds everything that the lab needs before it enters its namespaces, which have no network. Each part
 * has a stamp of its inputs, and is rebuilt only when they change.
 */
import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { AppName } from '../apps/apps.ts';
import { LINES, type Line, NEWEST } from '../apps/release-lines.ts';
import { mustRun, run } from '../namespaces/command.ts';
import { withLock } from './lock.ts';
import { PATHS } from './paths.ts';
import { findJdk, findPython } from './tools.ts';

const DOWNLOAD_DEADLINE_MS = 600_000;
const MEMBER_SOURCE = join(PATHS.lab, 'apps/member');
const REQUIREMENTS = join(PATHS.lab, 'setup/requirements.txt');
const TERRAFORM_PACKAGES = join(PATHS.lab, 'setup/terraform.txt');

/** Receives one line of progress. */
export type ProgressListener = (line: string) => void;

interface Part {
  readonly folder: string;
  readonly sources: readonly string[];
  readonly announcement: string;
  readonly make: (signal: AbortSignal) => Promise<void>;
}

/**
 * Builds the members and the Python environment if needed. Safe to run concurrently.
 * @param lines the release lines to build. An older line is needed only for a scenario that runs on it.
 * @throws Error with the failing tool's output; the next run starts that part again.
 */
export const prepare = async (
  lines: readonly Line[] = [NEWEST],
  say: ProgressListener = console.log,
): Promise<void> => {
  await exclusively(async () => {
    await Promise.all([makeMembers(lines, say), makeIfChanged(ENVIRONMENT, say)]);
  });
};

/** Builds only the Python environment, for tests of the AWS wire protocol. @throws Error with pip's output */
export const prepareMoto = async (): Promise<void> =>
  await exclusively(async () => await makeIfChanged(ENVIRONMENT, console.log));

/** Installs OpenTofu and the AWS provider. @throws Error with micromamba's output */
export const prepareTerraform = async (): Promise<void> =>
  await exclusively(async () => await makeIfChanged(TERRAFORM, console.log));

/** Installs a clean Debian, as root. @throws Error with debootstrap's output */
export const prepareDebian = async (): Promise<void> =>
  await exclusively(async () => await makeIfChanged(DEBIAN, console.log));

export interface MavenProject {
  /** The folder with `pom.xml`. */
  readonly source: string;
  /** Where `member.jar` and `lib/` go. */
  readonly folder: string;
  /** The project's name in progress messages. */
  readonly title: string;
  /** Folders of Java sources outside the project's own `src/main`. */
  readonly shared?: readonly string[];
  readonly properties?: readonly string[];
}

/** Builds a project unless its sources are unchanged. @throws Error with Maven's output */
export const prepareProject = async (project: MavenProject, say: ProgressListener = console.log): Promise<void> =>
  await exclusively(async () => await makeIfChanged(await partOf(project), say));

export const SPRING_PROJECT: MavenProject = {
  source: join(PATHS.lab, 'apps/spring'),
  folder: PATHS.spring,
  title: 'the Spring Boot application',
  shared: [join(MEMBER_SOURCE, 'src/main'), join(MEMBER_SOURCE, `src/line-${NEWEST}`)],
  properties: [`-Dhazelcast.version=${LINES[NEWEST].version}`],
};

export const CAS_PROJECT: MavenProject = {
  source: join(PATHS.lab, 'apps/cas'),
  folder: PATHS.cas,
  title: 'Apereo CAS',
  shared: [join(MEMBER_SOURCE, 'src/main'), join(MEMBER_SOURCE, `src/line-${NEWEST}`)],
};

const PROJECTS = { spring: SPRING_PROJECT, cas: CAS_PROJECT };

/** Builds all that a fleet with this application needs. @throws Error with the failing tool's output */
export const prepareFleet = async (app: AppName = 'plain', line: Line = NEWEST): Promise<void> => {
  await prepare([line]);
  if (app !== 'plain') await prepareProject(PROJECTS[app]);
};

const exclusively = async (work: () => Promise<void>): Promise<void> => await withLock('prepare', work);

/** The builds run in sequence, because they share Maven's download folder. */
const makeMembers = async (lines: readonly Line[], say: ProgressListener): Promise<void> => {
  for (const line of lines) await makeIfChanged(await partOf(memberOf(line)), say);
};

const memberOf = (line: Line): MavenProject => ({
  source: MEMBER_SOURCE,
  folder: PATHS.member(line),
  title: `the API server with Hazelcast ${LINES[line].version}`,
  shared: [join(MEMBER_SOURCE, `src/line-${line}`)],
  properties: [`-Dlab.line=${line}`, `-Dhazelcast.version=${LINES[line].version}`],
});

const partOf = async (project: MavenProject): Promise<Part> => {
  const { source, folder, title, shared = [] } = project;
  const files = await Promise.all([join(source, 'src/main'), ...shared].map(filesBelow));
  return {
    folder,
    sources: [join(source, 'pom.xml'), ...files.flat()],
    announcement: `building ${title} (Maven)`,
    make: async (signal) => await runMaven(project, signal),
  };
};

const filesBelow = async (folder: string): Promise<readonly string[]> => {
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return files.map((file) => join(file.parentPath, file.name)).sort();
};

const makeIfChanged = async (part: Part, say: ProgressListener): Promise<void> => {
  const stampFile = join(part.folder, 'made-from.sha256');
  const stamp = await stampOf(part.sources);
  if ((await readFile(stampFile, 'utf8').catch(() => '')) === stamp) return;
  say(`first time only: ${part.announcement} ...`);
  const startedAtMs = Date.now();
  await rm(part.folder, { recursive: true, force: true });
  await mkdir(part.folder, { recursive: true });
  await part.make(AbortSignal.timeout(DOWNLOAD_DEADLINE_MS));
  // The stamp is written last, so that an interrupted build has no stamp and is repeated.
  await writeFile(stampFile, stamp);
  say(`first time only: done in ${Math.round((Date.now() - startedAtMs) / 1000)} s`);
};

const stampOf = async (files: readonly string[]): Promise<string> => {
  const hash = createHash('sha256');
  for (const file of files) hash.update(`${file}\0`).update(await readFile(file));
  return hash.digest('hex');
};

const runMaven = async ({ source, folder, properties = [] }: MavenProject, signal: AbortSignal): Promise<void> => {
  const jdk = findJdk();
  // Maven exits before the JVM's optimizing compiler would pay off.
  const MAVEN_OPTS = `-XX:TieredStopAtLevel=1 ${process.env['MAVEN_OPTS'] ?? ''}`;
  const environment = { ...ownEnvironment(), MAVEN_OPTS, ...(jdk && { JAVA_HOME: jdk.home }) };
  const options = { cwd: source, environment, signal };
  const goals = ['-B', '-q', '-ntp', 'package', `-Dlab.output=${folder}`, ...properties];
  // Maven runs offline first, because a change of the sources alone needs no new downloads.
  const offline = await run('mvn', ['-o', ...goals], options);
  if (offline.exitCode === 0) return;
  const { exitCode, stdout, stderr } = await run('mvn', goals, options);
  if (exitCode !== 0) throw new Error(mavenFailure(`${stdout}${stderr}`));
};

const UNREACHED = /Could not transfer|Unknown host|Connection refused|timed out/i;

/**
 * Maven's first error, plus a hint if it reached no repository: Maven ignores the proxy settings that npm and pip use.
 */
const mavenFailure = (said: string): string => {
  const [first = said] = /\[ERROR\].*/.exec(said) ?? [];
  if (!UNREACHED.test(said)) return `Maven failed: ${first}`;
  const proxy = process.env['HTTPS_PROXY'] ?? process.env['https_proxy'] ?? '';
  const { hostname = 'HOST', port = 'PORT' } = URL.parse(proxy) ?? {};
  const options = `-Dhttps.proxyHost=${hostname} -Dhttps.proxyPort=${port || '80'}`;
  return `Maven reaches no repository. Behind a proxy: export MAVEN_OPTS="${options}", then again. It said: ${first}`;
};

const makeVenv = async (signal: AbortSignal): Promise<void> => {
  const python = findPython();
  if (python === null) throw new Error('no suitable Python: see the missing tools');
  await mustRun(python, ['-m', 'venv', PATHS.venv], { signal });
  // Python compiles a module on its first import. The lab imports only a few of moto's services.
  const pip = ['-m', 'pip', 'install', '--quiet', '--no-compile', '--disable-pip-version-check'];
  const options = [...pip, '-r', REQUIREMENTS];
  const { exitCode, stderr } = await run(join(PATHS.venv, 'bin/python'), options, { signal });
  if (exitCode === 0) return;
  const said = stderr.match(/^ERROR.*/gm)?.at(-1) ?? stderr;
  throw new Error(`pip cannot install moto. Behind a proxy it needs HTTPS_PROXY. It said: ${said}`);
};

const ENVIRONMENT: Part = {
  folder: PATHS.venv,
  sources: [REQUIREMENTS],
  announcement: 'installing moto (pip)',
  make: makeVenv,
};

const TERRAFORM: Part = {
  folder: PATHS.terraform,
  sources: [TERRAFORM_PACKAGES],
  announcement: 'installing OpenTofu and the AWS provider, a download of 340 MB (micromamba)',
  make: async (signal) => {
    const from = ['--override-channels', '--channel', 'conda-forge', '--file', TERRAFORM_PACKAGES];
    await mustRun('micromamba', ['create', '--yes', '--quiet', '--prefix', PATHS.terraform, ...from], { signal });
  },
};

const DEBIAN: Part = {
  folder: PATHS.debian,
  sources: [],
  announcement: 'installing a clean Debian 12 (debootstrap)',
  make: async (signal) => {
    const minimal = ['--variant=minbase', '--include=systemd,systemd-sysv,dbus'];
    await mustRun('debootstrap', [...minimal, 'bookworm', PATHS.debian, 'http://deb.debian.org/debian'], { signal });
  },
};

const ownEnvironment = (): Record<string, string> =>
  Object.fromEntries(Object.entries(process.env).filter((entry): entry is [string, string] => entry[1] !== undefined));
