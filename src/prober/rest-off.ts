/**
 * Remembers which members have their REST API off. Each REST request adds a warning to such a member's log, so REST is
 * retried only occasionally. The record applies to one process, identified by its UUID, because the next process may
 * have REST on.
 */
import type { HealthResponses } from './member.ts';

export interface RestOff {
  /**
   * Returns the cached REST response of a member whose REST API is off, or `null` if REST must be probed. The response
   * is valid only while the process with the returned UUID is running.
   */
  readonly of: (member: string) => { readonly uuid: string; readonly told: HealthResponses } | null;
  /**
   * Call after each REST probe.
   * @param uuid the process's UUID, if the client probe returned it
   */
  readonly note: (member: string, told: HealthResponses, uuid: string | null) => void;
}

interface RestProbeHistory {
  readonly uuid: string | null;
  /**
   * The number of consecutive REST probes without a valid response. One is not enough to conclude that REST is off,
   * because it may have been lost in the network.
   */
  readonly unanswered: number;
  readonly hasAnswered: boolean;
  readonly askedAtMs: number;
  readonly told: HealthResponses;
}

const UNANSWERED_TO_CONFIRM = 2;
const RETRY_REST_MS = 600_000;
/** The cache is cleared when it reaches this size, which is far more members than one prober process probes. */
const MEMBERS_MAX = 2_000;

export const createRestOff = (nowMs: () => number): RestOff => {
  const members = new Map<string, RestProbeHistory>();
  return {
    of: (member) => {
      const known = members.get(member);
      if (known === undefined || known.uuid === null || known.hasAnswered) return null;
      const isFresh = nowMs() - known.askedAtMs < RETRY_REST_MS;
      return known.unanswered >= UNANSWERED_TO_CONFIRM && isFresh ? { uuid: known.uuid, told: known.told } : null;
    },
    note: (member, told, uuid) => {
      const { health } = told;
      const known = members.get(member);
      members.delete(member);
      if (health.answer === 'wrong' && health.cause === 'refused') return;
      const isSame = known?.uuid === uuid || known?.uuid === null || uuid === null;
      const before = known !== undefined && isSame ? known : { unanswered: 0, hasAnswered: false };
      const isAnswer = health.answer === 'ok';
      if (members.size >= MEMBERS_MAX) members.clear();
      members.set(member, {
        uuid,
        unanswered: isAnswer ? 0 : before.unanswered + 1,
        hasAnswered: isAnswer || before.hasAnswered,
        askedAtMs: nowMs(),
        told,
      });
    },
  };
};
