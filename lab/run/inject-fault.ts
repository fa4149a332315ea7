/** Assigns the members' roles, injects the fault, and ends it if it is transient. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Cast, FleetMember, Scenario } from '../scenarios/scenario.ts';
import type { Outcome, Run } from './run.ts';
import { bulkCopiesOn } from './stage/bulk-sessions.ts';
import { copiesOn } from './stage/copies.ts';
import type { Stage } from './stage/stage.ts';

export interface Struck {
  readonly cast: Cast;
  readonly faultAtMs: number;
  /** When each victim's fault began, by instance id. */
  readonly faults: Readonly<Record<string, number>>;
  /** Sessions of which a live member holds a copy; `null`: no member was asked. */
  readonly copies: ReadonlySet<string> | null;
  readonly bulkCopies: Outcome['bulkCopies'];
}

/** @throws Error when the cluster is not fully healthy, or the fault cannot be injected. */
export const strike = async (stage: Stage, run: Run): Promise<Struck> => {
  const { scenario, story, options } = run;
  const cast = castOf(stage, scenario);
  story.phase(scenario.title);
  story.note(scenario.story);
  await scenario.disturb?.(stage, cast);
  if (options.checkPhase !== undefined) {
    const [arn = ''] = stage.region.usersGo();
    await sleep(stage.balancer.untilCheckPhaseMs(arn, cast.victim.instanceId, options.checkPhase));
  }
  const struck = await scenario.strike(stage, cast);
  const faults =
    typeof struck === 'number'
      ? Object.fromEntries(cast.victims.map(({ instanceId }) => [instanceId, struck]))
      : struck;
  if (scenario.strikes !== 'none') {
    for (const { instanceId } of cast.victims) story.fault(scenario.name, instanceId);
  }
  return {
    cast,
    faultAtMs: Math.max(...Object.values(faults)),
    faults,
    copies: scenario.countsCopies ? await copiesOn(stage.hypervisor, aliveOf(cast, scenario)) : null,
    bulkCopies: await bulkCopiesOf(stage, run, cast),
  };
};

/**
 * Returns the loaded sessions that must survive, by the rules for the users' sessions. A snapshot has them all, because
 * they are loaded before Quorate is deployed.
 */
const bulkCopiesOf = async (stage: Stage, { scenario, options }: Run, cast: Cast): Promise<Outcome['bulkCopies']> => {
  if (options.sessions === undefined || scenario.hasVault) return 'all';
  if (scenario.countsCopies) return await bulkCopiesOn(stage, aliveOf(cast, scenario), options.sessions);
  return scenario.logsOut ? [] : 'all';
};

/**
 * Returns the instance ids of the members that survive the fault. If the scenario fails no member (`strikes: 'none'`),
 * the nominal victims count as alive.
 */
const aliveOf = ({ peers, victims }: Cast, { strikes }: Scenario): readonly string[] =>
  (strikes === 'none' ? [...victims, ...peers] : peers).map(({ instanceId }) => instanceId);

/**
 * Chooses the victims and their peers. Unless the scenario names them, the victims are consecutive in order of age,
 * wrapping from the youngest member to the oldest.
 */
const castOf = (stage: Stage, scenario: Scenario): Cast => {
  const { truth, region } = stage;
  const chosen = scenario.chooseVictims?.(stage);
  const place = scenario.strikes === 'master' ? 0 : 1;
  const count = chosen?.length ?? scenario.victims ?? 1;
  const nodes = truth.cluster().map((address): FleetMember => {
    const instance = region.instances.all().find((each) => each.address === address);
    if (instance === undefined) throw new Error(`a member at ${address}, where no instance is`);
    return { instanceId: instance.id, address };
  });
  const victims = [...nodes.slice(place), ...nodes.slice(0, place)]
    .filter(({ instanceId }) => chosen?.includes(instanceId) ?? true)
    .slice(0, count);
  const [victim] = victims;
  if (victim === undefined || victims.length < count) {
    throw new Error('the cluster fell apart before the fault');
  }
  const peers = nodes.filter((node) => !victims.includes(node));
  return { victim, victims, isMaster: victims.includes(nodes[0] ?? victim), peers };
};

/** Ends a transient fault when it is due. Never rejects, because the victim may be gone by then. */
export const letPass = async (stage: Stage, { scenario, story }: Run, { cast, faultAtMs }: Struck): Promise<void> => {
  if (scenario.passes === undefined) return;
  await sleep(Math.max(0, faultAtMs + scenario.passes.afterMs - Date.now()));
  try {
    await scenario.passes.end(stage, cast);
    story.note('The fault clears by itself.');
  } catch {
    story.note('The fault would have cleared by itself now.');
  }
};
