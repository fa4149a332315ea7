/** Checks that the architecture page matches the source tree: no stale names and no missing folders. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';

const text = readFileSync('docs/ARCHITECTURE.md', 'utf8');

const quotedIn = (part: string): readonly string[] =>
  [...part.matchAll(/`([^`\n]+)`/g)].map(([, quoted = '']) => quoted);

const TREE = ['src', 'handlers', 'infra', 'lab', 'test', 'docs'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((name) => join(folder, name)),
);

describe('docs/ARCHITECTURE.md', () => {
  it('shows every folder of src and of its core', () => {
    const folders = ['src', 'src/core'].flatMap((parent) =>
      readdirSync(parent, { withFileTypes: true })
        .filter((entry) => entry.isDirectory())
        .map(({ name }) => `\`${parent}/${name}/`),
    );
    expect(folders.filter((folder) => !text.includes(folder))).toEqual([]);
  });

  it('names only paths that exist', () => {
    const paths = quotedIn(text).filter((quoted) => /^[\w.-]+\/[\w./-]*$|^[\w-]+\.ts$/.test(quoted));
    const existsInTree = (path: string): boolean =>
      TREE.some((name) => `/${name}/`.includes(`/${path.replace(/\/$/, '')}/`) || `/${name}`.endsWith(`/${path}.ts`));
    expect(paths.length).toBeGreaterThan(30);
    expect(paths.filter((path) => !existsInTree(path))).toEqual([]);
  });

  it('uses only identifiers that exist in the code', () => {
    const files = TREE.filter((name) => /^(src|handlers|infra|lab).*\.(ts|cjs|yml|sh)$/.test(name));
    const code = ['package.json', 'docs/fleets.schema.json', ...files]
      .map((name) => readFileSync(name, 'utf8'))
      .join('\n');
    const words = new Set([...`${code}\n${TREE.join('\n')}`.matchAll(/\w+/g)].map(([word]) => word));
    const unknownNames = quotedIn(text).filter((quoted) => quoted.match(/\w+/g)?.some((word) => !words.has(word)));
    expect(unknownNames).toEqual([]);
  });
});
