/** The settings of hosts, JVMs and members, as infra/host/read-member.sh prints them. */
import type { Fleet } from '../../config/fleet.ts';
import { DEFAULT_BACKUPS } from '../../core/model/backup-count.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import type { HostFacts, MapFacts } from './facts.ts';
import { applicationMaps, entryFor, isMapRead } from './maps.ts';
import {
  flag,
  hostFlag,
  listed,
  mergeParts,
  NOTHING,
  namesOf,
  type RemedyNames,
  type SettingsPart,
  type Unread,
} from './part.ts';
import { ASSUMED_SETTINGS } from './recovery-settings.ts';

const HEARTBEAT = 'hazelcast.max.no.heartbeat.seconds';
const HEARTBEAT_INTERVAL = 'hazelcast.heartbeat.interval.seconds';
/**
 * Hazelcast's default heartbeat timeout in seconds, by major version. It is unknown (`null`) for 3.x, where it is 300
 * before 3.9 and 60 since.
 */
const HEARTBEAT_S: Readonly<Record<Fleet['member']['version'], number | null>> = {
  '2.x': 300,
  '3.x': null,
  '4.x': 60,
  '5.x': 60,
};

/** @param isMute the members accept no client connections */
export const hostSettings = (hosts: readonly HostFacts[], fleet: Fleet, isMute: boolean): SettingsPart => {
  const seen = hosts.filter(isRead);
  const [failure = ''] = hosts.flatMap((host) => host.failure ?? []);
  const stops = hosts.map(({ settings }) => secondsOf(settings['TimeoutStopUSec']));
  const stopS = Math.max(0, ...stops.filter((each) => each !== null));
  const unitless = hosts.filter((host) => unitProblemOf(host) !== null);
  const [problem = ''] = unitless.map(unitProblemOf);
  return mergeParts(
    stopS > 0 ? { recovery: { stopS }, descriptions: {} } : NOTHING,
    hostFlag(
      'showsProcess',
      hosts,
      (host) => host.failure !== null,
      (ids) => `${ids}: ${failure}`,
    ),
    hostFlag(
      'canFence',
      hosts.filter(({ settings }) => Boolean(settings['refuses'])),
      ({ settings }) => settings['refuses'] === 'no',
      (ids) => `neither nft, iptables nor ss -K works on ${ids}`,
    ),
    flag('hasUnit', unitless, `${fleet.member.service} ${problem} on ${namesOf(unitless)}`),
    startSettings(seen),
    jvmSettings(seen),
    protection(seen),
    heartbeat(seen, fleet),
    memberSettings(seen.filter(hasConfiguration), fleet),
    readability(seen, fleet, isMute),
    { ...NOTHING, names: { configured: seen.flatMap(({ configured }) => configured), unit: fleet.member.service } },
  );
};

export const isRead = ({ failure, isCutShort }: HostFacts): boolean => failure === null && !isCutShort;

/**
 * The values of systemd's `Restart` and of a container's restart policy that restart a JVM after `ExitOnOutOfMemoryError`,
 * which exits with code 3. `on-abnormal` and `on-abort` react only to signals (systemd.service(5)).
 */
const RESTARTING = ['always', 'on-failure', 'unless-stopped'];

const startSettings = (hosts: readonly HostFacts[]): SettingsPart => {
  const reporting = (name: string): readonly HostFacts[] =>
    hosts.filter(({ settings }) => (settings[name] ?? 'unknown') !== 'unknown');
  const staysDown = ({ settings }: HostFacts): boolean => !RESTARTING.includes(settings['Restart'] ?? '');
  const policy = reporting('Restart').find(staysDown)?.settings['Restart'] ?? '';
  return mergeParts(
    hostFlag(
      'isRestartable',
      reporting('owner'),
      ({ settings }) => settings['owner'] === 'process',
      (ids) => `neither a unit nor a container runs the member on ${ids}`,
    ),
    hostFlag('restartsOnExit', reporting('Restart'), staysDown, (ids) => `the restart policy is "${policy}" on ${ids}`),
    hostFlag(
      'startsAtBoot',
      reporting('boot'),
      ({ settings }) => settings['boot'] !== 'enabled',
      (ids) => `the member's unit is not enabled on ${ids}`,
    ),
  );
};

