/**
 * The fleets that a deployed function manages. The list is empty in the source tree: the bundler replaces this file
 * with the validated fleets file, so that a function starts without reading or validating anything.
 */
import type { DeployConfig } from './deploy-field.ts';
import type { Fleet } from './fleet.ts';

export const bundledFleets: readonly Fleet[] = [];

/** The `deploy` block of the same file. */
export const bundledDeployment: DeployConfig = {};

/** The name of the fleets file, for display. */
export const fleetsSource: string = 'none';
