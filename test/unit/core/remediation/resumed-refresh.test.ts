/** How long it counts that an operator has resumed an instance refresh that Quorate had suspended. */
import { expect, it } from 'vitest';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;
const GROUP = { group: 'web', region: 'eu-west-1' };

/** The processes that Quorate suspends while the refresh's first new instance has not joined. */
const suspendedIn = (id: string): readonly string[] => {
  const refreshHold = {
    ...GROUP,
    refreshId: 'r-1',
    side: 'blue',
    status: 'resumed',
    processes: [],
    untilMs: 0,
    failed: [],
  } as const;
  const scene = {
    sights: { ...w.HEALTHY_THREE.sights, 4: w.killed },
    instances: [...[1, 2, 3].map((n) => w.instance(n)), w.instance(4, { launchedAtMs: T0, target: 'initial' })],
    inventory: { desired: 3, refresh: { ...GROUP, id, isAdvancing: true, startedAtMs: T0 - 5_000, warmupMs: 0 } },
  };
  const steps = w.play([{ fromMs: T0 + 1_000, scene }], T0 + 3_000, { state: { ...w.quorate(), refreshHold } });
  return steps
    .flatMap(({ plan }) => (plan.kind === 'act' ? plan.acts : []))
    .flatMap((act) => (act.kind === 'suspend' ? act.processes : []));
};

it('a refresh that an operator has resumed is not suspended again, but the next refresh is', () => {
  expect(suspendedIn('r-1')).toEqual([]);
  expect(suspendedIn('r-2')).toEqual(['InstanceRefresh']);
});
