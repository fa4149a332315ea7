/** What the lab needs of the machine, and how to get what is missing. */
import { spawnSync } from 'node:child_process';
import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { NAMESPACE_FLAGS } from '../namespaces/enter.ts';
import { commandFor, install, mayInstall, type Package } from './system-packages.ts';

export interface MissingTool {
  readonly tool: string;
  /** What was found instead of a usable tool. */
  readonly why: string;
  /** How to get the tool: a system package, or a manual remedy. */
  readonly get: { readonly package: Package } | { readonly remedy: string };
}

const JDK_MIN = 17;
const PYTHON_MINOR_MIN = 10;
const CHECK_DEADLINE_MS = 15_000;

const NAMESPACES_REMEDY =
  'Ubuntu 23.10 and newer: sysctl -w kernel.apparmor_restrict_unprivileged_userns=0; ' +
  'Debian 10 and older: sysctl -w kernel.unprivileged_userns_clone=1; ' +
  'in a container: run it with --privileged; or run as root';
const KERNEL_REMEDY = 'load the kernel modules bridge and veth (modprobe, as root)';

interface Answer {
  readonly ok: boolean;
  readonly text: string;
}

const ask = (program: string, args: readonly string[]): Answer => {
  const result = spawnSync(program, args, { encoding: 'utf8', timeout: CHECK_DEADLINE_MS });
  const text = `${result.stdout ?? ''}${result.stderr ?? ''}`.trim();
  return { ok: result.status === 0, text: text || (result.error?.message ?? '') };
};

const lastLine = (text: string): string => text.split('\n').at(-1) ?? '';

/**
 * Searches the PATH and the sbin folders, because an ordinary user's PATH on Debian lacks ip and iptables. inside.sh
 * adds the same folders.
 */
const findProgram = (program: string): string | undefined =>
  [...(process.env['PATH'] ?? '').split(':'), '/usr/sbin', '/sbin']
    .filter((folder) => folder !== '')
    .map((folder) => join(folder, program))
    .find((path) => existsSync(path));

export interface Jdk {
  readonly home: string;
  readonly version: number;
}

interface Java extends Jdk {
  readonly hasCompiler: boolean;
}

const javaAt = (program: string): readonly Java[] => {
  const { text } = ask(program, ['-XshowSettings:properties', '-version']);
  const home = /java\.home = (.+)/.exec(text)?.[1];
  if (home === undefined) return [];
  const version = Number(/java\.specification\.version = (\d+)/.exec(text)?.[1] ?? 0);
  return [{ home, version, hasCompiler: existsSync(join(home, 'bin/javac')) }];
};

const isFit = ({ version, hasCompiler }: Java): boolean => version >= JDK_MIN && hasCompiler;

/**
 * Lists the Java installations in JAVA_HOME, on the PATH and beside `javac`, in that order. The search stops at the
 * first suitable one.
 */
const findJavas = (): readonly Java[] => {
  const home = process.env['JAVA_HOME'];
  const compiler = findProgram('javac');
  const beside = compiler === undefined ? [] : [join(dirname(realpathSync(compiler)), 'java')];
  const found: Java[] = [];
  for (const program of [...(home ? [join(home, 'bin/java')] : []), 'java', ...beside]) {
    found.push(...javaAt(program));
    if (found.some(isFit)) break;
  }
  return found;
};

/** The JDK of JAVA_HOME, or one on the PATH. `null` when there is none that is new enough. */
export const findJdk = (): Jdk | null => findJavas().find(isFit) ?? null;

const missingJdk = (): readonly MissingTool[] => {
  const found = findJavas();
  if (found.some(isFit)) return [];
  const [first] = found;
  const fault = first?.hasCompiler === true ? 'is too old' : 'has no compiler';
  const why = first === undefined ? 'there is no java' : `Java ${first.version} in ${first.home} ${fault}`;
  return [{ tool: `JDK >= ${JDK_MIN}`, why, get: { package: 'jdk' } }];
};

/** Finds a Python that is new enough and can create virtual environments. Returns `null` when there is none. */
export const findPython = (): string | null => {
  const check = `import sys, venv, ensurepip; sys.exit(sys.version_info < (3, ${PYTHON_MINOR_MIN}))`;
  // Amazon Linux 2023 has 3.9 as python3, and newer ones beside it.
  const names = ['python3', 'python3.14', 'python3.13', 'python3.12', 'python3.11', 'python3.10'];
  return names.find((name) => ask(name, ['-c', check]).ok) ?? null;
};

/** Tries the lab's network operations in temporary namespaces. Each line reports its name when it fails. */
const NETWORK_TRIAL = `
PATH=$PATH:/usr/sbin:/sbin
try() { local name=$1; shift; "$@" >/dev/null 2>&1 || { echo "$name"; exit 1; }; }
try 'mount a tmpfs' mount -t tmpfs lab /run
mkdir /run/netns
try 'network namespaces' ip netns add trial
try 'bridge' ip link add trial type bridge
try 'veth' ip link add near type veth peer name far netns trial
try 'routing rules' ip rule add iif near ipproto 6 dport 1 lookup local
`;

const missingPrograms = (tool: string, programs: readonly string[], from: Package): readonly MissingTool[] => {
  const missing = programs.filter((program) => findProgram(program) === undefined);
  const why = `no ${missing.join(', ')} on the PATH`;
  return missing.length === 0 ? [] : [{ tool, why, get: { package: from } }];
};

