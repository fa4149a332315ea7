/**
 * Parses `GET /hazelcast/rest/cluster` before 4.0: plain text with one line per member, in join order.
 *
 * 2.6: `Cluster [2] {` and `Member [10.0.0.1]:5701 this`; 3.12: `Members {size:2, ver:2} [` and `Member [10.0.0.1]:5701
 * - 5a0b... this`; versions in between: `Members [2] {`.
 */
import { isIPv4 } from 'node:net';
import type { ViewMember } from '../core/model/observed/probes.ts';
import type { Endpoint, ProbeOutcome } from './attempt.ts';
import { MEMBERS_MAX, type MemberUuids, type View } from './evaluate/responses.ts';
import { wrong } from './failure.ts';
import { readNames, withoutRepeats, withPorts } from './view.ts';

export interface TextView extends View {
  /** Whether the member lists itself, as one that has joined does. */
  readonly hasSelf: boolean;
  /** Present only if members are listed under other addresses than EC2 reports, and the list has UUIDs (3.x). */
  readonly names?: MemberUuids;
}

const HEADING = /^\s{0,8}(?:Cluster|Members) (?:\[\d{1,6}\] \{|\{size:\d{1,6}, ver:\d{1,9}\} \[)\r?\n/;
const MEMBER =
  /^\tMember (\[([^\]\s]{1,253})\]:\d{1,5})(?: - ([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}))?( this)?(?: lite)?\r?$/gm;

/** @param source the endpoint that returned the list */
export const readTextView = (body: string, source: Endpoint): ProbeOutcome<TextView> => {
  if (!HEADING.test(body)) return wrong('garbage', 'not the text of a member list');
  const listed = [...body.matchAll(MEMBER)].map(([, address = '', host = '', uuid = '', self]) => ({
    address,
    host,
    uuid,
    localMember: self !== undefined,
  }));
  if (listed.length > MEMBERS_MAX) return wrong('tooLarge', `more than ${MEMBERS_MAX} members`);
  const members = listed.flatMap(({ host, uuid }): readonly ViewMember[] =>
    isIPv4(host) ? [{ address: host, uuid }] : [],
  );
  const hasSelf = listed.some(({ localMember }) => localMember);
  const memberList = { members: listed };
  const names = readNames(memberList, source);
  const value = { members: withoutRepeats(members), hasSelf, ...(names !== null && { names }) };
  return withPorts({ answer: 'ok', value }, memberList, source.port);
};
