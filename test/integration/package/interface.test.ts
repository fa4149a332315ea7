/** Nothing that a released version offered may be removed. Additions are allowed. */
import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { goodAudit } from '../../support/audit/answers.ts';
import { useWire } from '../../support/aws/use-wire.ts';
import { interfaceFacts } from '../../support/package/interface.ts';

useWire(goodAudit);

// The versions whose interface is recorded in a list. `interfaceFacts` wrote each list at that version's commit; the
// last four have only their additions. Never remove a line from these lists.
const RELEASED = ['0.1.0', 'b196375', 'ed52cd0', '7ec1b9a', '7093773', '10fe98e', 'eaff841'];

it(`still offers every flag, JSON field, event, metric and stack output of ${RELEASED.join(', ')}`, async () => {
  const released = RELEASED.flatMap((version) =>
    readFileSync(`test/fixtures/interface-${version}.txt`, 'utf8').trim().split('\n'),
  );

  const current = new Set(await interfaceFacts());

  expect(released.filter((fact) => !current.has(fact))).toEqual([]);
});
