/**
 * The final verification before traffic is switched: one request through the load balancer, which a header routes to
 * the new group.
 */
import type { Fleet } from '../config/fleet.ts';
import type { Probe } from '../core/model/observed/probes.ts';
import { type HttpProbeResponse, probeHttp } from './http-probe.ts';
import { balancersOf } from './networks.ts';
import { shortageText } from './own-faults.ts';
import { applicationRequest } from './probe-instance.ts';
import type { PreviewReply, ProberFailure, TokenRequest } from './protocol.ts';
import { clampDeadline } from './round.ts';
import { beginRound } from './sockets.ts';
import { verificationRequestOf } from './verification-request.ts';

/**
 * The most load balancer addresses that are tried. An Application Load Balancer has one address per zone, and each
 * applies all listener rules, so a few are enough.
 */
const ADDRESSES_MAX = 3;

/**
 * Port and path come from the fleet, never from the caller. Never rejects.
 *
 * One successful response is enough, because users' clients also fall back to the next address.
 */
export const preview = async (
  fleet: Fleet,
  { balancerAddresses, deadlineMs, token }: TokenRequest,
  signal: AbortSignal,
): Promise<PreviewReply | ProberFailure> => {
  const { routing, application } = fleet;
  if (routing?.kind !== 'application' || application === null) {
    return wrong(`the fleets file gives fleet ${fleet.name} no Application Load Balancer, or nothing to call`);
  }
  const addresses = balancerAddresses.filter(balancersOf(fleet)).slice(0, ADDRESSES_MAX);
  if (addresses.length === 0) {
    return wrong(`no address of the load balancer is private or inside the networks of fleet ${fleet.name}`);
  }
  const { path, headers } = verificationRequestOf(fleet, routing, token);
  const baseRequest = { ...applicationRequest(path), headers, isSecure: routing.isSecure };
  const expected = routing.verify?.status;
  const probeRequest = {
    ...baseRequest,
    // Only the status code counts, so a page of any size is accepted.
    isExpected: () => true,
    readsBody: false,
    read: ({ status }: HttpProbeResponse) => ({ answer: 'ok', value: status }) as const,
  };
  const isExpected = (status: number): boolean =>
    expected === undefined ? baseRequest.isExpected(status) : status === expected;
  const bounds = { deadlineMs: clampDeadline(deadlineMs), signal };
  const round = beginRound();
  const replies = await Promise.all(
    addresses.map(async (address) =>
      replyOf(address, await probeHttp({ address, port: routing.port }, bounds, probeRequest), isExpected),
    ),
  ).finally(round.end);
  const shortage = round.takeShortage();
  if (shortage !== null) return { failed: shortageText(shortage) };
  return replies.toSorted(mostSignificantFirst)[0] ?? wrong('no address to ask');
};

const wrong = (detail: string): PreviewReply => ({ answer: 'wrong', detail });

const replyOf = (address: string, answer: Probe<number>, isExpected: (status: number) => boolean): PreviewReply => {
  switch (answer.answer) {
    case 'ok':
      return isExpected(answer.value)
        ? { answer: 'ok', detail: `${address} answered well` }
        : { ...wrong(`${address}: HTTP ${answer.value}`), status: answer.value };
    case 'wrong':
      return wrong(`${address}: ${answer.detail}`);
    case 'silent':
      return { answer: 'silent', detail: `${address}: ${answer.cause}` };
  }
};

const ORDER: readonly PreviewReply['answer'][] = ['ok', 'wrong', 'silent'];

/** Of two wrong responses the higher status goes first, so that a 403 from one address cannot hide a 5xx from another. */
const mostSignificantFirst = (a: PreviewReply, b: PreviewReply): number =>
  ORDER.indexOf(a.answer) - ORDER.indexOf(b.answer) || (b.status ?? 0) - (a.status ?? 0);
