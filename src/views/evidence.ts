/** One observer's sight of a node in words: the same for `probe` and `explain`. */
import * as v from 'valibot';
import { verdictOf } from '../core/diagnosis/round.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import { passedSelfTest, type Round } from '../core/model/observed/probes.ts';
import { list } from './list.ts';

export const Evidence = v.object({
  observer: v.string(),
  /** `unseen`: this node is not among what it saw, or cannot be read. `blind`: it saw nothing at all. */
  says: v.picklist(['works', 'fails', 'unreached', 'unseen', 'blind']),
  /** One clause for each thing that it asked, in the order of asking. */
  answers: list(v.object({ probe: v.string(), answer: v.string() })),
});
export type Evidence = v.InferOutput<typeof Evidence>;

/**
 * Of every observer, those that saw nothing included: silence of ours is no evidence against a node.
 * @param as of which process it is, where that makes a difference
 */
export const evidenceOf = (instanceId: InstanceId, rounds: readonly Round[], as?: 'ifNew'): readonly Evidence[] => {
  const { byObserver } = verdictOf(instanceId, rounds, as);
  return rounds.map((round): Evidence => {
    const { observer } = round;
    if (!passedSelfTest(round)) {
      const answer = 'failed' in round ? round.failed : 'it reaches no member';
      return { observer, says: 'blind', answers: [{ probe: 'observer', answer }] };
    }
    const finding = round.findings[instanceId];
    const observed = byObserver.find((each) => each.observer === observer);
    if (finding === undefined || observed === undefined) return { observer, says: 'unseen', answers: [] };
    const says = observed.says === 'unreadable' ? 'unseen' : observed.says;
    return { observer, says, answers: [...finding.told] };
  });
};
