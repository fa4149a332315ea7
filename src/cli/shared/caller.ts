import { hostname, userInfo } from 'node:os';
import { BY_MAX } from '../../api/text-fields.ts';
import { printable } from '../../text/printable.ts';

/** The name under which others see this person's orders: a claim, not a proof. */
export const caller = (): string => printable(`${userInfo().username}@${hostname()}`, BY_MAX);
