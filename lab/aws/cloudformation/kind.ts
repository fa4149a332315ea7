/** How CloudFormation handles one resource type. */

import type { Parameters } from '../gateway/parameters.ts';
import type { Resource } from './intrinsics.ts';

/** @param properties with all intrinsic functions resolved */
export type ResourceAction = (resource: Resource, properties: Parameters) => Promise<void>;

export interface Kind {
  readonly create: ResourceAction;
  /** Absent: the resource is created again, replacing the existing one. */
  readonly update?: ResourceAction;
  /** Absent: the resource disappears with its parent. */
  readonly remove?: ResourceAction;
  /** Whether the resource's name is taken; absent: names cannot conflict. */
  readonly exists?: (resource: Resource) => Promise<boolean>;
}

export type Kinds = Readonly<Record<string, Kind>>;
