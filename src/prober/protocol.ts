/**
 * The requests and replies between controller and prober, validated by the receiver. Neither trusts the other: the
 * prober reads input from unhealthy members, and other callers could invoke the prober.
 */
import * as v from 'valibot';
import type { PreviewRequest, ProbeRequest } from '../controller/ports.ts';
import type { Preview } from '../core/model/observed/failover.ts';
import type { Fallible } from '../core/model/observed/fallible.ts';
import type { InstanceId } from '../core/model/observed/identity.ts';
import type { PeerCheck, UnservedData } from '../core/model/observed/probes.ts';
import type { EntrySums } from './entries/sums.ts';
import {
  Address,
  Count,
  DetailText,
  Host,
  MEMBERS_MAX,
  Milliseconds,
  Partition,
  type ProbeResponses,
} from './evaluate/responses.ts';

/**
 * The most members in one request. A member usually takes up to five sockets at once, so one request fits the process's budget (sockets.ts).
 */
export const SLICE_MEMBERS_MAX = 50;
/**
 * The most load balancer addresses in one request. Only a very large load balancer in three zones has more, and the
 * prober's connectivity self-test needs only one.
 */
export const BALANCER_ADDRESSES_MAX = 16;

/** The prober's own failure, which says nothing about the members. */
export interface ProberFailure {
  readonly failed: string;
}

/** A round before its evaluation. Only the evaluated round leaves the prober (protocol-results.ts). */
export type ProbeReply =
  | {
      readonly sighted: boolean;
      readonly sights: Readonly<Record<InstanceId, ProbeResponses>>;
      readonly crossings: readonly PeerCheck[];
      readonly unserved?: UnservedData;
      readonly entries?: EntrySums | undefined;
      /**
       * Instances that were not probed, because their address is missing or outside the fleet's networks. They are
       * absent from `sights`.
       */
      readonly refused: readonly InstanceId[];
    }
  | ProberFailure;

/** The result of a verification request to the new group. */
export type PreviewReply = Pick<Preview, 'answer' | 'detail' | 'status'>;

export const Instance = v.pipe(v.string(), v.regex(/^i-[0-9A-Za-z]{1,40}$/));
/**
 * The most peer checks in one request. A round of 200 members has up to 400 for suspect members, or as many for broken
 * links, and 100 in rotation (core/diagnosis/peer-checks.ts).
 */
export const PEER_CHECKS_MAX = 512;

const InstanceRefSchema = v.strictObject({
  instanceId: Instance,
  // The address is not validated here, because an instance that is launching or terminating may have none. The prober
  // then skips that instance instead of rejecting the whole request.
  address: v.pipe(v.string(), v.maxLength(64)),
});
const Fleet = v.pipe(v.string(), v.regex(/^[a-z][a-z0-9-]{0,31}$/));
const BalancerAddresses = v.pipe(v.array(Address), v.maxLength(BALANCER_ADDRESSES_MAX));

export const Answered = v.object({
  health: v.boolean(),
  view: v.boolean(),
  client: v.exactOptional(v.boolean()),
  port: v.exactOptional(v.pipe(Count, v.maxValue(65_535))),
});

const Request = v.strictObject({
  fleet: Fleet,
  side: v.picklist(['blue', 'green']),
  nodes: v.pipe(v.array(InstanceRefSchema), v.maxLength(SLICE_MEMBERS_MAX)),
  balancerAddresses: BalancerAddresses,
  probeDeadlineMs: Milliseconds,
  questions: v.strictObject({
    turn: Count,
    confirm: v.record(Instance, Partition),
    isLast: v.boolean(),
    crossings: v.pipe(
      v.array(v.strictObject({ via: InstanceRefSchema, to: InstanceRefSchema })),
      v.maxLength(PEER_CHECKS_MAX),
    ),
    safety: v.boolean(),
    entries: v.exactOptional(v.boolean()),
  }),
  known: v.exactOptional(
    v.record(
      Instance,
      v.object({
        answered: Answered,
        hasWorked: v.boolean(),
        processMs: v.nullable(v.number()),
        listedAs: v.exactOptional(Host),
        portOnHost: v.exactOptional(v.number()),
        skipsMetrics: v.exactOptional(v.boolean()),
      }),
    ),
  ),
});

