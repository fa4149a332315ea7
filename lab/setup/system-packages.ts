/** System packages: which package provides each tool, and how to install it. */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';

const INSTALL_DEADLINE_MS = 600_000;

/** The package names for each distribution family. Amazon Linux 2023 has some names of its own. */
const PACKAGES = {
  utilLinux: { apt: 'util-linux', dnf: 'util-linux util-linux-core' },
  iproute2: { apt: 'iproute2', dnf: 'iproute' },
  iptables: { apt: 'iptables', dnf: 'iptables-nft' },
  nftables: { apt: 'nftables', dnf: 'nftables' },
  monit: { apt: 'monit', dnf: 'monit' },
  curl: { apt: 'curl', dnf: 'curl' },
  chromium: { apt: 'chromium', dnf: 'chromium' },
  awsCli: { apt: 'awscli', dnf: 'awscli2', amazon: 'awscli-2' },
  debootstrap: { apt: 'debootstrap', dnf: 'debootstrap dpkg' },
  maven: { apt: 'maven', dnf: 'maven' },
  python: { apt: 'python3 python3-venv', dnf: 'python3', amazon: 'python3.11' },
  jdk: {
    apt: 'openjdk-17-jdk-headless',
    dnf: 'java-21-openjdk-devel',
    amazon: 'java-17-amazon-corretto-devel',
  },
} as const satisfies Record<string, { readonly apt: string; readonly dnf: string; readonly amazon?: string }>;

export type Package = keyof typeof PACKAGES;
export type Family = 'apt' | 'dnf' | 'amazon';

/** Detects the distribution family by its package manager. Returns `null` if it is unknown. */
const familyOf = (): Family | null => {
  if (existsSync('/usr/bin/apt-get')) return 'apt';
  if (!existsSync('/usr/bin/dnf')) return null;
  return /^ID="?amzn/m.test(readFileSync('/etc/os-release', 'utf8')) ? 'amazon' : 'dnf';
};

const isRoot = (): boolean => process.getuid?.() === 0;

const namesOf = (family: Family, packages: readonly Package[]): readonly string[] =>
  packages.flatMap((each) => {
    const names: { readonly apt: string; readonly dnf: string; readonly amazon?: string } = PACKAGES[each];
    return (family === 'amazon' ? (names.amazon ?? names.dnf) : names[family]).split(' ');
  });

/** The command that a user types to install these packages. */
export const commandFor = (packages: readonly Package[], family: Family | null = familyOf()): string => {
  if (family === null) return `install ${packages.join(', ')}`;
  const names = namesOf(family, packages).join(' ');
  return family === 'apt' ? `sudo apt-get update && sudo apt-get install -y ${names}` : `sudo dnf install -y ${names}`;
};

/** Only `CI=true` is consent to change the machine. Installing also needs root, on Debian or Ubuntu. */
export const mayInstall = (): boolean => process.env['CI'] === 'true' && familyOf() === 'apt' && isRoot();

/** @returns apt's error output; `null` on success */
export const install = (packages: readonly Package[]): string | null =>
  apt(['update']) ?? apt(['install', '-y', '--no-install-recommends', ...aptNames(packages)]);

/**
 * Returns the apt package names. The default JDK replaces the preferred one on newer distribution releases, which offer
 * only a newer Java.
 */
const aptNames = (packages: readonly Package[]): readonly string[] =>
  namesOf('apt', packages).map((name) =>
    name === PACKAGES.jdk.apt && spawnSync('apt-cache', ['show', name]).status !== 0 ? 'default-jdk-headless' : name,
  );

const apt = (args: readonly string[]): string | null => {
  const { status, stderr, error } = spawnSync('apt-get', ['-q', ...args], {
    encoding: 'utf8',
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    timeout: INSTALL_DEADLINE_MS,
  });
  if (status === 0) return null;
  // A program that did not start has no output.
  const said = error?.message ?? stderr.trim().split('\n').at(-1);
  return `apt-get ${args[0]} failed: ${said || `exit code ${status}`}`;
};
