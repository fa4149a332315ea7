/**
 * Checks that the safety rules would allow an eviction now. The rules are evaluated for each member as if that member
 * had just failed.
 */

import { KEEP_TAG } from '../../aws/inventory/kept-tag.ts';
import { DEPLOYING_TAG } from '../../aws/inventory/other-actors.ts';
import type { Fleet } from '../../config/fleet.ts';
import { evaluateOnce, type FleetEvaluation } from '../../controller/evaluate-once.ts';
import { withFacts } from '../../core/derived/assess.ts';
import type { Assessment, SafetyBlock } from '../../core/model/actions.ts';
import { MIN_MEMBERS_FOR_QUORUM } from '../../core/model/diagnosis.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { OtherActor } from '../../core/model/observed/inventory.ts';
import { activeGroupState, type State } from '../../core/model/state.ts';
import { describeBlock, isBrief, ruleName, ruleOf } from '../../core/safety/names.ts';
import { blocksFor } from '../../core/safety/permit.ts';
import { heapRoomOf } from '../../core/safety/surviving-copy.ts';
import { seconds } from '../../core/seconds.ts';
import { groupTag, shell } from '../../core/shell.ts';
import { span } from '../../text/span.ts';
import { heapGuardWarningOf } from '../../views/majority-restart.ts';
import { listed } from '../audit/part.ts';
import { type CheckContext, count, unread } from '../context.ts';
import { aws, REDEPLOY, SEE_EXPLAIN } from '../fixes.ts';
import { type Check, type Fix, failed, notChecked, orPassed, warning } from '../report.ts';

type SafetySubject = Pick<CheckContext, 'fleet' | 'own' | 'members'> & {
  readonly group: { readonly name: string };
};

/**
 * How long after the last membership change a safety rule may still wait for the cluster before doctor reports the
 * block as permanent. It is twice the time after which backups are assumed to be in sync (core/diagnosis/backups.ts).
 */
const SETTLING_MS = 600_000;
const BETWEEN_EVALUATIONS_MS = 1_000;

/**
 * Evaluates the safety rules as if the fleet were in act mode and not paused with `quorate pause`, because other checks
 * report shadow mode and a pause.
 * @throws QuorateError
 */
export const checkSafety = async (context: CheckContext): Promise<readonly Check[]> => {
  const { fleet, deps, members } = context;
  if (members.length === 0) return [];
  const ask = async (): Promise<readonly Check[]> =>
    safetyChecks(context, await evaluateOnce({ ...fleet, deps }, NO_FAILOVER_READS));
  const first = await ask();
  if (first.every(({ status, kind }) => status === 'ok' || kind === 'warning')) return first;
  // Evaluate once more before reporting a problem, because a prober's cold start or one lost packet is not a
  // configuration error.
  await deps.clock.sleep(BETWEEN_EVALUATIONS_MS);
  return await ask();
};

const NO_FAILOVER_READS = { move: false, preview: false };

export const safetyChecks = (subject: SafetySubject, evaluation: FleetEvaluation): readonly Check[] => {
  const { policy, observation, decision } = evaluation;
  const { inventory, nowMs } = observation;
  if (!inventory.ok) return [unread('safety', inventory.error)];
  // Of the ways in which others can be changing the group, only a deployment tag is passed to the safety rules. Another
  // check reports suspended processes with their fix, and an instance refresh ends by itself.
  const byKind = Map.groupBy(inventory.value.otherActors, ({ kind }) => kind);
  const otherActors: readonly OtherActor[] = byKind.get('deployment') ?? [];
  const situation = withFacts({
    ...decision,
    policy: { ...policy, mode: 'act' },
    observation: {
      ...observation,
      pause: null,
      inventory: { ok: true, value: { ...inventory.value, otherActors } },
    },
  });
  const blocks = subject.members
    .flatMap(({ instanceId }) => blocksAgainst(subject.fleet, situation, instanceId))
    // Ignore the opt-in tag rule, because the tag checks report missing tags. Also ignore a block that has
    // already expired, because it affects only this one evaluation.
    .filter((block) => ruleOf(block).isForbidden !== 'tag' && (block.untilMs ?? Infinity) > nowMs);
  const lasting = blocks.filter((block) => !endsByItself(situation, block));
  const problems = [
    ...[...Map.groupBy(lasting, ({ rail }) => rail)].map(([rail, same]) =>
      failed(`safety:${rail}`, describeBlocks(same), fixOf(subject, situation, rail)),
    ),
    ...(byKind.get('instanceRefresh') ?? []).map(({ detail }) =>
      notChecked('refresh', `${detail}: nothing is replaced until that is over`),
    ),
  ];
  const [waiting] = blocks.toSorted((a, b) => (b.untilMs ?? 0) - (a.untilMs ?? 0));
  const detail =
    waiting === undefined
      ? `the safety rules allow the eviction of each of ${count(subject.members.length, 'member')}`
      : describeWait(waiting, nowMs);
  const unguarded = policy.restartMajority === true ? describeHeapGuard(subject.fleet, decision.state) : null;
  return [
    ...(problems.length === 0 && waiting !== undefined && !isBrief(waiting, nowMs) && ruleOf(waiting).isLimit
      ? [warning('safety', `not armed for ${span((waiting.untilMs ?? nowMs) - nowMs)}: ${describeBlock(waiting)}`)]
      : orPassed(problems, 'safety', detail)),
    ...(unguarded === null ? [] : [warning('majority-heap', `in a majority restart, ${unguarded}`)]),
  ];
};

