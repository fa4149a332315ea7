/** From the answers of one round to findings: all that the core is told of Hazelcast. Pure, so that the controller can do it for a prober that does not. */

import type { InstanceId } from '../../core/model/observed/identity.ts';
import type {
  Answered,
  MemberProbeHistory,
  ProbeResult,
  ProbeVerdict,
  Round,
} from '../../core/model/observed/probes.ts';
import { toldBy } from './describe.ts';
import { judge, type MemberVersion, noListWords } from './health.ts';
import { latencyFailure, latencyOf } from './latency.ts';
import { HOST_NAMES, healthOf, namesOf, needsLogin, viewOf, withNamedView } from './probe-kinds.ts';
import type { Names, ProbeResponses, RawRound, ResponsesByMember } from './responses.ts';

type KnownNodes = Readonly<Record<InstanceId, MemberProbeHistory>>;

/** @param known what is remembered of the nodes; nothing of those that are new, or in a look without a memory */
export const findingsOf = (
  sights: ResponsesByMember,
  known: KnownNodes,
  version?: MemberVersion,
): Readonly<Record<InstanceId, ProbeResult>> =>
  Object.fromEntries(
    Object.entries(sights).map(([id, sight]) => [id, findingOf(sight, withNamedView(sight), known[id], version)]),
  );

/** A round as the core takes it, judged by its prober or by the controller. */
export const judgedRound = (round: Round | RawRound, known: KnownNodes): Round => {
  if (!('sights' in round)) return round;
  const { sights, ...rest } = round;
  return { ...rest, findings: findingsOf(sights, known) };
};

const NOTHING: Answered = { health: false, view: false };

/** @param given as it came, for people */
const findingOf = (
  given: ProbeResponses,
  sight: ProbeResponses,
  known: MemberProbeHistory | undefined,
  version: MemberVersion | undefined,
): ProbeResult => {
  const { canary, application, memory, safe, client } = sight;
  const answered = known?.answered ?? NOTHING;
  // An older controller does not tell whether a node that it knows has worked.
  const hasWorked = known?.hasWorked ?? known !== undefined;
  const judgement = judge(sight, answered, hasWorked, version);
  const ifNew = judge(sight, NOTHING, hasWorked, version);
  const latency = latencyOf(canary);
  const ifStuck = (judgement.says === 'works' ? latencyFailure(latency) : null) ?? judgement;
  const view = viewOf(sight);
  const names = namesOf(sight);
  const isNameless = view.answer === 'wrong' && view.detail === HOST_NAMES;
  const noList = isNameless ? NAMELESS : noListWords(sight);
  const work = workIn(sight);
  const remark = remarkOn(sight, judgement);
  const health = healthOf(sight);
  return {
    judgement,
    ...(!isSame(ifNew, judgement) && { ifNew }),
    ...(!isSame(ifStuck, judgement) && { ifStuck }),
    answered: {
      health: sight.health.answer === 'ok',
      view: sight.view.answer === 'ok',
      ...(client?.health.answer === 'ok' && { client: true }),
      ...portAnswered(sight, answered),
    },
    ...(canary.answer === 'silent' && { again: canary.partition }),
    members: view.answer === 'ok' ? view.value.members : null,
    ...selfIn(sight, names),
    ...(noList !== null && { noList }),
    ...(health.answer === 'ok' && !hidesState(sight) && { cluster: { chosen: chosenIn(health.value.clusterState) } }),
    ...(work !== null && { work }),
    ...(latency !== undefined && { latency }),
    ...(safe !== null && { copies: copiesOf(safe) }),
    application,
    memory,
    ...(remark !== null && { remark }),
    ...(given.tcp.answer === 'silent' && given.tcp.cause === 'connectTimeout' && { isPortSilent: true }),
    told: toldBy(given),
  };
};

/** Of a member that lets us in on nothing its peers tell it. */
const selfIn = ({ shut }: ProbeResponses, names: Names | undefined): Pick<ProbeResult, 'self' | 'listedAs'> => {
  const self = names?.self ?? shut?.uuid ?? '';
  return {
    ...(self !== '' && { self }),
    ...(names?.host !== undefined && { listedAs: names.host }),
  };
};

const NAMELESS = 'it has host names: set hazelcast.network.public-address to the private address of each instance';

/** Where to ask its process from now on. Told only where that is or was another port than the usual one, which is 0 here. */
const portAnswered = (
  { port = 0, health, client }: ProbeResponses,
  { port: before = 0 }: Answered,
): Pick<Answered, 'port'> => {
  const isAnswered = health.answer === 'ok' || client?.health.answer === 'ok';
  return isAnswered && (port !== 0 || before !== 0) ? { port } : {};
};

const isSame = (one: ProbeVerdict, other: ProbeVerdict): boolean =>
  one.says === other.says && causeOf(one) === causeOf(other);

const causeOf = (judgement: ProbeVerdict): string | null => ('cause' in judgement ? judgement.cause : null);

const copiesOf = (safe: NonNullable<ProbeResponses['safe']>): NonNullable<ProbeResult['copies']> =>
  safe.answer === 'ok'
    ? { areMade: safe.value, ageMs: safe.tookMs }
    : { areMade: false, ageMs: safe.tookMs, isUntold: true };

/** A missing connection says nothing where the member does not answer either. */
const workIn = (sight: ProbeResponses): 'done' | 'barred' | null => {
  const { canary } = sight;
  if (canary.answer === 'ok') return 'done';
  const isBarred = canary.answer === 'none' && canary.why === 'notConnected';
  return isBarred && healthOf(sight).answer === 'ok' ? 'barred' : null;
};

/**
 * The states in which people put a cluster. In all but `ACTIVE` partitions stay where they are: stopping a member then means to bring it
 * back, its data waits for it, and a newcomer in its place is refused or gets none. `IN_TRANSITION` lasts for seconds, and a sick
 * member can make it last: no person has chosen it.
 */
const CHOSEN: readonly string[] = ['FROZEN', 'PASSIVE', 'NO_MIGRATION'];

const chosenIn = (clusterState: string): string | null => (CHOSEN.includes(clusterState) ? clusterState : null);

/** It answers a client's question for the cluster state with an error (client-probe.ts). */
const hidesState = (sight: ProbeResponses): boolean => {
  const health = healthOf(sight);
  return health.answer === 'ok' && health.value.clusterState === 'UNKNOWN';
};

const HIDDEN =
  "but does not tell the cluster state, so FROZEN goes unseen: add the probers' subnets to management-center.trusted-interfaces, or switch the REST API on";

const BEHIND_LOGIN =
  'but application.path asks for a login, so failing requests go unseen: name a path that needs none';

const remarkOn = (sight: ProbeResponses, { says }: ProbeVerdict): string | null => {
  if (says !== 'works') return null;
  if (hidesState(sight)) return HIDDEN;
  if (needsLogin(sight.application)) return BEHIND_LOGIN;
  if (sight.port !== undefined) return `on port ${sight.port}: that of the fleets file was taken`;
  return healthOf(sight).answer === 'ok' ? null : 'but its state cannot be read: is HEALTH_CHECK on?';
};
