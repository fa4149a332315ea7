/**
 * Client for a prober that runs as a Lambda function in the VPC. Waits no longer than a tick allows, and accepts only
 * results that match the request.
 */
import { once } from 'node:events';
import { InvokeCommand, type InvokeCommandOutput, type LambdaClient } from '@aws-sdk/client-lambda';
import type { ProbeRequest, Prober } from '../../controller/ports.ts';
import type { Fallible } from '../../core/model/observed/fallible.ts';
import type { InstanceId, InstanceRef } from '../../core/model/observed/identity.ts';
import type { ExtraProbes, Round, UnservedData } from '../../core/model/observed/probes.ts';
import type { RawRound, ResponsesByMember } from '../../prober/evaluate/responses.ts';
import { probeResultsOf } from '../../prober/evaluate/results.ts';
import {
  BALANCER_ADDRESSES_MAX,
  PEER_CHECKS_MAX,
  type ProbeReply,
  type ProberRequest,
  REFUSED,
  readPreview,
  readReply,
  SLICE_MEMBERS_MAX,
} from '../../prober/protocol.ts';
import { type EvaluatedReply, readEvaluatedReply } from '../../prober/protocol-results.ts';
import { parseJson } from '../../text/parse-json.ts';
import { quoted } from '../../text/printable.ts';
import { slicesOf, within } from '../sdk/call.ts';
import { describeAwsFailure, failureOf } from '../sdk/failure.ts';

/**
 * Time allowed for a response in addition to the probe deadline. A warm invocation takes tens of ms, and 1.5 s keeps
 * the whole round within one and a half tick intervals while a member is suspect. A slower prober is left out of this
 * tick's vote, because a late tick takes no action (I2).
 */
const WARM_MARGIN_MS = 1_500;
/**
 * Applies only to this process's first call, when the prober may start cold (about 0.5 s for a small bundle in a VPC,
 * seconds at worst) and no member is suspect yet. A call that times out still warms the function for the next.
 */
const COLD_MARGIN_MS = 3_000;
/** Lambda's limit for a synchronous response. 50 members that each list 1,000 members need 4 MB. */
const REPLY_BYTES_MAX = 6 * 1024 * 1024;

interface ProberFunction {
  readonly client: LambdaClient;
  readonly functionName: string;
}

/**
 * @param functionName also used as the prober's name
 * @param client configured for one attempt, because a retry would come after the deadline
 */
export const lambdaProber = (functionName: string, client: LambdaClient): Prober => {
  let isFirst = true;
  // Whether the prober evaluates its own probes. Updated from each response, because a deploy or rollback can change
  // the function at any time.
  let judges = false;
  return {
    name: functionName,
    look: async (request, signal) => {
      const marginMs = isFirst ? COLD_MARGIN_MS : WARM_MARGIN_MS;
      isFirst = false;
      const deadline = within(request.probeDeadlineMs + marginMs, signal);
      const { known, ...plain } = request;
      const asked = judges && known !== undefined ? request : plain;
      const replies = await Promise.all(
        sliceRequest(asked).map(
          async (question) => await invokeWithFallback({ client, functionName }, question, deadline),
        ),
      );
      const seen = replies.filter((reply) => !('failed' in reply));
      if (seen.length > 0) judges = seen.every((reply) => !('sights' in reply) || reply.judges === true);
      return merge(functionName, replies, known ?? {});
    },
    preview: async (request, signal) => {
      const balancerAddresses = request.balancerAddresses.slice(0, BALANCER_ADDRESSES_MAX);
      const question = { preview: { ...request, balancerAddresses } };
      const deadline = within(request.deadlineMs + WARM_MARGIN_MS, signal);
      const answer = await invokeRaw({ client, functionName }, question, deadline);
      if ('token' in request && answer.ok && isRefusal(answer.value))
        return { observer: functionName, ...WITHOUT_TOKEN };
      const reply = answer.ok ? readPreview(answer.value) : answer;
      return {
        observer: functionName,
        ...(reply.ok
          ? reply.value
          : {
              answer: 'silent',
              detail: `the prober failed: ${reply.error}`,
              isProberFailure: true,
            }),
      };
    },
  };
};

