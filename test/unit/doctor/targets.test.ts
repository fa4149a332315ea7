/** Doctor names every member that is not a healthy target, and tells a boot from a mistake. */
import { expect, it } from 'vitest';
import type { TargetState } from '../../../src/core/model/observed/inventory.ts';
import type { Policy } from '../../../src/core/policy.ts';
import type { CheckContext } from '../../../src/doctor/context.ts';
import { checkTargets } from '../../../src/doctor/fleet/targets.ts';
import { FLEET } from '../../support/aws/wire-fleet.ts';
import { hung, instance, play, quorate, T0, works } from '../../support/core/observations.ts';

/** Its members have been healthy for the 20 s before `T0`, and were targets. */
const WATCHED = quorate();
/** A target needs three minutes at most to become healthy. */
const TARGET_GROUP = { arn: 'arn', check: { intervalS: 30, successes: 5 } };

interface Case {
  /** The time since the members were launched, at `T0`. */
  readonly ageS: number;
  readonly graceS?: number;
  readonly policy?: Partial<Policy>;
  readonly more?: object;
}
const [JUST_UP, UP_FOR_LONG, PAST_GRACE] = [{ ageS: 10 }, { ageS: 200 }, { ageS: 520 }];

const found = (targets: readonly TargetState[], { ageS, graceS = 0, policy, more }: Case): readonly string[] => {
  const context = {
    fleet: { ...FLEET, policy: { ...FLEET.policy, ...policy } },
    own: { region: 'eu-central-1' },
    group: { name: 'shop', graceS, targetGroups: [TARGET_GROUP] },
    deps: { clock: { nowMs: () => T0 + ageS * 1_000 } },
    row: { state: WATCHED },
    inventory: { hasTargetGroup: true },
    members: targets.map((target, index) => instance(index + 1, { target, launchedAtMs: T0 })),
    ...more,
  };
  return checkTargets(context as unknown as CheckContext).map(
    ({ kind, status, detail }) => `${kind ?? status} ${detail}`,
  );
};

it.each<[TargetState, Case, string]>([
  ['initial', JUST_UP, 'warning'],
  ['initial', UP_FOR_LONG, 'warning'],
  ['initial', PAST_GRACE, 'could-not-check'],
  ['unhealthy', JUST_UP, 'warning'],
  ['unhealthy', UP_FOR_LONG, 'could-not-check'],
  ['unhealthy', PAST_GRACE, 'failed'],
  ['unhealthy', { ...PAST_GRACE, graceS: 900 }, 'could-not-check'],
  ['unhealthy', { ...PAST_GRACE, graceS: 900, policy: { isStartupGraceSet: true } }, 'failed'],
  ['unknown', PAST_GRACE, 'failed'],
  ['unused', PAST_GRACE, 'failed'],
  ['draining', PAST_GRACE, 'failed'],
  ['unread', PAST_GRACE, 'could-not-check'],
  ['unavailable', JUST_UP, 'could-not-check'],
])('names a target that is %s beside a healthy one: %j', (target, when, result) => {
  expect(found(['healthy', target], when)).toEqual(['ok 1 healthy target', expect.stringMatching(`^${result} i-2: `)]);
});

it.each([
  [JUST_UP, 'could-not-check'],
  [UP_FOR_LONG, 'failed'],
])('does not pass a group without a healthy target, even within the grace: %j', (when, result) => {
  expect(found(['unhealthy', 'unhealthy'], when)).toEqual([expect.stringMatching(`^${result} i-1, i-2: .*unhealthy`)]);
});

it.each<[string, object, string]>([
  ['is deregistered', { aside: [{ instanceId: 'i-2' }] }, 'warning'],
  ['is being evicted', { evictions: [{ instanceId: 'i-2' }] }, 'warning'],
  ['is being restarted', { restarts: [{ instanceId: 'i-2', phase: 'stop' }] }, 'warning'],
  ['has rejoined', { restarts: [{ instanceId: 'i-2', phase: 'rejoined', servingDueAtMs: T0 }] }, 'warning'],
  ['was restarted earlier', { restarts: [{ instanceId: 'i-2', phase: 'rejoined' }] }, 'failed'],
  ['is not the deregistered one', { aside: [{ instanceId: 'i-3' }] }, 'failed'],
])('only warns about a target that Quorate has taken out: the member %s', (_, records, result) => {
  const when = { ...PAST_GRACE, more: { row: { state: { ...WATCHED, ...records } } } };

  expect(found(['healthy', 'unknown'], when)[1]).toMatch(new RegExp(`^${result} i-2: `));
});

it('blames the member, and not the health check, for the target of a hung JVM', () => {
  const scene = { sights: { 1: works(1, 2, 3), 2: hung, 3: works(1, 2, 3) } };
  const { state } = play([{ fromMs: T0 + 1_000, scene }], T0 + 3_000, { state: WATCHED }).at(-1)!;

  expect(found(['healthy', 'unhealthy'], { ...PAST_GRACE, more: { row: { state } } })[1]).toMatch(
    /^failed i-2: .*the member fails its probes$/,
  );
});

it('fails a group that has lost its target group, but not one that never had one', () => {
  const detached = { ...JUST_UP, more: { inventory: {} } };
  const never = { ...JUST_UP, more: { inventory: {}, row: { state: null } } };

  expect(found(['unknown'], detached)).toEqual(['failed group shop no longer has a target group']);
  expect(found(['unknown'], never)).toEqual(['not-configured group shop has no target group']);
});
