/** What an operator can do by hand in shadow mode: the decision of mode `act`, as AWS CLI commands. */

import * as v from 'valibot';
import type { FleetEvaluation } from '../controller/evaluate-once.ts';
import type { CliWriter } from '../controller/ports.ts';
import { withReachedPort } from '../controller/reached-port.ts';
import { withFacts } from '../core/derived/assess.ts';
import { type Action, blocksOf, type SafetyBlock } from '../core/model/actions.ts';
import type { Diagnosis } from '../core/model/diagnosis.ts';
import type { Observation } from '../core/model/observation.ts';
import { type InstanceRef, isSame } from '../core/model/observed/identity.ts';
import { quarantineOf, quarantinesOf } from '../core/model/quarantines.ts';
import { unfinishedRestarts } from '../core/model/restarts.ts';
import type { Restart } from '../core/model/stored/restart.ts';
import { FAILOVER_PROCESSES } from '../core/remediation/reversible/suspensions.ts';
import { blocksDestruction } from '../core/safety/gate.ts';
import { describeBlock } from '../core/safety/names.ts';
import { blocksFor } from '../core/safety/permit.ts';
import { type StepResult, step } from '../core/step.ts';
import { listMembers } from '../text/affected-members.ts';
import { list } from './list.ts';

const ManualStep = v.object({ what: v.string(), commands: list(v.string()) });
type ManualStep = v.InferOutput<typeof ManualStep>;

export const ManualPlan = v.object({
  summary: v.string(),
  /** The steps for a single `bash -e` script, in order. Empty: the summary explains what to do. */
  steps: list(ManualStep),
  /** When the plan expires. After this time the script's first step fails, and hosts refuse the kill command. */
  validUntilMs: v.number(),
  /** What to do when the steps have had their effect. */
  afterwards: list(ManualStep),
  notes: list(v.string()),
});
export type ManualPlan = v.InferOutput<typeof ManualPlan>;

/**
 * How long a manual plan stays valid. The time is enough to read and paste the commands. It is limited because, unlike
 * an automatic kill, a manual one does not probe the member again first.
 */
const VALID_MS = 300_000;
/** The deadline for reading the target groups and their health. */
const DEADLINE_MS = 4_000;

interface ManualDecision {
  readonly summary: string;
  readonly acts?: readonly Action[];
  readonly afterwards?: readonly Action[];
  readonly notes?: readonly string[];
}

/** @returns `null` in mode `act`, and when Quorate would do nothing that an operator could do instead */
export const manualPlanOf = async (
  evaluation: FleetEvaluation,
  cli: CliWriter | undefined,
): Promise<ManualPlan | null> => {
  const steps = evaluation.policy.mode === 'shadow' ? decide(evaluation) : null;
  if (steps === null || cli === undefined) return null;
  const { summary, acts = [], afterwards = [], notes = [] } = steps;
  const { active, following } = evaluation.decision.state;
  const validUntilMs = evaluation.observation.nowMs + VALID_MS;
  const signal = AbortSignal.timeout(DEADLINE_MS);
  const stepOf = async (given: Action): Promise<ManualStep> => {
    const action = given.kind === 'kill' ? { ...given, notAfterMs: validUntilMs } : given;
    const commands = await cli.commandsOf(
      withReachedPort(action, evaluation.decision.state),
      active,
      signal,
      following?.group,
    );
    return commands.ok
      ? { what: describe(action), commands: commands.value }
      : { what: `${describe(action)}: left out (${commands.error})`, commands: [] };
  };
  const check = { what: 'Stop if this plan is out of date', commands: cli.checks(validUntilMs) };
  return {
    summary,
    steps: acts.length === 0 ? [] : [check, ...(await Promise.all(acts.map(stepOf)))],
    validUntilMs,
    afterwards: await Promise.all(afterwards.map(stepOf)),
    notes: [
      ...notes,
      ...(evaluation.policy.restart === true && acts.some(({ kind }) => kind === 'replace') ? [NO_RESTART] : []),
      ...evaluation.decision.nodes.flatMap((member) => stoppedNote(member, acts)),
    ],
  };
};

