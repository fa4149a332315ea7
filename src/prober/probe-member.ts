/**
 * Health, list, canary and copies of one member, within one deadline: by REST where that is on, else as a client of Hazelcast is told.
 *
 * Never `GET /hazelcast/health`: while one member is sick it hangs on every member, and would turn one sick node into a total failure. Its
 * part `cluster-safe` is asked only for, and is no verdict.
 */
import type { Fleet, HazelcastLine } from '../config/fleet.ts';
import { portsFrom } from '../config/member-port.ts';
import type { Address } from '../core/model/observed/identity.ts';
import type { Probe } from '../core/model/observed/probes.ts';
import type { Bounds, Endpoint } from './attempt.ts';
import { askSafe } from './backup-safety.ts';
import type { CanaryBounds } from './canary.ts';
import type { Heard } from './client-probe.ts';
import { isUnreadable } from './evaluate/probe-kinds.ts';
import type { Canary, ProbeResponses } from './evaluate/responses.ts';
import { askHealth, askView, type HealthAnswers } from './member.ts';

/** A member as a client is told of it. No call rejects, or takes longer than its deadline. */
export interface ClientWay {
  readonly ask: (endpoint: Endpoint, deadlineMs: number) => Promise<Heard>;
  readonly copies: (endpoint: Endpoint, deadlineMs: number) => Promise<Probe<boolean>>;
  /** What its REST API, which is off, said before; `null`: it has to be asked. */
  readonly restWas: { readonly uuid: string; readonly told: HealthAnswers } | null;
  readonly note: (told: HealthAnswers, uuid: string | null) => void;
}

/** What is asked beyond the plain probes. */
export interface Extras {
  readonly canary: (bounds: CanaryBounds) => Promise<Canary>;
  /** `null`: this line of Hazelcast has none, or the fleets file wants no client. */
  readonly client: ClientWay | null;
  readonly safety: boolean;
  /** Some of what it is asked may wait behind questions of ours. */
  readonly isClogged: boolean;
  /** Where its process answered last. Absent: not known. */
  readonly port?: number;
  /** Where its peers listed it in the last round, while something else had the port that was asked. */
  readonly listedPort?: number | undefined;
}

export const NO_EXTRAS: Extras = {
  canary: async () => await Promise.resolve({ answer: 'none', why: 'off' }),
  client: null,
  safety: false,
  isClogged: false,
};

interface First extends HealthAnswers, Pick<ProbeResponses, 'client'> {
  /** Where it was asked. */
  readonly port: number;
  /** Of the process, where a client was told it. */
  readonly uuid: string | null;
}

interface Place {
  readonly version: HazelcastLine;
  readonly endpoint: Endpoint;
  /** Of the fleets file. */
  readonly usual: number;
  /** What is left of the deadline. */
  readonly left: () => Bounds;
}

export const probeMember = async (
  { member }: Pick<Fleet, 'member'>,
  address: Address,
  bounds: Bounds,
  extras: Extras,
): Promise<Omit<ProbeResponses, 'application' | 'memory'>> => {
  const begunMs = performance.now();
  const left = (): Bounds => ({
    ...bounds,
    deadlineMs: Math.max(1, bounds.deadlineMs - (performance.now() - begunMs)),
  });
  const { canary, client, safety } = extras;
  const expected = {
    version: member.version,
    endpoint: { address, port: extras.port ?? member.port },
    usual: member.port,
    left,
  };
  const first =
    (await askWhereListed(expected, extras)) ??
    (await askClientAlone(expected, client)) ??
    (await askByRest(expected, extras));
  const { health, view, port, tcp, client: heard } = first;
  const place = { ...expected, endpoint: { address, port } };
  const isByRest = health.answer === 'ok';
  const isAnswering = isByRest || first.client?.health.answer === 'ok';
  const askCopies = async (): Promise<Probe<boolean> | null> =>
    isByRest || client === null
      ? await askSafe(member.version, place.endpoint, left())
      : await client.copies(place.endpoint, left().deadlineMs);
  const [listed, told, safe] = await Promise.all([
    view === null ? askList(place, first.client === undefined ? client : null) : { view },
    canary({
      deadlineMs: left().deadlineMs,
      port,
      isAnswering,
      isSilent: health.answer === 'silent',
    }),
    safety && isAnswering ? askCopies() : null,
  ]);
  return {
    tcp,
    health,
    ...(heard !== undefined && { client: heard }),
    ...(port !== member.port && { port }),
    ...listed,
    canary: told,
    safe,
  };
};

