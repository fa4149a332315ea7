/** How members and groups are identified. */
import * as v from 'valibot';
import type { DataOf } from '../stored/fields.ts';

export const InstanceId = v.string();
export type InstanceId = string;
/** An IPv4 address as reported by EC2. */
export const Address = v.string();
export type Address = string;
/** A member's identity in AWS. */
export const InstanceRef = v.looseObject({ instanceId: InstanceId, address: Address });
export type InstanceRef = DataOf<typeof InstanceRef>;

export const targetOf = ({ instanceId, address }: InstanceRef): InstanceRef => ({ instanceId, address });

/** A predicate that matches records with the same instance id. */
export const isSame =
  (one: Pick<InstanceRef, 'instanceId'>) =>
  (other: { readonly instanceId: InstanceId | null }): boolean =>
    one.instanceId === other.instanceId;

/**
 * A fleet has one Auto Scaling group (blue) and optionally a standby (green). Code and stored fields call a group a
 * `side`. The active group serves the traffic. Every failover swaps the roles, and Quorate never fails back
 * automatically (I10).
 */
export const GroupColor = v.picklist(['blue', 'green']);
export type GroupColor = DataOf<typeof GroupColor>;

export const oppositeGroup = (side: GroupColor): GroupColor => (side === 'blue' ? 'green' : 'blue');
