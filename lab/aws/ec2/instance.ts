/** An EC2 instance, as the lab knows it beside moto. */
import type { Zone } from '../../run/interfaces.ts';

export type InstanceState = 'pending' | 'running' | 'shutting-down' | 'terminated' | 'stopping' | 'stopped';

export interface Instance {
  readonly id: string;
  readonly zone: Zone;
  readonly subnetId: string;
  readonly address: string;
  /** The Auto Scaling group that launched it; `null`: none. */
  readonly group: string | null;
  /** The decoded user data of the launch template; empty when there is none. */
  readonly userData: string;
  state: InstanceState;
  /** `null` unless it is running. */
  runningSinceMs: number | null;
  /** `null` until it is terminated. */
  terminatedAtMs: number | null;
  /** When the host lost power while EC2 still reports the instance as running. */
  powerLostAtMs: number | null;
  /** Settles when the last change of power is done. */
  power: Promise<void>;
}

const STATE_CODE: Readonly<Record<InstanceState, number>> = {
  pending: 0,
  running: 16,
  'shutting-down': 32,
  terminated: 48,
  stopping: 64,
  stopped: 80,
};

/** A state in the format of the EC2 API. */
export const stateOf = (state: InstanceState): object => ({ code: STATE_CODE[state], name: state });

/** The time since termination, in ms; 0 for an instance that is not terminated. */
export const endedFor = (instance: Instance | undefined): number =>
  instance?.terminatedAtMs == null ? 0 : Date.now() - instance.terminatedAtMs;