/**
 * Describes what is wrong with the systemd unit that `member.service` names, or returns `null`. A unit that is inactive
 * or does not own the member's process is a problem only if that process is running. If no unit is configured, the host
 * reports no `LoadState`.
 */
const unitProblemOf = (host: HostFacts): string | null => {
  const { LoadState, ActiveState, owner = 'unit' } = host.settings;
  if (LoadState === 'not-found') return 'is unknown to systemd';
  if (ActiveState === undefined || !isRead(host)) return null;
  if (ActiveState === 'inactive' || ActiveState === 'failed') return `is ${ActiveState} while the member runs`;
  return owner === 'unit' ? null : 'is not the unit of the member alone';
};

/** The member's whole configuration was read, so any absent setting has its default. */
const hasConfiguration = ({ settings }: HostFacts): boolean => settings['configuration'] !== undefined;

// Settings of the JVM that runs the member.

/** The baseline throughput of a gp3 volume, used to estimate how long a heap dump takes. */
const DISK_BYTES_PER_S = 125 * 1024 ** 2;
/** The JVM's default maximum heap size, as a percentage of the memory. */
const HEAP_PERCENT = 25;

/**
 * Whether the JVM takes options from a separate file. The host script does not read such files, so some flags are then
 * unknown.
 */
const hasOptionsFile = ({ settings }: HostFacts): boolean => settings['options'] === 'elsewhere';

const has = (host: HostFacts, ...names: readonly string[]): boolean =>
  names.some((name) => (host.settings[name] ?? 'no') !== 'no');

const EXIT_FLAGS = ['ExitOnOutOfMemoryError', 'CrashOnOutOfMemoryError'];

/** Whether only a command of the team's own, which the host does not print, could end the JVM. */
const hasOwnExitCommand = (host: HostFacts): boolean =>
  host.settings['OnOutOfMemoryError'] === 'other' && !has(host, ...EXIT_FLAGS);

const jvmSettings = (all: readonly HostFacts[]): SettingsPart => {
  const hosts = all.filter((host) => !hasOptionsFile(host));
  if (hosts.length === 0) return NOTHING;
  // A JVM before Java 8 needs no Metaspace limit, because its PermGen always has one. If the Java version is unknown,
  // `MaxPermSize` is taken as a sign of such a JVM; later ones ignore that flag.
  const isOld = ({ settings: { java, MaxPermSize } }: HostFacts): boolean =>
    java === undefined ? MaxPermSize !== undefined : /^1\.[1-7]\b/.test(java);
  const unlimited = hosts.filter((host) => !isOld(host) && !has(host, 'MaxMetaspaceSize'));
  const dumps = hosts
    .filter((host) => has(host, 'HeapDumpOnOutOfMemoryError'))
    .map(({ settings }) => heapOf(settings) / DISK_BYTES_PER_S);
  const heapDumpS = Math.round(Math.max(0, ...dumps));
  return mergeParts(
    { ...NOTHING, names: { ...limitOf(unlimited), ...(hosts.some(lacksExitFlag) && { exit: KILL }) } },
    flag('limitsMetaspace', unlimited, `no MaxMetaspaceSize on ${namesOf(unlimited)}`),
    hostFlag(
      'exitsOnOutOfMemory',
      hosts.filter((host) => !hasOwnExitCommand(host)),
      (host) => !has(host, ...EXIT_FLAGS, 'OnOutOfMemoryError'),
      (ids) => `no ExitOnOutOfMemoryError on ${ids}`,
    ),
    {
      recovery: { heapDumpS },
      descriptions: {
        heapDumpS: `HeapDumpOnOutOfMemoryError: a full heap takes ${heapDumpS} s at 125 MiB/s`,
      },
    },
  );
};

