/** The state that the lab keeps for an EC2 instance, in addition to what moto stores. */
import type { Zone } from '../../run/interfaces.ts';

export type InstanceState = 'pending' | 'running' | 'shutting-down' | 'terminated' | 'stopping' | 'stopped';

export interface Instance {
  readonly id: string;
  readonly zone: Zone;
  readonly subnetId: string;
  readonly address: string;
  /** The Auto Scaling group that launched the instance, or `null` if no group did. */
  readonly group: string | null;
  /** The decoded user data of the launch template; empty when there is none. */
  readonly userData: string;
  state: InstanceState;
  /** When the instance entered the `running` state, or `null` if it is not running. */
  runningSinceMs: number | null;
  /** When the instance was terminated, or `null` if it has not been. */
  terminatedAtMs: number | null;
  /** When the host lost power while EC2 still reports the instance as running. */
  powerLostAtMs: number | null;
  /** Settles when the host's most recent power-on or power-off has finished. */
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
