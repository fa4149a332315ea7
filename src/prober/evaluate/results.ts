/**
 * Turns one round's responses into probe results, which are all that the core knows about Hazelcast. Pure, so that the
 * controller can evaluate for a prober that does not.
 */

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

/** @param known each member's probe history; empty for new members, and in a round without stored state */
export const findingsOf = (
  sights: ResponsesByMember,
  known: KnownNodes,
  version?: MemberVersion,
): Readonly<Record<InstanceId, ProbeResult>> =>
  Object.fromEntries(
    Object.entries(sights).map(([id, sight]) => [id, findingOf(sight, withNamedView(sight), known[id], version)]),
  );

/** Returns a round in the form that the core takes, evaluated by its prober or else here by the controller. */
export const judgedRound = (round: Round | RawRound, known: KnownNodes): Round => {
  if (!('sights' in round)) return round;
  const { sights, ...rest } = round;
  return { ...rest, findings: findingsOf(sights, known) };
};

const NOTHING: Answered = { health: false, view: false };

/** @param given the unmodified responses, which are described to operators */
const findingOf = (
  given: ProbeResponses,
  sight: ProbeResponses,
  known: MemberProbeHistory | undefined,
  version: MemberVersion | undefined,
): ProbeResult => {
  const { canary, application, memory, safe, client } = sight;
  const answered = known?.answered ?? NOTHING;
  // An older controller does not send whether a known member has ever been healthy.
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

/** If the member's port is closed to the probers, its UUID comes from its peers' lists. */
const selfIn = ({ shut }: ProbeResponses, names: Names | undefined): Pick<ProbeResult, 'self' | 'listedAs'> => {
  const self = names?.self ?? shut?.uuid ?? '';
  return {
    ...(self !== '' && { self }),
    ...(names?.host !== undefined && { listedAs: names.host }),
  };
};

const NAMELESS = 'it has host names: set hazelcast.network.public-address to the private address of each instance';

/** The port to probe from now on. Reported only if it is or was different from the configured port, which is 0 here. */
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

/** A missing client connection is no evidence if the member does not respond to the health probe either. */
const workIn = (sight: ProbeResponses): 'done' | 'barred' | null => {
  const { canary } = sight;
  if (canary.answer === 'ok') return 'done';
  const isBarred = canary.answer === 'none' && canary.why === 'notConnected';
  return isBarred && healthOf(sight).answer === 'ok' ? 'barred' : null;
};

/**
 * The cluster states that an operator sets. In every state but `ACTIVE`, partitions do not migrate: a stopped member is
 * expected to return, its data waits for it, and a replacement is refused or gets no data. `IN_TRANSITION` is not an
 * operator's choice: it lasts for seconds, and an unhealthy member can prolong it.
 */
const CHOSEN: readonly string[] = ['FROZEN', 'PASSIVE', 'NO_MIGRATION'];

const chosenIn = (clusterState: string): string | null => (CHOSEN.includes(clusterState) ? clusterState : null);

/** The member responds to a client's cluster state request with an error (client-probe.ts). */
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
