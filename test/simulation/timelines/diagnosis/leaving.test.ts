/** Members that somebody else is removing or restarting are not diagnosed as unhealthy. */
import { expect, it } from 'vitest';
import { actionKindsOf, hung, instance, play, quorate, T0, works } from '../../../support/core/observations.ts';

it.each(['EnteringStandby', 'Detaching', 'ReplacingRootVolume', 'ReplacingRootVolume:Wait'])(
  'a silent member is left alone while it is %s',
  (lifecycle) => {
    const scene = {
      sights: { 1: works(1, 2, 3), 2: works(1, 2, 3), 3: hung },
      instances: [instance(1), instance(2), instance(3, { lifecycle })],
    };
    const steps = play([{ fromMs: T0 + 1_000, scene }], T0 + 60_000, { state: quorate() });
    expect(steps.flatMap(({ plan }) => actionKindsOf(plan))).toEqual([]);
    expect(steps.at(-1)!.nodes[2]).toMatchObject({ condition: 'Unknown' });
  },
);
