/** Safety rules that are switched off, and needless pages, to show that the random search notices. `tools/mutate.ts --search` plants them. */
import type { Rule } from '../../test/simulation/search/findings.ts';
import type { Mutation } from './named.ts';

export interface SearchMutation extends Mutation {
  /** The class on which the search must fail (test/simulation/search/classes.ts). */
  readonly caughtBy: Rule | 'needless-page in a routine deployment';
}

export const SEARCH_MUTATIONS: readonly SearchMutation[] = [
  {
    name: 'quorum',
    fault: 'quorum protection is off',
    file: 'src/core/safety/quorum.ts',
    from: 'if (member.isFailedLaunch || (member.isGone && (isRepairable || isStalled))) return [];',
    to: 'return [];',
    caughtBy: 'quorum',
  },
  {
    name: 'last-copy',
    fault: 'the last-copy rule is off',
    file: 'src/core/safety/last-copy.ts',
    from: "if (member.backups !== 'synced') return WITHOUT_BACKUP[member.backups];",
    to: 'return null;',
    caughtBy: 'last-copy',
  },
  {
    name: 'opt-in-tag',
    fault: 'the opt-in tag of an instance is ignored',
    file: 'src/core/safety/ownership.ts',
    from: 'if (!instance.tagged) ',
    to: 'if (false) ',
    caughtBy: 'opt-in-tag',
  },
  {
    name: 'keep',
    fault: 'the keep tag is ignored',
    file: 'src/core/safety/operator-intent.ts',
    from: 'if (instance?.kept === undefined ||',
    to: 'if (true ||',
    caughtBy: 'keep',
  },
  {
    name: 'pause',
    fault: 'a pause is ignored',
    file: 'src/core/model/observation.ts',
    from: 'pause !== null && (pause.untilMs === null || nowMs < pause.untilMs)',
    to: 'false',
    caughtBy: 'pause',
  },
  {
    name: 'serving-member',
    fault: 'a member is drained although a peer reaches it and one prober finds it healthy',
    file: 'src/core/remediation/early-drain.ts',
    from: 'return hasWorked && failing.length >= PROBERS && isConfirmed && areOthersHealthy(tick, node);',
    to: 'return hasWorked && failing.length > 0 && areOthersHealthy(tick, node);',
    caughtBy: 'healthy-member',
  },
  {
    name: 'unreadable-failover',
    fault: 'members that only the probers cannot read are failed over or rebuilt, without their sessions',
    file: 'src/core/failover/begin.ts',
    from: 'if (activeGroupState(state).isUnreadable === true) return',
    to: 'if (false) return',
    caughtBy: 'last-copy',
  },
  {
    name: 'false-page',
    fault: 'every departure of a member is paged as a loss of sessions',
    file: 'src/core/alerting/data-loss.ts',
    from: 'loss: ownerlessData(tick) ?? unrestoredData(tick) ?? withHeardLoss(tick, estimate),',
    to: "loss: gone.length > 0 ? { extent: 'some', percent: 100, detail: '' } : withHeardLoss(tick, estimate),",
    caughtBy: 'needless-page in a routine deployment',
  },
];