const missingNamespaces = (): readonly MissingTool[] => {
  const namespaces = ask('unshare', [...NAMESPACE_FLAGS, 'true']);
  if (!namespaces.ok) {
    const why = lastLine(namespaces.text);
    return [{ tool: 'user namespaces', why, get: { remedy: NAMESPACES_REMEDY } }];
  }
  const trial = ask('unshare', [...NAMESPACE_FLAGS, 'bash', '-c', NETWORK_TRIAL]);
  if (trial.ok) return [];
  const why = `refused inside the namespaces: ${lastLine(trial.text)}`;
  return [{ tool: 'kernel networking', why, get: { remedy: KERNEL_REMEDY } }];
};

/** Checks that the machine runs Linux and has the programs that the host scripts use. Returns what is missing. */
export const missingHostTools = (): readonly MissingTool[] => {
  if (process.platform !== 'linux') {
    const get = { remedy: 'use a Linux machine or VM' };
    return [{ tool: 'Linux', why: `this is ${process.platform}`, get }];
  }
  return [
    ...missingPrograms('util-linux', ['unshare', 'nsenter', 'setpriv', 'flock'], 'utilLinux'),
    ...missingPrograms('iproute2', ['ip', 'ss'], 'iproute2'),
  ];
};

export const missingPython = (): readonly MissingTool[] =>
  findPython() === null
    ? [
        {
          tool: `Python >= 3.${PYTHON_MINOR_MIN} with venv`,
          why: 'no python3 that is new enough and has venv and ensurepip',
          get: { package: 'python' },
        },
      ]
    : [];

/**
 * Everything that is missing to run the lab here; empty when nothing is. Takes about a second. Must be called outside
 * the lab.
 */
export const missingTools = (): readonly MissingTool[] => {
  const programs = missingHostTools();
  if (process.platform !== 'linux') return programs;
  return [
    // Namespaces are tested only when no program is missing, because the test uses those programs.
    ...(programs.length > 0 ? programs : missingNamespaces()),
    ...missingPrograms('Maven', ['mvn'], 'maven'),
    ...missingJdk(),
    ...missingPython(),
  ];
};

export const missingAwsCli = (): readonly MissingTool[] => missingPrograms('AWS CLI', ['aws'], 'awsCli');

/** No distribution packages Terraform's AWS provider, so it comes from conda-forge, as does OpenTofu. */
export const missingMicromamba = (): readonly MissingTool[] => {
  const get = { remedy: 'install it from https://mamba.readthedocs.io; it downloads OpenTofu and the AWS provider' };
  return findProgram('micromamba') === undefined ? [{ tool: 'micromamba', why: 'none on the PATH', get }] : [];
};

/** A clean Debian is installed and booted as root. */
export const missingDebootstrap = (): readonly MissingTool[] =>
  process.getuid?.() === 0
    ? missingPrograms('debootstrap', ['debootstrap'], 'debootstrap')
    : [{ tool: 'root', why: 'debootstrap and systemd need it', get: { remedy: 'run this job as root' } }];

export const missingNftables = (): readonly MissingTool[] => missingPrograms('nftables', ['nft'], 'nftables');

export const missingIptables = (): readonly MissingTool[] => missingPrograms('iptables', ['iptables'], 'iptables');

/** What the hosts need for `--watchdog`. */
export const missingWatchdog = (): readonly MissingTool[] => [
  ...missingPrograms('monit, for the watchdog', ['monit'], 'monit'),
  ...missingPrograms('curl, for the watchdog', ['curl'], 'curl'),
];

/** Hosts fence a peer by routes, nftables or iptables, so a test of all three methods needs both filters. */
export const missingFilters = (): readonly MissingTool[] =>
  process.platform === 'linux' ? [...missingIptables(), ...missingNftables()] : [];

/** The path of a Chromium for the tests of the report page. */
export const findBrowser = (): string | undefined =>
  process.env['CHROMIUM'] ?? ['chromium', 'chromium-browser', 'google-chrome'].map(findProgram).find(Boolean);

export const missingBrowser = (): readonly MissingTool[] =>
  findBrowser() === undefined
    ? [{ tool: 'Chromium', why: 'none on the PATH or in CHROMIUM', get: { package: 'chromium' } }]
    : [];

const packagesOf = (missing: readonly MissingTool[]): readonly Package[] =>
  missing.flatMap(({ get }) => ('package' in get ? [get.package] : []));

/**
 * Announces and installs the missing tools, but only in CI.
 * @param find lists the missing tools
 * @returns the tools that are still missing
 */
export const setUp = (find: () => readonly MissingTool[] = missingTools): readonly MissingTool[] => {
  const missing = find();
  const packages = packagesOf(missing);
  if (packages.length === 0 || !mayInstall()) return missing;
  console.log(`CI=true: installing ${packages.join(', ')} (apt-get) ...`);
  const failure = install(packages);
  if (failure !== null) console.error(failure);
  return find();
};

/** A message with one line per tool, followed by the command that installs all installable tools. */
export const describeMissing = (missing: readonly MissingTool[]): string => {
  const packages = packagesOf(missing);
  return [
    ...missing.map(({ tool, why, get }) => {
      const remedy = 'remedy' in get ? `: ${get.remedy}` : '';
      return `missing: ${tool} (${why})${remedy}`;
    }),
    ...(packages.length === 0 ? [] : [`to install: ${commandFor(packages)}`]),
  ].join('\n');
};