/** Says why a majority restart cannot check some heaps; `null`: it can check all. */
const describeHeapGuard = ({ memory }: Fleet, state: State): string | null => {
  if (memory === null) return heapGuardWarningOf(state);
  const { core, nodes } = activeGroupState(state);
  const unknown = core.filter((id) => heapRoomOf(nodes[id] ?? {}) === 'unknown');
  return unknown.length === 0
    ? null
    : `the heap guard is off for ${listed(unknown)}, so a survivor may be too full to take over. It turns on once ${memory.path} reports the heap after a collection of the old generation`;
};

/**
 * The block's reason is left out. It describes a failure that doctor only supposes, and counts a member as healthy only
 * once it has been stable, so its figures would contradict `quorate status`.
 */
const describeWait = ({ rail, untilMs }: SafetyBlock, nowMs: number): string => {
  const end = untilMs === null ? 'until the cluster has settled' : `for ${seconds(untilMs - nowMs)}`;
  return `no lasting safety block; for now, ${ruleName(rail)} would delay an eviction ${end}`;
};

/**
 * Returns the safety rule blocks that would prevent killing and replacing this member. Assumes that every prober finds
 * the member unhealthy but that it still responds. That case is subject to the most rules, because they then protect
 * the data that the member still holds.
 */
const blocksAgainst = (fleet: Fleet, situation: Assessment, instanceId: InstanceId): readonly SafetyBlock[] => {
  const failing = { failingProbers: 2, isCutOff: true, isConfirmed: true };
  // Assume that the other members answer the canary's reads, because a single probe round may have no canary reply yet.
  // The `detect` checks verify that the canary can connect.
  const steady = { isUnstable: false, servesReads: fleet.member.canary !== null };
  const members = new Map(
    [...situation.facts.members].map(([id, facts]) => [
      id,
      { ...facts, isReliable: facts.isHealthy, ...(id === instanceId ? failing : steady) },
    ]),
  );
  const supposed = { ...situation, facts: { ...situation.facts, members } };
  return [
    ...blocksFor(supposed, { kind: 'kill', purpose: 'eviction', instanceId }),
    ...blocksFor(supposed, { kind: 'replace', purpose: 'nextStep', instanceId }),
  ];
};

/**
 * Whether a block is temporary, and so need not be reported as a failure. A block by the operator control rule is
 * always reported, even if it expires. Rules that wait for the cluster to settle have no expiry time, so they count as
 * temporary for `SETTLING_MS` after the last membership change.
 */
const endsByItself = (situation: Assessment, { rail, untilMs }: SafetyBlock): boolean => {
  const { facts, state, observation } = situation;
  const { isForbidden, isDoubt, lacks } = ruleOf({ rail });
  if (isForbidden === 'choice') return false;
  if (untilMs !== null) return true;
  const changes = Object.values(activeGroupState(state).nodes).flatMap((node) => [node.firstSeenMs, node.uuidSinceMs]);
  if (observation.nowMs - Math.max(...changes) >= SETTLING_MS) return false;
  const { condition, desired } = facts.cluster;
  // A cluster that Quorate has only begun to watch is `Unknown` until its members have been stable.
  const isNew = condition === 'Forming' || condition === 'Unknown';
  if (isDoubt) return isNew;
  if (lacks === 'members') return isNew || desired >= MIN_MEMBERS_FOR_QUORUM;
  return lacks === 'backups';
};

/** The reasons differ only in the instance, so only the first instance's are shown. */
const describeBlocks = (blocks: readonly SafetyBlock[]): string => {
  const ids = [...new Set(blocks.flatMap(({ instanceId }) => instanceId ?? []))];
  const ofFirst = blocks.filter(({ instanceId }) => (instanceId ?? ids[0]) === ids[0]);
  const reasons = [...new Set(ofFirst.map(({ reason }) => reason))].join('; ');
  return `${ruleName(blocks[0]?.rail ?? '')} blocks ${ids.length === 0 ? 'every action' : `the eviction or replacement of ${listed(ids)}`}: ${reasons}`;
};

const BACKUPS_FIX = `the members have not confirmed their backups for over ${seconds(SETTLING_MS)}: look for a stuck migration in their logs, and let the fleet have at least two members`;

const FIXES: Readonly<Partial<Record<SafetyBlock['rail'], string>>> = {
  I2: `fix what detect reports, or ${SEE_EXPLAIN}`,
  I3: `run at least ${MIN_MEMBERS_FOR_QUORUM} members that join one cluster; a fleet of two needs member.canary`,
  I4: BACKUPS_FIX,
  I9: `set policy.fleetKillsMax to 1 or more, ${REDEPLOY}`,
  I13: BACKUPS_FIX,
};

const fixOf = (subject: SafetySubject, { observation }: Assessment, rail: SafetyBlock['rail']): Fix => {
  if (ruleOf({ rail }).isForbidden !== 'choice') return { fix: FIXES[rail] ?? `see ${rail} in docs/runbook.md` };
  const kept = subject.members.filter((each) => each.kept !== undefined);
  const ids = kept.map(({ instanceId }) => instanceId);
  const tag = groupTag(subject.group.name, DEPLOYING_TAG);
  const isDeploying = observation.inventory.ok && observation.inventory.value.otherActors.length > 0;
  return {
    fix: 'undo that when the work is done',
    commands: [
      ...(ids.length === 0 ? [] : [shell`ec2 delete-tags --resources ${ids} --tags Key=${KEEP_TAG}`]),
      ...(isDeploying ? [shell`autoscaling delete-tags --tags ${tag}`] : []),
    ].map((command) => aws(subject, command)),
  };
};
