/**
 * The notification's titles for findings whose names are unclear to a reader. The names themselves cannot change, because they are
 * stable ids in the JSON output.
 */
const TITLES: Readonly<Record<string, string>> = {
  'heart-beat time-out': 'long heartbeat timeout',
  'copies in one zone': 'backups in the same availability zone',
  'size limit': 'size limit on a session map',
  'no limit of Metaspace': 'no Metaspace limit',
  'lives on without memory': 'JVM does not exit on OutOfMemoryError',
  'no way to refuse a peer': 'no packet filter for fencing',
  'check that asks the cluster': 'health check depends on other members',
  'split-brain protection': 'split-brain protection that one eviction would trip',
  'no unit': 'no unit or container runs the member',
  'wrong unit': 'member.service is not the unit of the member',
  'slow check': 'slow load balancer health check',
  'second backup': 'a second backup',
  'quick check': 'the quickest health check',
  'restart majority': 'restart a hung majority in place',
};

export const titleOf = (name: string): string => TITLES[name] ?? name;
