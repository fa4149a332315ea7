/** A Spot interruption: a notice, and two minutes later a shutdown (EC2 User Guide, "Spot Instance interruption notices"). */
import type { EmitEvent } from '../eventbridge/emit.ts';
import type { Ec2Status } from './ec2-status.ts';
import type { Instances } from './instances.ts';

export const SPOT_NOTICE_MS = 120_000;

/** Resolves when EC2 begins to shut the instance down. */
export type InterruptSpot = (instanceId: string) => Promise<void>;

interface SpotParts {
  readonly instances: Pick<Instances, 'terminate'>;
  readonly ec2Status: Pick<Ec2Status, 'set'>;
  readonly emit: EmitEvent;
  readonly sleep: (ms: number) => Promise<unknown>;
}

export const createSpotInterruption =
  ({ instances, ec2Status, emit, sleep }: SpotParts): InterruptSpot =>
  async (instanceId) => {
    ec2Status.set(instanceId, { spot: 'marked-for-termination' });
    emit('aws.ec2', 'EC2 Spot Instance Interruption Warning', {
      'instance-id': instanceId,
      'instance-action': 'terminate',
    });
    await sleep(SPOT_NOTICE_MS);
    ec2Status.set(instanceId, { spot: 'instance-terminated-no-capacity' });
    instances.terminate([instanceId], 'graceful');
  };
