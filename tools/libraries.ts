/** Lists the third-party libraries in a bundle, as licence texts and as a software bill of materials. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as v from 'valibot';

const Manifest = v.object({ name: v.string(), version: v.string(), license: v.string() });

export interface Library extends v.InferOutput<typeof Manifest> {
  readonly folder: string;
}

const PACKAGE_FOLDER = /^.*node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/;
const CHECKOUT = resolve(import.meta.dirname, '..');

const readManifest = (folder: string): Library => ({
  ...v.parse(Manifest, JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))),
  folder,
});

const idOf = ({ name, version }: Library): string => `${name}@${version}`;

/** @param modules absolute paths of bundled source files */
export const librariesOf = (modules: readonly string[]): readonly Library[] => {
  const folders = new Set(modules.flatMap((path) => PACKAGE_FOLDER.exec(path)?.[0] ?? []));
  const libraries = [...folders].filter(existsSync).map(readManifest);
  const unique = new Map(libraries.map((library) => [idOf(library), library]));
  return [...unique.values()].toSorted((a, b) => (idOf(a) < idOf(b) ? -1 : 1));
};

/** @throws Error when a library has no licence text, because most licences require shipping it. */
const licenceOf = (library: Library): string => {
  const files = readdirSync(library.folder).filter((file) => /^(licen[cs]e|notice)/i.test(file));
  if (files.length > 0) {
    return files.map((file) => readFileSync(join(library.folder, file), 'utf8').trim()).join('\n');
  }
  // Some packages only name their licence. Its text is kept by npm scope or, where it needs no copyright line, by SPDX id.
  const kept = [library.name.split('/')[0], library.license]
    .map((name) => join(CHECKOUT, 'tools/licenses', `${name}.txt`))
    .find(existsSync);
  if (kept !== undefined) return readFileSync(kept, 'utf8').trimEnd();
  throw new Error(`${idOf(library)} has no licence file: put its text into tools/licenses`);
};

/** Each distinct text appears once, below the libraries that it applies to. */
export const licenceTexts = (libraries: readonly Library[]): string =>
  [...Map.groupBy(libraries, licenceOf)]
    .map(([text, owners]) => {
      const names = owners.map((owner) => `${idOf(owner)} (${owner.license})`);
      return `${names.join('\n')}\n\n${text}\n`;
    })
    .join(`\n${'-'.repeat(80)}\n\n`);

const componentOf = (library: Library, type: 'application' | 'library'): object => {
  const purl = `pkg:npm/${idOf(library).replace(/^@/, '%40')}`;
  const { name, version, license } = library;
  return { type, 'bom-ref': purl, name, version, purl, licenses: [{ expression: license }] };
};

/** A CycloneDX 1.6 document. It has no timestamp or serial number, so that builds are reproducible. */
export const billOfMaterials = (libraries: readonly Library[]): object => ({
  bomFormat: 'CycloneDX',
  specVersion: '1.6',
  version: 1,
  metadata: { component: componentOf(readManifest(CHECKOUT), 'application') },
  components: libraries.map((library) => componentOf(library, 'library')),
});
