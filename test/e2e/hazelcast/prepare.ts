/**
 * Prepares the class path of a release's members: its jar from Maven Central, and the test classes compiled against
 * that jar.
 */
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { glob, mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { mustRun } from '../../../lab/namespaces/command.ts';
import { PATHS } from '../../../lab/setup/paths.ts';
import { findJdk } from '../../../lab/setup/tools.ts';
import type { Release } from './releases.ts';

const JAVA = join(import.meta.dirname, 'java');
const FOLDER = join(PATHS.work, 'versions');
const DOWNLOAD_MS = 300_000;
const COMPILE_MS = 120_000;
/** The same plugin version as in the lab's build. */
const COPY = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy';

export interface PreparedRelease {
  readonly java: string;
  readonly classPath: string;
}

const prepared = new Map<string, Promise<PreparedRelease>>();

/** Downloads and compiles what is missing, and caches it. @throws Error with the failing tool's output. */
export const prepareRelease = async (release: Release): Promise<PreparedRelease> => {
  // Two clusters may start at the same time, so they share one promise.
  const preparing = prepared.get(release.version) ?? prepare(release);
  prepared.set(release.version, preparing);
  return await preparing;
};

const prepare = async ({ version, stick }: Release): Promise<PreparedRelease> => {
  const jdk = findJdk();
  if (jdk === null) throw new Error('no JDK: see the missing tools');
  const jar = await downloadRelease(version, jdk.home);
  const own = await compileTestClasses(jar, { version, stick, javaHome: jdk.home });
  return { java: join(jdk.home, 'bin/java'), classPath: `${own}:${jar}` };
};

/** Compiles the test classes into a jar, which is cached under a hash of its inputs. @returns the jar's path */
const compileTestClasses = async (
  jar: string,
  { version, stick, javaHome }: Pick<Release, 'version' | 'stick'> & { readonly javaHome: string },
): Promise<string> => {
  const sources: string[] = [];
  for await (const file of glob(join(JAVA, `{common,${stick}}`, '**/*.java'))) sources.push(file);
  const hash = createHash('sha256').update(javaHome);
  for (const source of sources.toSorted()) hash.update(await readFile(source));
  const own = join(FOLDER, `own-${version}-${hash.digest('hex').slice(0, 16)}.jar`);
  if (existsSync(own)) return own;
  const part = await mkdtemp(join(FOLDER, 'part-'));
  const classes = join(part, 'classes');
  const signal = AbortSignal.timeout(COMPILE_MS);
  const javac = ['-nowarn', '-cp', jar, '-d', classes, ...sources];
  await mustRun(join(javaHome, 'bin/javac'), javac, { signal });
  const packed = join(part, 'own.jar');
  await mustRun(join(javaHome, 'bin/jar'), ['-cf', packed, '-C', classes, '.'], { signal });
  await rename(packed, own);
  await rm(part, { recursive: true });
  return own;
};

const downloadRelease = async (version: string, javaHome: string): Promise<string> => {
  const name = `hazelcast-${version}.jar`;
  const jar = join(FOLDER, name);
  if (existsSync(jar)) return jar;
  console.log(`first time only: downloading Hazelcast ${version} (Maven) ...`);
  const part = join(FOLDER, `part-${process.pid}-${version}`);
  const artifact = `-Dartifact=com.hazelcast:hazelcast:${version}`;
  await mustRun('mvn', ['-B', '-q', '-ntp', COPY, artifact, `-DoutputDirectory=${part}`], {
    signal: AbortSignal.timeout(DOWNLOAD_MS),
    environment: { ...ownEnvironment(), JAVA_HOME: javaHome },
  });
  // The rename is atomic, so that an interrupted download never looks like a jar.
  await rename(join(part, name), jar);
  await rm(part, { recursive: true });
  return jar;
};

const ownEnvironment = (): Record<string, string> =>
  Object.fromEntries(
    Object.entries(process.env).flatMap(([name, value]) => (value === undefined ? [] : [[name, value] as const])),
  );
