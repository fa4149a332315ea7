/**
 * What to change after an incident: the fix for each cause, then anything that blocked Quorate's actions or limited its
 * visibility.
 */
import { quorateCommand } from '../../core/shell.ts';
import { listMembers } from '../../text/affected-members.ts';
import { isRuleBlock } from './events.ts';
import type { Advice, Cause, Failure, Timeline } from './model.ts';

const EXIT_ON_OOM =
  'Start the JVM with -XX:+ExitOnOutOfMemoryError, so that it leaves the cluster instead of staying in it unresponsive.';

const BY_CAUSE: Readonly<Record<Cause['kind'], readonly (Advice | string)[]>> = {
  metaspace: [
    {
      text: 'A higher MaxMetaspaceSize only buys time. Find what keeps loading classes on a running member:',
      commands: ['jcmd PID VM.classloader_stats'],
    },
    EXIT_ON_OOM,
  ],
  gc: ['Read the garbage collection log. Give the JVM more heap, or use a collector with shorter pauses.'],
  heap: [
    {
      text: 'If cluster data fills the heap, set an expiry on the maps, or add heap or members. To find out, protect a running member from eviction, then dump its heap on its host:',
      commands: [quorateCommand('keep INSTANCE'), 'jcmd PID GC.heap_dump FILE'],
    },
    EXIT_ON_OOM,
  ],
  'stuck-threads': [
    'Remove the blocking call from the code that runs on partition threads (entry processors, map stores, interceptors), or give it a timeout.',
    'Move slow work off the partition threads, for example with an Offloadable entry processor or a write-behind map store.',
  ],
  'process-stopped': [
    'Find what suspended the process (SIGSTOP, a debugger or a profiler). CloudTrail and the Session Manager history show who was on the host.',
  ],
  instance: [
    "Check the instance's EC2 events and the group's scaling activities. Let members shut down gracefully before their instance ends.",
  ],
  operator: [],
  unknown: [
    "Read the member's logs and GC log from just before the incident. Ship them and /var/log/quorate off the host, so that they outlive the instance.",
  ],
};

export const adviceFor = (
  timeline: Timeline,
  failures: readonly Failure[],
  causes: readonly Cause[],
): readonly Advice[] => {
  const { incident, mode, events, members, gaps, replication } = timeline;
  if (incident === null) return [];
  const rules = new Set(events.filter(isRuleBlock).map(({ name }) => name));
  const isLeftUnhealthy = failures.some(({ instanceIds, fate }) => instanceIds.length > 0 && fate === 'sick');
  const reported = (incident.reported ?? []).flatMap(({ instanceIds }) => instanceIds);
  const failed = events.filter(({ outcome }) => outcome === 'failed').map(({ name }) => name);
  const quarantined = failures.flatMap(({ instanceIds, fate }) => (fate === 'quarantined' ? instanceIds : []));
  const conditional: readonly (readonly [boolean, Advice | string])[] = [
    [
      quarantined.length > 0,
      {
        text: `If you have not decided yet, evict or release ${listMembers(quarantined)}. To list what is still in quarantine:`,
        commands: [quorateCommand('status')],
      },
    ],
    [causes.length === 0 && reported.length > 0, `Read the logs of ${listMembers(reported)}, which Quorate reported.`],
    [
      causes.length === 0 && failures.length > 0 && reported.length !== 1,
      'No member was found unhealthy. Check the last release, and what all members depend on: database, network, credentials.',
    ],
    [
      mode === 'shadow',
      'Quorate took no action in shadow mode. If you agree with its diagnosis, set mode: act in the fleets file.',
    ],
    [
      mode !== 'shadow' && isLeftUnhealthy && rules.size > 0,
      {
        text: `Remediate manually if the block (${[...rules].join(', ')}) does not clear. To review it:`,
        commands: [quorateCommand('explain')],
      },
    ],
    [
      failed.length > 0,
      `Fix the actions that failed (${[...new Set(failed)].join(', ')}). The event list has the error of each.`,
    ],
    [
      incident.loss?.extent === 'some' ||
        (replication?.unreachable ?? 0) > 0 ||
        (timeline.requests?.sessions?.lost ?? 0) > 0,
      'Raise backup-count on the session map, so that sessions survive the loss of more members at once. Follow docs/tuning.md, "Raise the backup count".',
    ],
    [
      causes.some(({ kind }) => ['metaspace', 'heap', 'unknown'].includes(kind)) &&
        members.length > 0 &&
        members.every(({ memory }) => memory.length === 0),
      'Set memory in the fleets file, so that the next report shows how memory filled.',
    ],
    [
      gaps.some(({ reason }) => reason === 'not watched'),
      "The fleet was not watched for a while. Check the schedule function's log.",
    ],
  ];
  return [
    ...new Set([
      ...causes.flatMap(({ kind }) => BY_CAUSE[kind]),
      ...conditional.flatMap(([applies, advice]) => (applies ? [advice] : [])),
    ]),
  ].map((each) => (typeof each === 'string' ? { text: each, commands: [] } : each));
};
