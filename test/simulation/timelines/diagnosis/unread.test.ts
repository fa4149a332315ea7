/** Nothing is concluded about instances that Auto Scaling lists and EC2 does not describe. */
import { expect, it } from 'vitest';
import { activeGroupState } from '../../../../src/core/model/state.ts';
import {
  actionKindsOf,
  EVICTIONS_ONLY,
  HEALTHY_THREE,
  hung,
  idOf,
  instance,
  play,
  quorate,
  type Scene,
  T0,
  works,
} from '../../../support/core/observations.ts';

const UNTIL_MS = T0 + 60_000;
const lacking = (scene: Scene): Scene => ({
  ...scene,
  instances: [instance(1), instance(2)],
  inventory: { desired: 3, unread: [idOf(3)] },
});
const from = (scene: Scene) => [{ fromMs: T0 + 1_000, scene }];

it('keeps its slot and is no ghost, although the others list it', () => {
  const steps = play(from(lacking(HEALTHY_THREE)), UNTIL_MS, { state: quorate() });
  const { state, nodes, cluster } = steps.at(-1)!;
  expect(activeGroupState(state).seats).toHaveLength(3);
  expect(nodes.map(({ instanceId }) => instanceId)).toEqual([idOf(1), idOf(2)]);
  expect(cluster.condition).toBe('Degraded');
  expect(steps.flatMap(({ plan }) => actionKindsOf(plan))).toEqual([]);
});

it('is no evidence of a quorum loss, and does not count as healthy beside an unhealthy member', () => {
  const scene = lacking({ sights: { 1: works(1, 2, 3), 2: hung } });
  const steps = play(from(scene), UNTIL_MS, { state: quorate(), policy: EVICTIONS_ONLY });
  expect(steps.at(-1)!.cluster.condition).toBe('Unknown');
  expect(steps.flatMap(({ plan }) => actionKindsOf(plan))).toEqual([]);
});
