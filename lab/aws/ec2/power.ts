/** Powers hosts on and off as their instances change state, and updates moto afterwards. */
import { StartInstancesCommand, StopInstancesCommand, TerminateInstancesCommand } from '@aws-sdk/client-ec2';
import type { Hypervisor } from '../../run/interfaces.ts';
import type { Clients } from '../gateway/clients.ts';
import type { Instance, InstanceState } from './instance.ts';

export interface Power {
  /**
   * Powers on the instance's host. If the host cannot start, the instance is terminated and the promise still resolves.
   */
  boot: (instance: Instance) => Promise<void>;
  restart: (instance: Instance) => void;
  down: (instance: Instance, how: 'graceful' | 'cut') => void;
  /** Cuts the host's power without EC2 noticing. */
  lose: (instance: Instance) => Promise<void>;
}

export interface PowerParts {
  readonly moto: Clients;
  readonly hypervisor: Hypervisor;
  readonly sleep: (ms: number) => Promise<unknown>;
  readonly pendingMs: () => number;
  readonly onFailure: (what: string, error: unknown) => void;
  readonly change: (instance: Instance, state: InstanceState) => void;
}

export const createPower = (parts: PowerParts): Power => {
  const { moto, hypervisor, onFailure, change } = parts;
  const boot = async (instance: Instance): Promise<void> => {
    const { id: instanceId, address, zone, group, userData } = instance;
    instance.powerLostAtMs = null;
    try {
      await Promise.all([
        parts.sleep(parts.pendingMs()),
        hypervisor.powerOn({ instanceId, address, zone, group, userData }),
      ]);
      if (instance.state === 'pending') change(instance, 'running');
    } catch (error) {
      onFailure(`power on ${instanceId}`, error);
      await finish(instance, 'terminated');
    }
  };
  const finish = async (instance: Instance, state: 'stopped' | 'terminated'): Promise<void> => {
    const ids = { InstanceIds: [instance.id] };
    if (state === 'stopped') await moto.ec2.send(new StopInstancesCommand(ids));
    else await moto.ec2.send(new TerminateInstancesCommand(ids));
    change(instance, state);
  };
  /** A power cut interrupts a graceful shutdown instead of waiting for it. */
  const down = (instance: Instance, how: 'graceful' | 'cut'): void => {
    const before = how === 'cut' && instance.state !== 'pending' ? null : instance.power;
    const run = async (): Promise<void> => {
      await before;
      await hypervisor.powerOff(instance.id, how);
      if (instance.state === 'shutting-down') await finish(instance, 'terminated');
      if (instance.state === 'stopping') await finish(instance, 'stopped');
    };
    instance.power = run().catch((error: unknown) => onFailure(`power off ${instance.id}`, error));
  };
  const restart = (instance: Instance): void => {
    const run = async (): Promise<void> => {
      await moto.ec2.send(new StartInstancesCommand({ InstanceIds: [instance.id] }));
      await boot(instance);
    };
    instance.power = run().catch((error: unknown) => onFailure(`start ${instance.id}`, error));
  };
  const lose = async (instance: Instance): Promise<void> => {
    instance.powerLostAtMs = Date.now();
    await hypervisor.powerOff(instance.id, 'cut');
  };
  return { boot, restart, down, lose };
};
