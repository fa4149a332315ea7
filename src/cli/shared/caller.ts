import { hostname, userInfo } from 'node:os';
import { BY_MAX } from '../../api/text-fields.ts';
import { printable } from '../../text/printable.ts';

/** The name that other operators see on this user's commands. It is self-reported, not authenticated. */
export const caller = (): string => printable(`${userInfo().username}@${hostname()}`, BY_MAX);
