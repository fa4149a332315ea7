/** What a member tells a client of Hazelcast: its list and state, where its REST API, which is off by default, does not tell them. */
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
  /** Of the process that answered; `null`: none did. */
  readonly uuid: string | null;
}

const SILENT: Failure = { answer: 'silent', cause: 'answerTimeout' };
/** An old connection may be to blame for the silence on it: after this long another one is tried. */
const RENEW_MS = 1_000;

/**
 * Never rejects, and takes little longer than the deadline. The list is pushed, so it counts only beside an answer that came over the
 * same connection in this look.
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
    // How long a list may be is our own limit.
    if (why?.answer === 'wrong' && why.cause === 'tooLarge') return failed(why);
    // Members hang up on clients that were frozen for long.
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

/** Why a client is told nothing, and what to do about it: people get it as it stands here. */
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

/** A member that answers a client has joined, unless it says otherwise. */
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
 * Are all copies made? The oldest member has a queue of those that are missing, the others have none. A member measures that every 5 s:
 * the time that this took counts from then. Never rejects.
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
