/**
 * What one round says of one node, by the findings of all observers.
 *
 * A member that was reached and did not answer well has failed, even if another observer got a good
 * answer in the same second: a JVM that spends its life in full collections answers now and then. An
 * observer that did not even reach the host while another did says something about the network, not
 * about the member: the observers disagree.
 */
import {
  type Address,
  type Evidence,
  type Failure,
  type Finding,
  type Instance,
  type InstanceId,
  isSighted,
  type Judgement,
  type Round,
  type ViewMember,
} from '../observation.ts';

/** One observer's verdict on a node in one round. */
export type ObserverVerdict = { readonly observer: string } & Judgement;

export type Verdict =
  /** Gave a good answer to every observer that reached it. Some observers may not have reached it. */
  | { readonly verdict: 'works'; readonly byObserver: readonly ObserverVerdict[] }
  /** An observer that reached it got no good answer, or no observer reached it. */
  | ({ readonly verdict: 'fails'; readonly byObserver: readonly ObserverVerdict[] } & Omit<
      Failure,
      'says' | 'isRefused'
    >)
  /** Something answers that could never be read; its application works. */
  | {
      readonly verdict: 'unreadable';
      readonly cause: string;
      readonly remedy: string;
      readonly byObserver: readonly ObserverVerdict[];
    }
  /** No observer that can see has looked at it. */
  | { readonly verdict: 'unseen'; readonly byObserver: readonly [] };

/**
 * A wrong answer is the strongest evidence, so it names the cause. A member that is silent to one observer is not merely stuck,
 * whatever another observer says.
 */
const HARDEST_FIRST: readonly Evidence[] = ['fault', 'silence', 'stuck'];

/** Healthy members reply within 10 ms; full collections and migrations take up to 100 ms (measured). */
export const LATE_MS = 200;

/** What the observers that see found of a node. */
export const findingsOf = (instanceId: InstanceId, rounds: readonly Round[]): readonly Finding[] =>
  rounds.filter(isSighted).flatMap(({ findings }) => findings[instanceId] ?? []);

/**
 * @param as which of the findings' judgements counts, where they differ: that of the process that was there, or of another one
 * @param isReplyDue the member is known to reply late, and its next reply is not overdue yet
 */
export const verdictOf = (
  instanceId: InstanceId,
  rounds: readonly Round[],
  as?: 'ifNew' | 'ifStuck',
  isReplyDue = false,
): Verdict => {
  const judgementIn = (finding: Finding): Judgement => (as && finding[as]) ?? finding.judgement;
  // One prober may still wait for the kind of reply that another one has just received. The member is then late, not stalled.
  const isLate =
    isReplyDue ||
    findingsOf(instanceId, rounds).some(
      (each) => judgementIn(each).says === 'works' && (each.latency?.slowestMs ?? 0) >= LATE_MS,
    );
  const byObserver = rounds
    .filter(isSighted)
    .flatMap(({ observer, findings }): ObserverVerdict[] => {
      const finding = findings[instanceId];
      if (finding === undefined) return [];
      const judgement = judgementIn(finding);
      const isStalled = judgement.says === 'fails' && judgement.evidence === 'stuck';
      return [isStalled && isLate ? { observer, says: 'works' } : { observer, ...judgement }];
    });
  if (byObserver.length === 0) return { verdict: 'unseen', byObserver: [] };
  const failing = byObserver.filter((observed) => observed.says === 'fails');
  const [worst] = HARDEST_FIRST.flatMap((evidence) =>
    failing.filter((observed) => observed.evidence === evidence),
  );
  if (worst !== undefined) {
    const { evidence, cause, remedy } = worst;
    const isUnread = failing.every((observed) => observed.isUnread === true);
    const more = isUnread && remedy !== undefined ? { isUnread, remedy } : {};
    return { verdict: 'fails', evidence, cause, byObserver, ...more };
  }
  if (byObserver.every(({ says }) => says === 'unreached')) {
    return { verdict: 'fails', evidence: 'silence', cause: 'cannot be reached', byObserver };
  }
  const [unread] = byObserver.filter((observed) => observed.says === 'unreadable');
  return unread === undefined || byObserver.some(({ says }) => says === 'works')
    ? { verdict: 'works', byObserver }
    : { verdict: 'unreadable', cause: unread.cause, remedy: unread.remedy, byObserver };
};