/** `ExitOnOutOfMemoryError` was added in Java 8u92. An older JVM refuses to start with an unknown flag. */
const lacksExitFlag = ({ settings }: HostFacts): boolean =>
  /^1\.([1-7]\b|8\.0(_(\d|[1-8]\d|9[01]))?$)/.test(settings['java'] ?? '');
const KILL = "'-XX:OnOutOfMemoryError=kill -9 %p'";

const STEP_BYTES = 64 * 1024 ** 2;
const LEAST_BYTES = 512 * 1024 ** 2;

/**
 * Recommends a Metaspace limit of twice the current usage, rounded up to a multiple of `STEP_BYTES`. It is never below
 * the default recommendation of 512 MB, because members that have only just started still use little.
 */
const limitOf = (hosts: readonly HostFacts[]): Partial<RemedyNames> => {
  const used = Math.max(0, ...hosts.map(({ settings }) => bytesOf(settings['metaspace']) ?? 0));
  if (2 * used <= LEAST_BYTES) return {};
  return { metaspace: `${(Math.ceil((2 * used) / STEP_BYTES) * STEP_BYTES) / 1024 ** 2}m` };
};

const heapOf = (settings: HostFacts['settings']): number => {
  const set = bytesOf(settings['MaxHeapSize']);
  const percent = Number(settings['MaxRAMPercentage'] ?? HEAP_PERCENT);
  return set ?? ((bytesOf(settings['memory']) ?? 0) * percent) / 100;
};

const UNITS = { '': 1, k: 1024, m: 1024 ** 2, g: 1024 ** 3, t: 1024 ** 4 } as const;

const bytesOf = (text = ''): number | null => {
  const [, amount, unit = ''] = /^(\d+)([kmgt]?)$/.exec(text.toLowerCase()) ?? [];
  const size = Object.entries(UNITS).find(([name]) => name === unit)?.[1];
  return amount === undefined || size === undefined ? null : Number(amount) * size;
};

const SPANS = { h: 3_600, min: 60, s: 1, ms: 0.001 } as const;

/** Parses a systemd duration such as `1min 30s`. `null`: not reported, or infinite. */
const secondsOf = (text = ''): number | null => {
  const parts = [...text.matchAll(/(\d+)(h|min|ms|s)\b/g)];
  const sum = parts.reduce((all, [, amount, unit]) => {
    const size = Object.entries(SPANS).find(([name]) => name === unit)?.[1] ?? 0;
    return all + Number(amount) * size;
  }, 0);
  return parts.length === 0 ? null : sum;
};

// Settings of the Hazelcast member itself.

const heartbeat = (hosts: readonly HostFacts[], { member }: Fleet): SettingsPart => {
  const known = hosts.flatMap(({ instanceId, settings }) => {
    const set = settings[HEARTBEAT];
    if (set !== undefined && /^\d+$/.test(set)) return [{ instanceId, s: Number(set) }];
    // 2.x does not report its configuration, so its default is assumed.
    const isKnown = settings['configuration'] !== undefined || member.version === '2.x';
    const s = HEARTBEAT_S[member.version];
    return isKnown && s !== null ? [{ instanceId, s }] : [];
  });
  const heartbeatS = Math.max(0, ...known.map(({ s }) => s));
  const longest = known.filter(({ s }) => s === heartbeatS).map(({ instanceId }) => instanceId);
  const intervals = hosts.map(
    ({ settings }) => Number(settings[HEARTBEAT_INTERVAL]) || ASSUMED_SETTINGS.heartbeatIntervalS,
  );
  return heartbeatS === 0
    ? NOTHING
    : {
        recovery: { heartbeatS, heartbeatIntervalS: Math.max(...intervals) },
        descriptions: { heartbeatS: `${HEARTBEAT} is ${heartbeatS} on ${listed(longest)}` },
      };
};

/**
 * Partition group types that keep an entry's copies in different zones: built-in, from discovery plugins, and custom.
 */