/** `null`: no member answers there. Half of the time is left for the port that is asked otherwise. */
const askWhereListed = async (place: Place, { client, listedPort }: Extras): Promise<First | null> => {
  if (listedPort === undefined) return null;
  const keptMs = place.left().deadlineMs / 2;
  const left = (): Bounds => ({
    ...place.left(),
    deadlineMs: Math.max(1, place.left().deadlineMs - keptMs),
  });
  return await findMoved({ ...place, left }, client, (port) => port === listedPort);
};

/** Healthy members answer in 1 to 4 ms. The others are asked by REST as well: a refusal and silence tell what is wrong. */
const ALONE_MS = 100;

/** Where the REST API is off. `null`: the client was not answered at once, or by another process. */
const askClientAlone = async ({ endpoint, left }: Place, client: ClientWay | null): Promise<First | null> => {
  if (client === null || client.restWas === null) return null;
  const { uuid, told } = client.restWas;
  const heard = await client.ask(endpoint, Math.min(ALONE_MS, left().deadlineMs));
  if (heard.uuid !== uuid) return null;
  const tookMs = heard.client.health.tookMs;
  const tcp = { answer: 'ok', value: null, tookMs } as const;
  return { ...told, tcp, client: heard.client, port: endpoint.port, uuid };
};

const askByRest = async (place: Place, { client, isClogged }: Pick<Extras, 'client' | 'isClogged'>): Promise<First> => {
  const { version, endpoint, left } = place;
  const askOnce = async () => await askHealth(version, endpoint, left());
  const told = isClogged ? await firstGood(askOnce) : await askOnce();
  const { health } = told;
  const isRefused = health.answer === 'wrong' && health.cause === 'refused';
  const moved = isRefused ? await findMoved(place, client, (port) => port !== endpoint.port) : null;
  const first = moved ?? (await withClient(told, endpoint, left, client));
  client?.note({ tcp: first.tcp, health: first.health, view: first.view }, first.uuid);
  return first;
};

/**
 * With what a client is told where REST tells nothing. A member that has told a client its list is not asked for it by REST as well: that
 * would be one more warning in its log.
 */
const withClient = async (
  told: HealthAnswers,
  endpoint: Endpoint,
  left: Place['left'],
  client: ClientWay | null,
): Promise<First> => {
  const { port } = endpoint;
  if (client === null || !isUnreadable(told.health)) return { ...told, port, uuid: null };
  const heard = await client.ask(endpoint, left().deadlineMs);
  const { health, view } = told;
  const isTold = heard.client.view.answer === 'ok' && health.answer !== 'ok';
  return { ...told, view: isTold ? health : view, ...heard, port };
};

const askList = async (
  { version, endpoint, left }: Place,
  client: ClientWay | null,
): Promise<Pick<ProbeResponses, 'view' | 'names' | 'client'>> => {
  const listed = await askView(version, endpoint, left());
  if (client === null || !isUnreadable(listed.view) || listed.names !== undefined) return listed;
  return { ...listed, client: (await client.ask(endpoint, left().deadlineMs)).client };
};

/** An open port lets us in within some ms; a security group that allows the usual port alone drops packets to the others. */
const CONNECT_MS = 100;

/** The first member that answers on another port; `null`: none does. */
const findMoved = async (
  { version, endpoint: { address }, usual, left }: Place,
  client: ClientWay | null,
  isTried: (port: number) => boolean,
): Promise<First | null> => {
  const asked = portsFrom(usual)
    .filter(isTried)
    .map(async (port): Promise<First> => {
      const next = { address, port };
      const told = await askHealth(version, next, { ...left(), connectMs: CONNECT_MS });
      const first = await withClient(told, next, left, client);
      if (told.health.answer === 'ok' || first.client?.health.answer === 'ok') return first;
      throw new Error('no member');
    });
  return await Promise.any(asked).catch(() => null);
};

/** Two observers, and a process of each that hands over, have a read hanging in as many queues side by side (rest-canary.ts). */
const ATTEMPTS = 5;

/** Put several times at once; the first good answer counts, else what was heard last. */
const firstGood = async (askOnce: () => Promise<HealthAnswers>): Promise<HealthAnswers> => {
  const { promise, resolve } = Promise.withResolvers<HealthAnswers>();
  let open = ATTEMPTS;
  const attempt = async (): Promise<void> => {
    const told = await askOnce();
    open -= 1;
    if (told.health.answer === 'ok' || open === 0) resolve(told);
  };
  for (let started = 0; started < ATTEMPTS; started += 1) void attempt();
  return await promise;
};