/**
 * An older prober rejects the token. Without the token the request would miss the rule, and the old group's response
 * would be mistaken for the new group's. The request therefore counts as forbidden, which makes a failover verify the
 * members directly.
 */
const WITHOUT_TOKEN = {
  answer: 'wrong',
  status: 403,
  detail: "an older prober cannot send the rule's token until the deploy has finished",
} as const;

const isRefusal = (answer: unknown): boolean => {
  const reply = readReply(answer);
  return reply.ok && 'failed' in reply.value && reply.value.failed.startsWith(REFUSED);
};

/** Returns at least one request, so that the prober's self-test also runs for an empty fleet. */
const sliceRequest = (request: ProbeRequest): readonly ProbeRequest[] => {
  const { length } = request.nodes;
  // Slices are about equal in size, because a member is compared with the peers in its slice.
  const size = Math.ceil(length / Math.ceil(length / SLICE_MEMBERS_MAX));
  const slices = length === 0 ? [[]] : slicesOf(request.nodes, size);
  return slices.map((nodes, index) => ({
    fleet: request.fleet,
    side: request.side,
    nodes: nodes.map(plain),
    balancerAddresses: request.balancerAddresses.slice(0, BALANCER_ADDRESSES_MAX),
    probeDeadlineMs: request.probeDeadlineMs,
    questions: extraProbesFor(request.questions, nodes, index === 0),
    ...(request.known !== undefined && { known: pickMembers(request.known, nodes) }),
  }));
};

/** Each slice confirms its own members. Only the first slice runs the peer probes (`crossings`). */
const extraProbesFor = (
  { turn, confirm, isLast, crossings, safety }: ExtraProbes,
  nodes: readonly InstanceRef[],
  isFirst: boolean,
): ExtraProbes => ({
  turn,
  confirm: pickMembers(confirm, nodes),
  isLast,
  crossings: isFirst
    ? crossings.slice(0, PEER_CHECKS_MAX).map(({ via, to }) => ({ via: plain(via), to: plain(to) }))
    : [],
  safety,
});

/** Selects the entries of `nodes`, in that order. */
const pickMembers = <T>(
  all: Readonly<Record<InstanceId, T>>,
  nodes: readonly InstanceRef[],
): Readonly<Record<InstanceId, T>> =>
  Object.fromEntries(
    nodes.flatMap(({ instanceId }) => {
      const one = all[instanceId];
      return one === undefined ? [] : [[instanceId, one]];
    }),
  );

const plain = ({ instanceId, address }: InstanceRef): InstanceRef => ({ instanceId, address });

type ProberResponse = ProbeReply | EvaluatedReply;

/**
 * A prober that was rolled back to an older version rejects the `known` field, so the request is repeated without it.
 */
const invokeWithFallback = async (
  prober: ProberFunction,
  question: ProbeRequest,
  signal: AbortSignal,
): Promise<ProberResponse> => {
  const reply = await invoke(prober, question, signal);
  const { known, ...legacyRequest } = question;
  return known !== undefined && 'failed' in reply && reply.failed.startsWith(REFUSED)
    ? await invoke(prober, legacyRequest, signal)
    : reply;
};

const invoke = async (prober: ProberFunction, question: ProbeRequest, signal: AbortSignal): Promise<ProberResponse> => {
  const answer = await invokeRaw(prober, question, signal);
  if (!answer.ok) return { failed: answer.error };
  const reply: Fallible<ProberResponse> = isEvaluated(answer.value)
    ? readEvaluatedReply(answer.value)
    : readReply(answer.value);
  return reply.ok ? onlyRequested(question, reply.value) : { failed: `its answer makes no sense: ${reply.error}` };
};