const BY_ZONE = ['ZONE_AWARE', 'PLACEMENT_AWARE', 'SPI', 'CUSTOM'];

const memberSettings = (hosts: readonly HostFacts[], { sessions, member }: Fleet): SettingsPart => {
  if (hosts.length === 0) return NOTHING;
  const maps = hosts.flatMap((host) =>
    sessions === null
      ? applicationMaps(host)
      : sessions.maps.flatMap((name) => (isMapRead(host, name) ? (entryFor(name, host.maps) ?? []) : [])),
  );
  const backups = Math.min(...maps.map((map) => map.backups));
  const least = mapsIn(maps.filter((map) => map.backups === backups));
  const discarding = mapsIn(maps.filter(({ mergePolicy }) => mergePolicy === 'DiscardMergePolicy'));
  const mixed = hosts.filter(({ settings }) => !BY_ZONE.includes(settings['zones'] ?? ''));
  const unconfigured = hosts.some(({ hasUnreadMaps }) => hasUnreadMaps) ? {} : { backups: DEFAULT_BACKUPS };
  return mergeParts(
    least.length === 0
      ? { ...NOTHING, recovery: unconfigured }
      : {
          recovery: { backups },
          descriptions: { backups: `backup-count is ${backups} for ${listed(least)}` },
        },
    flag('mergesWrites', discarding, `merge-policy is DiscardMergePolicy for ${listed(discarding)}`),
    flag('isZoneAware', mixed, `partition-group is not ZONE_AWARE on ${namesOf(mixed)}`),
    hostFlag(
      'stopsGracefully',
      // 2.x has no shutdown policy, so recommending the flag would only hide the problem.
      member.version === '2.x' ? [] : hosts.filter(({ settings }) => !hasOwnShutdown(settings)),
      ({ settings }) => settings['hazelcast.shutdownhook.policy']?.toUpperCase() !== 'GRACEFUL',
      (ids) => `hazelcast.shutdownhook.policy is not GRACEFUL on ${ids}`,
    ),
  );
};

/**
 * Whether Hazelcast's shutdown hook is disabled. `hazelcast.shutdownhook.policy` then has no effect: either the
 * application shuts the member down itself, as Vert.x does, or the member is not shut down gracefully at all.
 */
const hasOwnShutdown = (settings: HostFacts['settings']): boolean =>
  settings['hazelcast.shutdownhook.enabled']?.toLowerCase() === 'false';

const protection = (hosts: readonly HostFacts[]): SettingsPart => {
  const [strictest] = hosts
    .flatMap(({ protections }) => protections)
    .toSorted((a, b) => (b.members ?? 0) - (a.members ?? 0));
  if (strictest?.members == null) return NOTHING;
  const { name, members } = strictest;
  return {
    recovery: { protectedMembers: members },
    descriptions: { protectedMembers: `split-brain protection "${name}" needs ${members} members` },
  };
};

const mapsIn = (maps: readonly MapFacts[]): readonly string[] => [...new Set(maps.map(({ name }) => name))];

/**
 * Members of 4.x and 5.x accept Quorate as a client. Other versions, and members that reject it, can be read only
 * through their REST API.
 */
const readability = (hosts: readonly HostFacts[], { member }: Fleet, isMute: boolean): SettingsPart => {
  const isClient = HAS_CLIENTS.includes(member.version) && member.canary !== null && !isMute;
  if (isClient) return { ...NOTHING, recovery: { isReadable: true } };
  return hostFlag(
    'isReadable',
    // 2.x does not report its configuration, so its default is assumed.
    hosts.filter((host) => hasConfiguration(host) || member.version === '2.x'),
    (host) => isRestOff(host, member),
    (ids) => `rest-api is off on ${ids}`,
  );
};

