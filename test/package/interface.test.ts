/** Nothing that a released version offered may go away. Additions are allowed. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { useWire } from '../adapters/use-wire.ts';
import { goodAudit } from '../audit/answers.ts';
import { interfaceFacts } from './interface.ts';

useWire(goodAudit);

it('still offers every flag, JSON field, event, metric and stack output of 0.1.0', async () => {
  // This list was written by `interfaceFacts` on the last commit of 0.1.0. Never remove a line from it.
  const released = readFileSync('test/fixtures/interface-0.1.0.txt', 'utf8').trim().split('\n');

  const current = new Set(await interfaceFacts());

  expect(released.filter((fact) => !current.has(fact))).toEqual([]);
});
