/** A type of resource in templates, as CloudFormation deals with it. */

import type { Parameters } from '../gateway/parameters.ts';
import type { Resource } from './intrinsics.ts';

/** @param properties resolved */
export type Act = (resource: Resource, properties: Parameters) => Promise<void>;

export interface Kind {
  readonly create: Act;
  /** Absent: it is created again, in place of what is there. */
  readonly update?: Act;
  /** Absent: nothing is left of it when what it belongs to is gone. */
  readonly remove?: Act;
  /** Whether its name is taken; absent: nothing else could have it. */
  readonly exists?: (resource: Resource) => Promise<boolean>;
}

export type Kinds = Readonly<Record<string, Kind>>;
