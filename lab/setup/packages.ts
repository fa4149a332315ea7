/**
 * Builds what is deployed for a run: Quorate's package, or a baseline's function. Each is built once, outside the lab.
 */
import { hash } from 'node:crypto';
import { copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { build } from 'esbuild';
import { parseDocument } from 'yaml';
import { type AppName, appOf } from '../apps/apps.ts';
import { LINES, type Line } from '../apps/release-lines.ts';
import { STANDBY } from '../aws/world/world.ts';
import { type HostKind, memberPortOf } from '../hosts/kinds.ts';
import type { ScenarioResult } from '../measure/result.ts';
import { run } from '../namespaces/command.ts';
import type { Controller } from '../run/controllers.ts';
import { PLAN } from '../run/interfaces.ts';
import { withLock } from './lock.ts';
import { fleetsFileOf, PATHS, TEMPLATE } from './paths.ts';
import { prepareFleet } from './prepare.ts';

const BUILD_DEADLINE_MS = 180_000;

export interface PackageSpec {
  readonly controller: Controller;
  readonly profile: ScenarioResult['profile'];
  /** `false` builds the package without `policy.restart`. */
  readonly restart?: boolean;
  readonly line: Line;
  /** The plain API server when absent. */
  readonly app?: AppName;
  /** A systemd unit when absent. */
  readonly host?: HostKind;
  /** Whether the fleet has a standby group. */
  readonly hasStandby: boolean;
  /**
   * The priority that the fleets file sets with `prefer`; absent: the field is omitted, so that the default applies.
   */
  readonly prefer?: 'data';
  /** Whether session snapshots are stored in a bucket. */
  readonly hasVault?: boolean;
  /** Limits Quorate's automatic actions; absent: no limit. */
  readonly restraint?: 'shadow' | 'tell';
  /** Whether pages go to PagerDuty, which in the lab means that the region records them. */
  readonly hasPager?: boolean;
  /** The policy field `stallFailover`, in seconds; the default when absent. */
  readonly stallFailoverS?: number;
  /** Fields of the fleet's entry that replace the usual ones. */
  readonly fleetFields?: Readonly<Record<string, unknown>>;
}

export interface Packages {
  /** Downloads and builds what a run needs. @returns the folder to deploy; `null`: nothing is deployed */
  for(wanted: PackageSpec): Promise<string | null>;
}

export const createPackages = (): Packages => {
  const made = new Map<string, Promise<string | null>>();
  return {
    for: async (wanted) => {
      await prepareFleet(wanted.app, wanted.line);
      const { controller } = wanted;
      const key = controller === 'on' ? nameOf(wanted) : controller;
      const folder = made.get(key) ?? make(wanted);
      made.set(key, folder);
      return await folder;
    },
  };
};

const make = async (wanted: PackageSpec): Promise<string | null> => {
  if (wanted.controller === 'on') return await packageQuorate(wanted);
  return wanted.controller === 'detach' ? await bundleDetach() : null;
};

const nameOf = (wanted: Omit<PackageSpec, 'controller'>): string => {
  const { profile, line, hasStandby, hasVault = false, prefer, restraint } = wanted;
  const moved = [hasStandby ? 'standby' : [], hasVault ? 'vault' : []].flat();
  const pager = wanted.hasPager === true ? 'pager' : [];
  const stall = wanted.stallFailoverS ?? [];
  const { fleetFields } = wanted;
  const own = fleetFields ? hash('sha256', JSON.stringify(fleetFields)).slice(0, 8) : [];
  const app = wanted.app === 'plain' ? [] : (wanted.app ?? []);
  const unit = (wanted.host ?? 'unit') === 'unit' ? [] : `${wanted.host}`;
  const replacing = wanted.restart === false ? 'replacing' : [];
  return [profile, replacing, line, app, unit, ...moved, prefer ?? [], restraint ?? [], pager, stall, own]
    .flat()
    .join('-');
};

/**
 * Each process has its own packages, because a lab reads its package at every cold start, while another lab may be
 * building the same one. The packages of processes that have ended are deleted.
 */
const ownFolder = async (name: string): Promise<string> => {
  const folder = join(PATHS.packages, String(process.pid), name);
  await mkdir(folder, { recursive: true });
  for (const pid of await readdir(PATHS.packages)) {
    if (!isRunning(Number(pid))) await rm(join(PATHS.packages, pid), { recursive: true, force: true });
  }
  return folder;
};

const isRunning = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

/** @returns the folder with a package of Quorate's current code. @throws Error with the packaging output. */
export const packageQuorate = async (wanted: Omit<PackageSpec, 'controller'>): Promise<string> => {
  const { profile, line } = wanted;
  console.log(`packaging Quorate (${profile} profile, Hazelcast ${line}) ...`);
  const out = await ownFolder(nameOf(wanted));
  const fleets = fleetsFileOf(out);
  await writeFile(fleets, await fleetsFor(wanted));
  const script = join(PATHS.lab, '../tools/package.ts');
  const args = [script, '--fleets', fleets, '--out', out];
  const { exitCode, stdout, stderr } = await withLock(
    'boot',
    async () => await run(process.execPath, args, { signal: AbortSignal.timeout(BUILD_DEADLINE_MS) }),
  );
  if (exitCode !== 0) throw new Error(`packaging failed:\n${stdout}${stderr}`);
  return out;
};

/** The lab's fleets file for a profile, with the members' Hazelcast release line and the standby group filled in. */
export const fleetsFor = async ({
  profile,
  restart = true,
  line,
  app,
  host = 'unit',
  hasStandby,
  prefer,
  hasVault = false,
  restraint,
  hasPager = false,
  stallFailoverS,
  fleetFields = {},
}: Omit<PackageSpec, 'controller'>): Promise<string> => {
  const file = join(PATHS.lab, `setup/fleets/${profile}.yml`);
  const document = parseDocument(await readFile(file, 'utf8'));
  document.setIn(['fleets', 'api', 'member', 'version'], LINES[line].inFleets);
  document.setIn(['fleets', 'api', 'failover'], restraint === 'tell' ? 'tell' : 'act');
  if (host !== 'unit') document.deleteIn(['fleets', 'api', 'member', 'service']);
  // No port is searched, so a fleet whose members have all moved needs their port in its file, as `init` writes it.
  document.setIn(['fleets', 'api', 'member', 'port'], memberPortOf(host));
  if (restraint === 'shadow') document.setIn(['fleets', 'api', 'mode'], 'shadow');
  if (prefer !== undefined) document.setIn(['fleets', 'api', 'prefer'], prefer);
  for (const [name, value] of Object.entries({ ...(hasStandby && STANDBY_FIELDS), ...fleetFields })) {
    document.setIn(['fleets', 'api', name], document.createNode(value));
  }
  if (!restart) document.setIn(['fleets', 'api', 'policy', 'restart'], false);
  for (const [path, value] of Object.entries({
    ...appOf(app).fleetFields,
    ...(hasStandby && appOf(app).standbyFields),
  })) {
    if (!(path in fleetFields)) document.setIn(['fleets', 'api', ...path.split('.')], document.createNode(value));
  }
  if (hasVault) {
    document.setIn(['fleets', 'api', 'sessions', 'vault'], document.createNode(PLAN.vault));
  }
  if (stallFailoverS !== undefined) {
    document.setIn(['fleets', 'api', 'policy', 'stallFailover'], `${stallFailoverS}s`);
  }
  if (hasPager) document.setIn(['deploy', 'pagerduty'], 'lab/pagerduty');
  return document.toString();
};

/** The session map is that of lab/apps/member. */
const STANDBY_FIELDS = {
  standby: { group: STANDBY, cluster: STANDBY },
  routing: { listener: PLAN.listener },
  sessions: { maps: ['sessions'] },
};

/** @returns the folder with the function and its template */
export const bundleDetach = async (): Promise<string> => {
  const source = join(PATHS.lab, 'baselines/detach');
  const out = await ownFolder('detach');
  await build({
    entryPoints: [join(source, 'index.ts')],
    outfile: join(out, 'index.mjs'),
    bundle: true,
    platform: 'node',
    target: 'node24',
    format: 'esm',
    mainFields: ['module', 'main'],
    // The banner defines `require`, because a CommonJS dependency calls it and an ES module does not have it.
    banner: {
      js: "import{createRequire as __createRequire}from'node:module';const require=__createRequire(import.meta.url);",
    },
    logLevel: 'warning',
  });
  await copyFile(join(source, 'template.json'), join(out, TEMPLATE));
  return out;
};