/** Returns the prober's unvalidated response, or the reason why there is none. */
const invokeRaw = async (
  { client, functionName }: ProberFunction,
  question: ProberRequest,
  abortSignal: AbortSignal,
): Promise<Fallible<unknown>> => {
  const command = new InvokeCommand({
    FunctionName: functionName,
    Payload: new TextEncoder().encode(JSON.stringify(question)),
  });
  try {
    // The SDK observes the signal only during the request to Lambda, not while it resolves credentials.
    const output = await Promise.race([client.send(command, { abortSignal }), rejectOnAbort(abortSignal)]);
    return replyOf(output);
  } catch (error) {
    return { ok: false, error: describeAwsFailure('lambda:InvokeFunction', failureOf(error)) };
  }
};

const rejectOnAbort = async (signal: AbortSignal): Promise<never> => {
  if (!signal.aborted) await once(signal, 'abort');
  signal.throwIfAborted();
  throw new Error('ended without a reason');
};

const replyOf = ({ FunctionError, Payload }: InvokeCommandOutput): Fallible<unknown> => {
  if (Payload === undefined || Payload.length > REPLY_BYTES_MAX) {
    return { ok: false, error: `it answered with ${Payload?.length ?? 0} bytes` };
  }
  const text = new TextDecoder().decode(Payload);
  return FunctionError === undefined
    ? { ok: true, value: parseJson(text) }
    : { ok: false, error: `it failed (${quoted(FunctionError)}): ${quoted(text)}` };
};

const isEvaluated = (value: unknown): boolean => typeof value === 'object' && value !== null && 'findings' in value;

/**
 * Drops results for instances that were not requested. An instance that the prober omits counts as missing, not failed.
 */
const onlyRequested = ({ nodes, questions }: ProbeRequest, reply: ProberResponse): ProberResponse => {
  if ('failed' in reply) return reply;
  const crossings = reply.crossings.filter(({ via, to }) =>
    questions.crossings.some((each) => each.via.instanceId === via && each.to.instanceId === to),
  );
  return 'sights' in reply
    ? { ...reply, sights: pickMembers(reply.sights, nodes), crossings }
    : { ...reply, findings: pickMembers(reply.findings, nodes), crossings };
};

/** A slice takes the members of other slices for outsiders, so an owner is outside the group only if every slice names it. */
const unservedIn = (slices: readonly (UnservedData | undefined)[]): UnservedData | undefined =>
  slices
    .flatMap((unserved) => {
      if (unserved?.cause !== 'outsideOwner') return unserved ?? [];
      const names = unserved.names.filter((name) => slices.every((each) => each?.names.includes(name) === true));
      const share = unserved.share * (names.length / unserved.names.length);
      return names.length === 0 ? [] : { ...unserved, share, names };
    })
    .toSorted((a, b) => b.share - a.share)[0];

/**
 * Each slice runs in its own execution environment, so a slice that fails its self-test removes only its own members
 * from the vote.
 */
const merge = (
  observer: string,
  replies: readonly ProberResponse[],
  known: NonNullable<ProbeRequest['known']>,
): Round | RawRound => {
  const rounds = replies.flatMap((reply) => ('failed' in reply ? [] : [reply]));
  const failures = replies.flatMap((reply) => ('failed' in reply ? [reply.failed] : []));
  if (rounds.length === 0) return { observer, failed: failures[0] ?? 'it was not asked' };
  const sighted = rounds.some((round) => round.sighted);
  const counted = rounds.filter((round) => round.sighted === sighted);
  const crossings = counted.flatMap((round) => round.crossings);
  const [missed] = failures;
  const unserved = unservedIn(counted.map((round) => round.unserved));
  const rest = {
    observer,
    sighted,
    crossings,
    ...(unserved && { unserved }),
    ...(missed !== undefined && { missed }),
  };
  const sights: ResponsesByMember = Object.fromEntries(
    counted.flatMap((round) => ('sights' in round ? Object.entries(round.sights) : [])),
  );
  const evaluated = counted.flatMap((round) => ('findings' in round ? Object.entries(round.findings) : []));
  // During a deploy, some execution environments evaluate their probes and others return raw responses.
  return evaluated.length === 0
    ? { ...rest, sights }
    : { ...rest, findings: { ...probeResultsOf(sights, known), ...Object.fromEntries(evaluated) } };
};
