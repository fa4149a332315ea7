/** Reads a member's state and member list over the client protocol, for members whose REST API is off (the default). */
import type { Probe } from '../core/model/observed/probes.ts';
import type { Endpoint } from './attempt.ts';
import type { MemberConnection, StateReply } from './client/connection.ts';
import { type ConnectFailure, isOpenConnection } from './client/login.ts';
import type { MigrationMetrics } from './client/measured.ts';
import { outOfMemoryDetail } from './client/messages.ts';
import type { ConnectionPool } from './client/pool.ts';
import type { ClientResponses, MemberHealth } from './evaluate/responses.ts';
import { type ProbeFailure, wrong } from './failure.ts';
import { readNames, readView, withPorts } from './view.ts';
import { within } from './within.ts';

export interface ClientProbeResult {
  readonly client: ClientResponses;
  /** The UUID of the process that responded, or `null` if none did. */
  readonly uuid: string | null;
}

const TIMED_OUT: ProbeFailure = { answer: 'silent', cause: 'answerTimeout' };
/**
 * If the pooled connection has left a request unanswered for this long, the probe uses a new connection, because the
 * old connection itself may be what causes the timeout.
 */
const RENEW_MS = 1_000;

/**
 * Reads the member's state and member list. Never rejects, and takes little longer than the deadline. The member pushes
 * its list, so the last one received may be stale. The list is therefore used only if the member also answered a
 * request on the same connection in this round.
 */
export const probeAsClient = async (
  pool: ConnectionPool,
  { address, port }: Endpoint,
  deadlineMs: number,
  isRetry = false,
): Promise<ClientProbeResult> => {
  const begunMs = performance.now();
  const tookMs = (): number => Math.round(performance.now() - begunMs);
  const failed = (failure: ProbeFailure): ClientProbeResult => {
    const probe = { ...withRemedy(failure), tookMs: tookMs() };
    return { client: { health: probe, view: probe }, uuid: null };
  };
  const hostPort = `${address}:${port}` as const;
  const open = async (): Promise<MemberConnection | ConnectFailure> => {
    const pooled = await pool.kept(hostPort);
    return isOpenConnection(pooled) && pooled.silentMs() > RENEW_MS ? await pool.fresh(hostPort) : pooled;
  };
  const connection = await within(open(), deadlineMs);
  if (connection === 'late') return failed(TIMED_OUT);
  if (!isOpenConnection(connection)) {
    if (connection.answer !== 'unwelcome') return failed(connection);
    const { client, uuid } = failed(wrong('status', connection.why));
    return { client: { ...client, isUnwelcome: true }, uuid };
  }
  const reply = await within(connection.state(), Math.max(0, deadlineMs - tookMs()));
  if (reply === 'late') return failed(TIMED_OUT);
  if (reply.says === 'lost') {
    const why = connection.failure();
    // The connection was closed because a message exceeded Quorate's own size limit, so a retry would fail too.
    if (why?.answer === 'wrong' && why.cause === 'tooLarge') return failed(why);
    // Members disconnect a client that has been idle for long, as a prober is while Lambda freezes it. The probe is
    // therefore retried once on a new connection.
    return isRetry
      ? failed(wrong('closed', 'the member hung up'))
      : await probeAsClient(pool, { address, port }, Math.max(0, deadlineMs - tookMs()), true);
  }
  pool.promote(hostPort, connection);
  const listed = await connection.members();
  if (listed.length === 0) return failed(TIMED_OUT);
  const memberList = {
    members: listed.map((each) => (each.uuid === connection.uuid ? { ...each, localMember: true } : each)),
  };
  const names = readNames(memberList, { address, port });
  const health: Probe<MemberHealth> = {
    answer: 'ok',
    value: { ...statesOf(reply, connection), clusterSize: listed.length },
    tookMs: tookMs(),
  };
  const view = { ...withPorts(readView(memberList), memberList, port), tookMs: tookMs() };
  return {
    client: { health, view, ...(names === null ? {} : { names }) },
    uuid: connection.uuid,
  };
};

/** Replaces the detail with why the client probe failed and how to fix it. Operators see this text verbatim. */
const withRemedy = (failure: ProbeFailure): ProbeFailure =>
  failure.answer === 'wrong'
    ? { ...failure, detail: REMEDIES[failure.detail] ?? REMEDIES[failure.cause] ?? NO_CLIENT }
    : failure;

const REMEDIES: Readonly<Record<string, string>> = {
  credentials: 'lets no client in: set member.cluster in the fleets file to its cluster name, if it wants no password',
  notAllowed: 'lets no client in: its people keep clients out (Management Center, client filtering)',
  HTTP: 'speaks HTTP to clients: set member.port in the fleets file to the port of Hazelcast',
  tooLarge: 'lists more members than Quorate reads: 1,000',
};
/** A member that starts or stops closes connections in the same way as a wrong port, or a port that expects TLS. */
const NO_CLIENT =
  'accepts no client, which is normal while it starts or stops; if that lasts, check member.port, and whether it requires TLS';

/**
 * Derives the node state and cluster state from the reply. A member that responds to a client has joined the cluster,
 * so it is `ACTIVE` unless it is shutting down, or its error says that it is out of memory or not active.
 */
const statesOf = (
  reply: Exclude<StateReply, { says: 'lost' }>,
  { isShuttingDown }: MemberConnection,
): Omit<MemberHealth, 'clusterSize'> => {
  if (reply.says === 'state')
    return { nodeState: isShuttingDown() ? 'PASSIVE' : 'ACTIVE', clusterState: reply.clusterState };
  const nodeState =
    outOfMemoryDetail(reply.error) !== null
      ? 'OUT_OF_MEMORY'
      : /InstanceNotActive/.test(reply.error)
        ? 'NOT_ACTIVE'
        : 'ACTIVE';
  return { nodeState, clusterState: 'UNKNOWN' };
};

/**
 * Reports whether backups are in sync, which is the case when no partition migration is pending. Only the oldest member
 * holds the migration queue; the others have none. A member measures its queue every 5 s, and `tookMs` in a successful
 * result is the age of that measurement. Never rejects.
 */
export const probeBackupsAsClient = async (
  pool: ConnectionPool,
  { address, port }: Endpoint,
  deadlineMs: number,
): Promise<Probe<boolean>> => {
  const begunMs = performance.now();
  const read = async (): Promise<MigrationMetrics | null> => {
    const connection = await pool.kept(`${address}:${port}`);
    return isOpenConnection(connection) ? await connection.measured() : null;
  };
  const measured = await within(read(), deadlineMs);
  const tookMs = Math.round(performance.now() - begunMs);
  if (measured === 'late') return { ...TIMED_OUT, tookMs };
  return measured === null || measured.migrations === null
    ? { ...wrong('garbage', 'does not tell whether all copies are made'), tookMs }
    : { answer: 'ok', value: measured.migrations === 0, tookMs: measured.ageMs };
};
