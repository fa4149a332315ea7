/** Corrects an observation for the members that Quorate has quarantined. */
import { killStateOf } from '../facts/operation.ts';
import type { Observation } from '../model/observation.ts';
import type { InstanceId } from '../model/observed/identity.ts';
import type { ProbeResult, Round } from '../model/observed/probes.ts';
import { quarantinesOf, withoutQuarantined } from '../model/quarantines.ts';
import type { State } from '../model/state.ts';
import { isQuarantinedFirst } from '../model/stored/eviction.ts';
import type { Quarantine } from '../model/stored/quarantine.ts';
import { witnessedKillsOf } from '../model/witnessed-kills.ts';

const SUSPENDED_PHASES: readonly Quarantine['phase'][] = ['held', 'release', 'kill'];

/** A host may have carried out a command that it has not answered yet. */
const maybeSuspendedIn = (state: State, observation: Observation): readonly InstanceId[] =>
  [
    ...quarantinesOf(state).filter(({ phase, sentAtMs }) =>
      phase === 'asked' ? sentAtMs !== undefined : SUSPENDED_PHASES.includes(phase),
    ),
    ...witnessedKillsOf(state).filter(({ isQuarantine }) => isQuarantine),
    ...state.evictions.filter((each) => isQuarantinedFirst(each) && killStateOf(each, observation) !== 'done'),
  ].map(({ instanceId }) => instanceId);

/** The host resets every connection, which looks as if the process had ended. Only the host can tell whether it has. */
const asSilence = (finding: ProbeResult): ProbeResult => {
  const { judgement, ifNew: _, ifStuck: __, ...others } = finding;
  return judgement.says === 'fails' && judgement.evidence === 'fault'
    ? { ...others, judgement: { says: 'fails', evidence: 'silence', cause: 'does not answer' } }
    : finding;
};

export const withQuarantinesKnown = (state: State, observation: Observation): Observation => {
  const suspended = maybeSuspendedIn(state, observation);
  if (state.quarantines === undefined && suspended.length === 0) return observation;
  const corrected = (round: Round): Round => {
    if ('failed' in round) return round;
    const findings = Object.entries(round.findings).map(
      ([id, each]) => [id, suspended.includes(id) ? asSilence(each) : each] as const,
    );
    return { ...round, findings: Object.fromEntries(findings) };
  };
  const known = <Group extends Pick<Observation, 'inventory' | 'rounds'>>(group: Group): Group => ({
    ...group,
    inventory: withoutQuarantined(group.inventory, state),
    rounds: group.rounds.map(corrected),
  });
  const { move } = observation;
  return { ...known(observation), move: move && { ...move, other: move.other && known(move.other) } };
};
