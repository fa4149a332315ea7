/**
 * Checks the hosts' emulation of systemd: unit.ts LOGS RESULT. For each unit configuration, one script runs on a host,
 * and its output goes into RESULT as JSON. LOGS holds the scripts of the documents that one more host runs.
 */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { UnitSettings } from '../hosts/host.ts';
import { createHypervisor, type LabHypervisor } from '../hosts/hypervisor.ts';
import { NO_DELAYS } from '../hosts/start-delays.ts';
import { createNetwork } from '../namespaces/network.ts';

/** Prints one line per case, with the unit's state afterwards as `show` reports it. */
const SCRIPT = `
unit=api-server.service
state() { echo "$1: $(systemctl show -p ActiveState --value $unit) $(systemctl show -p NRestarts --value $unit)"; }
state boot
systemctl kill -s SIGKILL $unit; sleep 1; state killed
systemctl start $unit
systemctl mask --runtime $unit >/dev/null; systemctl kill -s SIGKILL $unit; sleep 1; state killed-masked
systemctl start $unit 2>&1; systemctl unmask --runtime $unit >/dev/null
hang() {
  systemctl start $unit
  local pid; pid=$(systemctl show -p MainPID --value $unit)
  kill -STOP "$pid"
  # Of two signals that wait, the lower number comes first: a SIGTERM could overtake it.
  until [[ $(</proc/$pid/status) == *State:?T* ]]; do sleep 0.05; done
}
hang; systemctl stop --no-block $unit; systemctl kill -s SIGKILL $unit; sleep 1; state stopped-killed
hang
systemctl stop $unit; echo "hung-stopped: $(systemctl show -p Result --value $unit)"
systemctl is-active $unit; echo "exit code $?"
systemctl stop other 2>&1; echo "exit code $?"
`;

const HOSTS: Readonly<Record<string, Partial<UnitSettings>>> = {
  'restart no': { restart: 'no' },
  'restart always, unit in /etc': { restart: 'always', unitDirectory: '/etc/systemd/system' },
  'restart always, unit in /usr/lib': {
    restart: 'always',
    unitDirectory: '/usr/lib/systemd/system',
  },
};

export type UnitResult = Readonly<Record<string, readonly string[]>>;

const tryOut = async (hypervisor: LabHypervisor, instanceId: string, index: number): Promise<string[]> => {
  await hypervisor.powerOn({ instanceId, address: `10.77.1.1${index}`, zone: 'a' });
  const { stdout } = await hypervisor.exec(instanceId, SCRIPT, AbortSignal.timeout(60_000));
  await hypervisor.powerOff(instanceId, 'graceful');
  return stdout.trim().split('\n');
};

/** Disables the unit, reboots, and returns what Quorate's own documents answer along the way. */
const tryDocuments = async (hypervisor: LabHypervisor, instanceId: string): Promise<string[]> => {
  const spec = { instanceId, address: '10.77.1.20', zone: 'a' } as const;
  const answers: string[] = [];
  const after = async (steps: string, document = 'ask-host', line = /.+(?=\n$)/): Promise<void> => {
    const signal = AbortSignal.timeout(60_000);
    await hypervisor.exec(instanceId, steps, signal);
    const script = await readFile(join(logs, `${document}.sh`), 'utf8');
    const parameters = {
      SSM_InstanceId: instanceId,
      SSM_Hosts: instanceId,
      SSM_Service: 'api-server.service',
      SSM_Port: '5701',
      SSM_Reached: 'no',
      SSM_Cluster: '-',
      SSM_Fence: '1',
      SSM_NotAfter: `${Date.now() + 60_000}`,
    };
    const { stdout } = await hypervisor.run(instanceId, script, parameters, signal);
    answers.push((line.exec(stdout)?.[0] ?? '').replaceAll(/ (age|ended)=\d+/g, ''));
  };
  await hypervisor.powerOn(spec);
  await after(':');
  await after('until systemctl is-system-running; do sleep 0.1; done; systemctl kill -s KILL api-server; sleep 1');
  await after('systemctl restart api-server');
  await after('systemctl disable api-server', 'check-host', /boot=.*/);
  await hypervisor.powerOff(instanceId, 'graceful');
  await hypervisor.powerOn(spec);
  await after('until systemctl is-system-running; do sleep 0.1; done');
  await after(':', 'start-member');
  await after('systemctl stop api-server');
  await hypervisor.powerOff(instanceId, 'graceful');
  return answers;
};

const [logs = '', resultFile = ''] = process.argv.slice(2);
// A stub replaces the JVM, which takes seconds of CPU time to start. systemd treats all processes alike.
// It is in the lab's private /var/lib, because the logs may be under /tmp, which each host replaces.
const javaHome = '/var/lib/stub-jdk';
await mkdir(join(javaHome, 'bin'), { recursive: true });
await writeFile(join(javaHome, 'bin/java'), '#!/bin/sh\nexec sleep infinity\n', { mode: 0o755 });
const idOf = (index: number): string => `i-0000000000000000${index}`;
const units = new Map(Object.values(HOSTS).map((unit, index) => [idOf(index), { stopTimeoutMs: 1_000, ...unit }]));
const REBOOTED = idOf(9);
units.set(REBOOTED, { stopTimeoutMs: 1_000, restart: 'always' });
const hypervisor = createHypervisor({
  network: await createNetwork(),
  javaHome,
  logs,
  unit: ({ instanceId }) => units.get(instanceId) ?? {},
  delays: (instanceId) => ({ ...NO_DELAYS, unitMs: instanceId === REBOOTED ? 5_000 : 0 }),
});
const tried = Object.keys(HOSTS).map(
  async (name, index) => [name, await tryOut(hypervisor, idOf(index), index)] as const,
);
const result: UnitResult = {
  ...Object.fromEntries(await Promise.all(tried)),
  documents: await tryDocuments(hypervisor, REBOOTED),
};
await writeFile(resultFile, JSON.stringify(result));
process.exit(0);
