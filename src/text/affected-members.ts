/** Describes a member affected by an incident, for `history` and reports. */
import type { Affected } from '../core/model/stored/history.ts';

/**
 * The condition to show for an affected member. One that was killed or restarted before its failure tolerance ended is
 * still recorded as `Healthy`, so it is shown as `Suspect`, unless an operator asked for the action.
 */
export const conditionOf = ({ condition, askedBy }: Affected): string =>
  condition === 'Healthy' && askedBy === undefined ? 'Suspect' : condition;

/** Whether the diagnosis had found nothing yet, as for a member that an operator removes. */
export const hasNoFault = ({ condition }: Pick<Affected, 'condition'>): boolean =>
  condition === 'Healthy' || condition === 'Retiring';

/**
 * Earlier versions also stored the requester of a later restart in `askedBy`. So it proves only an eviction without a
 * restart, or an action on a member that had no fault.
 */
export const provenRequesterOf = (member: Affected): string | undefined =>
  hasNoFault(member) || (member.fate === 'evicted' && member.restart === undefined) ? member.askedBy : undefined;

/** The most instance ids that fit a message's subject beside its text. */
export const NAMED_MEMBERS_MAX = 3;

/** Lists instance ids, or the first of them and how many more there are. */
export const listMembers = (instanceIds: readonly string[]): string =>
  instanceIds.length > NAMED_MEMBERS_MAX
    ? `${instanceIds[0]} and ${instanceIds.length - 1} more`
    : instanceIds.join(', ');
