/**
 * Tests how doctor turns check results into a verdict and a notification, and covers cases that the lab's AWS cannot
 * produce.
 */
import { describe, expect, it } from 'vitest';
import type { Advice } from '../../../src/controller/ports.ts';
import { denialIn } from '../../../src/doctor/aws/simulation.ts';
import { checkReceivers } from '../../../src/doctor/capabilities/notify.ts';
import { unread } from '../../../src/doctor/context.ts';
import { checkOfDenials } from '../../../src/doctor/deployment/permissions.ts';
import { classicBalancerWarnings } from '../../../src/doctor/fleet/classic-balancer.ts';
import { incidentIn } from '../../../src/doctor/incident.ts';
import { HOOK_CHECK, readRecord, record } from '../../../src/doctor/record.ts';
import {
  type Check,
  capabilityOf,
  failed,
  notChecked,
  passed,
  verdictOf,
  warning,
} from '../../../src/doctor/report.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { quorate, T0, withActiveGroup } from '../../support/core/observations.ts';

const [OK, BROKEN, OPEN] = [passed('a', ''), failed('b', 'broken', 'fix it'), notChecked('c', '')];

it.each([
  [[OK], 'ok', 'fine'],
  [[OK, OPEN], 'not-checked', 'unknown'],
  [[OPEN, BROKEN], 'failed', 'unhealthy'],
  [[warning('d', '')], 'not-checked', 'fine'],
])('summarises checks: %#', (checks, status, verdict) => {
  const capability = capabilityOf('evict', checks);
  expect([capability.status, verdictOf([capability])]).toEqual([status, verdict]);
});

it('warns of a Classic Load Balancer, and keeps the verdict', () => {
  const checks = classicBalancerWarnings({ classicBalancers: ['shop'] });
  expect(checks).toMatchObject([{ detail: expect.stringMatching(/^Classic Load Balancer shop:/) }]);
  expect(verdictOf([capabilityOf('evict', [OK, ...checks])])).toBe('fine');
  expect(classicBalancerWarnings({ classicBalancers: [] })).toEqual([]);
});

describe('a failure', () => {
  /** @returns how many notifications were sent after each run */
  const play = async (...runs: readonly (readonly [Check, 'daily' | 'person' | 'refused'])[]) => {
    let note: string | null = null;
    const notes = {
      read: async () => note,
      write: async (_fleet: string, _topic: string, text: string) => {
        note = text;
      },
    };
    const sent: Advice[] = [];
    const advisers = {
      daily: async (advice: Advice) => void sent.push(advice),
      person: undefined,
      refused: async () => await Promise.reject(new Error('refused')),
    };
    const counts: number[] = [];
    for (const [check, how] of runs) {
      const capabilities = [capabilityOf('evict', [check])];
      const about = { fleet: 'api', atMs: T0, tookMs: 0, mode: 'act', incident: null };
      const report = { ...about, verdict: verdictOf(capabilities), capabilities };
      await record({ notes }, report, advisers[how]).catch(() => null);
      counts.push(sent.length);
    }
    return counts;
  };

  it('is notified once, and again only after it has passed', async () => {
    const runs = [BROKEN, BROKEN, OPEN, BROKEN, OK, BROKEN].map((each) => [each, 'daily'] as const);
    expect(await play(...runs)).toEqual([1, 1, 1, 1, 1, 2]);
  });

  it('is not notified if it is an outage, which the controller reports', async () => {
    expect(await play([{ ...BROKEN, id: 'outage' }, 'daily'])).toEqual([0]);
  });

  it('is still notified after an operator has seen it, or after the bus refused it', async () => {
    expect(await play([BROKEN, 'person'], [BROKEN, 'refused'], [BROKEN, 'daily'])).toEqual([0, 0, 1]);
  });
});

it.each([
  [unread('launch', 'AWS denied autoscaling:DescribeLifecycleHooks (AccessDenied): no'), 1],
  [unread('launch', 'autoscaling:DescribeLifecycleHooks was throttled (Throttling)'), 1],
  [OK, 0],
])('forgets a launch hook only if the hooks were read: %#', async (later, remembered) => {
  let note: string | null = null;
  const write = async (_fleet: string, _topic: string, text: string): Promise<void> => {
    note = text;
  };
  const store = { notes: { read: async () => note, write } };

  for (const check of [{ ...notChecked(`${HOOK_CHECK}warm`, ''), atMs: T0 }, later]) {
    const about = { fleet: 'api', atMs: T0, tookMs: 0, mode: 'act', incident: null, verdict: 'unknown' } as const;
    await record(store, { ...about, capabilities: [capabilityOf('replace', [check])] });
  }

  expect(Object.keys((await readRecord(store, 'api'))?.hooksSeenAtMs ?? {})).toHaveLength(remembered);
});

it.each([
  ['Quorate', 0, false],
  ['Blind', 0, false],
  ['QuorumLost', 0, true],
  ['QuorumLost', 600_000, false],
] as const)('a cluster that was %s %i ms ago is an incident: %s', (cluster, ageMs, expected) => {
  const state = withActiveGroup(quorate(), { cluster, lastTickMs: T0 });
  expect(incidentIn(state, T0 + ageMs) !== null).toBe(expected);
});

const [ANA, NOBODY] = [['ana@example.com'], []];

it.each([
  [{ confirmed: NOBODY, pending: ANA }, {}, false, 'failed'],
  [{ confirmed: ['https'], pending: ANA }, {}, false, 'ok'],
  [{ confirmed: NOBODY, pending: NOBODY }, { slack: 'key' }, false, 'not-checked'],
  [{ confirmed: NOBODY, pending: NOBODY }, { slack: 'key' }, true, 'ok'],
  [
    { confirmed: NOBODY, pending: NOBODY },
    { webhook: { urlSecret: 'url', format: 'json' as const } },
    false,
    'not-checked',
  ],
  [{ confirmed: ['https'], pending: NOBODY }, { slack: 'key', email: ANA }, true, 'failed'],
  [{ confirmed: ['Ana@Example.com'], pending: NOBODY }, { email: ANA }, false, 'ok'],
])('subscribers %j with deploy %j, sent %s: %s', (subscribers, deployment, isSent, status) => {
  const own = { topic: 'arn', stage: 'prod', region: 'eu-central-1' } as never;
  const value = isSent ? { arn: 'arn', status: 'SUCCEEDED', atMs: T0 } : null;
  const check = checkReceivers({ own, fleet: FLEET, deployment }, subscribers, { ok: true, value });
  expect(check.status).toBe(status);
});

it.each([
  [{ OrganizationsDecisionDetail: { AllowedByOrganizations: false } }, 'not-checked', undefined],
  [
    { PermissionsBoundaryDecisionDetail: { AllowedByPermissionsBoundary: false } },
    'failed',
    'allow ssm:SendCommand in the permissions boundary',
  ],
  [{}, 'failed', expect.stringContaining('drift detection')],
])('a simulated denial with %j is %s', (detail, status, fix) => {
  const result = { EvalActionName: 'ssm:SendCommand', EvalDecision: 'implicitDeny' } as const;
  const denials = denialIn('role', { ...result, ...detail });
  const checks = denials.map(({ by }) => checkOfDenials(by, denials, 'prod'));
  expect(checks.map((check) => [check.status, check.fix])).toEqual([[status, fix]]);
});
