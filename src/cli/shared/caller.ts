import { hostname, userInfo } from 'node:os';
import { BY_MAX } from '../../api/text-fields.ts';
import { printable } from '../../text/printable.ts';

/** In a container, the user's id may have no name. */
const userName = (): string => {
  try {
    return userInfo().username;
  } catch {
    return `uid-${process.getuid?.()}`;
  }
};

/** The name that other operators see on this user's commands. It is self-reported, not authenticated. */
export const caller = (): string => printable(`${userName()}@${hostname()}`, BY_MAX);
