/**
 * Writes the files that accompany the fleets file in a team's repository: package.json, README.md and .gitignore.
 * Existing files are not overwritten. If Quorate was installed from a tarball, the tarball is copied into the
 * repository and its path in the npm manifests is updated.
 */
import { copyFileSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, isAbsolute, join, relative, resolve } from 'node:path';
import * as v from 'valibot';
import { HOME } from '../../../deploy/home.ts';

const Installed = v.object({
  packages: v.object({ 'node_modules/quorate': v.object({ resolved: v.string() }) }),
});

/**
 * Returns the npm spec that installs the running version of Quorate in `folder`: the spec it was installed from, or the
 * checkout itself. It is never a bare version, which npm would look up in its registry, where the name is not ours.
 */
export const specFor = (folder: string, home: string = HOME): string => withoutCredentials(installedSpec(folder, home));

/**
 * Removes the parts of a URL that can hold a password, a token or a signature: the user information and the query. An
 * SSH URL keeps its user name, which is no secret and is needed to log in.
 */
const withoutCredentials = (spec: string): string => {
  const [, scheme, user = '', rest = ''] = /^([\w+]+:\/\/)(?:([^/]*)@)?(.*)$/.exec(spec) ?? [];
  if (scheme === undefined) return spec;
  const login = scheme.includes('ssh') && user !== '' ? `${user.replace(/:.*/, '')}@` : '';
  return `${scheme}${login}${rest.replace(/\?[^#]*/, '')}`;
};

const installedSpec = (folder: string, home: string): string => {
  const modules = resolve(home, '..');
  const record = join(modules, '.package-lock.json');
  const checkout = `file:${relative(folder, home)}`;
  if (basename(modules) !== 'node_modules' || !existsSync(record)) return checkout;
  const parsed = v.safeParse(Installed, JSON.parse(readFileSync(record, 'utf8')));
  if (!parsed.success) return checkout;
  const { resolved } = parsed.output.packages['node_modules/quorate'];
  if (!resolved.startsWith('file:')) return resolved;
  const path = resolved.slice('file:'.length);
  return `file:${relative(folder, isAbsolute(path) ? path : resolve(modules, '..', path))}`;
};

/** @returns the files that were written */
export const writeRepository = (folder: string, notes: string[]): readonly string[] => [
  ...writePackage(folder, notes),
  ...vendorTarball(folder),
  ...writeReadme(folder),
  ...writeIgnored(folder),
];

const writePackage = (folder: string, notes: string[]): readonly string[] =>
  writeNew(join(folder, 'package.json'), () => {
    if (specFor(folder) !== installedSpec(folder, HOME)) {
      notes.push(
        "package.json has Quorate's install URL without its credentials and query: give npm or git access in another way, or install from a tarball",
      );
    }
    const content = {
      name: basename(resolve(folder)).toLowerCase(),
      private: true,
      devDependencies: { quorate: specFor(folder) },
    };
    return `${JSON.stringify(content, null, 2)}\n`;
  });

const Manifest = v.object({ devDependencies: v.object({ quorate: v.string() }) });

/**
 * If Quorate was installed from a tarball outside the repository, copies that tarball to `vendor/` and points the npm
 * manifests at the copy. Otherwise `npm ci` would fail in a clone, which lacks the tarball.
 */
const vendorTarball = (folder: string): readonly string[] => {
  const manifests = ['package.json', 'package-lock.json'].map((name) => join(folder, name));
  const text = readFileSync(join(folder, 'package.json'), 'utf8');
  const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), Manifest), text);
  const spec = parsed.success ? parsed.output.devDependencies.quorate : '';
  const [, path] = /^file:((?:\.\.)?\/.*\.tgz)$/.exec(spec) ?? [];
  if (path === undefined || !existsSync(resolve(folder, path))) return [];
  const copy = `vendor/${basename(path)}`;
  mkdirSync(join(folder, 'vendor'), { recursive: true });
  copyFileSync(resolve(folder, path), join(folder, copy));
  const changed = manifests.filter((file) => existsSync(file));
  for (const file of changed) {
    const before = readFileSync(file, 'utf8');
    writeFileSync(file, before.replaceAll(JSON.stringify(spec), JSON.stringify(`file:${copy}`)));
  }
  return [join(folder, copy), ...changed];
};

const README = `# What Quorate watches

\`fleets.yml\` says which clusters Quorate monitors, and where it runs. After each change, run \`npx --no-install quorate check\`.

CI deploys what is on the main branch, with Node 24 and credentials of the account:

\`\`\`
npm ci
npx --no-install quorate check
npx --no-install quorate deploy
\`\`\`

To see the clusters' health, run \`npx --no-install quorate status\`. The manual is in \`node_modules/quorate/docs\`.
`;

const writeReadme = (folder: string): readonly string[] => writeNew(join(folder, 'README.md'), () => README);

const writeNew = (file: string, content: () => string): readonly string[] => {
  if (existsSync(file)) return [];
  writeFileSync(file, content());
  return [file];
};

const IGNORED = ['node_modules/', '.quorate/', '.quorate-recordings/'];

const writeIgnored = (folder: string): readonly string[] => {
  const file = join(folder, '.gitignore');
  const before = existsSync(file) ? readFileSync(file, 'utf8') : '';
  const missing = IGNORED.filter((line) => !before.split(/\r?\n/).includes(line));
  if (missing.length === 0) return [];
  const end = before === '' || before.endsWith('\n') ? '' : '\n';
  writeFileSync(file, `${before}${end}${missing.join('\n')}\n`);
  return [file];
};
