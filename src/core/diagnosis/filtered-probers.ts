/**
 * A security group can drop a prober's packets to the member ports while the members go on serving. What that prober
 * finds then says nothing about them, so it counts as blind.
 */

import type { Observation } from '../model/observation.ts';
import { passedApplicationCheck, passedSelfTest, type Round } from '../model/observed/probes.ts';

const FILTERED =
  "no connection to the member ports, although the applications answer. The members' security group, or a network ACL, does not admit the probers to those ports";

/** At least half of the hosts answer only on their application's port, and no member reports that it misses a peer. */
const isFiltered = (round: Round): boolean => {
  if (!passedSelfTest(round) || round.crossings.some(({ answer }) => answer === 'silent')) return false;
  const findings = Object.values(round.findings);
  const filtered = findings.filter((each) => each.judgement.says === 'unreached' && passedApplicationCheck(each));
  return filtered.length > 0 && 2 * filtered.length >= findings.length;
};

export const withFilteredProbers = (observation: Observation): Observation => ({
  ...observation,
  rounds: observation.rounds.map((round) =>
    isFiltered(round) ? { observer: round.observer, failed: FILTERED } : round,
  ),
});
