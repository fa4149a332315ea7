/** The settings of hosts, JVMs and members, as infra/host/read-member.sh prints them. */
import type { Fleet } from '../../config/fleet.ts';
import { DEFAULT_BACKUPS } from '../../core/model/backup-count.ts';
import type { InstanceId } from '../../core/model/observed/identity.ts';
import { watchdogsOn } from '../fleet/watchdogs.ts';
import { UNKNOWN } from './bounds.ts';
import type { HostFacts, MapFacts } from './facts.ts';
import { confirmedIf, fleetFlag, fleetQuantity, type HostValue, isUnconfirmed } from './fleet-setting.ts';
import { isMapRead, sessionMaps } from './maps.ts';
import {
  flag,
  listed,
  mergeParts,
  NOTHING,
  namesOf,
  type RemedyNames,
  type SettingsPart,
  type Unread,
} from './part.ts';
import { ASSUMED_SETTINGS } from './recovery-settings.ts';
import { describeSizeLimits, hasUnreadSizeLimit, shrinkingMaps } from './size-limits.ts';

export const HEARTBEAT = 'hazelcast.max.no.heartbeat.seconds';
export const SHUTDOWN_POLICY = 'hazelcast.shutdownhook.policy';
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

/** Whether the members accept Quorate's client. `unknown`: there is no canary yet that could have tried. */
export type ClientAccess = 'accepted' | 'refused' | typeof UNKNOWN;

export const hostSettings = (hosts: readonly HostFacts[], fleet: Fleet, access: ClientAccess): SettingsPart => {
  const seen = hosts.filter(isRead);
  const unitless = hosts.filter((host) => unitProblemOf(host) !== null);
  const [problem = ''] = unitless.map(unitProblemOf);
  return mergeParts(
    fleetQuantity('stopS', hosts, {
      // A timeout of 0 means that there is none.
      valueOn: ({ settings }) => secondsOf(settings['TimeoutStopUSec']) || UNKNOWN,
      worstOf: Math.max,
    }),
    fleetFlag('hasTimeToStop', hosts, hasTimeToStop, (_, short) => describeStopTimeout(short)),
    fleetFlag(
      'showsProcess',
      hosts.filter(({ aborted }) => aborted === undefined),
      ({ failure }) => failure === null,
      (ids, [first]) => `${ids}: ${first?.failure}`,
    ),
    fleetFlag(
      'canFence',
      hosts,
      reported('refuses', (refuses) => refuses !== 'no'),
      (ids) => `neither nft, iptables nor ss -K works on ${ids}`,
    ),
    flag('hasUnit', unitless, `${fleet.member.service} ${problem} on ${namesOf(unitless)}`),
    startSettings(seen),
    watchdogSettings(hosts),
    jvmSettings(seen),
    protection(seen),
    heartbeat(seen, fleet),
    memberSettings(seen, fleet),
    sizeLimits(seen, fleet),
    readability(seen, fleet, access),
    { ...NOTHING, names: { configured: seen.flatMap(({ configured }) => configured), unit: fleet.member.service } },
  );
};

export const isRead = ({ failure, isCutShort }: HostFacts): boolean => failure === null && !isCutShort;

/**
 * The values of systemd's `Restart` and of a container's restart policy that restart a JVM after `ExitOnOutOfMemoryError`,
 * which exits with code 3. `on-abnormal` and `on-abort` react only to signals (systemd.service(5)).
 */
const RESTARTING = ['always', 'on-failure', 'unless-stopped'];

/** Judges a line that has no default: the host prints it whenever it can find the value out. */
const reported =
  (name: string, isRight: (value: string) => boolean) =>
  ({ settings }: HostFacts): boolean | typeof UNKNOWN => {
    const value = settings[name] ?? '';
    return value === '' || value === 'unknown' ? UNKNOWN : isRight(value);
  };