/** By hand, an eviction begins with its kill. */
const withoutQuarantine = (action: Action): Action =>
  action.kind === 'quarantine' ? { ...action, kind: 'kill' } : action;

/**
 * Computes what Quorate would do in mode `act`. Only two restrictions are lifted: shadow mode, and the approval that
 * `failover: tell` requires, which the operator gives by running the commands. Every other safety rule applies, and so
 * does `quorate pause`. The lighter remediations, such as early deregistration or a restart on the host, are switched
 * off: each needs a second step at the right moment, which nobody would take by hand.
 */
const decide = (evaluation: FleetEvaluation): ManualDecision | null => {
  const {
    deregisterAfterMs: _drain,
    restart: _restart,
    restartFollowsHosts: _follows,
    witnessedToleranceMs: _witness,
    restartMajority: _majority,
    ...rest
  } = evaluation.policy;
  const policy = { ...rest, mode: 'act', failover: 'act' } as const;
  const observation = { ...withSuspendedProcesses(evaluation.observation), orders: [] };
  const decision = step(policy, evaluation.before, observation);
  const { plan, state, learnt, nodes, cluster } = decision;
  const assessment = withFacts({ policy, state: learnt, observation, nodes, cluster });
  if (state.failover?.path === 'move') return { summary: FAILOVER };
  const begun = quarantinesOf(state).filter(({ instanceId }) => !quarantineOf(evaluation.before, instanceId));
  if (begun.length > 0) return { summary: quarantine(begun) };
  // The steps of a quarantine include fences and kills, which would be taken for an eviction below.
  const acts = (plan.kind === 'act' ? plan.acts : [])
    .filter((action) => !('target' in action && quarantineOf(state, action.target.instanceId)))
    .map(withoutQuarantine);
  if (state.failover !== null && acts.some(({ kind }) => kind === 'replace')) {
    return rebuild(evaluation, decision, acts);
  }
  const [first] = acts.filter((action) => action.kind === 'kill' || action.kind === 'fence');
  if (first !== undefined && state.failover === null) {
    const { instanceId } = first.target;
    const blocks = blocksFor(assessment, { kind: 'replace', purpose: 'nextStep', instanceId });
    return eviction(decision, acts, first.target, blocks);
  }
  const degraded = unfinishedRestarts(evaluation.decision.unheld?.state ?? {}).find(
    ({ remedy }) => remedy !== undefined,
  );
  if (degraded !== undefined) return { summary: stopByHand(degraded) };
  if (state.retirement !== null) return { summary: graceful(state.retirement) };
  // Adds the blocks for members that are being given time to restart, because the plan itself does not list that wait
  // as a block.
  const waits = state.aside.flatMap(({ instanceId }) => blocksDestruction(assessment, instanceId));
  const blocks = [...new Set([...blocksOf(plan), ...waits].map(describeBlock))];
  return blocks.length === 0 ? null : { summary: `no commands: blocked by ${blocks.join('; ')}` };
};

/**
 * Pretends that the Auto Scaling processes are already suspended. A rebuild plans its replacements only after it sees
 * them suspended, and the first manual command will suspend them.
 */
const withSuspendedProcesses = (observation: Observation): Observation => {
  if (!observation.inventory.ok) return observation;
  const { value } = observation.inventory;
  const suspended = [...value.suspended, ...FAILOVER_PROCESSES];
  return { ...observation, inventory: { ok: true, value: { ...value, suspended } } };
};

/**
 * Whether the action belongs in the script. A kill is left out if the host cannot run commands, because the script
 * would stop at a kill that the host does not confirm.
 */
const isFeasible = ({ nodes }: StepResult, action: Action): boolean =>
  action.kind !== 'kill' || nodes.find(isSame(action.target))?.hostSilent !== true;

