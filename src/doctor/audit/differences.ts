/** Finds the settings in which the hosts of one group differ, as after a deployment that stopped halfway. */
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { HostFacts } from './facts.ts';
import { ELEMENTS, isRead } from './host-settings.ts';
import { applicationMaps } from './maps.ts';
import { listed } from './part.ts';

export interface HostDifference {
  readonly setting: string;
  /** The most common value comes first. `null`: the setting is absent. */
  readonly values: readonly { readonly value: string | null; readonly instanceIds: readonly InstanceId[] }[];
}

/** These differ between hosts that are set up alike: measurements, and the port, of which Hazelcast takes the next free one. */
const INCIDENTAL = ['memory', 'metaspace', 'port', 'ActiveState'];

const TITLES: Readonly<Record<string, string>> = {
  version: 'the Hazelcast version',
  java: 'the Java version',
  service: 'the unit',
  boot: "the unit's boot setting",
  owner: 'what runs the member',
  refuses: 'the ability to fence',
  monit: 'a running monit',
  second: 'a second member in the JVM',
  ...ELEMENTS,
  configuration: 'the source of the configuration',
};

const comparableOf = (host: HostFacts, hasAllMaps: boolean): ReadonlyMap<string, string> =>
  new Map([
    ...Object.entries(host.settings)
      .filter(([name]) => !INCIDENTAL.includes(name))
      .map(([name, value]) => [TITLES[name] ?? name, value] as const),
    ...(hasAllMaps ? applicationMaps(host) : []).map(
      ({ name, syncBackups }) => [`backup-count of ${name}`, `${syncBackups}`] as const,
    ),
  ]);

export const differencesOf = (all: readonly HostFacts[]): readonly HostDifference[] => {
  const read = all.filter(isRead);
  const hasAllMaps = read.every(({ hasUnreadMaps }) => !hasUnreadMaps);
  const hosts = read.map((host) => ({ instanceId: host.instanceId, settings: comparableOf(host, hasAllMaps) }));
  const names = new Set(hosts.flatMap(({ settings }) => [...settings.keys()]));
  return [...names].flatMap((setting) => {
    const values = [...Map.groupBy(hosts, ({ settings }) => settings.get(setting) ?? null)]
      .map(([value, some]) => ({ value, instanceIds: some.map(({ instanceId }) => instanceId) }))
      .toSorted((a, b) => b.instanceIds.length - a.instanceIds.length);
    return values.length > 1 ? [{ setting, values }] : [];
  });
};

/** Names the hosts that depart from the most common value. */
export const describeDifference = ({ setting, values: [usual, ...others] }: HostDifference): string => {
  const departures = others.map(({ value, instanceIds }) => `${value ?? 'not set'} on ${listed(instanceIds)}`);
  return `${setting} is ${departures.join('; ')}, and ${usual?.value ?? 'not set'} elsewhere`;
};
