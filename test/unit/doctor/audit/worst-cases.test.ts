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

  it('has no end when nothing ends it', () => {
    const never = { noticedS: null, relievedS: null, wholeS: null, weakest: null };
    expect(worstCase({ ...ASSUMED_SETTINGS, detectsStuck: false }, 'stuck')).toEqual(never);
  });
});
