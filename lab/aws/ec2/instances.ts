/** EC2 instances and their hosts. moto stores them, the hypervisor runs them, and this file keeps the two in sync. */
import type { Hypervisor } from '../../run/interfaces.ts';
import type { EmitEvent } from '../eventbridge/emit.ts';
import { AwsError } from '../gateway/aws-error.ts';
import type { Clients } from '../gateway/clients.ts';
import { readInstances } from './identity.ts';
import { endedFor, type Instance, type InstanceState } from './instance.ts';
import { createPower } from './power.ts';

export interface Instances {
  /** Returns `undefined` for an instance that never existed. */
  find: (id: string) => Instance | undefined;
  /**
   * Finds an instance by id as EC2 does.
   * @throws AwsError `InvalidInstanceID.NotFound` for an unknown id, and for an instance that was terminated so long
   *   ago that EC2 no longer lists it.
   */
  require: (id: string) => Instance;
  all: () => readonly Instance[];
  /** Registers instances that moto has just created, and powers them on. */
  adopt: (ids: readonly string[]) => Promise<void>;
  terminate: (ids: readonly string[], how: 'graceful' | 'cut') => readonly Transition[];
  stop: (ids: readonly string[], how: 'graceful' | 'cut') => readonly Transition[];
  start: (ids: readonly string[]) => readonly Transition[];
  /**
   * Cuts the host's power, so that its TCP connections end without FIN or RST. EC2 still reports the instance as
   * running. Resolves when the host is off.
   */
  losePower: (id: string) => Promise<void>;
  /** Resolves once the instance is in one of `states`. */
  until: (id: string, states: readonly InstanceState[]) => Promise<void>;
  onChange: (listener: (instance: Instance) => void) => void;
}

export interface Transition {
  readonly instance: Instance;
  readonly previous: InstanceState;
}

export interface InstancesParts {
  readonly moto: Clients;
  readonly hypervisor: Hypervisor;
  readonly emit: EmitEvent;
  readonly sleep: (ms: number) => Promise<unknown>;
  /** How long an instance stays `pending`. */
  readonly pendingMs: () => number;
  readonly forgetMs: number;
  readonly onFailure: (what: string, error: unknown) => void;
}

export const createInstances = (parts: InstancesParts): Instances => {
  const { moto, emit } = parts;
  const instances = new Map<string, Instance>();
  const listeners = new Set<(instance: Instance) => void>();

  const change = (instance: Instance, state: InstanceState): void => {
    if (instance.state === state) return;
    instance.state = state;
    instance.runningSinceMs = state === 'running' ? Date.now() : null;
    if (state === 'terminated') instance.terminatedAtMs = Date.now();
    emit('aws.ec2', 'EC2 Instance State-change Notification', {
      'instance-id': instance.id,
      state,
    });
    for (const listener of listeners) listener(instance);
  };
  const existing = (id: string): Instance => {
    const found = instances.get(id);
    if (found) return found;
    throw notFound(id);
  };
  const power = createPower({ ...parts, change });
  const move = (ids: readonly string[], apply: (instance: Instance) => void): readonly Transition[] =>
    ids.map(existing).map((instance) => {
      const previous = instance.state;
      apply(instance);
      return { instance, previous };
    });

  return {
    find: (id) => instances.get(id),
    require: (id) => {
      const found = existing(id);
      if (endedFor(found) >= parts.forgetMs) throw notFound(id);
      return found;
    },
    all: () => [...instances.values()],
    adopt: async (ids) => {
      const known = await readInstances(moto, ids);
      for (const instance of known) {
        instances.set(instance.id, instance);
        emit('aws.ec2', 'EC2 Instance State-change Notification', {
          'instance-id': instance.id,
          state: 'pending',
        });
        instance.power = power.boot(instance);
      }
    },
    terminate: (ids, how) =>
      move(ids, (instance) => {
        if (instance.state === 'terminated') return;
        if (instance.state === 'shutting-down' && how === 'graceful') return;
        power.down(instance, how);
        change(instance, 'shutting-down');
      }),
    stop: (ids, how) =>
      move(ids, (instance) => {
        if (instance.state !== 'running' && !(instance.state === 'stopping' && how === 'cut')) {
          if (instance.state === 'stopping' || instance.state === 'stopped') return;
          throw incorrectState(instance, 'stopped');
        }
        power.down(instance, how);
        change(instance, 'stopping');
      }),
    start: (ids) =>
      move(ids, (instance) => {
        if (instance.state === 'running' || instance.state === 'pending') return;
        if (instance.state !== 'stopped') throw incorrectState(instance, 'started');
        change(instance, 'pending');
        power.restart(instance);
      }),
    losePower: async (id) => await power.lose(existing(id)),
    until: async (id, states) => {
      const instance = existing(id);
      if (states.includes(instance.state)) return;
      await new Promise<void>((resolve) => {
        const listener = (changed: Instance): void => {
          if (changed.id !== id || !states.includes(changed.state)) return;
          listeners.delete(listener);
          resolve();
        };
        listeners.add(listener);
      });
    },
    onChange: (listener) => void listeners.add(listener),
  };
};

const notFound = (id: string): AwsError =>
  new AwsError('InvalidInstanceID.NotFound', `The instance ID '${id}' does not exist`);

const incorrectState = (instance: Instance, verb: string): AwsError =>
  new AwsError(
    'IncorrectInstanceState',
    `The instance '${instance.id}' is not in a state from which it can be ${verb}.`,
  );
