import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { GENERATED } from '../../../tools/docs.ts';

it.each(Object.entries(GENERATED))('%s is up to date: run npm run docs', (file, generate) => {
  expect(readFileSync(file, 'utf8')).toBe(generate());
});
