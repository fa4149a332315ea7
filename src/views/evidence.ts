/** One prober's results for a member as text, shared by `probe` and `explain`. */
import * as v from 'valibot';
import { verdictOf } from '../core/diagnosis/round.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import { passedSelfTest, type Round } from '../core/model/observed/probes.ts';
import { list } from './list.ts';

export const ProberEvidence = v.object({
  observer: v.string(),
  /**
   * `unseen`: the member is missing from the prober's results, or unreadable. `blind`: the prober has no results at
   * all.
   */
  says: v.picklist(['works', 'fails', 'unreached', 'unseen', 'blind']),
  /** One clause per probe, in the order sent. */
  answers: list(v.object({ probe: v.string(), answer: v.string() })),
});
export type ProberEvidence = v.InferOutput<typeof ProberEvidence>;

/**
 * Returns what each prober found out about the member. A prober without results is listed as `blind`, because its own
 * failure is no evidence against the member.
 * @param as `ifNew` evaluates the responses as those of a newly started process, which has passed no probe before
 */
export const evidenceOf = (
  instanceId: InstanceId,
  rounds: readonly Round[],
  as?: 'ifNew',
): readonly ProberEvidence[] => {
  const { byObserver } = verdictOf(instanceId, rounds, as);
  return rounds.map((round): ProberEvidence => {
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