/** The format of the random token that the load balancer's verification rule requires in a request header. */
export const TOKEN = /^[0-9a-f]{32}$/;

const PreviewRequestSchema = v.strictObject({
  preview: v.strictObject({
    fleet: Fleet,
    balancerAddresses: BalancerAddresses,
    deadlineMs: Milliseconds,
    token: v.exactOptional(v.pipe(v.string(), v.regex(TOKEN))),
  }),
});

const PeerCheckSchema = v.object({
  via: Instance,
  to: Instance,
  answer: v.picklist(['ok', 'silent', 'none']),
});

const Unserved = v.object({
  share: v.pipe(v.number(), v.gtValue(0), v.maxValue(1)),
  cause: v.picklist(['noOwner', 'outsideOwner', 'refused']),
  names: v.pipe(v.array(DetailText), v.maxLength(MEMBERS_MAX)),
});

const Entries = v.object({
  members: v.pipe(v.array(Instance), v.maxLength(SLICE_MEMBERS_MAX)),
  ageMs: Milliseconds,
  maps: v.array(v.object({ name: v.string(), owned: Count, backups: Count, backupCount: Count, lowestCount: Count })),
});

/** The fields of a reply other than the per-member results. */
export const CommonReplyFields = {
  sighted: v.boolean(),
  crossings: v.pipe(v.array(PeerCheckSchema), v.maxLength(PEER_CHECKS_MAX)),
  unserved: v.exactOptional(Unserved),
  // Invalid counts must not cost the round its findings.
  entries: v.exactOptional(v.fallback(v.optional(Entries), undefined)),
  refused: v.pipe(v.array(Instance), v.maxLength(SLICE_MEMBERS_MAX)),
};

const Failure = v.object({ failed: DetailText });

const PreviewSchema = v.object({
  answer: v.picklist(['ok', 'wrong', 'silent']),
  detail: DetailText,
  status: v.exactOptional(Count),
});

/** The prefix of a prober's error for a request that it does not understand. */
export const REFUSED = 'it refused the request';

/**
 * A verification request with the token that the load balancer's verification rule requires. The token is absent if
 * there is no such rule, or if the rule requires none.
 */
export interface TokenRequest extends PreviewRequest {
  readonly token?: string;
}

/** A request to a prober: either probe members, or verify the new group through the load balancer. */
export type ProberRequest = ProbeRequest | { readonly preview: TokenRequest };

export const readRequest = (value: unknown): Fallible<ProberRequest> =>
  isPreview(value) ? read(PreviewRequestSchema, value) : read(Request, value);
export const failedPreview = (reason: string): Omit<Preview, 'observer'> => ({
  answer: 'silent',
  detail: `the prober failed: ${reason}`,
  isProberFailure: true,
});

export const readPreview = (value: unknown): Fallible<PreviewReply> => read(PreviewSchema, value);
export const readFailure = (value: unknown): ProberFailure | null =>
  v.is(Failure, value) ? { failed: value.failed } : null;

/** Tells the kind of request before validation, so that a validation error refers to the right schema. */
const isPreview = (value: unknown): boolean => typeof value === 'object' && value !== null && 'preview' in value;

/** Reports the first problem by its path, and never includes the offending value. */
export const read = <T>(schema: v.GenericSchema<unknown, T>, value: unknown): Fallible<T> => {
  const result = v.safeParse(schema, value, { abortEarly: true });
  if (result.success) return { ok: true, value: result.output };
  const [issue] = result.issues;
  return { ok: false, error: `${v.getDotPath(issue) ?? 'the whole'} is not ${issue.type}` };
};
