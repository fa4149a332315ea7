/**
 * Remembers which members have their REST API off. Each REST request adds a warning to such a member's log, so REST is
 * retried only occasionally. The record applies to one process, identified by its UUID, because the next process may
 * have REST on.
 */
import type { HealthResponses } from './member.ts';

export interface RestOff {
  /** Returns the last REST response if it can be reused while the same process responds. */
  readonly of: (member: string) => { readonly uuid: string; readonly told: HealthResponses } | null;
  /**
   * Call after each REST probe.
   * @param uuid the process's UUID, if the client probe returned it
   */
  readonly note: (member: string, told: HealthResponses, uuid: string | null) => void;
}

interface RestProbeHistory {
  readonly uuid: string | null;
  /** Consecutive requests without a response. A single one may have been lost in the network. */
  readonly unanswered: number;
  readonly hasAnswered: boolean;
  readonly askedAtMs: number;
  readonly told: HealthResponses;
}

const UNANSWERED_TO_CONFIRM = 2;
const RETRY_REST_MS = 600_000;
/** Far more members than one prober process probes. */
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