/** Before 4.0 a property can also enable the REST API. In 3.x it is disabled by default. */
const isRestOff = (host: HostFacts, { version }: Fleet['member']): boolean => {
  const { rest, 'hazelcast.rest.enabled': property } = host.settings;
  if (HAS_CLIENTS.includes(version)) return rest === 'false';
  const hasHealthCheck = host.settings['hazelcast.http.healthcheck.enabled']?.toLowerCase() === 'true';
  if (version === '3.x' && rest === undefined && hasHealthCheck) return false;
  const set = (rest ?? property)?.toLowerCase();
  return set === undefined ? version === '3.x' && !hasOptionsFile(host) : set === 'false';
};

const HAS_CLIENTS: readonly Fleet['member']['version'][] = ['4.x', '5.x'];

const NO_CONFIGURATION_REASON =
  'a member does not report it before 4.0, or with a password, TLS or another cluster name, and its working directory has no hazelcast.xml';

/** Lists the hosts that did not respond, and the settings that remain unknown. */
export const unreadHosts = (
  hosts: readonly HostFacts[],
  requested: readonly InstanceId[],
  fleet: Fleet,
): readonly Unread[] => {
  const late = requested.filter((id) => hosts.every(({ instanceId }) => instanceId !== id));
  const unread = (what: string, holds: (host: HostFacts) => boolean, why: string): readonly Unread[] => {
    const some = hosts.filter((host) => isRead(host) && holds(host));
    return some.length === 0 ? [] : [{ what: `${what} on ${namesOf(some)}`, why }];
  };
  const missed = Map.groupBy(
    hosts.filter((host) => !isRead(host)),
    ({ failure }) => failure ?? "the host's output is incomplete",
  );
  return [
    ...(late.length === 0 ? [] : [{ what: listed(late), why: 'no result from the host' }]),
    ...[...missed].map(([why, some]) => ({ what: `the JVM and member on ${namesOf(some)}`, why })),
    ...unread("Hazelcast's configuration", (host) => !hasConfiguration(host), NO_CONFIGURATION_REASON),
    ...unread(
      'the backups and merge policy of some maps',
      (host) => fleet.sessions?.maps.some((name) => !isMapRead(host, name)) ?? host.hasUnreadMaps,
      'SSM cut the output (ssm:GetCommandInvocation reads more of it), or the configuration file has imports or placeholders',
    ),
    ...unread(
      'split-brain protection',
      ({ protections }) => protections.some(({ members }) => members === null),
      'a custom function or a placeholder decides: make sure that it tolerates the loss of one member',
    ),
    ...unread(
      'graceful shutdown',
      ({ settings }) => hasOwnShutdown(settings),
      "Hazelcast's shutdown hook is disabled: make sure that the application calls HazelcastInstance.shutdown() on SIGTERM",
    ),
    ...unread(
      'whether the JVM exits on OutOfMemoryError',
      hasOwnExitCommand,
      'OnOutOfMemoryError runs a command of your own: add -XX:+ExitOnOutOfMemoryError, unless that command kills the JVM',
    ),
    ...unread(
      `the unit ${fleet.member.service}`,
      ({ settings }) => settings['LoadState'] === 'unknown',
      'systemctl is missing or did not answer',
    ),
    ...unread(
      'whether the unit restarts and is enabled',
      ({ settings: { owner, LoadState, Restart, boot = 'unknown' } }) =>
        owner === 'unit' && LoadState !== 'unknown' && (Restart === undefined || boot === 'unknown'),
      'systemctl did not answer, or the deployed version does not read them yet',
    ),
    ...unread(
      'whether a peer can be fenced',
      ({ settings }) => settings['refuses'] === '',
      'there is neither nft nor iptables, and the kernel configuration cannot be read: install nftables',
    ),
    ...unread(
      'the flags of the JVM',
      hasOptionsFile,
      'some are in a file (@file, -XX:Flags, -XX:VMOptionsFile): check there that MaxMetaspaceSize and ExitOnOutOfMemoryError are set',
    ),
    ...unread(
      'the heartbeat timeout',
      (host) => hasConfiguration(host) && heartbeat([host], fleet) === NOTHING,
      `its default is 300 s before 3.9 and 60 s since: set ${HEARTBEAT} to 60`,
    ),
  ];
};
