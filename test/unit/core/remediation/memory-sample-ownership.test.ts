/** A memory sample runs a script on the host, so the opt-in tag rule (I11) applies to it. */
import { expect, it } from 'vitest';
import { withNode } from '../../../../src/core/model/state.ts';
import * as w from '../../../support/core/observations.ts';

const { T0 } = w;

it('only hosts with the fleet tag are asked for a memory sample', () => {
  const healthyForLong = [1, 2, 3].reduce(
    (state, n) => withNode(state, w.idOf(n), { worksSinceMs: T0 - 600_000 }),
    w.quorate(),
  );
  const instances = [w.instance(1), w.instance(2), w.instance(3, { tagged: false })];

  const { questions } = w.stepAt(healthyForLong, T0 + 1_000, { ...w.HEALTHY_THREE, instances });

  expect(questions.map(({ target }) => target.instanceId)).toEqual(['i-1', 'i-2']);
});