const eviction = (
  decision: StepResult,
  planned: readonly Action[],
  target: InstanceRef,
  blocks: readonly SafetyBlock[],
): ManualDecision => {
  const own = planned.filter((action) => 'target' in action && isSame(target)(action.target));
  const first = own.filter(({ kind }) => kind === 'deregister' || kind === 'kill');
  if (first.length === 0) return { summary: `${target.instanceId} is gone. ${NO_FENCE}` };
  const isKilled = first.every((action) => isFeasible(decision, action));
  const removal: readonly Action[] = [
    { kind: 'replace', target, shrink: false },
    ...(isKilled ? [] : [{ kind: 'terminate', target } as const]),
  ];
  return {
    summary: `evict ${target.instanceId}`,
    acts: [...first.filter((action) => isFeasible(decision, action)), ...(blocks.length > 0 ? [] : removal)],
    notes: [
      ...blocks.map((block) => `Its termination is blocked by ${describeBlock(block)}.`),
      ...(isKilled ? [] : [`Its host cannot run the kill. ${NO_FENCE}`]),
    ],
  };
};

const rebuild = (
  { observation: { inventory } }: FleetEvaluation,
  decision: StepResult,
  planned: readonly Action[],
): ManualDecision => {
  const { active: side, failover } = decision.state;
  // Auto Scaling processes that somebody else has already suspended are left out, so that the script does not resume
  // them afterwards.
  const suspended = inventory.ok ? inventory.value.suspended : [];
  const processes = FAILOVER_PROCESSES.filter((each) => !suspended.includes(each));
  const ofGroup = (kind: 'suspend' | 'unsuspend'): readonly Action[] =>
    processes.length === 0 ? [] : [{ kind, side, processes }];
  const removals = planned.filter(({ kind }) => kind === 'kill' || kind === 'replace');
  return {
    summary: `rebuild the cluster (expected loss: ${failover?.expected ?? 'unknown'})`,
    acts: [...ofGroup('suspend'), ...removals.filter((action) => isFeasible(decision, action))],
    afterwards: ofGroup('unsuspend'),
  };
};

/**
 * Warns that a dead member may have been stopped on purpose. In mode `act` its host would report that, and the operator
 * control rule (I5) would block the action. The manual plan makes no such check.
 */
const stoppedNote = (member: Diagnosis, acts: readonly Action[]): readonly string[] =>
  member.condition === 'Dead' && acts.some((action) => 'target' in action && isSame(member)(action.target))
    ? [`Not checked: whether somebody stopped ${member.instanceId} on purpose. If so, start it.`]
    : [];

const NO_RESTART =
  'In mode act Quorate restarts a member on its host where it can. These commands replace the instance instead.';
const NO_FENCE =
  'Quorate would have its peers fence it, which is not safe by hand. They wait for it until their heartbeat timeout.';
const FAILOVER =
  'Quorate would fail over to the standby group, which no AWS CLI command can do. Set mode: act, run npx --no-install quorate deploy and then npx --no-install quorate failover --reason "why". Or rebuild in place: see "Act by hand" in the runbook.';

const quarantine = (members: readonly InstanceRef[]): string =>
  `Quorate would quarantine ${listMembers(members.map(({ instanceId }) => instanceId))}: suspend the process, reset its connections, and move the instance to Standby, so that a successor starts. That takes more than commands. Set mode: act and deploy. Or evict by hand, which destroys the entries that no other member holds: see "Act by hand" in the runbook.`;

const graceful = ({ instanceId }: Pick<InstanceRef, 'instanceId'>): string =>
  `Quorate would replace ${instanceId} gracefully, which takes more than commands. Set mode: act and deploy, or replace the instance as your deployments do.`;

const stopByHand = ({ instanceId, remedy }: Restart): string => {
  const then = remedy?.kind === 'replacement' ? 'terminate its instance' : 'start it, and register it again';
  return `${instanceId} ${remedy?.because ?? 'is degraded'}. Deregister it and stop its service. Then ${then}. Leave the other members alone meanwhile.`;
};

const ACTION_DESCRIPTIONS: Partial<Record<Action['kind'], string>> = {
  deregister: 'Deregister ID from the load balancer',
  kill: 'Kill the member on ID, and stop unless its host confirms that',
  replace: 'Terminate ID through Auto Scaling, which replaces it',
  terminate: 'Force the termination of ID',
  suspend: 'Suspend Auto Scaling health checks while the cluster forms',
  unsuspend: 'When all targets are healthy, or if you give up, resume the health checks',
};

const describe = (action: Action): string =>
  (ACTION_DESCRIPTIONS[action.kind] ?? action.kind).replace('ID', 'target' in action ? action.target.instanceId : '');
