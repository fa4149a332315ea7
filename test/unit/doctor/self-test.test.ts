/**
 * The probers' self-test connects to the load balancer even in a fleet without a standby group. The stack must open the
 * ports, and doctor must check the connection.
 */
import { expect, it } from 'vitest';
import { readFleets } from '../../../src/config/read-fleets.ts';
import { describeRule, ingressRules } from '../../../src/deploy/ingress.ts';
import type { CheckContext } from '../../../src/doctor/context.ts';
import { checkSelfTest } from '../../../src/doctor/fleet/self-test.ts';

const fleets = readFleets(
  `deploy: { vpc: vpc-11111111 }
fleets:
  api:
    group: api
    networks: [10.77.0.0/16]
    ingress: { nodes: sg-11111111, balancer: sg-22222222 }
    member: { service: api.service }
`,
  'fleets.yml',
);

it('opens the ports of the self-test', () => {
  expect(ingressRules(fleets).map(describeRule)).toEqual(
    expect.arrayContaining(['sg-22222222 TCP 80', 'sg-22222222 TCP 443']),
  );
});

it.each([
  ['a load balancer that drops every connection', ['10.77.0.9'], [false, false, false], ['failed']],
  ['one lost packet', ['10.77.0.9'], [false, true], []],
  ['a fleet without a load balancer', [], [], []],
  ['a load balancer that cannot be read', null, [], ['not-checked']],
])('checks %s', async (_, balancerAddresses, results, statuses) => {
  const left = [...results];
  const examination = {
    fleet: fleets[0],
    inventory: { balancerAddresses },
    deps: { observers: [{ look: async () => ({ sighted: left.shift() }) }] },
    network: async () => null,
  } as unknown as CheckContext;

  const checks = await checkSelfTest(examination);

  expect([checks.map(({ status }) => status), left]).toEqual([statuses, []]);
});
