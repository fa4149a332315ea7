/** Compares the audit's estimated recovery times with lab measurements from `npm run lab -- SCENARIO --json FILE`. */
import { describe, expect, it } from 'vitest';
import { ASSUMED_SETTINGS, type RecoverySettings } from '../../../../src/doctor/audit/recovery-settings.ts';
import { withoutQuorate, worstCase } from '../../../../src/doctor/audit/worst-cases.ts';

/** The lab's settings: a Hazelcast heartbeat timeout of 300 s, and a load balancer health check every 5 s. */
const LAB: RecoverySettings = {
  ...ASSUMED_SETTINGS,
  heartbeatS: 300,
  // These runs did not have the lab's production conditions.
  deregistrationLagS: 0,
  isCheckLocal: false,
  exitsOnOutOfMemory: false,
  check: { intervalS: 5, timeoutS: 2, failures: 2, successes: 2 },
};
/** Before Hazelcast 4.0, only the load balancer reports that a host is gone. */
const OLD: RecoverySettings = { ...LAB, hasPeerChecks: false };
/**
 * Settings in which Auto Scaling uses the ELB health check (two failures, 5 s apart), with the default deregistration
 * delay of 300 s.
 */
const ELB: RecoverySettings = { ...LAB, usesElbChecks: true, deregistrationS: 300 };

/** Expects the estimate to be within 20% of the measurement. */
const expectNear = (estimated: number | null, measured: number): void => {
  expect(estimated).toBeGreaterThan(0.8 * measured);
  expect(estimated).toBeLessThan(1.2 * measured);
};

describe('the worst case', () => {
  // The last column is the measured seconds until requests succeeded again, in the slowest run of each scenario.
  it.each([
    ['the-incident', 'hangs', OLD, 15.3],
    ['the-incident-host', 'vanishes', OLD, 17.5],
    ['hung-member', 'hangs', LAB, 15],
    ['hung-member-elb', 'hangs', ELB, 15.4],
    ['hung-master', 'hangs', LAB, 15.4],
    ['stuck-member', 'stuck', LAB, 10.2],
    ['host-vanishes', 'vanishes', LAB, 14.7],
    ['metaspace-zombie', 'metaspace', LAB, 10.8],
  ] as const)('of %s is within a fifth of what was measured', (_, fault, recovery, mitigatedS) => {
    expectNear(worstCase(recovery, fault).relievedS, mitigatedS);
  });

  // The last two columns are the measured seconds until the fleet recovered, and the replacement's boot time in
  // seconds.
  it.each([
    ['paged-eviction', 'hangs', 46.7, 7],
    ['metaspace-zombie', 'metaspace', 46.9, 14.2],
  ] as const)('of %s ends within a fifth of what was measured', (_, fault, recoveredS, bootS) => {
    expectNear(worstCase({ ...LAB, bootS }, fault).wholeS, recoveredS);
  });

  it.each([
    ['the-incident', 'hangs', 294.7],
    ['the-incident-host', 'vanishes', 295],
    ['hung-member', 'hangs', 313.8],
    ['host-vanishes', 'vanishes', 314.6],
  ] as const)('of %s without a controller is within a fifth, too', (_, fault, mitigatedS) => {
    expectNear(worstCase(withoutQuorate(LAB), fault).relievedS, mitigatedS);
  });

  it('of a restart with health check type ELB is a new instance only without Quorate', () => {
    const recovery = { ...ELB, bootS: 60 };
    expect(worstCase(recovery, 'restarts').wholeS).toBe(70);
    expect(worstCase(withoutQuorate(recovery), 'restarts').wholeS).toBeGreaterThan(370);
  });

  it("of stuck threads has no end if Auto Scaling's health check reads only the member's own state", () => {
    expect(worstCase(withoutQuorate({ ...ELB, isCheckLocal: true }), 'stuck').relievedS).toBeNull();
  });

  describe('if the load balancer cannot route around the member', () => {
    const SINGLE = { ...ASSUMED_SETTINGS, members: 1, bootS: 20 };
    const FAILS_OPEN = withoutQuorate({ ...SINGLE, members: 3, minimumHealthy: 3 });
    const REPLACED = { usesElbChecks: true, restartsOnExit: false };

    // A start takes 20 + 20 s, a failed check 35 s, the deregistration 30 s, a stop 90 s, and a launch 12 s.
    it.each([
      ['dies', {}, 40, 40],
      ['restarts', { restartsOnExit: false }, 40, 40],
      ['metaspace', {}, 40, 40],
      ['dies', { bootS: null, graceS: 120 }, 140, 140],
      ['dies', { bootS: null, graceS: 0 }, 320, 320],
      ['dies', REPLACED, 117, 65],
      ['dies', { usesElbChecks: true, bootS: 60 }, 157, 65],
      ['dies', { usesElbChecks: true, bootS: null, graceS: 120 }, 217, 65],
      ['hangs', REPLACED, 207, 155],
      ['vanishes', REPLACED, 117, 65],
      ['vanishes', { ...REPLACED, heartbeatS: 300 }, 117, 305],
      ['vanishes', {}, 382, 330],
      ['dies', { ...REPLACED, graceS: 10 }, null, 65],
      ['dies', { ...REPLACED, replaces: false }, null, null],
      ['dies', { restartsOnExit: false }, null, null],
      ['vanishes', { replaces: false }, null, null],
      ['hangs', {}, null, null],
    ] as const)('ends with a restart or a replacement, if there is one: %s, %j', (fault, more, singleS, failsOpenS) => {
      expect(worstCase({ ...SINGLE, ...more }, fault)).toMatchObject({ relievedS: singleS, wholeS: singleS });
      expect(worstCase({ ...FAILS_OPEN, ...more }, fault).relievedS).toBe(failsOpenS);
    });
  });

  it('has no end when nothing ends it', () => {
    const never = { noticedS: null, relievedS: null, wholeS: null, weakest: null };
    expect(worstCase({ ...ASSUMED_SETTINGS, detectsStuck: false }, 'stuck')).toEqual(never);
  });
});
