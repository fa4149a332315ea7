/**
 * Tracks which process runs on an instance, and which probes it has answered correctly so far. A member that is
 * restarted in place may answer differently, so its predecessor's answers do not count for it. A new process is
 * recognised by:
 *
 *   its UUID               each process has a new one, taken from its own member list or else from its peers' lists
 *   a refused connection   nothing was listening, so whatever answers afterwards is a new process, whatever its UUID
 *   the member lists       without UUIDs: a member that its peers have dropped was restarted, or no longer affects them
 */

import { findingsOf, isRefusal } from '../facts/findings.ts';
import type { Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { Instance } from '../model/observed/inventory.ts';
import {
  type Answered,
  type MemberProbeHistory,
  passedSelfTest,
  type Round,
  type ViewMember,
} from '../model/observed/probes.ts';
import type { GroupState, MemberState } from '../model/stored/group.ts';
import type { HostRecord } from '../model/stored/host-record.ts';
import { roundList } from './round.ts';

export const NO_ANSWERS: Answered = { health: false, view: false };

type PreviousProcess = Pick<MemberState, 'address' | 'uuid' | 'uuidSinceMs' | 'answered' | 'listedSinceMs'> &
  Pick<Instance, 'instanceId'>;
export type Process = Pick<MemberState, 'uuid' | 'uuidSinceMs' | 'refusedAtMs'> & {
  readonly answered: Answered;
};

/** A member may restart unobserved when probe rounds are further apart than this. */
export const RESTART_MS = 8_000;

/**
 * The process that answered in this round, with the probes that it had answered before.
 *
 * @param gapMs the time since the previous probe round
 * @param isBlindGap the gap is so long that earlier observations no longer count
 */
export const processIn = (
  before: PreviousProcess,
  { rounds, nowMs }: Pick<Observation, 'rounds' | 'nowMs'>,
  { gapMs, isBlindGap }: { readonly gapMs: number; readonly isBlindGap: boolean },
): Process => {
  const { instanceId, address } = before;
  const own = roundList(instanceId, rounds)?.find((each) => each.address === address);
  // The others' lists are searched only when they are needed, which is not the case for a member that reports its UUID.
  const lists = own === undefined || before.uuid === '' ? listsOfOthers(instanceId, rounds) : [];
  const name = own?.uuid ?? agreedUuidIn(lists, address);
  const uuid = name ?? before.uuid;
  const findings = findingsOf(instanceId, rounds);
  const isRefused = findings.some(isRefusal);
  const hasUuid = before.uuid !== '';
  const isServing = findings.some(({ application }) => application.answer === 'ok');
  // Without a UUID, it is unknown after a gap whether this is the same process. A member that serves requests gets the
  // benefit of the doubt.
  const isDoubtful = name === null && ((hasUuid && isBlindGap) || (gapMs > RESTART_MS && isServing));
  const isDropped = !hasUuid && before.listedSinceMs === null && lists.length > 0;
  const isOther = isRefused || isDoubtful || isDropped || (hasUuid && uuid !== before.uuid);
  return {
    uuid,
    uuidSinceMs: isRefused || uuid !== before.uuid ? nowMs : before.uuidSinceMs,
    ...(isRefused && { refusedAtMs: nowMs }),
    answered: isOther ? NO_ANSWERS : before.answered,
  };
};

/** The probes that the process has answered correctly, including this round. */
export const answeredAfter = ({ answered }: Process, instanceId: InstanceId, rounds: readonly Round[]): Answered => {
  const findings = findingsOf(instanceId, rounds);
  // After a refused connection it is unknown which process gave the other answers in that round.
  if (findings.some(isRefusal)) return NO_ANSWERS;
  return findings.reduce((all, each) => mergeAnswered(all, each.answered), answered);
};

/**
 * Selects which of a prober's alternative judgements applies. The prober judged the member by the probes that it was
 * known to have answered before. If the process has changed since, that history is void, and the `ifNew` judgement
 * applies.
 */
export const judgementFor = (before: Pick<MemberState, 'answered'> | undefined, now: Answered): 'ifNew' | undefined => {
  const had = before === undefined ? NO_ANSWERS : before.answered;
  const has: Readonly<Record<string, unknown>> = now;
  return Object.entries(had).some(([way, isWell]) => isWell && has[way] !== isWell) ? 'ifNew' : undefined;
};

const mergeAnswered = (all: Answered, more: Answered): Answered => ({
  ...all,
  ...Object.fromEntries(Object.entries(more).filter(([, hasAnswered]) => hasAnswered !== false)),
});

/** The lists that the other members have reported. An array that several of them share is returned once. */
const listsOfOthers = (instanceId: InstanceId, rounds: readonly Round[]): readonly (readonly ViewMember[])[] => {
  const lists = new Set<readonly ViewMember[]>();
  for (const { findings } of rounds.filter(passedSelfTest)) {
    for (const [id, { members }] of Object.entries(findings)) {
      if (id !== instanceId && members !== null) lists.add(members);
    }
  }
  return [...lists];
};

/** The UUID that all these lists give for the address; `null`: they disagree, or none has one. */
const agreedUuidIn = (lists: readonly (readonly ViewMember[])[], address: string): string | null => {
  const names = lists.flatMap((members) => members.filter((each) => each.address === address).map(({ uuid }) => uuid));
  const [name] = names;
  return name !== undefined && name !== '' && names.every((each) => each === name) ? name : null;
};

export const knownOf = (
  { nodes }: Pick<GroupState, 'nodes'>,
  nowMs: number,
  hosts: readonly HostRecord[] = [],
): Readonly<Record<InstanceId, MemberProbeHistory>> => {
  const ports = new Map(hosts.map(({ instanceId, report }) => [instanceId, report?.port]));
  const onHost = (portOnHost?: number): Pick<MemberProbeHistory, 'portOnHost'> => (portOnHost ? { portOnHost } : {});
  return Object.fromEntries(
    Object.entries(nodes).map(([id, node]) => [
      id,
      {
        answered: node.answered,
        hasWorked: node.hasWorked,
        processMs: node.uuid === '' ? null : nowMs - node.uuidSinceMs,
        ...(node.listedAs !== undefined && { listedAs: node.listedAs }),
        ...onHost(ports.get(id)),
      },
    ]),
  );
};
