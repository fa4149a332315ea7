/**
 * Probes one member's health, member list, canary and backups within one deadline: over REST if enabled, otherwise over
 * the client protocol.
 *
 * `GET /hazelcast/health` is never used: while one member is unhealthy it hangs on every member, which would make one
 * failure look like a total outage. Its `cluster-safe` part is probed only on request, and never decides a member's
 * health.
 */
import type { Fleet, HazelcastLine } from '../config/fleet.ts';
import type { Address } from '../core/model/observed/identity.ts';
import type { Probe } from '../core/model/observed/probes.ts';
import type { Endpoint, ProbeLimits } from './attempt.ts';
import { probeBackupSafety } from './backup-safety.ts';
import type { CanaryBounds } from './canary.ts';
import type { ClientProbeResult } from './client-probe.ts';
import { isUnreadable } from './evaluate/probe-kinds.ts';
import type { Canary, ProbeResponses } from './evaluate/responses.ts';
import { type HealthResponses, probeHealth, probeMemberList } from './member.ts';
import type { Listen } from './promotions.ts';

/** Probes a member over the client protocol. No call rejects or exceeds its deadline. */
export interface ClientProbes {
  readonly ask: (endpoint: Endpoint, deadlineMs: number) => Promise<ClientProbeResult>;
  readonly copies: (endpoint: Endpoint, deadlineMs: number) => Promise<Probe<boolean>>;
  /** The cached response of a disabled REST API, or `null` if REST must be probed. */
  readonly restWas: { readonly uuid: string; readonly told: HealthResponses } | null;
  readonly note: (told: HealthResponses, uuid: string | null) => void;
}

/** Options for the probes beyond the basic ones. */
export interface MemberProbeOptions {
  readonly canary: (bounds: CanaryBounds) => Promise<Canary>;
  /** `null` if the prober has no client for this Hazelcast version, or the fleets file disables the client. */
  readonly client: ClientProbes | null;
  readonly listen?: Listen;
  readonly safety: boolean;
  /** Some requests to the member may be queued behind pending canary reads. */
  readonly isClogged: boolean;
  /** The port on which the process last responded, if known. */
  readonly port?: number;
  /** A port to try first, because the member's peers list it there, or its host has found it there (moved-port.ts). */
  readonly listedPort?: number | undefined;
}

export const NO_EXTRAS: MemberProbeOptions = {
  canary: async () => await Promise.resolve({ answer: 'none', why: 'off' }),
  client: null,
  safety: false,
  isClogged: false,
};

interface InitialProbe extends HealthResponses, Pick<ProbeResponses, 'client'> {
  /** The port that was probed. */
  readonly port: number;
  /** The process's UUID, if the client probe returned it. */
  readonly uuid: string | null;
}

interface ProbeTarget {
  readonly version: HazelcastLine;
  readonly endpoint: Endpoint;
  /** Returns the limits with the remaining time as the deadline. */
  readonly left: () => ProbeLimits;
}

export const probeMember = async (
  { member }: Pick<Fleet, 'member'>,
  address: Address,
  bounds: ProbeLimits,
  extras: MemberProbeOptions,
): Promise<Omit<ProbeResponses, 'application' | 'memory'>> => {
  const begunMs = performance.now();
  const left = (): ProbeLimits => ({
    ...bounds,
    deadlineMs: Math.max(1, bounds.deadlineMs - (performance.now() - begunMs)),
  });
  const { canary, client, safety } = extras;
  const expected = {
    version: member.version,
    endpoint: { address, port: extras.port ?? member.port },
    left,
  };
  const first =
    (await probeListedPort(expected, extras)) ??
    (await probeClientOnly(expected, client)) ??
    (await probeByRest(expected, extras));
  const { health, view, port, tcp, client: clientResult } = first;
  const target = { ...expected, endpoint: { address, port } };
  const isByRest = health.answer === 'ok';
  const isAnswering = isByRest || first.client?.health.answer === 'ok';
  const probeBackups = async (): Promise<Probe<boolean> | null> =>
    isByRest || client === null
      ? await probeBackupSafety(member.version, target.endpoint, left())
      : await client.copies(target.endpoint, left().deadlineMs);
  const readPromotions = extras.listen?.(target.endpoint, isAnswering);
  const [listed, told, safe] = await Promise.all([
    view === null ? probeList(target, first.client === undefined ? client : null) : { view },
    canary({
      deadlineMs: left().deadlineMs,
      port,
      isAnswering,
      isSilent: health.answer === 'silent',
      isPassive: [health, clientResult?.health].some(
        (each) => each?.answer === 'ok' && each.value.nodeState === 'PASSIVE',
      ),
    }),
    safety && isAnswering ? probeBackups() : null,
  ]);
  const promotions = readPromotions?.();
  return {
    tcp,
    health,
    ...(clientResult !== undefined && { client: clientResult }),
    ...(port !== member.port && { port }),
    ...listed,
    canary: told,
    safe,
    ...(promotions && { promotions }),
  };
};

