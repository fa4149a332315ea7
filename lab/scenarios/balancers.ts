/** Failovers behind load balancers that block, redirect or cannot route Quorate's verification request. */
import {
  checkManagementPort,
  MANAGEMENT_CHECK,
  makeSticky,
  requireLogin,
  routeByFirstRule,
} from '../aws/world/balancer-set-ups.ts';
import { PLAN } from '../run/interfaces.ts';
import { calls, kills, quarantines, said } from './evidence.ts';
import { plannedSwitchover } from './failover.ts';
import { hungFailover } from './quorum.ts';
import type { Played, Scenario } from './scenario.ts';
import { moved } from './standby.ts';

const DIRECTLY = 'nodes verified directly, because';

const createdRules = (played: Played, wanted: number): readonly string[] => {
  const { length } = calls(played, { action: 'CreateRule' });
  return length === wanted ? [] : [`CreateRule was called ${length} times, not ${wanted}`];
};

const victimsDeregistered = (played: Played): readonly string[] =>
  played.victims
    .filter((victim) => [...kills({ ...played, victim }), ...quarantines({ ...played, victim })].length > 0)
    .map(({ instanceId }) => instanceId)
    .filter((id) => calls(played, { action: 'DeregisterTargets', about: new RegExp(id) }).length === 0)
    .map((id) => `${id} was not deregistered`);

const behindWaf: Scenario = {
  ...hungFailover,
  name: 'failover-behind-waf',
  title: 'Two of three members hang, behind AWS WAF with sticky sessions and a management port',
  story:
    "Two of three members hang. The load balancer has AWS WAF's core rules and two sticky target groups, and the health path exists " +
    'only on a management port. The fleets file names a page to verify. Quorate must verify the new group through the load balancer, ' +
    'and deregister the members that it kills or quarantines.',
  fleetFields: {
    application: MANAGEMENT_CHECK,
    routing: { listener: PLAN.listener, verify: { path: '/health', host: 'shop.example.com' } },
  },
  arrange: async ({ region, world }) => {
    region.setWebAcl({});
    await makeSticky(region.clients, world);
    await checkManagementPort(region.clients, world);
  },
  expect: (played) => [
    ...moved(played),
    ...createdRules(played, 1),
    ...victimsDeregistered(played),
    ...played.sentences.filter((sentence) => sentence.includes(DIRECTLY)).slice(0, 1),
  ],
};

const behindLogin: Scenario = {
  ...hungFailover,
  name: 'failover-behind-login',
  title: 'Two of three members hang, behind a listener that authenticates users',
  story:
    'Two of three members hang. The listener authenticates users, so a verification rule would bypass the login. Quorate must create ' +
    'no rule, verify the new nodes directly and say so. The listener must still authenticate after the switch.',
  arrange: async ({ region, world }) => await requireLogin(region.clients, world),
  expect: (played) => [
    ...moved(played),
    ...createdRules(played, 0),
    ...victimsDeregistered(played),
    ...said(played, new RegExp(`${DIRECTLY} the listener authenticates`)),
    ...(played.stage.region.rules().some(({ loginUrl }) => loginUrl !== undefined)
      ? []
      : ['the listener no longer authenticates']),
  ],
};

const behindFirstRule: Scenario = {
  ...plannedSwitchover,
  name: 'switchover-priority-1',
  title: 'A planned switchover behind a rule with priority 1',
  story:
    'An operator starts a switchover. A rule with priority 1 routes the traffic, so there is no room for a verification rule. Quorate ' +
    'must leave the priorities alone, verify the new nodes directly and say so. No request may fail.',
  fleetFields: { routing: { rule: PLAN.firstRule } },
  arrange: async ({ region, world }) => await routeByFirstRule(region.clients, world),
  expect: (played) => [
    ...moved(played),
    ...createdRules(played, 0),
    ...said(played, new RegExp(`${DIRECTLY} no priority is free`)),
  ],
};

export const BALANCERS: readonly Scenario[] = [behindWaf, behindLogin, behindFirstRule];
