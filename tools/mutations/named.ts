/** Faults that would do harm in production, each with the tests that must catch it. `tools/mutate.ts` plants them. */

export interface Mutation {
  readonly name: string;
  readonly fault: string;
  readonly file: string;
  /** Text that occurs exactly once in the file. */
  readonly from: string;
  readonly to: string;
  /** A test file or folder. */
  readonly caughtBy: string;
}

export const MUTATIONS: readonly Mutation[] = [
  {
    name: 'quorum',
    fault: 'quorum is off by one',
    file: 'src/core/safety/quorum.ts',
    from: 'left >= needed &&',
    to: 'left >= needed - 1 &&',
    caughtBy: 'test/unit/core/safety',
  },
  {
    name: 'one-prober',
    fault: 'one prober is enough to evict a member of a fleet of two',
    file: 'src/core/safety/two-members.ts',
    from: 'failingProbers < 2',
    to: 'failingProbers < 1',
    caughtBy: 'test/simulation/timelines/remediation/two-members.test.ts',
  },
  {
    name: 'rate-limit',
    fault: 'the rate limit is off by one',
    file: 'src/core/safety/limits.ts',
    from: 'endsMs.length < max',
    to: 'endsMs.length <= max',
    caughtBy: 'test/unit/core/safety',
  },
  {
    name: 'timed-pause',
    fault: 'a timed pause is inverted',
    file: 'src/core/model/observation.ts',
    from: 'nowMs < pause.untilMs',
    to: 'nowMs > pause.untilMs',
    caughtBy: 'test/unit/core/safety',
  },
  {
    name: 'instance-tag',
    fault: 'the opt-in tag of an instance is ignored',
    file: 'src/core/safety/ownership.ts',
    from: 'if (!instance.tagged) ',
    to: 'if (false) ',
    caughtBy: 'test/unit/core/safety',
  },
  {
    name: 'unstable-backup',
    fault: 'an unstable peer counts as a backup',
    file: 'src/core/safety/last-copy.ts',
    from: '?? unstablePeer(situation, member);',
    to: '?? null;',
    caughtBy: 'test/unit/core/safety',
  },
  {
    name: 'backup-sync',
    fault: 'the backup sync rule is dropped',
    file: 'src/core/safety/permit.ts',
    from: 'blocksDuringReplication, // backup sync (I4)',
    to: '',
    caughtBy: 'test/simulation/timelines/remediation/replacement.test.ts',
  },
  {
    name: 'half-switch',
    fault: 'a half-switched group is scaled in',
    file: 'src/core/safety/group.ts',
    from: ' && routing.value.isHalf !== true) return [];',
    to: ') return [];',
    caughtBy: 'test/unit/core/safety',
  },
  {
    name: 'second-cluster',
    fault: 'a member is started although it may form a second cluster',
    file: 'src/core/remediation/operations/restart.ts',
    from: ' || mayFormOwnCluster(tick))',
    to: ')',
    caughtBy: 'test/unit/core/restart.test.ts',
  },
  {
    name: 'keep-recheck',
    fault: 'the keep tag is not checked again before a termination',
    file: 'src/controller/preconditions.ts',
    from: ': DISRUPTIVE_ACTIONS.includes(action.kind) ||',
    to: ": DISRUPTIVE_ACTIONS.includes(action.kind) && action.kind !== 'terminate' ||",
    caughtBy: 'test/unit/controller/preconditions.test.ts',
  },
  {
    name: 'leaving-copies',
    fault: 'the copies on a leaving member never count',
    file: 'src/core/safety/remaining-copy.ts',
    from: 'if (member.isHealthy || !doesAnyStay) return Infinity;',
    to: 'return Infinity;',
    caughtBy: 'test/simulation/stories/second-faults.test.ts',
  },
  {
    name: 'shrink',
    fault: 'a replacement shrinks the group',
    file: 'src/aws/actions/actuator.ts',
    from: 'ShouldDecrementDesiredCapacity: shrink',
    to: 'ShouldDecrementDesiredCapacity: true',
    caughtBy: 'test/integration/aws-calls/actuator.test.ts',
  },
  {
    name: 'kill-deadline',
    fault: 'the deadline of a kill is sent in seconds',
    file: 'src/aws/ssm/host-commands.ts',
    from: 'Math.floor(act.notAfterMs)',
    to: 'Math.floor(act.notAfterMs / 1000)',
    caughtBy: 'test/integration/aws-calls/actuator.test.ts',
  },
  {
    name: 'conditional-save',
    fault: 'the state is saved unconditionally',
    file: 'src/aws/store/dynamo-store.ts',
    from: 'onlyIf: isUnchanged(expectedVersion)',
    to: 'onlyIf: undefined',
    caughtBy: 'test/integration/state-table/dynamo-store.test.ts',
  },
  {
    name: 'consistent-read',
    fault: 'the state table is read inconsistently',
    file: 'src/aws/store/items.ts',
    from: 'ConsistentRead: true',
    to: 'ConsistentRead: false',
    caughtBy: 'test/integration/aws-calls/replication-calls.test.ts',
  },
  {
    name: 'session-lifetime',
    fault: 'the lifetime of a session is read at the wrong offset',
    file: 'src/sessions/hazelcast/entry.ts',
    from: 'OFFSETS.ttl)',
    to: 'OFFSETS.maxIdle)',
    caughtBy: 'test/unit/sessions/hazelcast/entry.test.ts',
  },
  {
    name: 'confirmation',
    fault: 'Enter alone confirms a command',
    file: 'src/cli/operate/send-command.ts',
    from: 'typed.trim() === name',
    to: 'name.startsWith(typed.trim())',
    caughtBy: 'test/unit/cli/action-commands.test.ts',
  },
  {
    name: 'pause-all',
    fault: 'pause --all exits with 0 if an earlier fleet failed',
    file: 'src/cli/operate/pause.ts',
    from: 'worstExitCode(exits)',
    to: 'exits.at(-1)',
    caughtBy: 'test/unit/cli/pause.test.ts',
  },
];
