/** Lists the members that fail within their tolerance, and what the end of that tolerance will bring for each. */

import { isPartlyStalled } from '../facts/probes.ts';
import { type Assessment, type Member, type SafetyBlock, withoutOverride } from '../model/actions.ts';
import { toleratedSuspicion } from '../model/diagnosis.ts';
import { instanceIn, isPaused } from '../model/observation.ts';
import { activeGroupState } from '../model/state.ts';
import type { Suspect } from '../model/stored/history.ts';
import { ruleOf } from '../safety/names.ts';
import { blocksFor } from '../safety/permit.ts';
import { failedRemedy, symptomOf } from '../safety/remedy.ts';

export const suspectsOf = (situation: Assessment): readonly Suspect[] =>
  situation.nodes.flatMap((node) => {
    const suspicion = toleratedSuspicion(node, situation.observation.nowMs);
    if (suspicion === null) return [];
    const { cause, sinceMs, ripeAtMs } = suspicion;
    const own = reprieveOf(situation, node);
    const block = own === null ? knownBlockOf(situation, node, ripeAtMs) : undefined;
    const reprieve = block === undefined ? own : 'blocked';
    const { instanceId } = node;
    const isRehearsal = instanceIn(situation.observation, instanceId)?.isRehearsed;
    return [
      {
        instanceId,
        cause,
        sinceMs,
        ripeAtMs,
        ...(reprieve !== null && { reprieve }),
        ...(block && { block: withoutOverride(block) }),
        ...(isRehearsal && { isRehearsal }),
      },
    ];
  });

/**
 * Why the member can stay unhealthy beyond the end of its tolerance without being evicted; `null`: it cannot.
 * - `leaving`: Auto Scaling or an operator is already removing its instance.
 * - `futile`: its stall has moved to it from a member that was killed, so the remedy check (I14) will block its eviction.
 * - `restart`: its process is gone, so it gets its startup grace (I15).
 * - `unreached`: no prober reaches its host, so a second source must confirm the failure, and it may be rebooting.
 * - `symptoms`: it is also slow or partly stalled, and each symptom has a tolerance of its own.
 * - `partial`: only some of its partitions are stalled. That tolerance is long, and starts again if the symptom changes.
 * - `blocked`: a rule is known to block its eviction then.
 */
export type Reprieve = 'blocked' | 'leaving' | 'futile' | 'restart' | 'unreached' | 'symptoms' | 'partial';

const reprieveOf = (situation: Assessment, node: Member): Reprieve | null => {
  const { isLeaving, probes } = node.facts;
  if (isLeaving) return 'leaving';
  if (symptomOf(node) === 'stall' && failedRemedy(situation, node) !== null) return 'futile';
  if (probes.port === 'closed') return 'restart';
  if (probes.port !== 'open') return 'unreached';
  const { late, streaks = {} } = activeGroupState(situation.state).nodes[node.instanceId] ?? {};
  const hasChanged = Object.values(streaks).some(
    ({ stall, failedMs }) => stall !== undefined && stall.anyMs > 0 && failedMs > 0,
  );
  if (late !== undefined || hasChanged) return 'symptoms';
  return isPartlyStalled({ streaks }) ? 'partial' : null;
};

/** The rules that depend on the member's state may yet pass. Shadow mode and a pause are reported by themselves. */
const knownBlockOf = (situation: Assessment, { instanceId }: Member, ripeAtMs: number): SafetyBlock | undefined =>
  situation.policy.mode === 'shadow' || isPaused(situation.observation)
    ? undefined
    : blocksFor(situation, { kind: 'kill', purpose: 'eviction', instanceId }).find(
        (block) =>
          (ruleOf(block).isLimit ?? ruleOf(block).isForbidden) !== undefined && (block.untilMs ?? Infinity) > ripeAtMs,
      );
