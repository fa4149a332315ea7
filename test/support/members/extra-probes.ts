/** No extra probes: a basic round sends only the standard probes to each member. */
import type { ExtraProbes } from '../../../src/core/model/observed/probes.ts';

export const NO_EXTRA_PROBES: ExtraProbes = {
  turn: 0,
  confirm: {},
  isLast: false,
  crossings: [],
  safety: false,
};
