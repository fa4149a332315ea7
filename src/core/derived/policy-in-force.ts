/**
 * The policy that a tick applies: that of the fleets file, and the remedies that the hosts and the counted copies make
 * safe (docs/adr/0043). What the fleets file says always wins.
 */

import { backupsOf } from '../diagnosis/backups.ts';
import { activeGroupState, type State } from '../model/state.ts';
import type { StoredPolicy } from '../model/stored-policy.ts';
import { FAST, isLowCost, type Policy, PROFILES } from '../policy.ts';

/** With this many copies, a needless kill and one more failure still lose nothing. */
export const SAFE_COPIES = 3;

export const policyInForce = (configured: Policy, state: State): Policy => {
  const group = activeGroupState(state);
  const answers = Object.values(group.nodes).flatMap(({ canStart }) => canStart ?? []);
  const { restart: _, ...replacing } = configured;
  if (answers.includes(false)) return configured.restartFollowsHosts ? replacing : configured;
  const policy: Policy =
    configured.restartFollowsHosts && answers.length > 0 ? { ...configured, restart: true } : configured;
  const { copies = 0, members } = backupsOf(group);
  return Math.min(copies, members.length) >= SAFE_COPIES ? withSafeCopies(policy) : policy;
};

type Choices = Pick<Policy, 'restart' | 'prefer' | 'tickEveryMs' | 'silenceToleranceMs'>;

/** Whether counted copies may add remedies. A team that has chosen a longer tolerance expects long pauses. */
export const followsCopies = ({ restart, prefer, tickEveryMs, silenceToleranceMs }: Choices): boolean =>
  restart === true &&
  prefer !== 'data' &&
  !isLowCost(tickEveryMs) &&
  silenceToleranceMs <= PROFILES.balanced.silenceToleranceMs;

type Remedies = Pick<Policy, 'deregisterAfterMs' | 'isDeregisterAfterSet' | 'witnessedToleranceMs' | 'restartMajority'>;

/** The policy of a fleet that has `SAFE_COPIES`. */
export const withSafeCopies = <Given extends Choices & Remedies>(policy: Given): Given => {
  if (!followsCopies(policy)) return policy;
  const { witnessedToleranceMs, deregisterAfterMs } = FAST;
  return {
    ...policy,
    restartMajority: policy.restartMajority ?? true,
    ...(policy.witnessedToleranceMs === undefined && { witnessedToleranceMs, needsHostWitness: true }),
    ...(policy.deregisterAfterMs !== undefined && policy.isDeregisterAfterSet !== true && { deregisterAfterMs }),
  };
};

const remediesOf = ({ witnessedToleranceMs, restartMajority }: Policy): string[] => [
  ...(witnessedToleranceMs === undefined ? [] : ['shortWaits']),
  ...(restartMajority === true ? ['majority'] : []),
];

export const storedPolicyOf = (policy: Policy): StoredPolicy => ({
  mode: policy.mode,
  failover: policy.failover,
  ...(policy.restartMajority && { restartMajority: true }),
  ...(policy.restart && { restart: true }),
  ...(policy.witnessedToleranceMs !== undefined && { hasShortWaits: true }),
  withCopies: remediesOf(withSafeCopies(policy)).filter((each) => !remediesOf(policy).includes(each)),
});
