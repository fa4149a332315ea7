/** What the manual offers to programs keeps working (docs/upgrading.md, "Versioning policy"). */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { goodAudit } from '../../support/audit/answers.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { interfaceFacts } from '../../support/package/interface.ts';

useWire(goodAudit);

// The list has the lines of `interfaceFacts` that the manual shows. Remove one only with an upgrade step in the changelog.
it('offers every flag, field, event, metric and stack output that the manual shows', async () => {
  const documented = readFileSync('test/fixtures/interface.txt', 'utf8').trim().split('\n');

  const current = new Set(await interfaceFacts());

  expect(documented.filter((fact) => !current.has(fact))).toEqual([]);
});
