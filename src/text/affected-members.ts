/** Describes a member affected by an incident, for `history` and reports. */
import type { Affected } from '../core/model/stored/history.ts';

/** A member that is killed or restarted within its tolerance is still `Healthy` to the controller. */
export const conditionOf = ({ condition, askedBy }: Affected): string =>
  condition === 'Healthy' && askedBy === undefined ? 'Suspect' : condition;

/** A member that was started again did not recover by itself. */
export const isOnlyRestarted = ({ fate, restart }: Affected): boolean => fate === 'recovered' && restart === 'rejoined';
