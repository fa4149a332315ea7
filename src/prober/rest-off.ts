/**
 * Which members have their REST API off. Each call of it leaves a warning in the member's log, so such a member is asked by REST again
 * only now and then. It is known of a process by its uuid; the next one may have it on.
 */
import type { HealthAnswers } from './member.ts';

export interface RestOff {
  /** What the REST API said last, if it need not be asked again as long as the same process answers. */
  readonly of: (member: string) => { readonly uuid: string; readonly told: HealthAnswers } | null;
  /** After each call. @param uuid of the process, where a client knows it */
  readonly note: (member: string, told: HealthAnswers, uuid: string | null) => void;
}

interface Known {
  readonly uuid: string | null;
  /** Calls in a row without an answer: one may have been cut off on its way. */
  readonly unanswered: number;
  readonly hasAnswered: boolean;
  readonly askedAtMs: number;
  readonly told: HealthAnswers;
}

const SURE = 2;
const ASK_AGAIN_MS = 600_000;
/** Far more than one process looks at. */
const MEMBERS_MAX = 2_000;

export const createRestOff = (nowMs: () => number): RestOff => {
  const members = new Map<string, Known>();
  return {
    of: (member) => {
      const known = members.get(member);
      if (known === undefined || known.uuid === null || known.hasAnswered) return null;
      const isFresh = nowMs() - known.askedAtMs < ASK_AGAIN_MS;
      return known.unanswered >= SURE && isFresh ? { uuid: known.uuid, told: known.told } : null;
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
