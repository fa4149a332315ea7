/** How CloudFormation handles one resource type. */

import type { Parameters } from '../gateway/parameters.ts';
import type { Resource } from './intrinsics.ts';

/** @param properties the resource's properties, with all intrinsic functions resolved */
export type ResourceAction = (resource: Resource, properties: Parameters) => Promise<void>;

export interface Kind {
  readonly create: ResourceAction;
  /** If this handler is absent, an update calls `create` again, which replaces the existing resource. */
  readonly update?: ResourceAction;
  /** This handler is absent for resources that are deleted together with their parent. */
  readonly remove?: ResourceAction;
  /** Whether the resource's name is already taken. This check is absent for types whose names cannot conflict. */
  readonly exists?: (resource: Resource) => Promise<boolean>;
}

export type Kinds = Readonly<Record<string, Kind>>;
