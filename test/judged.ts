/**
 * The core gets findings. Tests tell what members answer, as probers see it: here the one becomes the other, in the way of the loop.
 */

import * as core from '../src/core/judge/final-check.ts';
import { knownOf } from '../src/core/judge/process.ts';
import type * as seen from '../src/core/observation.ts';
import { oppositeGroup } from '../src/core/observed/identity.ts';
import type { Round as JudgedRound } from '../src/core/observed/probes.ts';
import type { Policy } from '../src/core/policy.ts';
import { activeGroupState, type State } from '../src/core/state.ts';
import * as steps from '../src/core/step.ts';
import type { Eviction } from '../src/core/stored/eviction.ts';
import type { GroupState } from '../src/core/stored/side.ts';
import { judgedRound } from '../src/findings/findings.ts';
import type { SightedRound } from '../src/findings/sight.ts';

export type Round = SightedRound | JudgedRound;
type Move = NonNullable<seen.Observation['move']>;
type Other = NonNullable<Move['other']>;
export interface Observation extends Omit<seen.Observation, 'rounds' | 'move'> {
  readonly rounds: readonly Round[];
  readonly move:
    | (Omit<Move, 'other'> & {
        readonly other: (Omit<Other, 'rounds'> & { readonly rounds: readonly Round[] }) | null;
      })
    | null;
}

const judgedRounds = (
  rounds: readonly Round[],
  side: Pick<GroupState, 'nodes'>,
  nowMs: number,
): readonly JudgedRound[] => rounds.map((round) => judgedRound(round, knownOf(side, nowMs)));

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
