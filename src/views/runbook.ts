/** The sections of docs/runbook.md that notifications link to, by anchor, each with its first step. */
export const FIRST_STEPS = {
  'split-brain': 'restore the network between the members. Do not restart members: that discards their data',
  'quorum-lost':
    'check the expected loss before you rebuild or fail over. Do not restart healthy members: they hold the remaining sessions',
  'stalled-cluster': 'check what the members share, such as a database behind a MapStore. Do not restart members',
  'unhealthy-member': "check the member's host and its SSM agent, then preview its eviction with --dry-run",
  'requests-are-failing': "check any unhealthy member, then the application's dependencies and its last release",
  'targets-unreachable':
    "undo the last change to the security groups or network ACLs between the load balancer and the application's port",
  'load-balancer-errors': "check the application's log, its dependencies and its last release",
  'health-checks-resumed': 'suspend ReplaceUnhealthy if these members hold data that you need',
  'network-cut': 'check the health of the availability zones, route tables, network ACLs and security groups',
  'no-listener': 'point the listener at the active group, or name the group that serves in the fleets file',
  'no-targets':
    'attach the target group to the Auto Scaling group again, or register its instances. Do not replace members',
  'member-gets-no-traffic': "complete the instance's launch lifecycle hook, or check its target's health",
  'reads-fail': "check what else calls these AWS APIs in the account, then Quorate's IAM permissions",
  'backups-not-in-sync': "look for failed migrations in the members' logs. Do not deploy, restart or scale in",
  'missing-members': "check the group's scaling activities, the last release and the launch template",
  'member-is-down': "read the end of the service's log, then start it. If it is down on purpose, run quorate keep",
  'crash-loop': "read the service's log at the time of a crash, and check the last release",
  'slow-starts': "read an instance's boot log. If it only needs longer, raise policy.startupGrace",
  'dropped-members': "check the dropped members' hosts. If their processes hang, watch the remaining members' heap",
  'majority-is-restarted': 'leave the healthy members alone: they hold the only copy until the others have rejoined',
  'member-runs-alone': "look for discovery errors in the member's log",
  'running-out-of-memory': 'roll the last release back, or add members if the cluster holds more data than before',
  'repeated-silences': 'check the garbage collection log and the heap size, and then the CPU and the network',
  'slow-members': 'for one member, look for a hot key or a busy host; for all, for overload or a slow dependency',
  'members-are-leaving-together':
    'stop the leaving members one at a time, each once backups are in sync, or raise the desired capacity',
  'members-leave-without-a-backup':
    'if the fleet has a standby group, run quorate failover --planned now. Otherwise these users will have to log in again',
  'terminations-outrun-new-members':
    'stop the terminations with the command below. Resume them when the new members have joined',
  'instance-refresh-halted': "read the new instance's boot log, then cancel the refresh, or let it go on",
  'failover-failed': 'fix the cause, then preview another attempt',
  'sessions-lost': 'watch for a login storm. Stop any deployment or scale-in that is still running',
  'unverified-copy': 'fix the cause named above, and keep the old group until you no longer need its sessions',
  'blocked-actions': 'read why the rule blocks before you override it',
  blind: 'check the probers: their subnets, security groups and logs',
} as const;

/** Progress messages and reminders need no first step. */
export type Section = keyof typeof FIRST_STEPS | 'progress-messages' | 'reminders';

export const firstStepOf = (section: Section): string | undefined =>
  Object.entries(FIRST_STEPS).find(([anchor]) => anchor === section)?.[1];
