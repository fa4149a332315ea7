/** What a plain round asks: nothing beyond the probes of every node. */
import type { ExtraProbes } from '../../../src/core/model/observed/probes.ts';

export const NO_QUESTIONS: ExtraProbes = {
  turn: 0,
  confirm: {},
  isLast: false,
  crossings: [],
  safety: false,
};
