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
import { entryCountsOf } from '../../prober/entries/sums.ts';
import {
  BALANCER_ADDRESSES_MAX,
  failedPreview,
  PEER_CHECKS_MAX,
  type ProberFailure,
  type ProberRequest,
  readFailure,
  readPreview,
  SLICE_MEMBERS_MAX,
} from '../../prober/protocol.ts';
import { type EvaluatedReply, readEvaluatedReply } from '../../prober/protocol-results.ts';
import { parseJson } from '../../text/parse-json.ts';
import { quoted } from '../../text/printable.ts';
import { slicesOf, within } from '../sdk/call.ts';
import { describeAwsFailure, failureOf } from '../sdk/failure.ts';

/**
 * How much longer than the probe deadline the controller waits for a prober's response. Invoking a warm function takes
 * tens of ms. With 1.5 s, a probe round stays within one and a half tick intervals even at the faster rate that is used
 * while a member is suspect. A slower prober's results are left out of this tick, because waiting would make the tick
 * late, and the insufficient evidence rule (I2) blocks actions in a late tick.
 */
const WARM_MARGIN_MS = 1_500;
/**
 * Replaces `WARM_MARGIN_MS` in the first call that this controller process makes to a prober. The prober may then have
 * a cold start (about 0.5 s for a small bundle in a VPC, seconds at worst), and no member is suspect yet. A call that
 * times out still warms the function for the next call.
 */
const COLD_MARGIN_MS = 3_000;
/** Lambda's size limit for a synchronous response. */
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
  return {
    name: functionName,
    look: async (request, signal) => {
      const marginMs = isFirst ? COLD_MARGIN_MS : WARM_MARGIN_MS;
      isFirst = false;
      const deadline = within(request.probeDeadlineMs + marginMs, signal);
      const replies = await Promise.all(
        sliceRequest(request).map(async (question) => await invoke({ client, functionName }, question, deadline)),
      );
      return merge(functionName, replies);
    },
    preview: async (request, signal) => {
      const balancerAddresses = request.balancerAddresses.slice(0, BALANCER_ADDRESSES_MAX);
      const question = { preview: { ...request, balancerAddresses } };
      const deadline = within(request.deadlineMs + WARM_MARGIN_MS, signal);
      const answer = await invokeRaw({ client, functionName }, question, deadline);
      const failure = answer.ok ? readFailure(answer.value)?.failed : undefined;
      const reply = answer.ok ? readPreview(answer.value) : answer;
      return { observer: functionName, ...(reply.ok ? reply.value : failedPreview(failure ?? reply.error)) };
    },
  };
};

/**
 * Splits a request into slices of members, one for each invocation of the prober. Returns at least one slice, so that
 * the prober's self-test also runs for an empty fleet.
 *
 * A peer check goes to the slice of the member that is asked. That slice knows the member's port, and has a connection
 * to it that the canary keeps working.
 */
export const sliceRequest = (request: ProbeRequest): readonly ProbeRequest[] => {
  const { length } = request.nodes;
  // Make the slices about equal in size. The prober compares a member only with the others in its slice, so no slice
  // should be very small.
  const size = Math.ceil(length / Math.ceil(length / SLICE_MEMBERS_MAX));
  const slices = length === 0 ? [[]] : slicesOf(request.nodes, size);
  const sliceOf = new Map(slices.flatMap((nodes, index) => nodes.map(({ instanceId }) => [instanceId, index])));
  const crossings = Map.groupBy(request.questions.crossings, ({ via }) => sliceOf.get(via.instanceId) ?? 0);
  return slices.map((nodes, index) => ({
    fleet: request.fleet,
    side: request.side,
    nodes: nodes.map(plain),
    balancerAddresses: request.balancerAddresses.slice(0, BALANCER_ADDRESSES_MAX),
    probeDeadlineMs: request.probeDeadlineMs,
    questions: extraProbesFor({ ...request.questions, crossings: crossings.get(index) ?? [] }, nodes),
    known: pickMembers(request.known ?? {}, nodes),
  }));
};

/**
 * Selects the extra probes for one slice of a request. Each slice repeats the unanswered requests (`confirm`) of its
 * own members. Peer checks beyond the limit get no result, which is no evidence, so the most urgent must come first.
 */
const extraProbesFor = (
  { turn, confirm, isLast, crossings, safety, entries }: ExtraProbes,
  nodes: readonly InstanceRef[],
): ExtraProbes => ({
  turn,
  confirm: pickMembers(confirm, nodes),
  isLast,
  crossings: crossings.slice(0, PEER_CHECKS_MAX).map(({ via, to }) => ({ via: plain(via), to: plain(to) })),
  safety,
  ...(entries === true && { entries }),
});

/** Returns the entries of `all` that belong to the instances in `nodes`, in the order of `nodes`. */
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

type ProberResponse = EvaluatedReply | ProberFailure;

const invoke = async (prober: ProberFunction, question: ProbeRequest, signal: AbortSignal): Promise<ProberResponse> => {
  const answer = await invokeRaw(prober, question, signal);
  if (!answer.ok) return { failed: answer.error };
  const failure = readFailure(answer.value);
  if (failure !== null) return failure;
  const reply = readEvaluatedReply(answer.value);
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
    // Race the call against the abort signal, because the SDK observes the signal only during the request to Lambda,
    // not while it resolves credentials.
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

/**
 * Drops results for instances that the request did not name. If the prober omits a requested instance, that instance
 * has no result, which does not count as a failed probe.
 */
const onlyRequested = ({ nodes, questions }: ProbeRequest, reply: EvaluatedReply): EvaluatedReply => {
  const crossings = reply.crossings.filter(({ via, to }) =>
    questions.crossings.some((each) => each.via.instanceId === via && each.to.instanceId === to),
  );
  const isRequested = (id: InstanceId): boolean => nodes.some(({ instanceId }) => instanceId === id);
  const entries = reply.entries?.members.every(isRequested) === true ? reply.entries : undefined;
  return { ...reply, findings: pickMembers(reply.findings, nodes), crossings, entries };
};

/**
 * Combines the slices' reports of data that the cluster does not serve, and returns the one with the largest share. A
 * prober knows only the members in its own slice, so it may report a data owner in another slice as being outside the
 * Auto Scaling group. An owner therefore counts as outside only if every slice reports it.
 */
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
 * Merges the responses for all slices of a request into one probe round. Each slice runs in its own Lambda execution
 * environment. If one slice fails its network self-test and others pass, only the results for that slice's members are
 * dropped.
 */
const merge = (observer: string, replies: readonly ProberResponse[]): Round => {
  const rounds = replies.flatMap((reply) => ('failed' in reply ? [] : [reply]));
  const failures = replies.flatMap((reply) => ('failed' in reply ? [reply.failed] : []));
  if (rounds.length === 0) return { observer, failed: failures[0] ?? 'it was not asked' };
  const sighted = rounds.some((round) => round.sighted);
  const counted = rounds.filter((round) => round.sighted === sighted);
  const crossings = counted.flatMap((round) => round.crossings);
  const missed =
    failures[0] ?? (counted.length < rounds.length ? 'it failed its self-test for some members' : undefined);
  const unserved = unservedIn(counted.map((round) => round.unserved));
  const entries = entryCountsOf(counted);
  return {
    observer,
    sighted,
    findings: Object.fromEntries(counted.flatMap((round) => Object.entries(round.findings))),
    crossings,
    ...(unserved && { unserved }),
    ...(entries && { entries }),
    ...(missed !== undefined && { missed }),
  };
};
