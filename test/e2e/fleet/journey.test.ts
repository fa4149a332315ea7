/**
 * What a team does with the tarballs, on one fleet of real members: an audit, a deployment of the previous release, an
 * upgrade, a rehearsal and a rollback, as docs/upgrading.md describes. The test needs the git history. This version
 * reaches AWS only through a forward proxy.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseDocument } from 'yaml';
import { BOUNDARY } from '../../../lab/aws/iam/boundary.ts';
import { GROUP } from '../../../lab/aws/world/world.ts';
import { run } from '../../../lab/namespaces/command.ts';
import { missingTools } from '../../../lab/setup/tools.ts';
import manifest from '../../../package.json' with { type: 'json' };
import { type CompanyNetwork, startCompanyNetwork } from '../../support/aws/company-network.ts';
import { PREVIOUS_RELEASE } from '../../support/package/releases.ts';
import { startRegion, stopRegion, userEnvironment } from './region.ts';

/** The previous release is packed under its commit, because this checkout has the same version until it is released. */
const PREVIOUS = { version: `0.0.0-${PREVIOUS_RELEASE.commit}`, commit: PREVIOUS_RELEASE.commit };
const TARBALL = `quorate-${manifest.version}.tgz`;
/** The definition that docs/getting-started.md gives. */
const QUORATE = 'quorate() { "$(npm root)/.bin/quorate" "$@"; }';
const GIT = 'git -c user.name=operator -c user.email=ops@example.com';
const STEP_MS = 300_000;
/**
 * How long to wait after a deploy, because an invocation of the replaced version can hold the lease for up to a minute.
 */
const OVERLAP_MS = 65_000;
/** A rehearsal is refused for this long after an incident. */
const QUIET_MS = 300_000;
const POLL = { timeout: 120_000, interval: 2_000 };

