/**
 * The wire format of a round that the prober has evaluated itself. Nearly always all members return the same member
 * list, so each distinct list is sent once and each result refers to its list by index.
 */
import * as v from 'valibot';
import type { Fallible } from '../core/model/observed/fallible.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import type { ProbeResult, ViewMember } from '../core/model/observed/probes.ts';
import {
  Address,
  Count,
  Host,
  MEMBERS_MAX,
  Memory,
  Milliseconds,
  Partition,
  Promotions,
  probeOf,
  Uuid,
} from './evaluate/responses.ts';
import { Answered, CommonReplyFields, Instance, type ProbeReply, read } from './protocol.ts';
import { sharedList } from './shared-lists.ts';

type ResultsByMember = Readonly<Record<InstanceId, ProbeResult>>;

export interface EvaluatedReply extends Omit<Extract<ProbeReply, { sighted: boolean }>, 'sights'> {
  readonly findings: ResultsByMember;
}

/** `members` is an index into `lists`. */
interface Packed extends Omit<EvaluatedReply, 'findings'> {
  readonly findings: Readonly<Record<InstanceId, Omit<ProbeResult, 'members'> & { members: number | null }>>;
  readonly lists: readonly (readonly ViewMember[])[];
}

export const packedReply = ({ findings, ...rest }: EvaluatedReply): Packed => {
  const lists: (readonly ViewMember[])[] = [];
  const indexOfList = (list: readonly ViewMember[]): number => {
    const index = lists.findIndex((each) => each === list || isSame(each, list));
    return index === -1 ? lists.push(list) - 1 : index;
  };
  const packed = Object.entries(findings).map(([id, finding]) => {
    const { members } = finding;
    return [id, { ...finding, members: members === null ? null : indexOfList(members) }] as const;
  });
  return { ...rest, findings: Object.fromEntries(packed), lists };
};

const isSame = (one: readonly ViewMember[], other: readonly ViewMember[]): boolean =>
  one.length === other.length &&
  one.every(
    ({ address, uuid, hasNeighbour }, at) =>
      other[at]?.address === address && other[at].uuid === uuid && other[at].hasNeighbour === hasNeighbour,
  );

/**
 * Text for operators. The length limit leaves room for a sentence that quotes a probe's `detail` of up to 300
 * characters.
 */
const SentenceText = v.pipe(v.string(), v.regex(/^[\x20-\x7e]*$/), v.maxLength(800));

const VerdictSchema = v.variant('says', [
  v.object({ says: v.picklist(['works', 'unreached']) }),
  v.object({ says: v.literal('unreadable'), cause: SentenceText, remedy: SentenceText }),
  v.object({
    says: v.literal('fails'),
    evidence: v.picklist(['silence', 'fault', 'stuck']),
    cause: SentenceText,
    isRefused: v.exactOptional(v.literal(true)),
    isPartial: v.exactOptional(v.literal(true)),
    isOverdue: v.exactOptional(v.literal(true)),
    isUnread: v.exactOptional(v.literal(true)),
    remedy: v.exactOptional(SentenceText),
  }),
]);

/** A member without a readable address is identified by its UUID. */
const Members = v.pipe(
  v.array(
    v.object({
      address: v.union([Address, Uuid]),
      uuid: Uuid,
      hasNeighbour: v.exactOptional(v.literal(true)),
    }),
  ),
  v.maxLength(MEMBERS_MAX),
);

const Packed = v.pipe(
  v.object({
    ...CommonReplyFields,
    lists: v.array(Members),
    findings: v.record(
      Instance,
      v.object({
        judgement: VerdictSchema,
        ifNew: v.exactOptional(VerdictSchema),
        ifStuck: v.exactOptional(VerdictSchema),
        answered: Answered,
        again: v.exactOptional(Partition),
        members: v.nullable(Count),
        self: v.exactOptional(v.pipe(v.string(), v.uuid())),
        listedAs: v.exactOptional(Host),
        noList: v.exactOptional(SentenceText),
        cluster: v.exactOptional(v.object({ chosen: v.nullable(SentenceText) })),
        shutdown: v.exactOptional(v.object({ partitions: v.exactOptional(Count) })),
        work: v.exactOptional(v.picklist(['done', 'barred'])),
        latency: v.exactOptional(v.object({ fastestMs: Milliseconds, slowestMs: Milliseconds })),
        copies: v.exactOptional(
          v.object({
            areMade: v.boolean(),
            ageMs: v.number(),
            isUntold: v.exactOptional(v.literal(true)),
          }),
        ),
        promotions: v.exactOptional(Promotions),
        application: probeOf(v.null()),
        memory: v.nullable(probeOf(Memory)),
        remark: v.exactOptional(SentenceText),
        isPortSilent: v.exactOptional(v.literal(true)),
        told: v.array(v.object({ probe: SentenceText, answer: SentenceText })),
      }),
    ),
  }),
  v.check(({ lists, findings }) =>
    Object.values(findings).every(({ members }) => members === null || members < lists.length),
  ),
);

/** Members with equal lists get the same array. */
export const readEvaluatedReply = (value: unknown): Fallible<EvaluatedReply> => {
  const reading = read(Packed, value);
  if (!reading.ok) return reading;
  const { lists, findings, ...rest } = reading.value;
  const shared = lists.map(sharedList);
  const unpacked = Object.entries(findings).map(([id, { members, ...finding }]) => {
    const list = members === null ? null : (shared[members] ?? null);
    return [id, { ...finding, members: list }] as const;
  });
  return { ok: true, value: { ...rest, findings: Object.fromEntries(unpacked) } };
};