/** Observers that said so. */
export const observersOf = (
  byObserver: readonly ObserverVerdict[],
  says: ObserverVerdict['says'],
): readonly string[] =>
  byObserver.filter((observed) => observed.says === says).map((v) => v.observer);

/** Why the member list of a node that works cannot be read, with the remedy; `null`: it can. */
export const whyNoList = (instanceId: InstanceId, rounds: readonly Round[]): string | null => {
  const findings = findingsOf(instanceId, rounds);
  const [why] = findings.flatMap(({ noList }) => noList ?? []);
  return why === undefined || findings.some(({ members }) => members !== null) ? null : why;
};

/** The list that this round gives for a node; `null` when no observer got one, or two differ. */
export const roundList = (
  instanceId: InstanceId,
  rounds: readonly Round[],
): readonly ViewMember[] | null => {
  const lists = findingsOf(instanceId, rounds).flatMap(({ members }) =>
    members === null ? [] : [members],
  );
  const [first] = lists;
  if (first === undefined) return null;
  return lists.every((list) => sameAddresses(addressesOf(list), addressesOf(first))) ? first : null;
};

export const addressesOf = (list: readonly ViewMember[]): readonly Address[] =>
  list.map(({ address }) => address);

export const sameAddresses = (a: readonly Address[], b: readonly Address[]): boolean =>
  a.length === b.length && a.every((address, index) => address === b[index]);

/** What it did not answer in this round, and is asked for again; `null`: nothing. */
export const unansweredIn = (instanceId: InstanceId, rounds: readonly Round[]): number | null =>
  findingsOf(instanceId, rounds).flatMap(({ again }) => again ?? [])[0] ?? null;

/**
 * Since when no observer is let in to ask any member that answers for work of its own. One member alone may be at fault itself. All of
 * them are our trouble: a wrong cluster name, or the members accept no clients.
 *
 * @returns `null` while one is let in, or nothing of that is asked
 */
export const barredSince = (
  before: number | null,
  rounds: readonly Round[],
  nowMs: number,
): number | null => {
  const answering = rounds
    .filter(isSighted)
    .flatMap(({ findings }) => Object.values(findings))
    .filter(({ cluster }) => cluster !== undefined);
  if (answering.length === 0) return before;
  return answering.every(({ work }) => work === 'barred') ? (before ?? nowMs) : null;
};

/** Of a member that works and is not on its own list by the address that EC2 gives: it is not known which one it is. */
export const selfRemedy = (
  { instanceId, address }: Pick<Instance, 'instanceId' | 'address'>,
  list: readonly Address[],
  rounds: readonly Round[],
): string | null => {
  if (list.length === 0 || list.includes(address)) return null;
  const names = findingsOf(instanceId, rounds).flatMap(({ self }) => self ?? []);
  const namesake = rounds
    .filter(isSighted)
    .flatMap(({ findings }) => Object.entries(findings))
    .find(([id, { self }]) => id !== instanceId && names.includes(self ?? ''));
  return namesake === undefined
    ? `responds, but is not on its own list of members (${list.slice(0, SHOWN).join(', ')}): set hazelcast.network.public-address to ${address}`
    : `responds, but has the same uuid as ${namesake[0]}: was the folder of its persistence copied? Start it again without`;
};

const SHOWN = 3;

/** Of a member that works and whose list cannot be read. */
export const listRemedy = (instanceId: InstanceId, rounds: readonly Round[]): string | null => {
  const why = whyNoList(instanceId, rounds);
  return why === null ? null : `responds, but its list of members cannot be read: ${why}`;
};

/** What a person should know of a member that is well all the same. */
export const remarkOf = (instanceId: InstanceId, rounds: readonly Round[]): string => {
  const working = findingsOf(instanceId, rounds).filter(
    ({ judgement }) => judgement.says === 'works',
  );
  const [remark] = working.flatMap((finding) => finding.remark ?? []);
  return remark === undefined || working.some((finding) => finding.remark === undefined)
    ? ''
    : `, ${remark}`;
};
