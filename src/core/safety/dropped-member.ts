/**
 * Recognises a member that hangs outside the cluster. Killing it takes nothing from the members that have dropped it,
 * so for I2 and I3 it is enough that a quorum of them answers. They need not be healthy for every prober: for up to 10 s
 * after it drops a hung member, Hazelcast 5.7 leaves some of a peer's connections unanswered (measured).
 */
import type { Situation } from '../acts.ts';
import { MIN_MEMBERS_FOR_QUORUM } from '../judge/quorum-loss.ts';
import { type InstanceId, instanceIn, isSame, passedSelfTest } from '../observation.ts';
import { activeGroupState, type Diagnosis, hostOf, quorumOf } from '../state.ts';

/** The process that was a member still runs, answers nothing, and is no longer listed. */
export const hangsOutsideCluster = (
  { state, observation }: Situation,
  { instanceId, condition, isResponsive }: Diagnosis,
): boolean => {
  const { outage, isExhausted } = hostOf(state, instanceId) ?? {};
  return (
    condition === 'Dead' &&
    isResponsive !== true &&
    outage?.mayRestart === false &&
    isExhausted !== true &&
    instanceIn(observation, instanceId)?.ec2State === 'running'
  );
};

/** The members that work for at least one prober, and list each other without the hung one. Empty unless they are a quorum. */
export const quorumThatDropped = (
  situation: Situation,
  instanceId: InstanceId,
): readonly InstanceId[] => {
  const { seats, nodes } = activeGroupState(situation.state);
  const victim = situation.nodes.find(isSame({ instanceId }));
  if (victim === undefined || !hangsOutsideCluster(situation, victim)) return [];
  // A member that answers only now and then has recent failures for every prober. A stall is not counted as one.
  const works = (id: InstanceId): boolean =>
    situation.observation.rounds.filter(passedSelfTest).some(({ observer, findings }) => {
      const { streaks = {}, owed = {} } = nodes[id] ?? {};
      const failedMs = (streaks[observer]?.failedMs ?? 0) + (owed[observer]?.failedMs ?? 0);
      return findings[id]?.judgement.says === 'works' && failedMs === 0;
    });
  const lists = (one: InstanceId, other: InstanceId): boolean =>
    nodes[one]?.lastView?.includes(nodes[other]?.address ?? '') === true;
  const working = seats.flatMap((seat) => seat.instanceId ?? []).filter(works);
  const isTogether = working.every(
    (one) => !lists(one, instanceId) && working.every((other) => lists(one, other)),
  );
  const isQuorum =
    seats.length >= MIN_MEMBERS_FOR_QUORUM && working.length >= quorumOf(seats.length);
  return isTogether && isQuorum ? working : [];
};
