/** Runs an emulated host for each EC2 instance, as the hypervisor behind the EC2 API does. */
import { join } from 'node:path';
import type { AppName } from '../apps/apps.ts';
import { type Line, NEWEST } from '../apps/release-lines.ts';
import type { Network } from '../namespaces/network.ts';
import { type HostSpec, type Hypervisor, PLAN, type ScriptResult } from '../run/interfaces.ts';
import { PATHS } from '../setup/paths.ts';
import { installFromScript, isBootScript } from './boot-script.ts';
import { createDiscovery, DISCOVERY } from './discovery.ts';
import { type BootOptions, bootHost, type Host, type UnitSettings } from './host.ts';
import type { HostKind } from './kinds.ts';
import { NO_DELAYS, type StartDelays } from './start-delays.ts';
import { readUserData } from './user-data.ts';

export interface HypervisorOptions {
  readonly network: Network;
  /** The Hazelcast release line; the newest when absent. */
  readonly line?: Line;
  /** The plain API server when absent. */
  readonly app?: AppName;
  /** A systemd unit when absent. */
  readonly host?: HostKind;
  /** Home of the JDK that hosts have. */
  readonly javaHome: string;
  /** Folder for the logs of this run, one file an instance. */
  readonly logs: string;
  /** Variables for an instance's API server (lab/apps/member, Settings.java): `CLUSTER_NAME`, `BOOT_DELAY_MS`, ... */
  readonly environment?: (spec: HostSpec) => Readonly<Record<string, string>>;
  readonly unit?: (spec: HostSpec) => Partial<UnitSettings>;
  /** Returns a host's start delays, which are added to its real startup time. It is called at each power-on. */
  readonly delays?: (instanceId: string) => StartDelays;
}

/** The hypervisor, plus direct access to a host that does not depend on the SSM agent. */
export interface LabHypervisor extends Hypervisor {
  exec(instanceId: string, script: string, signal: AbortSignal): Promise<ScriptResult>;
  /** Removes the instance's SSM agent, to emulate a broken agent or an image without one. */
  removeAgent(instanceId: string): void;
}

const UNIT: UnitSettings = {
  // systemd's defaults. Administrators put their own units in /etc.
  restart: 'no',
  stopTimeoutMs: 90_000,
  unitDirectory: '/etc/systemd/system',
};

/** An instance that has power. */
interface Powered {
  readonly spec: HostSpec;
  readonly off: AbortController;
  /** `null` until its operating system is up. */
  host: Host | null;
  /** The instance is in EC2's state `shutting-down`. */
  leaving: boolean;
  /** Resolves when the instance is fully removed. */
  gone: Promise<void>;
}

/** What all hosts of a run have in common. */
const imageOf = ({
  host = 'unit',
  app = 'plain',
  line = NEWEST,
  javaHome,
}: HypervisorOptions): Pick<BootOptions, 'kind' | 'application' | 'javaHome' | 'discovery'> => ({
  kind: host,
  application: app === 'plain' ? PATHS.member(line) : PATHS[app],
  javaHome,
  discovery: DISCOVERY,
});

export const createHypervisor = (options: HypervisorOptions): LabHypervisor => {
  const instances = new Map<string, Powered>();
  const agentless = new Set<string>();
  const publishRunning = createDiscovery();
  const publish = serialised(() =>
    publishRunning([...instances.values()].filter(({ leaving }) => !leaving).map(({ spec }) => spec)),
  );

  const boot = async (instance: Powered): Promise<void> => {
    const { spec, off } = instance;
    off.signal.throwIfAborted();
    await options.network.addHost({ name: spec.instanceId, ...spec });
    instance.host = await bootHost(spec, {
      unit: { ...UNIT, ...options.unit?.(spec) },
      delays: options.delays?.(spec.instanceId) ?? NO_DELAYS,
      ...imageOf(options),
      ...(isBootScript(spec.userData ?? '')
        ? await installFromScript(spec, UNIT)
        : { environment: { ...options.environment?.(spec), ...readUserData(spec.userData ?? '') } }),
      logFile: join(options.logs, `${spec.instanceId}.log`),
    });
    if (!off.signal.aborted) return;
    instance.host.kill();
    throw new Error(`host ${spec.instanceId} was powered off while it booted`);
  };

  const bury = async (instance: Powered, booted: Promise<void>): Promise<void> => {
    await booted.catch(() => {});
    await instance.host?.whenOff;
    try {
      await options.network.removeHost(instance.spec.instanceId);
    } finally {
      instances.delete(instance.spec.instanceId);
      await publish();
    }
  };

  const hostOf = (instanceId: string): Host => {
    const host = instances.get(instanceId)?.host;
    if (host == null) throw new Error(`host ${instanceId} is off`);
    return host;
  };

  const hasAgent = (instanceId: string): boolean => {
    const instance = instances.get(instanceId);
    return instance?.host != null && !instance.leaving && !agentless.has(instanceId);
  };

  return {
    async powerOn(spec) {
      if (instances.has(spec.instanceId)) throw new Error(`host ${spec.instanceId} is on`);
      const instance: Powered = {
        spec,
        off: new AbortController(),
        host: null,
        leaving: false,
        gone: Promise.resolve(),
      };
      instances.set(spec.instanceId, instance);
      await publish();
      const booted = boot(instance);
      instance.gone = bury(instance, booted);
      // This handler prevents an unhandled rejection when a host shuts down by itself and nothing awaits `gone`. A
      // caller that powers the host off still receives the error.
      instance.gone.catch(() => {});
      await booted;
    },

    async powerOff(instanceId, how) {
      const instance = instances.get(instanceId);
      if (instance === undefined) return;
      instance.leaving = true;
      instance.off.abort();
      if (how === 'cut') await options.network.unplug(instanceId);
      if (how === 'cut') instance.host?.kill();
      else await instance.host?.shutDown();
      await publish();
      await instance.gone;
    },

    isOn: (instanceId) => instances.get(instanceId)?.host != null,
    hasAgent,

    async run(instanceId, script, environment, signal) {
      if (!hasAgent(instanceId)) throw new Error(`no SSM agent runs on ${instanceId}`);
      const agent = { AWS_SSM_INSTANCE_ID: instanceId, AWS_SSM_REGION_NAME: PLAN.region };
      return await hostOf(instanceId).exec(script, { ...environment, ...agent }, signal);
    },

    removeAgent: (instanceId) => void agentless.add(instanceId),

    exec: async (instanceId, script, signal) => await hostOf(instanceId).exec(script, {}, signal),
  };
};

/** Wraps `act` so that its calls run one at a time, in order. */
const serialised = (act: () => Promise<void>): (() => Promise<void>) => {
  let last = Promise.resolve();
  return () => {
    last = last.catch(() => {}).then(act);
    return last;
  };
};
