/** No extra probes: a basic round sends only the standard probes to each member. */
import type { ExtraProbes } from '../../../src/core/model/observed/probes.ts';

export const NO_QUESTIONS: ExtraProbes = {
  turn: 0,
  confirm: {},
  isLast: false,
  crossings: [],
  safety: false,
};
