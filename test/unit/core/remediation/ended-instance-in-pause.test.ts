/** An instance that EC2 has ended while Quorate has Auto Scaling's health checks suspended. */
import { expect, it } from 'vitest';
import type { Observation } from '../../../../src/core/model/observation.ts';
import { tickOf } from '../../../../src/core/plan.ts';
import { HEALTH_CHECK_PROCESSES } from '../../../../src/core/remediation/reversible/protection.ts';
import { planTakeover } from '../../../../src/core/remediation/takeover.ts';
import { all, observed, state, thirdInstance } from '../../../support/core/changes.ts';
import { T0 } from '../../../support/core/observations.ts';
import { decide } from '../../../support/core/timeline.ts';

it('Quorate replaces the ended instance in place of Auto Scaling, but not during a pause', () => {
  const { situation } = decide({ nodes: {}, untilS: 0 });
  const still = { side: 'blue', processes: HEALTH_CHECK_PROCESSES, badAtMs: T0, untilMs: T0 + 600_000 } as const;
  const actionsWith = (pause: Observation['pause']) => {
    const tick = tickOf(
      all(thirdInstance({ ec2State: 'terminated' }), state({ still }), observed({ pause }))(situation),
    );
    return planTakeover(tick, { state: tick.state }).acts;
  };

  expect(actionsWith(null)).toMatchObject([{ kind: 'replace', target: { instanceId: 'i-3' } }]);
  expect(actionsWith({ by: 'ana', reason: 'work', atMs: T0, untilMs: null })).toEqual([]);
});
