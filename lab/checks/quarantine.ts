/**
 * Checks that a quarantine outlasts the fault `pause` on each kind of host: quarantine.ts LOGS RESULT. LOGS has the documents'
 * scripts. Writes what happened as JSON; test/e2e/fleet/hosts.test.ts has the expectations.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createFaults } from '../hosts/faults.ts';
import { createHypervisor } from '../hosts/hypervisor.ts';
import { HOST_KINDS, type HostKind, memberPortOf } from '../hosts/kinds.ts';
import { createNetwork } from '../namespaces/network.ts';
import { findJdk } from '../setup/tools.ts';
import { until } from './ask.ts';

const DEADLINE_MS = 90_000;

/** For each kind of host, the documents' results and the member's reaction to a request in between. */
export type QuarantineResult = Readonly<Record<string, readonly string[]>>;

const [logs = '', resultFile = ''] = process.argv.slice(2);
const network = await createNetwork();

const tryOut = async (host: HostKind, index: number): Promise<readonly string[]> => {
  const instanceId = `i-0000000000000000${index}`;
  const hypervisor = createHypervisor({ network, javaHome: findJdk()?.home ?? '', logs, host });
  const faults = createFaults(network, hypervisor);
  const address = `10.77.1.${20 + index}`;
  const send = async (document: string, mode = ''): Promise<string> => {
    const parameters = {
      Mode: mode,
      InstanceId: instanceId,
      Service: host === 'unit' ? 'api-server.service' : 'none',
      Port: memberPortOf(host),
      Reached: 'yes',
      Fence: 1,
      NotAfter: Date.now() + DEADLINE_MS,
      StartedBefore: Date.now(),
      CaptureMs: 0,
      IfSilentAt: 0,
      SentAt: 0,
    };
    const variables = Object.fromEntries(
      Object.entries(parameters).map(([name, value]) => [`SSM_${name}`, `${value}`]),
    );
    const script = await readFile(join(logs, `${document}.sh`), 'utf8');
    const { stdout, stderr } = await hypervisor.run(instanceId, script, variables, AbortSignal.timeout(DEADLINE_MS));
    return `${stderr}${stdout.split('\n')[0]}`.replace(/ pid .*, fence 1$/, '');
  };
  const reaction = async (): Promise<string> =>
    await fetch(`http://${address}:${memberPortOf(host)}/hazelcast/health`, {
      signal: AbortSignal.timeout(3_000),
    }).then(
      ({ ok }) => (ok ? 'answers' : 'fails'),
      (error: unknown) => (error instanceof TypeError ? 'refuses' : 'silent'),
    );
  const untilAnswers = async (): Promise<string> => await until(reaction, (seen) => seen === 'answers', DEADLINE_MS);
  await hypervisor.powerOn({ instanceId, address, zone: 'a' });
  await untilAnswers();
  await faults.pause(instanceId);
  const seen = [await reaction(), await send('quarantine-member', 'begin'), await reaction()];
  await faults.unpause(instanceId);
  seen.push(await send('quarantine-member', 'renew'), await send('quarantine-member', 'release'), await untilAnswers());
  await faults.pause(instanceId);
  seen.push(await send('quarantine-member', 'begin'), await send('kill-member'));
  await hypervisor.powerOff(instanceId, 'cut');
  return seen;
};

const result: Record<string, readonly string[]> = {};
for (const [index, host] of HOST_KINDS.entries()) result[host] = await tryOut(host, index);
await writeFile(resultFile, JSON.stringify(result));
process.exit(0);
