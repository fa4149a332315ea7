/**
 * Patterns that recognise what a message or status tells its reader. You may add a new wording of the same statement,
 * but not a weaker statement.
 */

export const SAYS_REQUESTS_FAIL =
  /(?<!\b(?:no|if|unless) )\brequests\b[^.;:]{0,60}\b(fail|failing|failed|hang)\b|\baffect(s|ing) requests\b/i;
export const SAYS_NOTHING_TO_DO = /\bnothing to do\b/i;
/**
 * Matches a status whose `now` line reports an action in progress. Waiting for a replacement, a tolerance or a safety
 * rule does not count.
 */
export const SAYS_ACTING = /\bnow (?:(?! you ).)*?\b(evicting|failover in progress|replacing \S+ gracefully)/;

export const SAYS_LOSS =
  /\bsessions were (probably )?lost\b|\bsession loss is unknown\b|\bhow many lost their session\b/i;
/**
 * Matches the expected session loss of an action in progress, which counts as reporting the loss. A warning about a
 * possible loss does not count.
 */
export const ANNOUNCES_LOSS = /\bexpected loss: (about|up to|every|the sessions)\b/i;
export const DENIES_LOSS = /\bno session loss\b|\bexpected (session )?loss: (none|no session)\b/i;

/** Subjects that justify another page during the same outage. Each justifies at most one. */
export const WORSE_NEWS: readonly RegExp[] = [
  SAYS_LOSS,
  /\bwithout a verified copy\b/,
  /\bquorum lost\b|\bsplit-brain\b/,
  /\b(failover|rebuild) failed\b/,
];