/**
 * The connect timeout for another port. An open port accepts within a few ms. The timeout is short because a security
 * group that allows only the configured port silently drops packets to the others.
 */
export const OTHER_PORT_CONNECT_MS = 100;

/**
 * Returns `null` if there is no port to try first, or no member responds there. Only half of the remaining time is used,
 * so that the usual port can still be probed afterwards.
 */
const probeListedPort = async (
  target: ProbeTarget,
  { client, listedPort }: MemberProbeOptions,
): Promise<InitialProbe | null> => {
  if (listedPort === undefined) return null;
  const reservedMs = target.left().deadlineMs / 2;
  const left = (): ProbeLimits => ({
    ...target.left(),
    deadlineMs: Math.max(1, target.left().deadlineMs - reservedMs),
  });
  const endpoint = { ...target.endpoint, port: listedPort };
  const told = await probeHealth(target.version, endpoint, { ...left(), connectMs: OTHER_PORT_CONNECT_MS });
  const first = await withClient(told, endpoint, left, client);
  if (told.health.answer !== 'ok' && first.client?.health.answer !== 'ok') return null;
  client?.note({ tcp: first.tcp, health: first.health, view: first.view }, first.uuid);
  return first;
};

/**
 * How long to wait for the client probe when the REST probe is skipped. Healthy members respond in 1 to 4 ms. A member
 * that misses this deadline is probed over REST as well, where a refusal or a timeout shows what is wrong.
 */
const CLIENT_ONLY_DEADLINE_MS = 100;

/**
 * Probes a member over the client protocol alone, if its REST API is known to be off. Returns `null` if the response is
 * not immediate, or if its UUID shows that the member has restarted since REST was last tried.
 */
const probeClientOnly = async (
  { endpoint, left }: ProbeTarget,
  client: ClientProbes | null,
): Promise<InitialProbe | null> => {
  if (client === null || client.restWas === null) return null;
  const { uuid, told } = client.restWas;
  const clientResult = await client.ask(endpoint, Math.min(CLIENT_ONLY_DEADLINE_MS, left().deadlineMs));
  if (clientResult.uuid !== uuid) return null;
  const tookMs = clientResult.client.health.tookMs;
  const tcp = { answer: 'ok', value: null, tookMs } as const;
  return { ...told, tcp, client: clientResult.client, port: endpoint.port, uuid };
};

const probeByRest = async (
  { version, endpoint, left }: ProbeTarget,
  { client, isClogged }: Pick<MemberProbeOptions, 'client' | 'isClogged'>,
): Promise<InitialProbe> => {
  const probeOnce = async () => await probeHealth(version, endpoint, left());
  const told = isClogged ? await firstSuccess(probeOnce) : await probeOnce();
  const first = await withClient(told, endpoint, left, client);
  client?.note({ tcp: first.tcp, health: first.health, view: first.view }, first.uuid);
  return first;
};

/**
 * Adds the client probe's result if the REST response is unreadable. If the client probe returned the member list, the
 * list is not requested over REST too, which would add another warning to the member's log.
 */
const withClient = async (
  told: HealthResponses,
  endpoint: Endpoint,
  left: ProbeTarget['left'],
  client: ClientProbes | null,
): Promise<InitialProbe> => {
  const { port } = endpoint;
  if (client === null || !isUnreadable(told.health)) return { ...told, port, uuid: null };
  const clientResult = await client.ask(endpoint, left().deadlineMs);
  const { health, view } = told;
  const hasClientList = clientResult.client.view.answer === 'ok' && health.answer !== 'ok';
  return { ...told, view: hasClientList ? health : view, ...clientResult, port };
};

const probeList = async (
  { version, endpoint, left }: ProbeTarget,
  client: ClientProbes | null,
): Promise<Pick<ProbeResponses, 'view' | 'names' | 'client'>> => {
  const listed = await probeMemberList(version, endpoint, left());
  if (client === null || !isUnreadable(listed.view) || listed.names !== undefined) return listed;
  return { ...listed, client: (await client.ask(endpoint, left().deadlineMs)).client };
};

/**
 * How many health requests are sent at once to a 2.x member with hanging canary reads. Each such read blocks one of the
 * member's request queues (rest-canary.ts). Two probers, each with a second process during a handover, can block four
 * queues, so a fifth request is needed.
 */
const ATTEMPTS = 5;

/** Sends several requests at once. Returns the first successful response, or else the last one. */
const firstSuccess = async (probeOnce: () => Promise<HealthResponses>): Promise<HealthResponses> => {
  const { promise, resolve } = Promise.withResolvers<HealthResponses>();
  let open = ATTEMPTS;
  const attempt = async (): Promise<void> => {
    const told = await probeOnce();
    open -= 1;
    if (told.health.answer === 'ok' || open === 0) resolve(told);
  };
  for (let started = 0; started < ATTEMPTS; started += 1) void attempt();
  return await promise;
};
