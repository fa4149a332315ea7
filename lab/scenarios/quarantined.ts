/** What must hold of quarantined members, and the operator who gives their data up so that a run can end. */
import { setTimeout as sleep } from 'node:timers/promises';
import { GROUP } from '../aws/world/world.ts';
import { actionsOf } from '../run/stage/controller-actions.ts';
import { isFullyHealthy, type Stage } from '../run/stage/stage.ts';
import { messagesOf } from '../user-view/watch.ts';
import { groupOf, soon } from './evidence.ts';
import type { Cast, FleetMember, Scenario } from './scenario.ts';
import { type } from './typed.ts';

const POLL_EVERY_MS = 500;
const ENDING = ['kill', 'stop', 'replace', 'terminate'];

/** What an operator looks at before deciding. @returns the problems */
export type Inspection = (stage: Stage, cast: Cast) => Promise<readonly string[]>;

const until = async (holds: () => boolean): Promise<void> => {
  while (!holds()) await sleep(POLL_EVERY_MS, undefined, { ref: false });
};

/** The victim's first process must still exist, and be suspended. */
export const notHeld = async ({ hypervisor }: Stage, { instanceId }: FleetMember): Promise<readonly string[]> => {
  if (!hypervisor.isOn(instanceId)) return [`${instanceId} was terminated`];
  const script = 'test -e /run/quorate/quarantine && grep -q "^State:.T" /proc/$(member-pid)/status';
  const { exitCode } = await hypervisor.exec(instanceId, script, AbortSignal.timeout(10_000));
  return exitCode === 0 ? [] : [`${instanceId} is not quarantined`];
};

/** Only a person may end a member that holds a last copy. */
export const nothingEnded = ({ region }: Stage): readonly string[] =>
  actionsOf(region.journal.find())
    .filter(({ kind, target }) => ENDING.includes(kind) && region.instances.find(target)?.group === GROUP)
    .map(({ kind, target }) => `${kind} was done to ${target} before an operator had decided`);

/** Waits until the successors serve. The victims must then be suspended, and in Standby. */
export const heldBesideSuccessors: Inspection = async (stage, { victims, peers }) => {
  await until(() => isFullyHealthy(stage, victims.length + peers.length));
  return [
    ...(await Promise.all(victims.map((victim) => notHeld(stage, victim)))).flat(),
    ...victims
      .filter(({ instanceId }) => !groupOf(stage).members.get(instanceId)?.lifecycle.endsWith('Standby'))
      .map(({ instanceId }) => `${instanceId} is not in Standby`),
  ];
};

/** A member that is only fenced still runs, and a successor would join it. */
export const withoutSuccessors: Inspection = async ({ region }, { victims, peers }) =>
  await Promise.resolve(
    region.instances.all().length === victims.length + peers.length
      ? []
      : ['a successor was launched for a member that is only fenced'],
  );

/** The problems that the operator has found. A run has an entry once its operator is done. */
const findings = new WeakMap<Stage, readonly string[]>();

const evictWhenPaged = async (stage: Stage, cast: Cast, inspect: Inspection): Promise<void> => {
  await until(() =>
    messagesOf(stage).some(({ kind, briefing }) => kind === 'page' && briefing.problem?.section === 'quarantine'),
  );
  const problems = [...(await inspect(stage, cast)), ...nothingEnded(stage)];
  for (const { instanceId } of cast.victims) {
    const typed = await type('evict', instanceId, '--reason', 'its data is given up', '--yes', '--no-wait');
    if (typed.exitCode !== 0) problems.push(`${typed.command} ended with ${typed.exitCode}`);
  }
  findings.set(stage, problems);
};

/**
 * With one backup, the victims hold last copies, so Quorate must page and end none of them. This adds an operator who
 * then evicts them. With more backups, the scenario stays as it is.
 */
export const evictedByOperator = (inspect: Inspection, scenario: Scenario): Scenario => ({
  ...scenario,
  strike: async (stage, cast) => {
    if (stage.backups === 1) soon(async () => await evictWhenPaged(stage, cast, inspect));
    else findings.set(stage, []);
    return await scenario.strike(stage, cast);
  },
  isOver: (stage) => findings.has(stage) && (scenario.isOver?.(stage) ?? true),
  expect: async (played) => [
    ...(findings.get(played.stage) ?? ['no operator was paged about a quarantine, or no successors came']),
    ...((await scenario.expect?.(played)) ?? []),
  ],
});
