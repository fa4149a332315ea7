/** Determines which settings of the live group are not copied to the standby group, and lists them for the team. */
import type { AutoScalingGroup, TagDescription } from '@aws-sdk/client-auto-scaling';
import { REHEARSAL_TAG } from './tags.ts';

const RESERVED_KEY = /^(aws|quorate):/;
const DISCOVERY_KEY = /hazelcast|cluster|discovery|(^|[^a-z])hz([^a-z]|$)/i;
const DISCOVERY_VALUE = /hazelcast|(^|[^a-z])hz([^a-z]|$)/i;

/**
 * Guesses from its key and value whether Hazelcast members use a tag to discover each other; AWS does not record that.
 * Such a tag must not be copied to the standby group, or its members would find the live members.
 */
const mayBeForDiscovery = ({ Key = '', Value = '' }: TagDescription, cluster: string): boolean =>
  !RESERVED_KEY.test(Key) && (DISCOVERY_KEY.test(Key) || DISCOVERY_VALUE.test(Value) || Value === cluster);

export const copiedTags = ({ Tags = [] }: AutoScalingGroup, cluster: string): readonly TagDescription[] =>
  Tags.filter(({ Key = '' }) => Key === REHEARSAL_TAG || !RESERVED_KEY.test(Key)).filter(
    (tag) => !mayBeForDiscovery(tag, cluster),
  );

const SETTINGS: readonly (readonly [keyof AutoScalingGroup, string])[] = [
  ['NewInstancesProtectedFromScaleIn', 'scale-in protection, which would keep the group from being emptied'],
  ['PlacementGroup', 'the placement group'],
  ['LoadBalancerNames', 'Classic Load Balancers'],
  ['EnabledMetrics', 'group metrics'],
  ['SuspendedProcesses', 'suspended processes'],
];

const isSet = (value: unknown): boolean => (Array.isArray(value) ? value.length > 0 : Boolean(value));

export const omissionLines = (
  live: AutoScalingGroup,
  cluster: string,
  others: readonly string[],
): readonly string[] => [
  '# Not copied from the live group:',
  ...[
    ...others,
    ...(live.Tags ?? [])
      .filter((tag) => mayBeForDiscovery(tag, cluster))
      .map(
        ({ Key, Value }) =>
          `the tag ${JSON.stringify(`${Key}=${Value}`)}: if members discover each other by it, add it with another value`,
      ),
    ...SETTINGS.filter(([name]) => isSet(live[name])).map(([, description]) => description),
    'any lifecycle hooks, scaling policies, scheduled actions, warm pool, and zonal or capacity reservation settings',
  ].map((each) => `# - ${each}`),
];
