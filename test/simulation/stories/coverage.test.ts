import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';

const FOLDER = join(import.meta.dirname, 'pinned');
const pinned = readdirSync(FOLDER)
  .map((file) => readFileSync(join(FOLDER, file), 'utf8'))
  .join('');

it('the stories reach every destructive action', () => {
  const kinds = ['kill', 'fence', 'stop', 'replace', 'terminate', 'dismiss', 'scale'];
  expect(kinds.filter((kind) => !new RegExp(`\\d ${kind} `).test(pinned))).toEqual([]);
});
