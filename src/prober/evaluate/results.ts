/**
 * Turns one round's raw responses into probe results, which are all that the decision code (src/core) knows about
 * Hazelcast. The functions are pure, so the controller can also run them for a prober that sends only raw responses.
 */

import type { InstanceId } from '../../core/model/observed/identity.ts';
import type {
  Answered,
  MemberProbeHistory,
  ProbeResult,
  ProbeVerdict,
  Round,
} from '../../core/model/observed/probes.ts';
import { describeResponses } from './describe.ts';
import { evaluateHealth, type MemberVersion, unreadableListReason } from './health.ts';
import { latencyFailure, latencyOf } from './latency.ts';
import { HOST_NAMES, healthOf, type NamedLists, namesOf, needsLogin, viewOf, withNamedView } from './probe-kinds.ts';
import type { MemberUuids, ProbeResponses, RawRound, ResponsesByMember } from './responses.ts';
import { shutdownIn } from './shutdown.ts';

type ProbeHistories = Readonly<Record<InstanceId, MemberProbeHistory>>;

/** @param known each member's probe history; empty for new members, and in a round without stored state */
export const probeResultsOf = (
  sights: ResponsesByMember,
  known: ProbeHistories,
  version?: MemberVersion,
): Readonly<Record<InstanceId, ProbeResult>> => {
  const lists: NamedLists = new Map();
  return Object.fromEntries(
    Object.entries(sights).map(([id, responses]) => [
      id,
      probeResultOf(responses, withNamedView(responses, lists), known[id], version),
    ]),
  );
};

/**
 * Returns a round with evaluated probe results. If the prober sent only raw responses, they are evaluated here, in the
 * controller.
 */
export const toEvaluatedRound = (round: Round | RawRound, known: ProbeHistories): Round => {
  if (!('sights' in round)) return round;
  const { sights, ...rest } = round;
  return { ...rest, findings: probeResultsOf(sights, known) };
};

const NO_PROBES_PASSED: Answered = { health: false, view: false };

/** @param given the unmodified responses, which are described to operators */
const probeResultOf = (
  given: ProbeResponses,
  responses: ProbeResponses,
  known: MemberProbeHistory | undefined,
  version: MemberVersion | undefined,
): ProbeResult => {
  const { canary, application, memory, safe, client, promotions } = responses;
  const answered = known?.answered ?? NO_PROBES_PASSED;
  const hasWorked = known?.hasWorked === true;
  const judgement = evaluateHealth(responses, answered, hasWorked, version);
  const ifNew = evaluateHealth(responses, NO_PROBES_PASSED, hasWorked, version);
  const latency = latencyOf(canary);
  const ifStuck = (judgement.says === 'works' ? latencyFailure(latency) : null) ?? judgement;
  const view = viewOf(responses);
  const names = namesOf(responses);
  const isNameless = view.answer === 'wrong' && view.detail === HOST_NAMES;
  const noList = isNameless ? HOST_NAMES_REMEDY : unreadableListReason(responses);
  const work = workIn(responses);
  const remark = remarkOn(responses, judgement);
  const health = healthOf(responses);
  return {
    judgement,
    ...(!isSame(ifNew, judgement) && { ifNew }),
    ...(!isSame(ifStuck, judgement) && { ifStuck }),
    answered: {
      health: responses.health.answer === 'ok',
      view: responses.view.answer === 'ok',
      ...(client?.health.answer === 'ok' && { client: true }),
      ...portAnswered(responses, answered),
    },
    ...(canary.answer === 'silent' && { again: canary.partition }),
    members: view.answer === 'ok' ? view.value.members : null,
    ...selfIn(responses, names),
    ...(noList !== null && { noList }),
    ...(health.answer === 'ok' &&
      !hidesState(responses) && { cluster: { chosen: operatorSetState(health.value.clusterState) } }),
    ...shutdownIn(responses),
    ...(work !== null && { work }),
    ...(latency !== undefined && { latency }),
    ...(safe !== null && { copies: backupStateOf(safe) }),
    ...(promotions && { promotions }),
    application,
    memory,
    ...(remark !== null && { remark }),
    ...(given.tcp.answer === 'silent' && given.tcp.cause === 'connectTimeout' && { isPortSilent: true }),
    told: describeResponses(given),
  };
};

/** If the member's port is closed to the probers, its UUID comes from its peers' lists. */
const selfIn = ({ shut }: ProbeResponses, names: MemberUuids | undefined): Pick<ProbeResult, 'self' | 'listedAs'> => {
  const self = names?.self ?? shut?.uuid ?? '';
  return {
    ...(self !== '' && { self }),
    ...(names?.host !== undefined && { listedAs: names.host }),
  };
};

const HOST_NAMES_REMEDY =
  'it has host names: set hazelcast.network.public-address to the private address of each instance';

/**
 * Returns the port on which the member responded, so that later rounds probe it there. The value 0 stands for the port
 * in the fleets file, and is reported only if the member used another port before.
 */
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

const backupStateOf = (safe: NonNullable<ProbeResponses['safe']>): NonNullable<ProbeResult['copies']> =>
  safe.answer === 'ok'
    ? { areMade: safe.value, ageMs: safe.tookMs }
    : { areMade: false, ageMs: safe.tookMs, isUntold: true };

/**
 * Whether the member served a canary read (`done`), or passed its health probe while the canary could not connect
 * (`barred`). If the health probe failed too, the missing connection adds no information and the result is `null`.
 */
const workIn = (responses: ProbeResponses): 'done' | 'barred' | null => {
  const { canary } = responses;
  if (canary.answer === 'ok') return 'done';
  const isBarred = canary.answer === 'none' && canary.why === 'notConnected';
  return isBarred && healthOf(responses).answer === 'ok' ? 'barred' : null;
};

/**
 * The cluster states that an operator sets. In every state but `ACTIVE`, partitions do not migrate: a stopped member is
 * expected to return, its data waits for it, and a replacement is refused or gets no data. `IN_TRANSITION` is not an
 * operator's choice: it lasts for seconds, and an unhealthy member can prolong it.
 */
const OPERATOR_SET_STATES: readonly string[] = ['FROZEN', 'PASSIVE', 'NO_MIGRATION'];

const operatorSetState = (clusterState: string): string | null =>
  OPERATOR_SET_STATES.includes(clusterState) ? clusterState : null;

/** The member responds to a client's cluster state request with an error (client-probe.ts). */
const hidesState = (responses: ProbeResponses): boolean => {
  const health = healthOf(responses);
  return health.answer === 'ok' && health.value.clusterState === 'UNKNOWN';
};

const HIDDEN_STATE_REMARK =
  "but does not tell the cluster state, so FROZEN goes unseen: add the probers' subnets to management-center.trusted-interfaces, or switch the REST API on";

const LOGIN_REMARK =
  'but application.path asks for a login, so failing requests go unseen: name a path that needs none';

const remarkOn = (responses: ProbeResponses, { says }: ProbeVerdict): string | null => {
  if (says !== 'works') return null;
  if (hidesState(responses)) return HIDDEN_STATE_REMARK;
  if (needsLogin(responses.application)) return LOGIN_REMARK;
  if (responses.port !== undefined) return `on port ${responses.port}: that of the fleets file was taken`;
  return healthOf(responses).answer === 'ok' ? null : 'but its state cannot be read: is HEALTH_CHECK on?';
};
