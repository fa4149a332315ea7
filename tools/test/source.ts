/** Reads the checkout: the digest of each file, and the files that it names. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';

export interface SourceFile {
  readonly digest: string;
  /** The files that this code imports, starts or reads by name. */
  readonly names: readonly string[];
}

export interface Source {
  /** The commit, followed by `-changed` if tracked files differ from it. */
  readonly revision: string;
  /** Every file, whether committed or not. Files that git ignores are left out. */
  readonly files: ReadonlyMap<string, SourceFile>;
}

const CODE = /\.[cm]?[jt]s$/;
const COMMENT_LINE = /^\s*(?:\/\*\*|\*|\/\/).*$/gm;
const PATH = /[\w./-]+\.(?:[cm]?[jt]s|json)\b/g;
/** A test that starts `npm run NAME` reads the file of that script. */
const NPM_RUN = /'run',(?: '--[\w-]+',)* '([\w:-]+)'/g;

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true;
const isExecutable = (path: string): boolean => (statSync(path).mode & 0o100) !== 0;

/** @throws Error outside a git checkout */
export const readSource = (checkout: string): Source => {
  const git = (...args: readonly string[]): string =>
    execFileSync('git', args, { cwd: checkout, encoding: 'utf8', stdio: 'pipe' });
  const listed = git('ls-files', '-z', '--cached', '--others', '--exclude-standard').split('\0');
  const present = listed.filter((file) => file !== '' && isFile(join(checkout, file))).toSorted();
  const byName = Map.groupBy(present, (file) => posix.basename(file));
  const manifest = present.includes('package.json') ? readFileSync(join(checkout, 'package.json'), 'utf8') : '{}';
  const { scripts = {} }: { scripts?: Readonly<Record<string, string>> } = JSON.parse(manifest);

  /** A path that is not relative to its file may be joined to any folder, so it names every file that ends with it. */
  const resolve = (path: string, from: string): readonly string[] => {
    const candidates = byName.get(posix.basename(path)) ?? [];
    const relative = posix.join(posix.dirname(from), path);
    if (path.startsWith('.') && candidates.includes(relative)) return [relative];
    const end = `/${path.replace(/^[./]*\//, '')}`;
    return candidates.filter((file) => `/${file}`.endsWith(end));
  };
  const read = (file: string): SourceFile => {
    const content = readFileSync(join(checkout, file));
    const code = CODE.test(file) ? content.toString().replaceAll(COMMENT_LINE, '') : '';
    const commands = [...code.matchAll(NPM_RUN)].map(([, name = '']) => scripts[name] ?? '');
    const paths = [code, ...commands].flatMap((text) => text.match(PATH) ?? []);
    const digest = `${hash('sha256', content)} ${isExecutable(join(checkout, file))}`;
    return { digest, names: paths.flatMap((path) => resolve(path, file)) };
  };
  return {
    revision: git('describe', '--always', '--abbrev=12', '--exclude=*', '--dirty=-changed').trim(),
    files: new Map(present.map((file) => [file, read(file)])),
  };
};