const startSettings = (hosts: readonly HostFacts[]): SettingsPart =>
  mergeParts(
    fleetFlag(
      'isRestartable',
      hosts,
      reported('owner', (owner) => owner !== 'process'),
      // A deployed document does not look for a unit that `member.service` does not name.
      (ids) => `neither a unit nor a container is known to run the member on ${ids}`,
    ),
    fleetFlag(
      'restartsOnExit',
      hosts,
      reported('Restart', (policy) => RESTARTING.includes(policy)),
      (ids, [first]) => `the restart policy is "${first?.settings['Restart']}" on ${ids}`,
    ),
    fleetFlag(
      'startsAtBoot',
      hosts,
      reported('boot', (boot) => boot === 'enabled'),
      (ids) => `the member's unit is not enabled on ${ids}`,
    ),
  );

/** A host that was read but has not answered for its watchdogs is assumed to have none: see assumptions.ts. */
const watchdogSettings = (hosts: readonly HostFacts[]): SettingsPart => {
  const hasWatchdog = hosts.some(({ settings }) => watchdogsOn(settings).length > 0);
  return hasWatchdog || hosts.some(isRead) ? { ...NOTHING, recovery: { hasWatchdog } } : NOTHING;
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

const hasConfiguration = ({ settings }: HostFacts): boolean => settings['configuration'] !== undefined;

/** The host script does not read the files that a configuration imports. */
const hasImports = ({ settings }: HostFacts): boolean => settings['imports'] !== undefined;

const hasWholeConfiguration = (host: HostFacts): boolean => hasConfiguration(host) && !hasImports(host);

/** What the host prints instead of a value such as `${placeholder}`. */
const UNREADABLE = '?';

/** An element of Hazelcast's configuration. `null`: it is not set, so its default applies. */
const elementOf = (host: HostFacts, name: string): string | null =>
  host.settings[name] === UNREADABLE
    ? UNKNOWN
    : (host.settings[name] ?? (hasWholeConfiguration(host) ? null : UNKNOWN));

/**
 * A Hazelcast property, in lower case. `null`: it is not set, so its default applies. The configuration overrides a JVM
 * flag, so a flag or its absence is certain only if all of the configuration and all flags were read.
 */
export const propertyOf = (host: HostFacts, name: string): HostValue<string | null> => {
  const value = host.settings[name]?.toLowerCase() ?? null;
  if (value === UNREADABLE) return UNKNOWN;
  return confirmedIf(host.configured.includes(name) || (hasWholeConfiguration(host) && !hasOptionsFile(host)), value);
};

const certainPropertyOf = (host: HostFacts, name: string): string | null => {
  const value = propertyOf(host, name);
  return isUnconfirmed(value) ? UNKNOWN : value;
};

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

/**
 * A JVM before Java 8 needs no Metaspace limit, because its PermGen always has one. If the Java version is unknown,
 * `MaxPermSize` is taken as a sign of such a JVM; later ones ignore that flag.
 */
const isOld = ({ settings: { java, MaxPermSize } }: HostFacts): boolean =>
  java === undefined ? MaxPermSize !== undefined : /^1\.[1-7]\b/.test(java);

const limitsMetaspace = (host: HostFacts): boolean | typeof UNKNOWN =>
  hasOptionsFile(host) ? UNKNOWN : isOld(host) || has(host, 'MaxMetaspaceSize');

const exitsOnOutOfMemory = (host: HostFacts): boolean | typeof UNKNOWN =>
  hasOptionsFile(host) || hasOwnExitCommand(host) ? UNKNOWN : has(host, ...EXIT_FLAGS, 'OnOutOfMemoryError');

const heapDumpOn = (host: HostFacts): HostValue<number> => {
  if (hasOptionsFile(host)) return UNKNOWN;
  return has(host, 'HeapDumpOnOutOfMemoryError') ? Math.round(heapOf(host.settings) / DISK_BYTES_PER_S) : 0;
};

const jvmSettings = (hosts: readonly HostFacts[]): SettingsPart => {
  const unlimited = hosts.filter((host) => limitsMetaspace(host) === false);
  return mergeParts(
    { ...NOTHING, names: { ...limitOf(unlimited), ...(hosts.some(lacksExitFlag) && { exit: KILL }) } },
    fleetFlag('limitsMetaspace', hosts, limitsMetaspace, (ids) => `no MaxMetaspaceSize on ${ids}`),
    fleetFlag('exitsOnOutOfMemory', hosts, exitsOnOutOfMemory, (ids) => `no ExitOnOutOfMemoryError on ${ids}`),
    fleetQuantity('heapDumpS', hosts, {
      valueOn: heapDumpOn,
      worstOf: Math.max,
      describe: (s) => `HeapDumpOnOutOfMemoryError: a full heap takes ${s} s at 125 MiB/s`,
    }),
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

const wholeSecondsOf = (text: string): number | typeof UNKNOWN => (/^0*[1-9]\d*$/.test(text) ? Number(text) : UNKNOWN);

const timeoutOn = (host: HostFacts, { version }: Fleet['member']): HostValue<number> => {
  const set = propertyOf(host, HEARTBEAT);
  if (!isUnconfirmed(set)) return set === null ? (HEARTBEAT_S[version] ?? UNKNOWN) : wholeSecondsOf(set);
  // 2.x does not report its configuration, and its default is too long to go without a finding.
  const presumed = version === '2.x' ? HEARTBEAT_S[version] : null;
  const s = set.unconfirmed === null ? (presumed ?? UNKNOWN) : wholeSecondsOf(set.unconfirmed);
  return s === UNKNOWN ? UNKNOWN : { unconfirmed: s };
};

const hasInvalidTimeout = ({ settings: { [HEARTBEAT]: set } }: HostFacts): boolean =>
  set !== undefined && set !== UNREADABLE && wholeSecondsOf(set) === UNKNOWN;

const intervalOn = (host: HostFacts): HostValue<number> => {
  const set = certainPropertyOf(host, HEARTBEAT_INTERVAL);
  return set === null ? ASSUMED_SETTINGS.heartbeatIntervalS : wholeSecondsOf(set);
};

const heartbeat = (hosts: readonly HostFacts[], { member }: Fleet): SettingsPart =>
  mergeParts(
    fleetQuantity('heartbeatIntervalS', hosts, { valueOn: intervalOn, worstOf: Math.max }),
    fleetQuantity('heartbeatS', hosts, {
      // No fix sets the interval, so it has no worst value of its own. An unread one leaves the whole wait open instead.
      valueOn: (host) => {
        const s = timeoutOn(host, member);
        return typeof s === 'number' ? confirmedIf(intervalOn(host) !== UNKNOWN, s) : s;
      },
      worstOf: Math.max,
      describe: (s, longest) => {
        const isCertain = longest.every((host) => timeoutOn(host, member) === s);
        return `${HEARTBEAT} is ${s} on ${namesOf(longest)}${isCertain ? '' : ', unless a file that was not read overrides it'}`;
      },
    }),
  );

/**
 * Partition group types that keep an entry's copies in different zones: built-in, from discovery plugins, and custom.
 */
const BY_ZONE = ['ZONE_AWARE', 'PLACEMENT_AWARE', 'SPI', 'CUSTOM'];

const hasAllMaps = (host: HostFacts, sessions: Fleet['sessions']): boolean =>
  sessions?.maps.every((name) => isMapRead(host, name)) ?? !host.hasUnreadMaps;

const memberSettings = (hosts: readonly HostFacts[], { sessions, member }: Fleet): SettingsPart => {
  const mapsOn = (host: HostFacts): readonly MapFacts[] => sessionMaps(host, sessions);
  const isWhole = (host: HostFacts): boolean => hasConfiguration(host) && hasAllMaps(host, sessions);
  const mapsWhere = (holds: (map: MapFacts) => boolean): readonly string[] =>
    mapsIn(hosts.flatMap(mapsOn).filter(holds));
  const discards = ({ mergePolicy }: MapFacts): boolean => mergePolicy === 'DiscardMergePolicy';
  return mergeParts(
    fleetQuantity('backups', hosts, {
      valueOn: (host) => {
        const counts = mapsOn(host).map(({ backups }) => backups);
        if (counts.length === 0) return isWhole(host) ? DEFAULT_BACKUPS : UNKNOWN;
        return confirmedIf(isWhole(host), Math.min(...counts));
      },
      worstOf: Math.min,
      describe: (count) => {
        const least = mapsWhere(({ backups }) => backups === count);
        return least.length === 0 ? undefined : `backup-count is ${count} for ${listed(least)}`;
      },
    }),
    fleetFlag(
      'mergesMissingKeys',
      hosts,
      (host) => !mapsOn(host).some(discards) && (isWhole(host) || UNKNOWN),
      () => `merge-policy is DiscardMergePolicy for ${listed(mapsWhere(discards))}`,
    ),
    fleetFlag('isZoneAware', hosts, isZoneAware, (ids) => `partition-group is not ZONE_AWARE on ${ids}`),
    fleetFlag(
      'stopsGracefully',
      // 2.x has no shutdown policy, so recommending the flag would only hide the problem.
      member.version === '2.x' ? [] : hosts,
      stopsGracefully,
      (ids) => `hazelcast.shutdownhook.policy is not GRACEFUL on ${ids}`,
    ),
  );
};

const sizeLimits = (hosts: readonly HostFacts[], fleet: Fleet): SettingsPart => {
  const maps = hosts.flatMap((host) => shrinkingMaps(host, fleet));
  return maps.length === 0 ? NOTHING : flag('keepsCapacity', maps, describeSizeLimits(maps, fleet));
};

export const isZoneAware = (host: HostFacts): boolean | typeof UNKNOWN => {
  const type = elementOf(host, 'zones');
  return type === UNKNOWN ? UNKNOWN : BY_ZONE.includes(type ?? '');
};

/**
 * A shorter stop timeout is too short for a graceful shutdown. The figure is a judgement, because the time that a
 * member needs depends on its data.
 */
const STOP_MIN_S = 30;

export const hasTimeToStop = ({ settings: { TimeoutStopUSec } }: HostFacts): boolean | typeof UNKNOWN => {
  // Both mean that systemd never kills the process. A container's `0s` kills it at once.
  if (TimeoutStopUSec === 'infinity' || TimeoutStopUSec === '0') return true;
  const timeoutS = secondsOf(TimeoutStopUSec);
  return timeoutS === null ? UNKNOWN : timeoutS >= STOP_MIN_S;
};

export const describeStopTimeout = (hosts: readonly HostFacts[]): string =>
  `the stop timeout is ${hosts[0]?.settings['TimeoutStopUSec']} on ${namesOf(hosts)}, which can cut a graceful shutdown short`;

export const stopsGracefully = (host: HostFacts): boolean | typeof UNKNOWN => {
  const policy = certainPropertyOf(host, SHUTDOWN_POLICY);
  const hook = certainPropertyOf(host, 'hazelcast.shutdownhook.enabled');
  return policy === UNKNOWN || hook === UNKNOWN || hasOwnShutdown(host.settings) ? UNKNOWN : policy === 'graceful';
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
const readability = (hosts: readonly HostFacts[], { member }: Fleet, access: ClientAccess): SettingsPart => {
  const hasClient = HAS_CLIENTS.includes(member.version) && member.canary !== null;
  if (hasClient && access === 'accepted') return { ...NOTHING, recovery: { isReadable: true } };
  // A member reports its configuration only to a client that it has accepted.
  const hasAccepted = ({ settings }: HostFacts): boolean =>
    hasClient && access === UNKNOWN && settings['configuration'] === 'member';
  return fleetFlag(
    'isReadable',
    hosts,
    (host) => hasAccepted(host) || hasRest(host, member),
    (ids) => `rest-api is off on ${ids}`,
  );
};

/** Before 4.0 a property can also enable the REST API. In 3.x it is disabled by default. */
const hasRest = (host: HostFacts, { version }: Fleet['member']): boolean | typeof UNKNOWN => {
  const rest = elementOf(host, 'rest');
  if (rest !== null && rest !== UNKNOWN) return rest.toLowerCase() !== 'false';
  // Without `rest-api`, an endpoint in `advanced-network`, which the host does not print, may still serve REST.
  if (HAS_CLIENTS.includes(version)) return UNKNOWN;
  const healthCheck = version === '3.x' ? certainPropertyOf(host, 'hazelcast.http.healthcheck.enabled') : null;
  const property = certainPropertyOf(host, 'hazelcast.rest.enabled');
  if (healthCheck === 'true' || property === 'true') return true;
  if ([rest, healthCheck, property].includes(UNKNOWN)) return UNKNOWN;
  return property === null && version === '2.x';
};

const HAS_CLIENTS: readonly Fleet['member']['version'][] = ['4.x', '5.x'];

/** Hazelcast's names for the elements that the host prints under a shorter one. */
export const ELEMENTS: Readonly<Record<string, string>> = {
  zones: 'partition-group',
  rest: 'rest-api',
  lite: 'lite-member',
};

const NO_CONFIGURATION_REASON =
  'a member does not report it before 4.0, or with a password, TLS or another cluster name, and its working directory has no hazelcast.xml';

const unreadOn =
  (hosts: readonly HostFacts[]) =>
  (what: string, holds: (host: HostFacts) => boolean, why: string): readonly Unread[] => {
    const some = hosts.filter((host) => isRead(host) && holds(host));
    return some.length === 0 ? [] : [{ what: `${what} on ${namesOf(some)}`, why }];
  };

const unreadConfiguration = (hosts: readonly HostFacts[], fleet: Fleet): readonly Unread[] => {
  const unread = unreadOn(hosts);
  return [
    ...unread("Hazelcast's configuration", (host) => !hasConfiguration(host), NO_CONFIGURATION_REASON),
    ...unread(
      'the backups and merge policy of some maps',
      (host) => !hasImports(host) && !has(host, 'second') && !hasAllMaps(host, fleet.sessions),
      'SSM cut the output (ssm:GetCommandInvocation reads more of it), the configuration file has placeholders, or a MapConfig has no name',
    ),
    ...unread(
      'the backups and merge policy of all maps',
      (host) => has(host, 'second'),
      'the JVM runs a second Hazelcast member, and a kill ends both: run one member in each JVM',
    ),
    ...unread(
      'some maps and other imported settings',
      hasImports,
      'the configuration file imports others: check the backups and the heartbeat timeout there',
    ),
    ...unread(
      'the size limit of the sessions',
      (host) => hasUnreadSizeLimit(host, fleet),
      'the configuration file has a placeholder for it: check the value that replaces it',
    ),
    ...[...new Set(hosts.flatMap(({ configured }) => configured))].flatMap((name) =>
      unread(
        ELEMENTS[name] ?? name,
        ({ settings }) => settings[name] === UNREADABLE,
        'the configuration file has a placeholder for it: check the value that replaces it',
      ),
    ),
  ];
};

/** Lists the hosts that did not respond, and the settings that remain unknown. */
export const unreadHosts = (
  hosts: readonly HostFacts[],
  requested: readonly InstanceId[],
  fleet: Fleet,
): readonly Unread[] => {
  const late = requested.filter((id) => hosts.every(({ instanceId }) => instanceId !== id));
  const unread = unreadOn(hosts);
  const missed = Map.groupBy(
    hosts.filter((host) => !isRead(host)),
    ({ failure, aborted }) => failure ?? aborted ?? "the host's output is incomplete",
  );
  return [
    ...(late.length === 0 ? [] : [{ what: listed(late), why: 'no result from the host' }]),
    ...[...missed].map(([why, some]) => ({ what: `the JVM and member on ${namesOf(some)}`, why })),
    ...unreadConfiguration(hosts, fleet),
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
      'some are in a file (@file, -XX:Flags, -XX:VMOptionsFile): check the heartbeat timeout there, and that MaxMetaspaceSize and ExitOnOutOfMemoryError are set',
    ),
    ...unread('the heartbeat timeout', hasInvalidTimeout, `${HEARTBEAT} is not a number of seconds`),
    ...unread(
      'the heartbeat timeout',
      (host) => propertyOf(host, HEARTBEAT) === null && HEARTBEAT_S[fleet.member.version] === null,
      `its default is 300 s before 3.9 and 60 s since: set ${HEARTBEAT} to 60`,
    ),
  ];
};
