import { expect, it } from 'vitest';

import { isConfirmedOut } from '../../../src/core/model/stored/reversible-changes.ts';
import { withRegistrationOutcomes } from '../../../src/core/remediation/reversible/registrations.ts';
import { quorate } from '../../support/core/observations.ts';

it.each([
  ['done', true, false],
  ['failed', false, false],
  ['skipped', false, false],
  ['deferred', false, true],
  ['unknown', false, true],
] as const)('a deregistration is %s: confirmed %s, requested again %s', (outcome, isConfirmed, isRepeated) => {
  const member = { instanceId: 'i-3', address: '10.0.0.3', commandId: null };
  const times = { failingSinceMs: 0, untilMs: 0, askedAtMs: 0 };
  const record = { ...member, ...times, service: null, isOut: false, deregistrations: 1 };
  const { aside } = withRegistrationOutcomes({ ...quorate(), aside: [record] }, [
    { ...member, kind: 'deregister', outcome, detail: '', fence: null, hosts: [], startedAtMs: 0, finishedAtMs: 0 },
  ]);
  expect(aside.map(isConfirmedOut)).toEqual([isConfirmed]);
  expect(aside).toMatchObject([{ isOut: !isRepeated }]);
});
