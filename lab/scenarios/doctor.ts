/**
 * Runs `quorate doctor` on a fleet under load. Doctor must report the injected misconfigurations, its fixes must work,
 * and it must cause no harm.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Stage } from '../run/stage/stage.ts';
import { fleetsFileOf, PATHS } from '../setup/paths.ts';
import { type Examined, IN_AWS, IN_NETWORK, playRound } from './mistakes.ts';
import type { Played, Scenario } from './scenario.ts';
import { leftovers } from './standby.ts';
import { ENVIRONMENT, type } from './typed.ts';

const PREFIX = 'quorate-prod';
const GOAL_MS = 30_000;

const problems: string[] = [];

const examine = async (fleets: string): Promise<Examined> => {
  const { stdout, tookMs } = await type('doctor', '--json', '--fleets', fleets);
  if (tookMs > GOAL_MS) problems.push(`doctor took ${tookMs} ms`);
  return JSON.parse(stdout);
};

const plantAndFix = async (stage: Stage): Promise<void> => {
  const { region, world } = stage;
  const site = { region, world, prefix: PREFIX, folder: mkdtempSync('/run/lab/doctor-') };
  const fleets = fleetsFileOf(region.lambda.find(`${PREFIX}-doctor`).spec.codeDirectory);
  for (const [index, inAws] of IN_AWS.entries()) {
    const mistakes = [...inAws, ...(IN_NETWORK[index] ?? [])];
    problems.push(...(await playRound(site, mistakes, async () => await examine(fleets))));
  }
  const { exitCode, tookMs } = await type('doctor', '--fleets', fleets);
  if (exitCode !== 0) problems.push(`doctor ends with ${exitCode} on the corrected fleet`);
  if (tookMs > GOAL_MS) problems.push(`doctor took ${tookMs} ms`);
  const changed = join(site.folder, 'fleets.yml');
  writeFileSync(changed, readFileSync(fleets, 'utf8').replace('mode: act', 'mode: shadow'));
  if (!(await type('doctor', '--fleets', changed)).stdout.includes('mode is shadow in the file'))
    problems.push('doctor overlooked that the fleets file was changed but not deployed');
  await type('status');
  await type('failover', '--planned', '--dry-run');
  await interrupt(stage);
};

/** Starts `quorate doctor`, and kills it while its temporary rule exists on the listener. */
const interrupt = async ({ region }: Stage): Promise<void> => {
  const created = (): number => region.journal.find({ action: 'CreateRule' }).length;
  const before = created();
  const args = [PATHS.cli, 'doctor', '--fleet', 'api'];
  const child = spawn(process.execPath, args, { env: ENVIRONMENT, stdio: 'ignore' });
  const ended = once(child, 'exit');
  while (created() === before && child.exitCode === null) await sleep(5);
  if (!child.kill('SIGKILL')) problems.push('doctor ended before it could be interrupted');
  await ended;
  while (region.lambda.find(`${PREFIX}-doctor`).busy() > 0) await sleep(100);
};

const leftOnHosts = async ({ stage, victim, peers }: Played): Promise<readonly string[]> => {
  // The lab's hosts start with an empty /var/lib/quorate, so only the folder's contents count as left behind.
  const script = 'ls -d /run/quorate* /var/lib/quorate?* 2>/dev/null; ls -A /var/lib/quorate; true';
  const listed = [victim, ...peers].map(async ({ instanceId }) => {
    const { stdout } = await stage.hypervisor.run(instanceId, script, {}, AbortSignal.timeout(GOAL_MS));
    return stdout === '' ? [] : [`${instanceId} has ${stdout.trim()}`];
  });
  return (await Promise.all(listed)).flat();
};

export const doctorFindsMistakes: Scenario = {
  name: 'doctor-finds-mistakes',
  title: 'Doctor names mistakes in the setup while users keep working',
  story:
    'Mistakes are planted in tags, security groups, IAM policies, launch templates, the stack, the standby and the fleets file. Doctor must name each, and its fixes ' +
    'must work. It is then killed halfway through a run. No request may fail, and nothing may be left behind.',
  evidence: 'silence',
  removesItself: false,
  strikes: 'none',
  standby: {},
  // `mustSpare` forbids every action, so it cannot be used here: doctor's temporary listener rule counts as an action.
  mayStay: true,
  mustNotFail: true,
  serves: true,
  mayBeDenied: ['scheduler:CreateSchedule', 'ec2:TerminateInstances'],
  prelude: plantAndFix,
  strike: async () => Date.now(),
  expect: async (played) => {
    const { stage, userCalls } = played;
    const failed = userCalls.filter((call) => call.failed).length;
    console.log(`${failed} of ${userCalls.length} requests failed`);
    return [
      ...problems,
      ...(failed === 0 ? [] : [`${failed} requests failed`]),
      ...played.launched.map((id) => `${id} was launched`),
      ...leftovers(stage),
      ...[...stage.region.oneOffs.keys()].map((name) => `the schedule ${name} is left`),
      ...(await leftOnHosts(played)),
    ];
  },
};
