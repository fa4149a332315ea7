/** Reads a member's state and member list over the client protocol, for members whose REST API is off (the default). */
import type { Probe } from '../core/model/observed/probes.ts';
import type { Endpoint } from './attempt.ts';
import { type ConnectFailure, isLine, type MemberConnection, type StateReply } from './client/connection.ts';
import type { Measured } from './client/measured.ts';
import { lackOfMemory } from './client/messages.ts';
import type { ConnectionPool } from './client/pool.ts';
import type { ClientSight, MemberHealth } from './evaluate/responses.ts';
import { type Failure, wrong } from './failure.ts';
import { readNames, readView, withPorts } from './view.ts';
import { within } from './within.ts';

export interface Heard {
  readonly client: ClientSight;
  /** The UUID of the process that responded, or `null` if none did. */
  readonly uuid: string | null;
}

const SILENT: Failure = { answer: 'silent', cause: 'answerTimeout' };
/** A stale connection can itself cause a timeout, so a new connection is tried after this long without a response. */
const RENEW_MS = 1_000;

/**
 * Never rejects, and takes little longer than the deadline. The member list is pushed and may be stale, so it counts
 * only if the member also responded on the same connection in this round.
 */
export const askClient = async (
  lines: ConnectionPool,
  { address, port }: Endpoint,
  deadlineMs: number,
  isAgain = false,
): Promise<Heard> => {
  const begunMs = performance.now();
  const tookMs = (): number => Math.round(performance.now() - begunMs);
  const failed = (failure: Failure): Heard => {
    const probe = { ...withRemedy(failure), tookMs: tookMs() };
    return { client: { health: probe, view: probe }, uuid: null };
  };
  const place = `${address}:${port}` as const;
  const open = async (): Promise<MemberConnection | ConnectFailure> => {
    const kept = await lines.kept(place);
    return isLine(kept) && kept.silentMs() > RENEW_MS ? await lines.fresh(place) : kept;
  };
  const line = await within(open(), deadlineMs);
  if (line === 'late') return failed(SILENT);
  if (!isLine(line)) {
    if (line.answer !== 'unwelcome') return failed(line);
    const { client, uuid } = failed(wrong('status', line.why));
    return { client: { ...client, isUnwelcome: true }, uuid };
  }
  const word = await within(line.state(), Math.max(0, deadlineMs - tookMs()));
  if (word === 'late') return failed(SILENT);
  if (word.says === 'lost') {
    const why = line.failure();
    // The limit on list size is Quorate's own.
    if (why?.answer === 'wrong' && why.cause === 'tooLarge') return failed(why);
    // Members disconnect clients that were frozen for a long time.
    return isAgain
      ? failed(wrong('closed', 'the member hung up'))
      : await askClient(lines, { address, port }, Math.max(0, deadlineMs - tookMs()), true);
  }
  lines.promote(place, line);
  const listed = await line.members();
  if (listed.length === 0) return failed(SILENT);
  const told = {
    members: listed.map((each) => ({ ...each, localMember: each.uuid === line.uuid })),
  };
  const names = readNames(told, { address, port });
  const health: Probe<MemberHealth> = {
    answer: 'ok',
    value: { ...statesOf(word), clusterSize: listed.length },
    tookMs: tookMs(),
  };
  const view = { ...withPorts(readView(told), told, port), tookMs: tookMs() };
  return {
    client: { health, view, ...(names === null ? {} : { names }) },
    uuid: line.uuid,
  };
};

/** Replaces the detail with why the client probe failed and how to fix it. Operators see this text verbatim. */
const withRemedy = (failure: Failure): Failure =>
  failure.answer === 'wrong'
    ? { ...failure, detail: REMEDIES[failure.detail] ?? REMEDIES[failure.cause] ?? NO_CLIENT }
    : failure;

const REMEDIES: Readonly<Record<string, string>> = {
  credentials: 'lets no client in: set member.cluster in the fleets file to its cluster name, if it wants no password',
  notAllowed: 'lets no client in: its people keep clients out (Management Center, client filtering)',
  HTTP: 'speaks HTTP to clients: set member.port in the fleets file to the port of Hazelcast',
  tooLarge: 'lists more members than Quorate reads: 1,000',
};
const NO_CLIENT =
  'answers no client either: set member.port in the fleets file to its port for clients, if it wants no certificate';

/** A member that responds to a client has joined the cluster, unless its error shows otherwise. */
const statesOf = (word: Exclude<StateReply, { says: 'lost' }>): Omit<MemberHealth, 'clusterSize'> => {
  if (word.says === 'state') return { nodeState: 'ACTIVE', clusterState: word.clusterState };
  const nodeState =
    lackOfMemory(word.error) !== null
      ? 'OUT_OF_MEMORY'
      : /InstanceNotActive/.test(word.error)
        ? 'NOT_ACTIVE'
        : 'ACTIVE';
  return { nodeState, clusterState: 'UNKNOWN' };
};

/**
 * Reports whether backups are in sync. The oldest member holds the queue of pending migrations; the others have none. A
 * member measures the queue every 5 s, and `tookMs` counts from that measurement. Never rejects.
 */
export const askCopies = async (
  lines: ConnectionPool,
  { address, port }: Endpoint,
  deadlineMs: number,
): Promise<Probe<boolean>> => {
  const begunMs = performance.now();
  const read = async (): Promise<Measured | null> => {
    const line = await lines.kept(`${address}:${port}`);
    return isLine(line) ? await line.measured() : null;
  };
  const measured = await within(read(), deadlineMs);
  const tookMs = Math.round(performance.now() - begunMs);
  if (measured === 'late') return { ...SILENT, tookMs };
  return measured === null || measured.migrations === null
    ? { ...wrong('garbage', 'does not tell whether all copies are made'), tookMs }
    : { answer: 'ok', value: measured.migrations === 0, tookMs: measured.ageMs };
};
