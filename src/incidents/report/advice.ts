/**
 * What to change after an incident: the fix for each cause, then anything that blocked Quorate's actions or limited its
 * visibility.
 */
import { isRuleBlock } from './events.ts';
import type { Cause, Timeline } from './model.ts';

const BY_CAUSE: Readonly<Record<Cause['kind'], readonly string[]>> = {
  metaspace: [
    'Find what keeps loading classes (-Xlog:class+load, or jcmd PID VM.classloader_stats on a running member). Raising -XX:MaxMetaspaceSize only buys time.',
    'Start the JVM with -XX:+ExitOnOutOfMemoryError, so that it leaves the cluster instead of staying in it unresponsive.',
  ],
  heap: [
    'To see what fills the heap, first protect a running member with npx --no-install quorate keep, then run jcmd PID GC.heap_dump FILE. If it is cluster data, set an expiry on the maps, or add heap or members.',
    'Start the JVM with -XX:+ExitOnOutOfMemoryError, so that it leaves the cluster instead of staying in it unresponsive.',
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

export const changesFor = (timeline: Timeline, causes: readonly Cause[]): readonly string[] => {
  const { incident, mode, events, members, gaps, replication } = timeline;
  if (incident === null) return [];
  const rules = new Set(events.filter(isRuleBlock).map(({ name }) => name));
  const isLeftUnhealthy = incident.members.some(({ fate }) => fate === 'sick');
  const failed = events.filter(({ outcome }) => outcome === 'failed').map(({ name }) => name);
  const conditional: readonly (readonly [boolean, string])[] = [
    [
      causes.length === 0,
      'No member was found unhealthy. Check the last release, and what all members depend on: database, network, credentials.',
    ],
    [
      mode === 'shadow',
      'Quorate took no action in shadow mode. If you agree with its diagnosis, set mode: act in the fleets file.',
    ],
    [
      mode !== 'shadow' && isLeftUnhealthy && rules.size > 0,
      `Review the block (${[...rules].join(', ')}) with npx --no-install quorate explain, and remediate manually if it does not clear.`,
    ],
    [
      failed.length > 0,
      `Fix the actions that failed (${[...new Set(failed)].join(', ')}). The event list has the error of each.`,
    ],
    [
      incident.loss?.extent === 'some' ||
        (replication?.unreachable ?? 0) > 0 ||
        (timeline.requests?.sessions?.lost ?? 0) > 0,
      'Raise backup-count on the session map, so that sessions survive the loss of more members at once.',
    ],
    [
      members.length > 0 && members.every(({ memory }) => memory.length === 0),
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
  ];
};
