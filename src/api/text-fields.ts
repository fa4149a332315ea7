/**
 * The text fields that an operator or a program may send in a request. A value that does not match its pattern is
 * rejected without further processing.
 */
import * as v from 'valibot';

const FLEET = 'a fleet: 1 to 32 lower-case letters, digits and dashes';
const INSTANCE = 'an instance id such as i-0a1b2c3d4e5f60002';
const REASON = 'a reason: 1 to 200 printable characters';
const BY = 'the name of the caller: 1 to 100 printable characters';
const REQUEST_ID = 'a request id: 1 to 64 letters, digits, dots, dashes and underscores';

const matching = (pattern: RegExp, what: string) => v.pipe(v.string(what), v.regex(pattern, what));

export const FleetName = matching(/^[a-z][a-z0-9-]{0,31}$/, FLEET);
export const InstanceName = matching(/^i-[0-9A-Za-z]{1,40}$/, INSTANCE);

/**
 * Matches one line in any language, with at least one visible character and no bidirectional control characters,
 * because the text is shown in terminals, logs and events. Each character takes at most 4 bytes in the row.
 */
const singleLinePattern = (lengthMax: number): RegExp =>
  new RegExp(
    String.raw`^(?=.*[\p{L}\p{N}\p{P}\p{S}])[^\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}]{1,${lengthMax}}$`,
    'u',
  );

export const REASON_MAX = 200;
export const BY_MAX = 100;
export const Reason = matching(singleLinePattern(REASON_MAX), REASON);
export const By = matching(singleLinePattern(BY_MAX), BY);
export const RequestId = matching(/^[\w.-]{1,64}$/, REQUEST_ID);