describe.skipIf(missingTools().length > 0)('a fleet of real members', () => {
  const environment = userEnvironment();
  let base = '';
  let folder = '';
  let region: ChildProcess | undefined;
  let network: CompanyNetwork;
  let isBehindProxy = false;

  const runCommand = async (line: string, cwd = folder): Promise<string> => {
    const signal = AbortSignal.timeout(STEP_MS);
    const { exitCode, stdout, stderr } = await run('bash', ['-c', `${QUORATE}\n${line}`], {
      cwd,
      // npm keeps its own way to the registry.
      environment:
        isBehindProxy && line.startsWith('quorate ') ? { ...environment, ...network.environment } : environment,
      signal,
    });
    console.log(`$ ${line}\n${stdout}${stderr}`);
    if (exitCode !== 0) throw new Error(`${line} exited with ${exitCode}:\n${stdout}${stderr}`);
    return stdout;
  };
  /** Runs the commands of `steps` where the proxy is the only way to AWS, and checks that they took it. */
  const behindProxy = async <T>(steps: () => Promise<T>): Promise<T> => {
    const before = network.seen.tunnels;
    isBehindProxy = true;
    const result = await steps().finally(() => {
      isBehindProxy = false;
    });
    expect(network.seen.tunnels).toBeGreaterThan(before);
    expect(network.seen.blocked).toBe(0);
    return result;
  };
  const install = async (tarball: string, into: string): Promise<string> =>
    await runCommand(`echo '{ "private": true }' > package.json && npm install --save-dev ../${tarball}`, into);
  const commit = async (subject: string): Promise<string> =>
    await runCommand(`git add -A && ${GIT} commit -qm ${subject}`);
  const untilHealthy = async (): Promise<void> => {
    const status = async () => JSON.parse(await runCommand('quorate status --json')) as unknown;
    await expect.poll(status, POLL).toMatchObject({ cluster: { condition: 'Quorate' } });
  };
  /**
   * Deploys the installed `version` and rehearses an eviction. The recording shows which version of the function
   * evicted the member.
   */
  const expectEvictionWith = async (version: string, waitMs: number): Promise<void> => {
    expect(await runCommand('quorate --version')).toContain(version);
    await runCommand('quorate check && quorate deploy');
    await sleep(waitMs);
    await untilHealthy();
    await runCommand('quorate doctor');
    expect(await runCommand('quorate rehearse hung-member --yes')).toMatch(/was evicted after/);
    await expect
      .poll(async () => await runCommand('quorate replay latest || true'), POLL)
      .toContain(`recorded by Quorate ${version}`);
    await expect.poll(async () => await runCommand('quorate status'), POLL).not.toMatch(/^in flight /m);
  };

  beforeAll(async () => {
    base = mkdtempSync(join(tmpdir(), 'quorate-upgrade-'));
    folder = join(base, 'our-quorate');
    const previous = join(base, 'previous');
    for (const each of [folder, previous]) mkdirSync(each);
    await runCommand(`npm pack --silent --pack-destination ${base}`, '.');
    await runCommand(`git archive ${PREVIOUS.commit} | tar -x -C ${previous}`, '.');
    await runCommand(
      `npm pkg set version=${PREVIOUS.version} && npm ci && npm pack --silent --pack-destination ..`,
      previous,
    );
    const started = await startRegion('--unprepared', '--boundary');
    ({ region } = started);
    environment['AWS_ENDPOINT_URL'] = started.told['AWS_ENDPOINT_URL'] ?? '';
    environment['AWS_REGION'] = started.told['AWS_REGION'] ?? '';
    network = await startCompanyNetwork(environment['AWS_ENDPOINT_URL']);
  }, 3 * STEP_MS);

  afterAll(async () => {
    await stopRegion(region);
    network?.close();
    // Delete the folder in the background, because npm has installed thousands of files in it.
    spawn('rm', ['-rf', base], { detached: true, stdio: 'ignore' }).unref();
  }, STEP_MS);

  it('is audited before anything is deployed', async () => {
    const trial = join(base, 'trial');
    mkdirSync(trial);
    await install(TARBALL, trial);

    // The audit exits with 1, because the fleet has findings.
    const audit = await behindProxy(
      async () => await runCommand(`quorate audit --group ${GROUP} --hosts || [ $? = 1 ]`, trial),
    );

    expect(audit).toMatch(/a member hangs +315 s /);
    expect(audit).toContain('Quorate fits this fleet');
  });

  it('is watched by the previous release', async () => {
    await install(`quorate-${PREVIOUS.version}.tgz`, folder);
    await runCommand('quorate init --staging --email ops@example.com --yes');
    // The previous release limits the kills per member slot, and both rehearsals may pick the same slot.
    const file = join(folder, 'fleets.yml');
    const fleets = parseDocument(readFileSync(file, 'utf8'));
    const [name] = Object.keys(fleets.toJS().fleets);
    fleets.setIn(['fleets', name, 'policy', 'seatKillsMax'], 2);
    expect(fleets.getIn(['deploy', 'permissionsBoundary'])).toBe(BOUNDARY);
    writeFileSync(file, fleets.toString());
    await runCommand('quorate deploy && git init -q');
    await commit('first');
    await untilHealthy();
  });

  it('evicts a hung member after the upgrade', { timeout: 2 * STEP_MS }, async () => {
    await runCommand(`cp ../${TARBALL} vendor/ && npm install --save-dev ./vendor/${TARBALL}`);
    const file = join(folder, 'fleets.yml');
    const fleets = parseDocument(readFileSync(file, 'utf8'));
    fleets.deleteIn(['fleets', Object.keys(fleets.toJS().fleets)[0], 'policy', 'seatKillsMax']);
    writeFileSync(file, fleets.toString());
    await commit('upgrade');
    await behindProxy(async () => await expectEvictionWith(manifest.version, OVERLAP_MS));
  });

  it('evicts a hung member after the rollback, and keeps both incidents in the history', {
    timeout: 3 * STEP_MS,
  }, async () => {
    await runCommand(`${GIT} revert --no-edit HEAD && npm ci`);
    await expectEvictionWith(PREVIOUS.version, QUIET_MS);
    expect(JSON.parse(await runCommand('quorate history --json')).incidents).toHaveLength(2);
  });
});
