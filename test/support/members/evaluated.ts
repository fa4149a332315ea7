/**
 * Tests specify raw probe responses, but src/core takes findings. These wrappers convert the responses as the
 * controller does.
 */

import * as core from '../../../src/core/diagnosis/final-check.ts';
import { knownOf } from '../../../src/core/diagnosis/process.ts';
import type * as seen from '../../../src/core/model/observation.ts';
import { oppositeGroup } from '../../../src/core/model/observed/identity.ts';
import type { Round as JudgedRound } from '../../../src/core/model/observed/probes.ts';
import { activeGroupState, type State } from '../../../src/core/model/state.ts';
import type { Eviction } from '../../../src/core/model/stored/eviction.ts';
import type { GroupState } from '../../../src/core/model/stored/group.ts';
import type { Policy } from '../../../src/core/policy.ts';
import * as steps from '../../../src/core/step.ts';
import type { RawRound } from '../../../src/prober/evaluate/responses.ts';
import { toEvaluatedRound } from '../../../src/prober/evaluate/results.ts';

export type Round = RawRound | JudgedRound;
type FailoverObservation = NonNullable<seen.Observation['move']>;
type OtherGroupObservation = NonNullable<FailoverObservation['other']>;
export interface Observation extends Omit<seen.Observation, 'rounds' | 'move'> {
  readonly rounds: readonly Round[];
  readonly move:
    | (Omit<FailoverObservation, 'other'> & {
        readonly other: (Omit<OtherGroupObservation, 'rounds'> & { readonly rounds: readonly Round[] }) | null;
      })
    | null;
}

const judgedRounds = (
  rounds: readonly Round[],
  side: Pick<GroupState, 'nodes'>,
  nowMs: number,
): readonly JudgedRound[] => rounds.map((round) => toEvaluatedRound(round, knownOf(side, nowMs)));

export const judged = (state: State, observation: Observation): seen.Observation => {
  const { rounds, move, nowMs } = observation;
  const there = state.sides[oppositeGroup(state.active)];
  const other = move?.other ?? null;
  return {
    ...observation,
    rounds: judgedRounds(rounds, activeGroupState(state), nowMs),
    move: move && {
      ...move,
      other: other && { ...other, rounds: judgedRounds(other.rounds, there, nowMs) },
    },
  };
};

export const step = (policy: Policy, state: State, observation: Observation): steps.StepResult =>
  steps.step(policy, state, judged(state, observation));

export const lastLook = (
  side: Pick<GroupState, 'nodes' | 'core' | 'lastTickMs'>,
  victim: Pick<Eviction, 'instanceId' | 'condition'>,
  rounds: readonly Round[],
): ReturnType<typeof core.finalCheckVerdict> =>
  core.finalCheckVerdict(side, victim, judgedRounds(rounds, side, side.lastTickMs));
